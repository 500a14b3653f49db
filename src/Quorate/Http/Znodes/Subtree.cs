using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>The znodes that a recursive delete removes in one transaction.</summary>
/// <param name="Zxid">The zxid of the last create, delete or change of data in the subtree.</param>
internal sealed record Subtree(IReadOnlyCollection<(byte[] Path, int Version)> ChildrenFirst, long Zxid)
{
    public const int MaxNodes = 10_000;
    public const int MaxPathBytes = 900_000;

    public static int FindDeletable(DataTree tree, ZnodePath path, byte[] identities)
    {
        if (TreePaths.IsSpecial(path.Bytes))
            throw new BadHttpRequestException($"the znode {path} is built in and cannot be deleted");
        path.Parent.Find(tree, TreePerms.Delete, identities);
        return path.Find(tree);
    }

    /// <summary>Lists a subtree. Like a ZooKeeper client's traversal, this needs the read permission on each znode.</summary>
    public static Subtree Read(DataTree tree, ZnodePath path, byte[] identities)
    {
        int top = FindDeletable(tree, path, identities);
        var nodes = new Stack<(byte[] Path, int Version)>();
        var granted = new HashSet<(int Access, int Permission)>();
        var current = new ByteWriter();
        void Require(int access, int permission)
        {
            if (granted.Add((access, permission)) && !tree.Allows(access, permission, identities))
                throw ZnodeErrors.Denied(Encoding.UTF8.GetString(current.Written), permission);
        }
        long zxid = 0;
        long bytes = 0;
        for (int node = top; node != 0; node = tree.NextInSubtree(node, top))
        {
            current.Clear();
            tree.WritePath(node, current);
            bytes += current.Length;
            if (nodes.Count == MaxNodes || bytes > MaxPathBytes)
                throw new BadHttpRequestException(
                    $"the subtree {path} has more than {MaxNodes} znodes or {MaxPathBytes} bytes of paths; "
                        + "delete it in parts, or use deleteall in zkCli.sh",
                    413
                );
            var stat = tree.StoredStat(node);
            Require(tree.Access(node), TreePerms.Read);
            if (stat.NumChildren > 0)
                Require(tree.Access(node), TreePerms.Delete);
            zxid = Math.Max(zxid, Math.Max(stat.Mzxid, stat.Pzxid));
            nodes.Push((current.Written.ToArray(), stat.Version));
        }
        return new(nodes, zxid);
    }
}
