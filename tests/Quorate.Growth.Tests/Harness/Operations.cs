using System.Globalization;
using System.Reflection;
using Quorate.ZooKeeper;

namespace Quorate.Growth.Tests.Harness;

/// <summary>Names the operations of both client protocols.</summary>
internal static class Operations
{
    private static readonly Dictionary<int, string> s_zooKeeper = typeof(OpCode)
        .GetFields(BindingFlags.Public | BindingFlags.Static)
        .Where(static field => field.IsLiteral)
        .ToDictionary(static field => (int)field.GetRawConstantValue()!, static field => "zookeeper " + field.Name);

    public static IEnumerable<string> All => OperationTable.All.Where(IsOfTypedClient).SelectMany(NamesOf).Concat(s_zooKeeper.Values);

    public static string NameOf(int op) => s_zooKeeper[op];

    public static string NameOf(RequestPath path, PrimitiveKind kind, Enum code) =>
        OperationTable.Find(path, kind, Convert.ToByte(code, CultureInfo.InvariantCulture))!.Name;

    private static bool IsOfTypedClient(Operation row) =>
        row.Path is RequestPath.Command or RequestPath.Ask or RequestPath.Watch or RequestPath.Gossip
        && row.Permission != Permission.MemberOnly;

    private static string[] NamesOf(Operation row) =>
        row.Path == RequestPath.Watch ? [row.Name, OperationTable.NameOf(row.Kind) + " follow"] : [row.Name];
}
