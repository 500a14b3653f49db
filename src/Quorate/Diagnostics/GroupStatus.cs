using System.ComponentModel.DataAnnotations;
using Quorate.Runtime.Health;

namespace Quorate;

/// <summary>Describes a partition group, and the replicas that the reporting member holds for that group.</summary>
public sealed record GroupStatus
{
    /// <summary>Gets the name of the group.</summary>
    public required string Name { get; init; }

    /// <summary>Gets the group's replication protocol.</summary>
    public required string Protocol { get; init; }

    /// <summary>Gets the state of the group: <c>making</c> (being created), <c>serving</c> or <c>deleting</c>.</summary>
    public required string State { get; init; }

    /// <summary>
    /// Gets <c>degraded</c> if some partitions of a serving group are unavailable, <c>unavailable</c> if all are, and otherwise
    /// <see cref="State"/>.
    /// </summary>
    [AllowedValues("making", "serving", "degraded", "unavailable", "deleting")]
    public string Condition =>
        State == "serving" && (Unavailable ?? Silent) is > 0 and var count
            ? count == Partitions
                ? "unavailable"
                : "degraded"
            : State;

    /// <summary>Gets the number of partitions that no reachable member serves, including those that this member does not hold.</summary>
    /// <remarks>The value is <see langword="null"/> if the member runs an older release.</remarks>
    public int? Unavailable { get; init; }

    /// <summary>Gets the number of partitions.</summary>
    public required int Partitions { get; init; }

    /// <summary>Gets the size of one copy of the group's keys and values, in bytes.</summary>
    /// <remarks>The value is <see langword="null"/> if the member does not know the size of every partition.</remarks>
    public long? DataBytes { get; init; }

    /// <summary>Gets the number of partitions that have a replica at this member.</summary>
    public int Held { get; init; }

    /// <summary>Gets the number of partitions that this member leads.</summary>
    public int Led { get; init; }

    /// <summary>Gets the number of the group's replicas at this member that are not serving clients.</summary>
    public int Silent { get; init; }

    /// <summary>Gets the number of partitions with a replica that is moving to another member.</summary>
    public int Moving { get; init; }

    /// <summary>Gets a description of the group's problem, or an empty string if it has none.</summary>
    /// <remarks>
    /// The problem can be at any member, not only at the reporting one. For example, a partition may lack a leader, a voter or a copy of
    /// its data.
    /// </remarks>
    public string Trouble { get; init; } = "";

    /// <summary>Gets the kinds of <see cref="Trouble"/>. They are not part of the JSON.</summary>
    internal GroupProblems Problems { get; init; }
}
