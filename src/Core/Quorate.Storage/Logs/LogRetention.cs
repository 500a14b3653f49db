namespace Quorate.Storage;

/// <summary>Tracks how far back in the journal one log reaches, and decides when it needs a snapshot (storage.md §3.2).</summary>
internal sealed class LogRetention(
    StorageOptions options,
    SegmentRing ring,
    BatchQueue batches,
    EntryIndex log,
    StagedEntries stagedEntries
)
{
    private ulong _oldestAtLeast; // a lower bound of OldestBatch(), which scans an unordered log and so must not run in every turn
    private bool _isSnapshotRequested;
    private long _writtenAtSnapshot;
    private long _shrinkRequestedAt; // in bytes of journal
    private long _beginAtShrinkRequest = -1;

    /// <summary>Gets the newest intact snapshot.</summary>
    public SnapshotIdentity NewestSnapshot { get; private set; }

    /// <summary>
    /// Gets or sets whether the log has pinned the oldest segment for so long that the core must drop all entries covered by its newest
    /// snapshot, even if followers lag.
    /// </summary>
    public bool ShouldDropTrailing { get; set; }

    /// <summary>Determines whether a snapshot is due.</summary>
    /// <param name="writtenBytes">The bytes of journal that the log has caused so far.</param>
    /// <param name="stateBytes">The encoded size of the state.</param>
    /// <param name="isEarly">Whether a quarter of the usual size is enough.</param>
    public bool IsSnapshotDue(long writtenBytes, long stateBytes, bool isEarly)
    {
        long since = writtenBytes - _writtenAtSnapshot;
        if (log.Map.Last <= NewestSnapshot.Index)
            return false;
        if (since > Math.Max(options.SnapshotDueBytes, stateBytes) / (isEarly ? 4 : 1))
            return true;
        // When space is low, only a log that pins the oldest segment needs a snapshot. Any other would take one per entry and free nothing.
        bool mayPin = ring.LowSpace || (since > options.SnapshotDueBytes && PinsOldest(_oldestAtLeast));
        return _isSnapshotRequested || (mayPin && ring.IsInOldest(_oldestAtLeast) && ring.IsInOldest(OldestBatch()));
    }

    /// <summary>
    /// Determines whether the log has kept the oldest segment for too long. A log that is kept for a member that is catching up has not,
    /// while it makes up most of the journal. Neither a snapshot nor a move would free much then (links.md §6).
    /// </summary>
    public bool PinsOldest(ulong oldestBatch)
    {
        if (!ring.PinsOldest(oldestBatch))
            return false;
        var map = log.Map;
        bool isHeld = map.BytesOf(map.First, Math.Min(NewestSnapshot.Index, map.Last)) > options.SnapshotDueBytes;
        Mutants.Swap(Mutant.HeldLogForcesSnapshots, ref isHeld, false);
        return !isHeld || ring.BytesAfterOldest > 2 * map.BytesOf(map.First, map.Last);
    }

    public void SetNewestSnapshot(in SnapshotIdentity snapshot, long writtenMark)
    {
        if (snapshot.Index < NewestSnapshot.Index)
            return;
        NewestSnapshot = snapshot;
        _writtenAtSnapshot = writtenMark;
        _isSnapshotRequested = false;
    }

    public void AskForSnapshot() => _isSnapshotRequested = true;

    /// <summary>
    /// Asks a log that pins the oldest segment while others write to shrink (partitions.md §5). A later call returns true if
    /// it has not, because it has no quorum, is closed, or has no state other than its entries.
    /// </summary>
    public bool IsStuck()
    {
        if (!PinsOldest(OldestBatch()))
            return false;
        if (_beginAtShrinkRequest == log.Map.BeginIndex)
            return ring.BytesWritten - _shrinkRequestedAt > options.SnapshotDueBytes;
        _shrinkRequestedAt = ring.BytesWritten;
        _beginAtShrinkRequest = log.Map.BeginIndex;
        ShouldDropTrailing = true;
        _isSnapshotRequested = true;
        return false;
    }

    /// <summary>Returns the oldest batch that holds an entry of this log, staged or not, or the maximum value if none does.</summary>
    public ulong OldestBatch()
    {
        ulong oldest = Math.Min(log.OldestBatch(), stagedEntries.OldestBatch());
        _oldestAtLeast = Math.Min(oldest, batches.NewestNumber);
        return oldest;
    }
}
