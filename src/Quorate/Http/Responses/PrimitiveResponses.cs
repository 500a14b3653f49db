using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Quorate.Client;
using static Quorate.Http.Responses.JsonLine;

namespace Quorate.Http.Responses;

/// <summary>A primitive that stores data.</summary>
internal sealed record PrimitiveJson(string Kind, string Name, long Count, long Bytes) : ResponseJson
{
    /// <summary>With group=* or partial=true, the primitive's group.</summary>
    public string? Group { get; init; }

    public static PrimitiveJson Of(PrimitiveInfo one) => new(KindNames.Of(one.Kind), one.Name, one.Count, one.Bytes);
}

/// <summary>A page of primitives.</summary>
/// <param name="Unavailable">With partial=true, the partitions whose primitives are missing or undercounted.</param>
internal sealed record PrimitivePageJson(
    IReadOnlyList<PrimitiveJson> Primitives,
    string? Next,
    IReadOnlyList<UnavailablePartitionJson>? Unavailable
) : ResponseJson;

/// <summary>The holder of a lock, or the leader of an election.</summary>
internal sealed record HolderJson(string Holder, string Fence, string Since) : ResponseJson;

/// <summary>A lease on a lock or a leadership.</summary>
/// <param name="Fence">The fencing token. It increases with every holder; send it with the writes that the lease protects.</param>
internal sealed record LeaseJson(string Fence, double Seconds) : ResponseJson;

/// <summary>A holder of a lock, or a waiter.</summary>
/// <param name="Lease">Whether it has a lease instead of a session.</param>
internal sealed record LockRequestJson(
    string Name,
    bool Held,
    string? Token,
    string? Since,
    string? Session,
    bool? Lease,
    int Partition,
    bool? Shared
) : ResponseJson
{
    public static LockRequestJson Of(LockRequestInfo request) =>
        new(
            request.Name,
            request.IsHeld,
            request.Token is { } token ? VersionOf(token) : null,
            request.Since is { } since ? TimeOf(since) : null,
            request.SessionId is { } session ? string.Create(CultureInfo.InvariantCulture, $"0x{session:x}") : null,
            IfTrue(request.SessionId is null),
            request.Partition,
            IfTrue(request.IsShared)
        );
}

internal sealed record LockRequestPageJson(IReadOnlyList<LockRequestJson> Requests, string? Next) : ResponseJson;

/// <summary>A partition group.</summary>
/// <param name="Replicas">The replicas per partition, or 0 if they are not assigned yet.</param>
/// <param name="Members">The ids of the members that hold replicas.</param>
/// <param name="Trouble">The group's problems, or an empty string.</param>
internal sealed record GroupJson(
    string Name,
    [property: AllowedValues("making", "serving", "deleting")] string State,
    string Protocol,
    [property: AllowedValues("disk", "mapped", "memory")] string Storage,
    [property: AllowedValues("synchronous", "asynchronous")] string Replication,
    string Labels,
    int Partitions,
    int Replicas,
    IReadOnlyList<int> Members,
    string Trouble,
    [property: AllowedValues("name", "key")] string PartitionBy
) : ResponseJson
{
    public static string NameOf<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    public static GroupJson Of(QuorateGroupView group) =>
        new(
            group.Name,
            NameOf(group.State),
            group.Protocol,
            group.Storage,
            NameOf(group.Replication),
            group.Labels,
            group.Partitions,
            group.Replicas,
            group.Members,
            group.Trouble,
            NameOf(group.PartitionBy)
        );
}

internal sealed record GroupsJson(IReadOnlyList<GroupJson> Groups) : ResponseJson;
