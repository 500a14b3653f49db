using System.ComponentModel.DataAnnotations;

namespace Quorate.Http.Responses;

/// <summary>A znode, as far as the caller may see it.</summary>
/// <param name="ReadOnly">Whether the user may not change any znode.</param>
/// <param name="MaxBytes">The size limit of a change, including its path (jute.maxbuffer).</param>
/// <param name="Base64">The data. It is absent if the data is null, unreadable or unchanged.</param>
/// <param name="Perms">The permissions that the ACL grants to the caller.</param>
internal sealed record ZnodeJson(
    string Path,
    bool BuiltIn,
    bool ReadOnly,
    int MaxBytes,
    [property: AllowedValues("persistent", "ephemeral", "container", "ttl")] string Type,
    long? TtlMs,
    byte[]? Base64,
    bool? Unchanged,
    bool? Computed,
    int Perms,
    StatJson Stat,
    bool AclMasked,
    IReadOnlyList<AclEntryJson> Acl
) : ResponseJson;

/// <summary>ZooKeeper's stat structure.</summary>
internal sealed record StatJson(
    string Czxid,
    string Mzxid,
    string Pzxid,
    long Ctime,
    long Mtime,
    int Version,
    int Cversion,
    int Aversion,
    string EphemeralOwner,
    int DataLength,
    int NumChildren
) : ResponseJson;

/// <summary>An entry of an ACL.</summary>
/// <param name="Password">In a request, it makes the member compute the hash of a digest entry, whose id is then only the user name.</param>
internal sealed record AclEntryJson(string Scheme, string Id, int Perms, string? Password = null) : ResponseJson;

/// <summary>A child of a znode. It has only a name unless its ACL lets the caller see more.</summary>
internal sealed record ChildJson(string Name, string? Type, int? DataLength, int? NumChildren) : ResponseJson;

/// <summary>A page of a znode's children.</summary>
/// <param name="Total">The number of all children, whatever the request selects.</param>
internal sealed record ChildPageJson(int Total, IReadOnlyList<ChildJson> Children, string? Next) : ResponseJson;

/// <summary>The size of a subtree, and the zxid of its last change.</summary>
internal sealed record SubtreeJson(int Count, string Zxid) : ResponseJson;

/// <summary>The path and the zxid of a change.</summary>
internal sealed record ZnodeChangeJson(string Path, string Zxid) : ResponseJson;

/// <summary>Tells whether the caller's ZooKeeper credentials are those of the super user.</summary>
internal sealed record ZnodeIdentitiesJson(bool Super) : ResponseJson;
