namespace Quorate;

/// <summary>A partition group as one member sees it: what the cluster has agreed on, and what this member does for it.</summary>
public sealed record GroupStatus
{
    public required string Name { get; init; }
    public required string Protocol { get; init; }

    /// <summary>making, serving or deleting.</summary>
    public required string State { get; init; }
    public required int Partitions { get; init; }

    /// <summary>Partitions of which this member has a replica.</summary>
    public int Held { get; init; }

    /// <summary>Those that it leads.</summary>
    public int Led { get; init; }

    /// <summary>Those that it holds, and of which no clients are served here.</summary>
    public int Silent { get; init; }

    /// <summary>Partitions of which a replica moves from one member to another.</summary>
    public int Moving { get; init; }

    /// <summary>Gets what is wrong with the group at any member, such as a missing leader, voter or copy, or an empty string.</summary>
    public string Trouble { get; init; } = "";
}
