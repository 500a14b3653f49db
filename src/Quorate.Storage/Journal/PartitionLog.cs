namespace Quorate.Storage;

/// <summary>
/// One partition's log in the journal. A gathered entry is readable at once, and <see cref="Durable"/> advances when its batch is synced.
/// Writes become durable in ticket order (DESIGN §3, Tickets).
/// </summary>
internal sealed partial class PartitionLog(Journal journal, int number) : IEntrySource
{
    private readonly Journal _journal = journal;
    private readonly Positions _positions = new();
    private readonly PartitionFacts _facts = new(number);
    private bool _snapshotAsked,
        _unordered; // unordered: positions may not rise with the index, because something was put or moved
    private ulong _oldestAtLeast; // a lower bound of OldestBatch(), which scans an unordered log and so must not run in every turn
    private long _writtenBytes,
        _writtenAtSnapshot,
        _askedAt,
        _beganThen = -1;

    public int Number { get; } = number;

    /// <summary>Gets the log, including the entries that are not durable yet.</summary>
    public LogMap Map { get; } = new();

    /// <summary>Gets the last durable ticket. It changes only inside <see cref="MemberStore.Poll"/>.</summary>
    public Ticket Durable { get; internal set; }

    /// <summary>Gets the latest promise, which may not be durable yet.</summary>
    public Promise Promise => _facts.Promise;

    /// <summary>Gets the remaining damaged entries, including a lost base (storage.md §2.4).</summary>
    public IReadOnlyList<DamagedEntry> Mark => BaseLost ? [new DamagedEntry(Map.BeginTerm, Map.BeginIndex), .. _facts.Mark] : _facts.Mark;

    /// <summary>
    /// Gets whether no intact snapshot covers the start of the log. The state is then lost until a leader's snapshot is installed (§4.5).
    /// </summary>
    public bool BaseLost { get; internal set; }

    public IReadOnlyList<ConfigurationAt> Configurations => _facts.Configurations;

    /// <summary>Gets whether new writes must be refused (§3.1).</summary>
    public bool LowSpace => _journal.LowSpace;

    /// <summary>Gets whether preparing must wait for disk space (sessions.md §2.4).</summary>
    public bool FirstSpareUsedUp => _journal.FirstSpareUsedUp;

    /// <summary>Gets the payload size of the log.</summary>
    public long LiveBytes => Map.BytesOf(Map.First, Map.Last);

    internal PartitionFacts Facts => _facts;

    /// <summary>Gets the facts as of the last sealed batch.</summary>
    internal PartitionFacts Written { get; } = new(number);
    internal ulong TouchedBatch { get; set; }
    internal int TouchedSlot { get; set; }

    /// <summary>Gets the newest intact snapshot.</summary>
    internal SnapshotIdentity NewestSnapshot { get; private set; }

    /// <summary>Creates the state with which the partition's core starts.</summary>
    public Recovered Recover(ReplicaId self, ulong seed)
    {
        var beside = _journal.Find(Number | RecordsBit);
        var records = new List<Payload>();
        bool whole = beside?.TryReadRecords(records) ?? true;
        return new Recovered
        {
            Self = self,
            Directory = _journal.DirectoryOf(Number),
            Run = _journal.Run,
            Seed = seed,
            Promise = _facts.Promise,
            Log = Map.Copy(),
            Configurations = [.. _facts.Configurations],
            Mark = [.. Mark],
            Snapshot = BaseLost ? default : NewestSnapshot,
            Records = records,
            FirstRecord = beside?.Map.First ?? 1,
            RecordsLost = !whole,
        };
    }

