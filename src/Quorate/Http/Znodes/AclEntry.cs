using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>One entry of a znode's ACL.</summary>
internal sealed record AclEntry(string Scheme, string Id, int Perms)
{
    private const string Mask = ":x";

    public bool IsMasked => Scheme == "digest" && Id.EndsWith(Mask, StringComparison.Ordinal);

    /// <summary>Reads an ACL as getACL does: hashes are masked unless the caller has the admin permission (zookeeper.md §2.5).</summary>
    public static AclEntry[] Read(DataTree tree, int node, byte[] identities)
    {
        bool masks = !tree.Allows(tree.Access(node), TreePerms.Admin, identities);
        var reader = tree.Acl(tree.Access(node));
        var entries = new AclEntry[reader.Count];
        for (int i = 0; reader.Next(); i++)
        {
            var (scheme, id) = (Encoding.UTF8.GetString(reader.Scheme), Encoding.UTF8.GetString(reader.Id));
            entries[i] = new(scheme, masks && scheme == "digest" ? id.Split(':')[0] + Mask : id, reader.Perms);
        }
        return entries;
    }
}
