using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>A group that the settings name. What they do not say is null: then the usual is taken, and whatever there is will do.</summary>
internal sealed record WantedGroup(string Name)
{
    public int? Partitions { get; init; }
    public int? Replicas { get; init; }
    public string? Protocol { get; init; }
    public string? Storage { get; init; }

    /// <summary>As <see cref="GroupRow.Labels"/>; empty: whatever there is will do.</summary>
    public IReadOnlyList<Label> Labels { get; init; } = [];
}
