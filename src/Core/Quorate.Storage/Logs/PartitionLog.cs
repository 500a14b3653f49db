using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// One partition's log in the journal. A gathered entry is readable at once, and <see cref="Durable"/> advances when its batch is synced.
/// Writes become durable in ticket order (DESIGN §3, Tickets). This class is what a host uses; README.md describes its parts.
/// </summary>
/// <remarks>
/// A core's local records (docs/internals/decisions/0051) form a second log that shares the batches and tickets of the first, but has no
/// snapshot. No peer can repair a damaged record.
/// </remarks>
internal sealed class PartitionLog : IEntrySource
{
    /// <summary>The bit that distinguishes a partition's record log from its main log.</summary>
    internal const int RecordsBit = 1 << 30;

    /// <summary>Records have no terms, but a log's terms must be above 0.</summary>
    private const ulong RecordTerm = 1;

    private const int ReadsAtOnce = 128;

    private readonly Journal _journal;
    private readonly EntryIndex _index;
    private readonly StagedEntries _staged;
    private readonly LogGatherer _gatherer;
    private readonly EntryMover _mover;
    private readonly LogRetention _retention;

    public PartitionLog(Journal journal, int number)
    {
        _journal = journal;
        Number = number;
        Written = new PartitionFacts(number);
        _index = new EntryIndex(journal.Table);
        Map = _index.Map;
        _staged = new StagedEntries(journal.Table);
        _gatherer = new LogGatherer(number, journal.Batches, _index, _staged);
        Reader = new EntryReader(number, journal.Options.ReadAheadBytes, journal.Table, journal.Reads, _index, _staged);
        _mover = new EntryMover(journal.Table, journal.Mover, _index, _staged, Reader, _gatherer);
        _retention = new LogRetention(journal.Options, journal.Ring, journal.Batches, _index, _staged);
    }

    public int Number { get; }

    /// <summary>Gets the log, including the entries that are not durable yet.</summary>
    public LogMap Map { get; }

    /// <summary>Gets the last durable ticket. It changes only inside <see cref="MemberStore.Poll"/>.</summary>
    public Ticket Durable { get; internal set; }

    /// <summary>Gets the latest promise, which may not be durable yet.</summary>
    public Promise Promise => Facts.Promise;

    /// <summary>Gets the remaining damaged entries, including a lost base (storage.md §2.4).</summary>
    public IReadOnlyList<DamagedEntry> Mark => BaseLost ? [new DamagedEntry(Map.BeginTerm, Map.BeginIndex), .. Facts.Mark] : Facts.Mark;

    /// <summary>
    /// Gets whether no intact snapshot covers the start of the log. The state is then lost until a leader's snapshot is installed (§4.5).
    /// </summary>
    public bool BaseLost { get; internal set; }

    public IReadOnlyList<ConfigurationAt> Configurations => Facts.Configurations;

    /// <summary>Gets whether new writes must be refused (§3.1).</summary>
    public bool LowSpace => _journal.Ring.LowSpace;

    /// <summary>Gets whether preparing must wait for disk space (sessions.md §2.4).</summary>
    public bool FirstSpareUsedUp => _journal.Ring.FirstSpareUsedUp;

    /// <summary>Gets the payload size of the log.</summary>
    public long LiveBytes => Map.BytesOf(Map.First, Map.Last);

    /// <summary>
    /// Gets or sets whether appends may wait for the next sync, because they are already decided and can be rebuilt from records.
    /// </summary>
    public bool AppendsMayWait { get; set; }

    /// <inheritdoc cref="LogRetention.ShouldDropTrailing"/>
    public bool ShouldDropTrailing
    {
        get => _retention.ShouldDropTrailing;
        set => _retention.ShouldDropTrailing = value;
    }

    /// <summary>Gets or sets the index at which the log should begin to save memory (§3.4). The host resets it to 0.</summary>
    public long WantedFirst { get; set; }

    /// <summary>Gets or sets the signal that makes the member visit the log's host.</summary>
    public WorkSignal Signal { get; set; } = new();

    /// <summary>Gets whether the journal's reads in progress, of all partitions, leave memory for another.</summary>
    public bool MayRead => _journal.Reads.Bytes < ReadsAtOnce * (long)ReadAheadBytes;

    public int ReadAheadBytes => Reader.ReadAheadBytes;

    internal EntryReader Reader { get; }

    /// <summary>Gets the facts as of the last gathered write.</summary>
    internal PartitionFacts Facts => _gatherer.Facts;

    /// <summary>Gets the facts as of the last sealed batch.</summary>
    internal PartitionFacts Written { get; }

    internal ulong TouchedBatch { get; set; }
    internal int TouchedSlot { get; set; }

