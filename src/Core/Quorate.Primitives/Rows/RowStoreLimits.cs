namespace Quorate.Primitives;

/// <summary>
/// Holds the limits of one <see cref="RowStore"/>. The product always uses <see cref="Default"/>; simulations and tests choose small values
/// to reach the limits. All replicas of a partition must have the same values.
/// </summary>
internal sealed record RowStoreLimits
{
    public static RowStoreLimits Default { get; } = new();

    /// <summary>Gets the number of rows that one client request may read, where a change counts as ten.</summary>
    public int RowBudget { get; init; } = 100_000;

    /// <summary>Gets the bytes of one page of a listing. A page has at least one row, however large it is.</summary>
    public int PageBytes { get; init; } = 256 * 1024;

    /// <summary>Gets the most fence marks that a partition keeps (primitives.md §4). Each takes about 300 bytes.</summary>
    public int FenceMarks { get; init; } = 100_000;

    /// <summary>Gets the number of fence marks that an upkeep request leaves in any case (memory.md §5).</summary>
    public int MinFenceMarks { get; init; } = 16;

    /// <summary>Gets a limit for the memory of fence marks, in addition to their share of the budget.</summary>
    public long FenceMarkBytes { get; init; } = long.MaxValue;

    /// <summary>Gets the time to live of an interest (watches.md §2), in milliseconds.</summary>
    public long InterestMillis { get; init; } = 70 * 60 * 1000;

    /// <summary>Gets the most bytes of recent changes that a replica keeps (watches.md §3).</summary>
    public long HistoryBytes { get; init; } = RecentChanges.MaxBytes;

    /// <summary>Gets the bytes of recent changes that are dropped together.</summary>
    public int HistorySegmentBytes { get; init; } = 1024 * 1024;

    /// <summary>Gets how long the root keeps a transaction's outcome after the last partition has finished it, in milliseconds.</summary>
    public long OutcomeMillis { get; init; } = 10 * 60 * 1000;

    /// <summary>Gets the number of aborted transactions that the root records for one session (transactions.md §5).</summary>
    public int AbortsPerSession { get; init; } = 256;

    /// <summary>Gets the size at which finishing a prepared transaction continues in another log entry (transactions.md §2).</summary>
    public int FinishBytes { get; init; } = Limits.MaxEntryBytes;
}
