using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Names users and operations in the audit log.</summary>
internal static class AuditNames
{
    /// <summary>Returns the user name of a digest identity. The rest is derived from the password.</summary>
    public static string UserOf(ReadOnlySpan<byte> id)
    {
        int colon = id.IndexOf((byte)':');
        return Encoding.UTF8.GetString(colon < 0 ? id : id[..colon]);
    }

    /// <summary>Returns ZooKeeper's name of an operation, such as setData or createTtl.</summary>
    public static string NameOf(TreeOp op)
    {
        string name = op.ToString();
        return char.ToLowerInvariant(name[0]) + name[1..];
    }
}
