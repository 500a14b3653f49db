using System.Globalization;
using System.Text.Json;
using Quorate.Http.Data;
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

    public void Write(Utf8JsonWriter json)
    {
        json.WriteString("type", TypeOf(Owner));
        if (NodeOwner.IsTtl(Owner))
            json.WriteNumber("ttlMs", NodeOwner.Ttl(Owner));
        if (Data is not null)
            json.WriteBase64String("base64", Data);
        if (IsUnchanged)
            json.WriteBoolean("unchanged", true);
        if (IsComputed)
            json.WriteBoolean("computed", true);
        json.WriteNumber("perms", Perms);
        WriteStat(json);
        json.WriteBoolean("aclMasked", Array.Exists(Acl, static entry => entry.IsHidden));
        ZnodeAcl.Write(json, Acl);
    }

    private void WriteStat(Utf8JsonWriter json)
    {
        json.WriteStartObject("stat");
        json.WriteString("czxid", EntryJson.VersionOf(Stat.Czxid));
        json.WriteString("mzxid", EntryJson.VersionOf(Stat.Mzxid));
        json.WriteString("pzxid", EntryJson.VersionOf(Stat.Pzxid));
        json.WriteNumber("ctime", Stat.Ctime);
        json.WriteNumber("mtime", Stat.Mtime);
        json.WriteNumber("version", Stat.Version);
        json.WriteNumber("cversion", Stat.Cversion);
        json.WriteNumber("aversion", Stat.Aversion);
        json.WriteString("ephemeralOwner", string.Create(CultureInfo.InvariantCulture, $"0x{Stat.EphemeralOwner:x}"));
        json.WriteNumber("dataLength", Stat.DataLength);
        json.WriteNumber("numChildren", Stat.NumChildren);
        json.WriteEndObject();
    }
}
