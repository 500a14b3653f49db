using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>A change of the tree. The leader checks its versions and ACLs, like those of any ZooKeeper request.</summary>
/// <param name="Encode">
/// Writes the request on the event loop. It first compares zxids, because a recreated znode can have its old version again.
/// </param>
internal sealed record ZnodeChange(TreeOp Operation, ZnodePath Path, Action<DataTree, ByteWriter> Encode)
{
    /// <summary>The bytes that a ZooKeeper frame has beyond a tree request: an xid, and three more for the operation.</summary>
    public const int FrameBytes = 7;

    private const int AnyVersion = -1;
    private const int SequentialFlag = 2;
    private const int ContainerFlag = 4;

    public static ZnodeChange Create(string name, string mode, byte[] data, ZnodeAcl[]? acl, byte[] identities)
    {
        var (operation, flags) = mode switch
        {
            "" or "persistent" => (TreeOp.Create, 0),
            "sequential" => (TreeOp.Create, SequentialFlag),
            "container" => (TreeOp.CreateContainer, ContainerFlag),
            _ => throw new FormatException("mode: it must be persistent, sequential or container"),
        };
        var path = ZnodePath.Parse(name, flags == SequentialFlag);
        return new(operation, path, (tree, request) =>
        {
            int parent = path.Parent.Find(tree, TreePerms.Create, identities);
            TreeRequests.Create(request, operation, path.Bytes, data, dataIsNull: false);
            WriteAcl(request, acl ?? InheritedAcl(tree, parent, identities));
            TreeRequests.CreateEnd(request, flags);
        });
    }

    public static ZnodeChange SetData(ZnodePath path, byte[] data, long? mzxid, byte[] identities) =>
        new(TreeOp.SetData, path, (tree, request) =>
        {
            if (mzxid is not null && tree.Find(path.Bytes) == 0)
                throw ZnodeErrors.Changed(path.Text);
            int node = path.Find(tree, TreePerms.Write, identities);
            if (tree.IsComputed(node))
                throw new BadHttpRequestException($"the member computes the data of {path}; it cannot be set");
            TreeRequests.SetData(request, path.Bytes, data, dataIsNull: false, VersionAt(tree, path, mzxid, identities));
        });

    public static ZnodeChange SetAcl(ZnodePath path, ZnodeAcl[] acl, long? czxid, int? aversion, byte[] identities) =>
        new(TreeOp.SetAcl, path, (tree, request) =>
        {
            // The comparison reveals a part of the stat, so it needs the permission for getACL.
            if (czxid is not null && tree.Czxid(path.Find(tree, TreePerms.Read | TreePerms.Admin, identities)) != czxid)
                throw ZnodeErrors.Changed(path.Text);
            TreeRequests.SetAcl(request, path.Bytes);
            WriteAcl(request, acl);
            TreeRequests.SetAclEnd(request, aversion ?? AnyVersion);
        });

    public static ZnodeChange Delete(ZnodePath path, long? mzxid, byte[] identities) => new(TreeOp.Delete, path, (tree, request) =>
        {
            Subtree.FindDeletable(tree, path, identities);
            TreeRequests.Delete(request, path.Bytes, VersionAt(tree, path, mzxid, identities));
        });

    public static ZnodeChange DeleteSubtree(ZnodePath path, long? zxid, byte[] identities) => new(TreeOp.Multi, path, (tree, request) =>
        {
            var subtree = Subtree.Read(tree, path, identities);
            if (zxid is not null && zxid != subtree.Zxid)
                throw ZnodeErrors.Changed(path.Text);
            int start = TreeRequests.Multi(request);
            foreach (var (node, version) in subtree.ChildrenFirst)
                TreeRequests.Delete(request, node, version);
            TreeRequests.MultiEnd(request, start, subtree.ChildrenFirst.Count);
        });

    /// <summary>Adds conditions that a ZooKeeper request cannot carry. They need the permission to see the stat.</summary>
    public ZnodeChange IfUnchanged(long? mzxid, long? aversion, byte[] identities) =>
        mzxid is null && aversion is null
            ? this
            : this with
            {
                Encode = (tree, request) =>
                {
                    Encode(tree, request);
                    var stat = tree.StoredStat(Path.Find(tree, TreePerms.Read | TreePerms.Admin, identities));
                    if ((mzxid ?? stat.Mzxid) != stat.Mzxid || (aversion ?? stat.Aversion) != stat.Aversion)
                        throw ZnodeErrors.Changed(Path.Text);
                },
            };

    /// <summary>Converts an mzxid to a version. The comparison would confirm a guess, so it needs the permission to see the stat.</summary>
    private static int VersionAt(DataTree tree, ZnodePath path, long? mzxid, byte[] identities)
    {
        if (mzxid is null)
            return AnyVersion;
        var stat = tree.StoredStat(path.Find(tree, TreePerms.Read | TreePerms.Admin, identities));
        return mzxid == stat.Mzxid ? stat.Version : throw ZnodeErrors.Changed(path.Text);
    }

    /// <summary>Copies the parent's ACL only if the caller sees all of it, because the child could reveal the rest.</summary>
    private static ZnodeAcl[] InheritedAcl(DataTree tree, int parent, byte[] identities) =>
        tree.Allows(tree.Access(parent), TreePerms.Read | TreePerms.Admin, identities)
        && ZnodeAcl.Read(tree, parent, identities) is var acl
        && !Array.Exists(acl, static entry => entry.IsHidden)
            ? acl
            : throw new BadHttpRequestException("the parent's ACL cannot be copied without the admin permission; specify an ACL", 403);

    private static void WriteAcl(ByteWriter request, ZnodeAcl[] acl)
    {
        TreeRequests.Acls(request, acl.Length);
        foreach (var (perms, scheme, id) in acl)
            TreeRequests.Acl(request, perms, Encoding.UTF8.GetBytes(scheme), Encoding.UTF8.GetBytes(id));
    }
}
