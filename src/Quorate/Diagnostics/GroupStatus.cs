namespace Quorate;

/// <summary>The status of a partition group at one member: its replicated definition and this member's replicas.</summary>
public sealed record GroupStatus
{
    /// <summary>Gets the name of the group.</summary>
    public required string Name { get; init; }

    /// <summary>Gets the group's replication protocol.</summary>
    public required string Protocol { get; init; }

    /// <summary>Gets the state of the group: <c>making</c> (being created), <c>serving</c> or <c>deleting</c>.</summary>
    public required string State { get; init; }

    /// <summary>Gets the number of partitions.</summary>
    public required int Partitions { get; init; }

    /// <summary>Gets the number of partitions that have a replica at this member.</summary>
    public int Held { get; init; }

    /// <summary>Gets the number of partitions that this member leads.</summary>
    public int Led { get; init; }

    /// <summary>Gets the number of partitions whose replica at this member is not serving clients.</summary>
    public int Silent { get; init; }

    /// <summary>Gets the number of partitions with a replica that is moving to another member.</summary>
    public int Moving { get; init; }

    /// <summary>Gets what is wrong with the group at any member, such as a missing leader, voter or copy, or an empty string.</summary>
    public string Trouble { get; init; } = "";
}
