using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// This member's copy of the group catalog in the root's state. It may be outdated, but what it states remains true (partitions.md §4).
/// </summary>
internal interface ICatalog
{
    /// <summary>Gets a version that changes with every modification. It is 0 if the catalog was never written.</summary>
    long Version { get; }

    /// <summary>Gets the groups, ordered by name.</summary>
    IReadOnlyList<GroupRow> Groups { get; }

    /// <summary>Gets the number that the next offered partition will have.</summary>
    int Next { get; }

    /// <summary>Gets a value indicating whether an operator has paused the autopilot (joining.md §5).</summary>
    bool IsPaused { get; }

    /// <summary>Gets the recorded target number of voters (joining.md §5.1).</summary>
    VoterTargetRow VoterTarget { get; }

    /// <summary>
    /// Gets the encoded view of a primary-backup partition, or <see langword="null"/> if it has not changed since its creation. The same
    /// array is returned until the row changes.
    /// </summary>
    byte[]? ViewOf(int partition);

    /// <summary>
    /// Adds the transactions that were committed up to this zxid, each with the partitions that have not finished it. One call does a
    /// bounded amount of work, and the next call continues where it stopped.
    /// </summary>
    void CollectDecided(long newest, List<Decided> into);

    /// <summary>
    /// Determines whether a partition has ended permanently. Only this allows its data to be freed. A missing group does not, because a
    /// truncated root would then delete live partitions.
    /// </summary>
    bool IsGone(int partition);
}