    /// <summary>Gets the newest intact snapshot.</summary>
    internal SnapshotIdentity NewestSnapshot => _retention.NewestSnapshot;

    /// <summary>Gets the bytes written so far. A snapshot records this when it begins, to measure what follows it.</summary>
    internal long WrittenMark => _gatherer.WrittenBytes;

    /// <summary>Gets whether this is a record log.</summary>
    internal bool HoldsRecords => (Number & RecordsBit) != 0;

    internal bool IsMoving => _mover.IsMoving;

    /// <summary>Gets the last batch that can hold operations on this log, once it is forgotten.</summary>
    internal ulong ForgottenIn { get; private set; }

    private bool EntriesAreVotes =>
        Number == 0 ? _journal.Options.EntriesAreVotes : _journal.Assignments.Find(Number) is { EntriesAreVotes: true };

    /// <summary>Gets the name of a log for damage reports.</summary>
    internal static string NameOf(int partition) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"partition {partition & ~RecordsBit}{((partition & RecordsBit) != 0 ? "'s records" : "")}"
        );

    /// <summary>Creates the state with which the partition's core starts.</summary>
    public Recovered Recover(ReplicaId self, ulong seed)
    {
        var recordLog = _journal.Find(Number | RecordsBit);
        var records = new List<Payload>();
        bool isComplete = recordLog?.TryReadRecords(records) ?? true;
        return new Recovered
        {
            Self = self,
            Directory = _journal.DirectoryOf(Number),
            Run = _journal.Run,
            Seed = seed,
            Promise = Facts.Promise,
            Log = Map.Copy(),
            Configurations = [.. Facts.Configurations],
            Mark = [.. Mark],
            Snapshot = BaseLost ? default : NewestSnapshot,
            Records = records,
            FirstRecord = recordLog?.Map.First ?? 1,
            RecordsLost = !isComplete,
        };
    }

    /// <summary>Gathers one write into the journal's current batch. Writes must arrive in ticket order.</summary>
    public void Gather(in OutboxAction persist, ReadOnlySpan<Entry> entries)
    {
        var target = persist.Persist is PersistKind.Record or PersistKind.RecordsFrom ? _journal.Partition(Number | RecordsBit) : this;
        WriteChecks.Validate(persist, entries, target.Map, BaseLost, _journal.Options.MaxEntryBytes);
        var gatherer = target._gatherer;
        _journal.IsHalfGathered = true;
        switch (persist.Persist)
        {
            case PersistKind.Promise:
                gatherer.Promise(persist.Promise);
                break;
            case PersistKind.Append:
                bool isDeferrable = AppendsMayWait && _journal.Batches.IsDeferrable;
                gatherer.Append(persist.First, persist.Term, entries);
                _journal.Batches.IsDeferrable = isDeferrable;
                break;
            case PersistKind.Put:
                gatherer.Put(persist.First, persist.Term, entries);
                break;
            case PersistKind.Stage:
                gatherer.Stage(persist.First, persist.Term, entries);
                break;
            case PersistKind.Stamp:
                gatherer.Stamp(persist.First, persist.Last, persist.Term);
                break;
            case PersistKind.Cut:
                gatherer.Cut(persist.First);
                break;
            case PersistKind.Switch when persist.Snapshot.IsNone:
                gatherer.AdoptStaged(persist.Promise);
                break;
            case PersistKind.Switch:
                GatherInstall(persist);
                break;
            case PersistKind.LogBegin:
                gatherer.LogBegin(persist.First, persist.Term, persist.Snapshot);
                break;
            case PersistKind.Record:
                gatherer.Append(persist.First, RecordTerm, entries);
                break;
            case PersistKind.RecordsFrom:
                gatherer.LogBegin(persist.First - 1, RecordTerm, default);
                break;
        }
        (_journal.Batches.Current ?? _journal.Batches.Gathering(0, 0)).Touch(this, persist.Ticket);
        _journal.IsHalfGathered = false;
    }

    public EntryRead Read(long index, out EntryView entry) => Reader.Read(index, staged: false, out entry);

    /// <inheritdoc cref="EntryReader.HasInMemory"/>
    public bool HasInMemory(long first, long last) => Reader.HasInMemory(first, last);

    /// <inheritdoc cref="EntryReader.TryReadNow"/>
    internal bool TryReadNow(long index, out EntryView entry, bool staged = false) => Reader.TryReadNow(index, staged, out entry);

    /// <summary>Determines whether a snapshot is due for a state of the specified encoded size (§3.2).</summary>
    public bool SnapshotDue(long stateBytes, bool isEarly = false)
    {
        _journal.Snapshots?.SetStateBytes(Number, stateBytes);
        if (LowSpace && Map.Last > NewestSnapshot.Index && _journal.Snapshots?.WouldShrink(Number, stateBytes) == true)
            return true;
        return _retention.IsSnapshotDue(WrittenMark, stateBytes, isEarly);
    }

    /// <summary>Gets the lowest index from which all entries lie within the last <paramref name="journalBytes"/> of the journal.</summary>
    public long FirstWithin(long journalBytes) => _index.FirstWrittenSince(_journal.BytesWritten - journalBytes);

    /// <inheritdoc cref="LogLimit.HoldAfter"/>
    public long HoldLimit(long snapshotIndex, long snapshotBytes) => _journal.Limit.HoldAfter(this, snapshotIndex, snapshotBytes);

    internal void SetNewestSnapshot(in SnapshotIdentity snapshot, long writtenMark) => _retention.SetNewestSnapshot(snapshot, writtenMark);

    internal void AskForSnapshot() => _retention.AskForSnapshot();

    /// <inheritdoc cref="LogRetention.IsStuck"/>
    internal bool IsStuck() => _retention.IsStuck();

    /// <inheritdoc cref="LogRetention.OldestBatch"/>
    internal ulong OldestBatch() => _retention.OldestBatch();

    internal void CountWritten(int bytes) => _gatherer.CountWritten(bytes);

    /// <inheritdoc cref="EntryMover.Begin"/>
    internal void Move(ulong upTo, bool slowly = false)
    {
        _mover.Begin(upTo, slowly);
        if (!_mover.Continue())
            _journal.Mover.ResumeLater(this);
    }

    /// <inheritdoc cref="EntryMover.Continue"/>
    internal bool ContinueMove() => _mover.Continue();

    /// <summary>
    /// Determines whether the entries after a snapshot are kept. They are if the log matches the snapshot, and always if each entry is a
    /// separate vote that others may rely on (paxos.md §4.5.3).
    /// </summary>
    internal bool TailStaysAbove(in SnapshotIdentity snapshot) =>
        Map.Matches(snapshot.Index, snapshot.Term) || (EntriesAreVotes && Map.Last > snapshot.Index);

    /// <summary>Starts the log at a snapshot during recovery, whose opening records the change.</summary>
    internal void RestartAt(in SnapshotIdentity snapshot, bool keepTail) => _index.RestartAt(snapshot, keepTail);

    /// <summary>Discards the log of an ended partition, so that it pins no segment. Recovery ignores its later header records.</summary>
    internal void Forget()
    {
        _staged.Clear();
        _index.EmptyAt(Map.BeginIndex, Map.BeginTerm);
        _gatherer.EndRun();
        ForgottenIn = _journal.Batches.NewestNumber;
    }

    /// <summary>Loads the log from the result of recovery.</summary>
    internal void Load(RecoveredPartition recovered, RecoveryOpening opening)
    {
        Facts.CopyFrom(recovered.Facts);
        _index.Load(recovered);
        foreach (var extent in recovered.Log.Staged)
        {
            if (extent.IsDamaged)
            {
                opening.CutStaged(this, extent.First); // the later staged entries can no longer be adopted
                break;
            }
            LoadStaged(extent);
        }
        _gatherer.CountWritten(LiveBytes);
    }

    private void LoadStaged(in Extent extent)
    {
        for (long i = extent.First; i <= extent.Last; i++)
        {
            var (position, length) = Position.In(extent, i);
            _staged.Add(i, extent.Term, length, position);
            if (
                TryReadNow(i, out var entry, staged: true)
                && entry.Kind == EntryKind.Configuration
                && ClusterConfiguration.Decode(entry.Payload) is { } configuration
            )
                _staged.AddConfiguration(new ConfigurationAt(i, configuration));
        }
    }

    /// <summary>Gathers the switch to a leader's snapshot (§4.4).</summary>
    private void GatherInstall(in OutboxAction persist)
    {
        var snapshot = persist.Snapshot;
        bool keepTail = persist.KeepTail && TailStaysAbove(snapshot); // record the outcome, so that recovery keeps no discarded tail
        _gatherer.Install(persist.Promise, snapshot, keepTail, _journal.Snapshots?.ConfigurationOf(Number, persist.Body));
        BaseLost = false;
        SetNewestSnapshot(snapshot, WrittenMark);
        _journal.Snapshots?.Switched(Number, persist.Body);
    }

    /// <summary>Reads all records with blocking calls, oldest first. Returns false if one is unreadable.</summary>
    private bool TryReadRecords(List<Payload> into)
    {
        if (Facts.Mark.Count > 0)
            return false;
        for (long i = Map.First; i <= Map.Last; i++)
        {
            if (!TryReadNow(i, out var record))
                return false;
            into.Add(Payload.Of(record.Payload.ToArray()));
        }
        return true;
    }
}
