using System.Text;
using System.Text.Json;
using Quorate.Primitives.Tree;

namespace Quorate.Cli.Export;

/// <summary>A node of the ZooKeeper tree, and its line in an export.</summary>
internal sealed record Znode(string Path, byte[]? Data, IReadOnlyList<ZnodeAcl> Acl)
{
    /// <summary>Gets the <see cref="NodeOwner"/>.</summary>
    public long Owner { get; init; }

    /// <summary>Gets the number of the next sequential child.</summary>
    public int Sequence { get; init; }

    public bool HasChildren { get; init; }

    public bool IsEphemeral { get; init; }

    public static bool IsPath(string path) => TreePaths.IsValid(Encoding.UTF8.GetBytes(path));

    /// <summary>Checks whether a path is in the subtree that the cluster maintains itself.</summary>
    public static bool IsReserved(string path) => path == "/zookeeper" || path.StartsWith("/zookeeper/", StringComparison.Ordinal);

    /// <summary>Gets the number of the next sequential child from the fields of a Stat (zookeeper.md §2.2).</summary>
    public static int SequenceOf(int cversion, int children) => unchecked(cversion + children) >>> 1;

    public static string ParentOf(string path) => path[..Math.Max(path.LastIndexOf('/'), 1)];

    public static string Combine(string parent, string name) => parent == "/" ? "/" + name : $"{parent}/{name}";

    public static Znode Read(JsonFields line)
    {
        string path = line.Text("path") ?? throw JsonFields.Missing("path");
        if (!IsPath(path))
            throw new FormatException($"\"{path}\" is not a valid path");
        byte[]? data = line.Value();
        if (data?.Length > Limits.MaxJuteBufferBytes)
            throw new FormatException($"the data has {data.Length} bytes. The limit is {Limits.MaxJuteBufferBytes}");
        return new(path, data, line.Find("acl") is { } acl ? ReadAcl(acl) : [ZnodeAcl.Open])
        {
            Sequence = (int)(line.Number("sequence", 0, int.MaxValue) ?? 0),
            Owner =
                line.Flag("container") ? NodeOwner.Container
                : line.Number("ttlMs", 1, NodeOwner.MaxTtl) is { } ttl ? NodeOwner.OfTtl(ttl)
                : NodeOwner.None,
        };
    }

    public void Write(ExportWriter file)
    {
        var json = file.Json;
        file.BeginEntry();
        json.WriteString("path", Path);
        if (Data is not null)
            file.WriteValue(Data);
        if (Sequence > 0)
            json.WriteNumber("sequence", Sequence);
        if (Owner == NodeOwner.Container)
            json.WriteBoolean("container", true);
        if (NodeOwner.IsTtl(Owner))
            json.WriteNumber("ttlMs", NodeOwner.Ttl(Owner));
        if (Acl is not [var only] || only != ZnodeAcl.Open)
            ZnodeAcl.Write(json, Acl);
        file.EndLine();
    }

    private static ZnodeAcl[] ReadAcl(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array && list.GetArrayLength() is > 0 and <= TreeRequests.MaxAclEntries
            ? [.. list.EnumerateArray().Select(static entry => ReadAclEntry(new JsonFields(entry)))]
            : throw new FormatException($"\"acl\" must be an array of 1 to {TreeRequests.MaxAclEntries} entries");

    private static ZnodeAcl ReadAclEntry(JsonFields fields)
    {
        string scheme = fields.Text("scheme") ?? throw JsonFields.Missing("scheme");
        string id = fields.Text("id") ?? throw JsonFields.Missing("id");
        int permissions = (int)(fields.Number("perms", int.MinValue, int.MaxValue) ?? throw JsonFields.Missing("perms"));
        fields.ThrowIfUnread();
        return AccessRules.IsSatisfiable(
            Encoding.UTF8.GetBytes(scheme),
            Encoding.UTF8.GetBytes(id),
            IdentitySource.ClientSignature,
            AclSchemes.All
        )
            ? new(permissions, scheme, id)
            : throw new FormatException($"\"{scheme}:{id}\" is not a valid identity for an ACL");
    }
}