    /// <summary>Determines whether a snapshot is due for a state of the specified encoded size (§3.2).</summary>
    public bool SnapshotDue(long stateBytes, bool isEarly = false)
    {
        _journal.Snapshots?.SetStateBytes(Number, stateBytes);
        long since = _writtenBytes - _writtenAtSnapshot;
        if (Map.Last <= NewestSnapshot.Index)
            return false;
        if (since > Math.Max(_journal.Options.SnapshotDueBytes, stateBytes) / (isEarly ? 4 : 1))
            return true;
        // When space is low, only a log that pins the oldest segment needs a snapshot. Any other would take one per entry and free nothing.
        bool mayPin = _journal.LowSpace || (since > _journal.Options.SnapshotDueBytes && _journal.PinsOldest(_oldestAtLeast));
        return _snapshotAsked || (mayPin && _journal.IsInOldest(_oldestAtLeast) && _journal.IsInOldest(OldestBatch()));
    }

    /// <summary>
    /// Gets or sets whether the log has pinned the oldest segment for so long that the core must drop all entries covered by its newest
    /// snapshot, even if followers lag.
    /// </summary>
    public bool ShouldDropTrailing { get; set; }

    /// <summary>Gets or sets the index at which the log should begin to save memory (§3.4). The host resets it to 0.</summary>
    public long WantedFirst { get; set; }

    /// <summary>Gets or sets the signal that makes the member visit the log's host.</summary>
    public WorkSignal Signal { get; set; } = new();

    /// <summary>Gets whether the journal's reads in progress, of all partitions, leave memory for another.</summary>
    public bool MayRead => _journal.BytesUnderRead < ReadsAtOnce * (long)ReadAheadBytes;

    public int ReadAheadBytes => _journal.Options.ReadAheadBytes;

    private const int ReadsAtOnce = 128;

    /// <summary>
    /// Handles a log that pins the oldest segment while others write (partitions.md §5). The first call asks it to shrink. Returns true if
    /// it has not, because it has no quorum, is closed, or has no state other than its entries.
    /// </summary>
    internal bool IsStuck()
    {
        if (_beganThen == Map.BeginIndex)
            return _journal.BytesWritten - _askedAt > _journal.Options.SnapshotDueBytes;
        (_askedAt, _beganThen) = (_journal.BytesWritten, Map.BeginIndex);
        ShouldDropTrailing = _snapshotAsked = true;
        return false;
    }

    /// <summary>Gets the lowest index from which all entries lie within the last <paramref name="journalBytes"/> of the journal.</summary>
    public long FirstWithin(long journalBytes)
    {
        long floor = _journal.BytesWritten - journalBytes,
            low = Map.First,
            high = Map.Last + 1;
        while (low < high)
        {
            long middle = low + (high - low) / 2;
            if (UptoOf(middle) >= floor)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }

    internal void CountWritten(int bytes) => _writtenBytes += bytes;

    /// <summary>Gets the bytes written so far. A snapshot records this when it begins, to measure what follows it.</summary>
    internal long WrittenMark => _writtenBytes;

    internal void SetNewestSnapshot(in SnapshotIdentity snapshot, long writtenMark)
    {
        if (snapshot.Index < NewestSnapshot.Index)
            return;
        NewestSnapshot = snapshot;
        _writtenAtSnapshot = writtenMark;
        _snapshotAsked = false;
    }

    internal void AskForSnapshot() => _snapshotAsked = true;

    /// <summary>Returns the oldest batch that holds an entry of this log, or the maximum value if none does.</summary>
    internal ulong OldestBatch()
    {
        ulong oldest = ulong.MaxValue;
        for (long i = Map.First; i <= Map.Last; i++, _journal.Table.ScannedEntries++)
        {
            if (_positions[i] is not { IsDamaged: false } p)
                continue;
            oldest = Math.Min(oldest, _journal.Table.NumberOf(p.Batch));
            if (!_unordered)
                break;
        }
        foreach (var s in _staged)
        foreach (var p in s.Positions)
            oldest = Math.Min(oldest, _journal.Table.NumberOf(p.Batch));
        _oldestAtLeast = Math.Min(oldest, _journal.NewestNumber);
        return oldest;
    }

    private long UptoOf(long index)
    {
        var p = _positions[index];
        if (p.IsDamaged)
            return 0;
        ref var place = ref _journal.Table[_journal.Table.NumberOf(p.Batch)];
        return place.Segment is null ? long.MaxValue : place.Upto;
    }
}
