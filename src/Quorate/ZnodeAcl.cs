using System.Text;
using System.Text.Json;
using Quorate.Primitives.Tree;

namespace Quorate;

/// <summary>One entry of a znode's ACL, as the HTTP API and exports show it.</summary>
internal readonly record struct ZnodeAcl(int Permissions, string Scheme, string Id)
{
    public const int All = 31;

    private const string Mask = ":x";

    public static ZnodeAcl Open => new(All, "world", "anyone");

    public bool IsHidden => Scheme == "digest" && Id.EndsWith(Mask, StringComparison.Ordinal);

    /// <summary>Returns the entry as a client without the admin permission sees it.</summary>
    public ZnodeAcl Hidden() => Scheme == "digest" ? this with { Id = Id.Split(':')[0] + Mask } : this;

    /// <summary>Reads an ACL as getACL does: hashes are hidden unless the caller has the admin permission (zookeeper.md §2.5).</summary>
    public static ZnodeAcl[] Read(DataTree tree, int node, byte[] identities)
    {
        var acl = Read(tree, node);
        return tree.Allows(tree.Access(node), TreePerms.Admin, identities) ? acl : Array.ConvertAll(acl, static entry => entry.Hidden());
    }

    /// <summary>Reads an ACL with its hashes.</summary>
    public static ZnodeAcl[] Read(DataTree tree, int node)
    {
        var reader = tree.Acl(tree.Access(node));
        var entries = new List<ZnodeAcl>();
        while (reader.Next())
            entries.Add(new(reader.Perms, Encoding.UTF8.GetString(reader.Scheme), Encoding.UTF8.GetString(reader.Id)));
        return [.. entries];
    }

    /// <summary>Writes the property "acl".</summary>
    public static void Write(Utf8JsonWriter json, IEnumerable<ZnodeAcl> acl)
    {
        json.WriteStartArray("acl");
        foreach (var (permissions, scheme, id) in acl)
        {
            json.WriteStartObject();
            json.WriteString("scheme", scheme);
            json.WriteString("id", id);
            json.WriteNumber("perms", permissions);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
