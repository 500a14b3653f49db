using System.Globalization;
using Quorate.Http.Responses;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>What a caller may see of one znode. It is read on the event loop, and written as JSON on another thread.</summary>
/// <param name="Perms">The permissions that the ACL grants to the caller.</param>
/// <param name="Data">The data, or null if it is null, unreadable, or already known to the caller.</param>
internal sealed record ZnodeView(TreeStat Stat, long Owner, ZnodeAcl[] Acl, int Perms, byte[]? Data, bool IsUnchanged, bool IsComputed)
{
    /// <param name="known">The mzxid whose data the caller already has.</param>
    public static ZnodeView Read(DataTree tree, ZnodePath path, long? known, byte[] identities)
    {
        int node = path.Find(tree, TreePerms.Read | TreePerms.Admin, identities);
        int perms = 0;
        for (int bit = TreePerms.Read; bit <= TreePerms.Admin; bit *= 2)
            if (tree.Allows(tree.Access(node), bit, identities))
                perms |= bit;
        var stat = tree.Stat(node);
        bool hasData = (perms & TreePerms.Read) != 0 && !tree.DataIsNull(node);
        bool isUnchanged = hasData && known == stat.Mzxid && !tree.IsComputed(node);
        return new(
            stat,
            tree.OwnerOf(node),
            ZnodeAcl.Read(tree, node, identities),
            perms,
            hasData && !isUnchanged ? tree.KeepData(node) : null,
            isUnchanged,
            tree.IsComputed(node)
        );
    }

    public static string TypeOf(long owner) =>
        owner == NodeOwner.None ? "persistent"
        : owner == NodeOwner.Container ? "container"
        : NodeOwner.IsTtl(owner) ? "ttl"
        : "ephemeral";

    public ZnodeJson ToJson(ZnodePath path, bool isReadOnly, int maxBytes) =>
        new(
            path.Text,
            TreePaths.IsSpecial(path.Bytes),
            isReadOnly,
            maxBytes,
            TypeOf(Owner),
            NodeOwner.IsTtl(Owner) ? NodeOwner.Ttl(Owner) : null,
            Data,
            JsonLine.IfTrue(IsUnchanged),
            JsonLine.IfTrue(IsComputed),
            Perms,
            StatToJson(),
            Array.Exists(Acl, static entry => entry.IsHidden),
            Array.ConvertAll(Acl, static entry => new AclEntryJson(entry.Scheme, entry.Id, entry.Permissions))
        );

    private StatJson StatToJson() =>
        new(
            JsonLine.VersionOf(Stat.Czxid),
            JsonLine.VersionOf(Stat.Mzxid),
            JsonLine.VersionOf(Stat.Pzxid),
            Stat.Ctime,
            Stat.Mtime,
            Stat.Version,
            Stat.Cversion,
            Stat.Aversion,
            string.Create(CultureInfo.InvariantCulture, $"0x{Stat.EphemeralOwner:x}"),
            Stat.DataLength,
            Stat.NumChildren
        );
}
