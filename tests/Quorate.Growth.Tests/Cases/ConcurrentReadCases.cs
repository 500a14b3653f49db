using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases in which one transaction deletes many nodes that many clients are reading.</summary>
internal static class ConcurrentReadCases
{
    public static IEnumerable<GrowthCase> All =>
        [
            Of("lists in progress x deletions", static t => DeleteBeside(t, t.N, OpCode.GetChildren, Parent, false)),
            Of("counts in progress x deletions", static t => DeleteBeside(t, 1, OpCode.GetAllChildrenNumber, Parent)),
        ];

    private static GrowthCase Of(string sizes, Action<Trial> run) =>
        new("a multi during reads", sizes, run) { Size = 1_100, StepRows = static n => n };

    private static void DeleteBeside(Trial t, int itemsPerRead, int op, params object[] fields)
    {
        CreateChildren(t);
        var readers = t.ZooKeeperClients(t.N / 25);
        t.Measure(t.N + (long)readers.Count * itemsPerRead, () =>
        {
            readers.ForEach(reader => reader.Request(op, fields));
            t.ZooKeeper.Multi(OpCode.Multi, OpCode.Delete, t.Each(static i => new object[] { Child(i), AnyVersion }));
        });
    }
}
