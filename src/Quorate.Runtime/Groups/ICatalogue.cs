using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// The catalogue of groups as the root's state has it here. It may be old, but what it says stays true (partitions.md §4).
/// </summary>
internal interface ICatalogue
{
    /// <summary>Differs when anything in it differs; 0: there never was a group.</summary>
    long Version { get; }

    /// <summary>In order of their names.</summary>
    IReadOnlyList<GroupRow> Groups { get; }

    /// <summary>The number of the next partition that is offered.</summary>
    int Next { get; }

    /// <summary>
    /// Who is primary of a primary-backup partition, in that protocol's bytes; the same array as long as it is the same row. Null:
    /// nothing has changed since it began.
    /// </summary>
    byte[]? ViewOf(int partition);

    /// <summary>
    /// Adds transactions that happen, each with the partitions that have not finished it, decided at this zxid at the latest. One call
    /// does a bounded amount of work, and the next call continues where it stopped.
    /// </summary>
    void CollectDecided(long newest, List<Decided> into);

    /// <summary>
    /// This partition is over for ever. Only this word frees what a member holds of it, never that a group is missing: a state that was cut
    /// back would else delete partitions that live.
    /// </summary>
    bool IsGone(int partition);
}
