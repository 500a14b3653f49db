using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>A group that is listed in the settings. A null property uses the default on creation, and matches any existing group.</summary>
internal sealed record ConfiguredGroup(string Name)
{
    public int? Partitions { get; init; }
    public int? Replicas { get; init; }
    public string? Protocol { get; init; }
    public string? Storage { get; init; }
    public bool? IsByKey { get; init; }

    /// <summary>Gets the bytes that this member's replicas of the group may use. It applies to an existing group too.</summary>
    public long? MemoryBudget { get; init; }

    /// <summary>Gets the required labels (<see cref="GroupRow.Labels"/>). An empty list matches any existing group.</summary>
    public IReadOnlyList<Label> Labels { get; init; } = [];

    public bool HasName(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}
