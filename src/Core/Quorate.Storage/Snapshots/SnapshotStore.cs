namespace Quorate.Storage;

/// <summary>The outcomes of writing or receiving a snapshot.</summary>
internal enum SnapshotEventKind : byte
{
    /// <summary>A local snapshot is complete, synced and verified.</summary>
    Stored,

    /// <summary>A local snapshot failed. The previous one and the log are kept.</summary>
    Failed,

    /// <summary>A leader's snapshot is complete, synced and verified, so the core may switch to it.</summary>
    Received,
    ReceiveFailed,
}

/// <summary>Reports the outcome of writing or receiving a snapshot.</summary>
internal readonly record struct SnapshotEvent(
    SnapshotEventKind Kind,
    int Partition,
    SnapshotIdentity Identity,
    BodyHandle Body,
    string Reason,
    bool IsFetched = false
);

/// <summary>
/// Stores a member's snapshots (storage.md §4). A snapshot is written in slices in the background, and counts only after it has been read
/// back past the page cache. Until then, the previous snapshot and the log are kept.
/// </summary>
internal sealed partial class SnapshotStore
{
    private const int MaxWriters = 4;

    private readonly IDisk _disk;
    private readonly StorageOptions _options;
    private readonly IEventLog _eventLog;
    private readonly string _folder;
    private readonly Journal _journal;
    private readonly List<SnapshotFile> _files = [];
    private readonly List<SnapshotSink> _sinks = [];
    private readonly List<SnapshotEvent> _events = [];
    private readonly Stack<byte[]> _blocks = new();
    private readonly List<(int Partition, long Token, ulong Batch)> _switching = [];
    private readonly Dictionary<int, PurgeSnapshotsWork> _purges = [];
    private long _nextToken = 1;
    private long _allowance,
        _allowanceAt;

    internal SnapshotStore(IDisk disk, StorageOptions options, IEventLog eventLog, string folder, Journal journal)
    {
        _disk = disk;
        _options = options;
        _eventLog = eventLog;
        _folder = folder;
        _journal = journal;
        journal.Snapshots = this;
    }

    /// <summary>Starts a snapshot at a position, including the configuration in effect there.</summary>
    public SnapshotWriter BeginWrite(int partition, SnapshotIdentity identity, byte[]? trailer = null)
    {
        var log = _journal.Partition(partition);
        var writer = new SnapshotWriter(this, partition, identity, log.Facts.ConfigurationAtMost(identity.Index))
        {
            Path = StorePaths.Snapshot(_folder, partition, identity, installed: false),
            WrittenMark = log.WrittenMark,
            StateBytes = _stateBytes.GetValueOrDefault(partition),
            Trailer = trailer ?? [],
            Existing = _files.Find(f =>
                f.Partition == partition
                && !f.Retired
                && f.Identity.Index >= identity.Index
                && (!f.Installed || f.Identity == log.Facts.Installed)
            ),
        };
        Begin(writer);
        return writer;
    }

    /// <summary>Starts receiving a leader's snapshot of the specified size.</summary>
    public SnapshotReceiver BeginReceive(int partition, SnapshotIdentity identity, long bytes)
    {
        var receiver = new SnapshotReceiver(this, partition, identity, bytes)
        {
            Path = StorePaths.Snapshot(_folder, partition, identity, installed: true),
            Existing = FindReceived(partition, identity),
        };
        Begin(receiver);
        return receiver;
    }

    public bool TryTakeEvent(out SnapshotEvent e) => TryTake(0, out e);

    /// <summary>Takes the next event of one partition.</summary>
    public bool TryTakeEvent(int partition, out SnapshotEvent e)
    {
        int at = 0;
        while (at < _events.Count && _events[at].Partition != partition)
            at++;
        return TryTake(at, out e);
    }

    private bool TryTake(int at, out SnapshotEvent e)
    {
        e = at < _events.Count ? _events[at] : default;
        if (at == _events.Count)
            return false;
        _events.RemoveAt(at);
        Totals.Add(e.IsFetched ? SnapshotEventKind.Received : e.Kind);
        return true;
    }

    /// <summary>Abandons a partition's unfinished snapshots, and retires its files.</summary>
    internal void Forget(int partition)
    {
        Abandon(partition);
        SetStateBytes(partition, 0);
        foreach (var file in _files.ToArray())
            if (file.Partition == partition && !file.Retired)
                Retire(file);
    }

    /// <summary>Forgets a partition, including snapshots that were still being written when it ended.</summary>
    /// <returns><see langword="true"/> when none of its files is being written, read or renamed any more.</returns>
    internal bool TryDrop(int partition)
    {
        Forget(partition);
        _events.RemoveAll(e => e.Partition == partition);
        return !_sinks.Exists(s => s.Partition == partition) && !_files.Exists(f => f.Partition == partition) && _becoming is null;
    }

    /// <summary>Deletes the files of a dropped partition durably, so that no recovery takes them for those of its next replica.</summary>
    /// <returns><see langword="true"/> once, when the deletion has completed.</returns>
    internal bool TryPurge(int partition)
    {
        if (_purges.GetValueOrDefault(partition) is { IsDone: true })
            return _purges.Remove(partition);
        if (_purges.ContainsKey(partition))
            return false;
        _disk.Submit(DiskQueue.Background, _purges[partition] = new PurgeSnapshotsWork(_folder, partition));
        return false;
    }

    /// <summary>Abandons the snapshots that a partition is writing or receiving, which frees the reserve and disk bandwidth.</summary>
    public void Abandon(int partition)
    {
        foreach (var sink in _sinks)
            if (sink.Partition == partition)
                sink.Abandon();
    }

    /// <summary>Gets whether another snapshot may begin. Each holds several MiB until it is stored.</summary>
    public bool MayBeginWrite
    {
        get
        {
            int writers = 0;
            foreach (var sink in _sinks)
                writers += sink is SnapshotWriter ? 1 : 0;
            return writers < MaxWriters;
        }
    }

    /// <summary>Determines whether a local snapshot of the partition is being written.</summary>
    internal bool IsWriting(int partition) => _sinks.Exists(s => s is SnapshotWriter && s.Partition == partition && !s.Abandoned);

    /// <summary>Gets the newest usable snapshot, which a leader sends to followers, or the default value if there is none.</summary>
    public BodyHandle Newest(int partition) => NewestFile(partition)?.Handle ?? default;

    /// <summary>Opens a snapshot for streaming to a peer, or returns null if it no longer exists.</summary>
    public BodyStream? OpenBody(in BodyHandle body) => FileOf(body) is { } file ? new BodyStream(this, file) : null;

    /// <summary>Gets the number of snapshot reads in progress.</summary>
    internal int ReadsUnderWay { get; private set; }

    /// <summary>Starts reading one slice of a snapshot, or returns null if it no longer exists.</summary>
    public SliceRead? BeginRead(in BodyHandle body, long at, int length)
    {
        if (FileOf(body) is not { } file)
            return null;
        var read = new SliceRead(file, at, length);
        file.Pins++;
        ReadsUnderWay++;
        _disk.Submit(DiskQueue.Reads, read);
        return read;
    }

    internal ReadBlockWork BeginRead(BodyStream stream, SnapshotFile file, long at, long number)
    {
        var work = new ReadBlockWork(stream, file, TakeBlock((int)Math.Min(SnapshotFormat.BlockBytes, file.Bytes - at)), at, number);
        ReadsUnderWay++;
        _disk.Submit(DiskQueue.Reads, work);
        return work;
    }

    internal void EndRead(ReadBlockWork work) => GiveBlock(work.Bytes);

    internal void Unpin(in BodyHandle body)
    {
        if (FileOf(body) is not { } file)
            return;
        file.Pins--;
        if (file.Retired && file.Pins <= 0)
            Release(file);
    }

    /// <summary>Opens a snapshot for restoring, or returns null if it no longer exists.</summary>
    public SnapshotReader? TryOpenForRestore(in BodyHandle body) => FileOf(body) is { } file ? new SnapshotReader(file) : null;

    /// <summary>Opens a snapshot that must exist, because it is pinned or was just received.</summary>
    public SnapshotReader OpenForRestore(in BodyHandle body) =>
        TryOpenForRestore(body) ?? throw new InvariantException("ASnapshotToRestoreIsThere", $"index {body.Snapshot.Index}");

    /// <summary>Gets the configuration stored in a snapshot, or null if it has none or no longer exists.</summary>
    public ConfigurationAt? ConfigurationOf(int partition, in BodyHandle body) =>
        FileOf(body) is { } f && f.Partition == partition ? f.Configuration : null;

    /// <summary>Gets the trailer of a snapshot, which is empty if it has none.</summary>
    public ReadOnlySpan<byte> TrailerOf(in BodyHandle body) => FileOf(body)?.Trailer;

    /// <summary>Gets whether a snapshot is being written or the reserve is growing.</summary>
    public bool IsBusy => _sinks.Count > 0 || _growing is not null;

    /// <summary>Gets whether a replica or the memory budget waits for background work, which must then not be slowed (§4.2).</summary>
    public bool IsAwaited => _purges.Count > 0 || _sinks.Exists(static s => s is SnapshotReceiver or SnapshotWriter { IsUrgent: true });

    public SnapshotCounts Totals { get; } = new();

    /// <summary>Records a gathered switch to this snapshot. The files that it replaces are retired once the switch is durable.</summary>
    internal void Switched(int partition, in BodyHandle body) =>
        _switching.Add((partition, body.Token, _journal.Batches.Current?.Number ?? 0));

    internal void Poll(Instant now)
    {
        if (_sinks.Count > 0)
            PollSinks(now);
        for (int i = _switching.Count - 1; i >= 0; i--)
        {
            bool isDurable = _switching[i].Batch <= _journal.DurableNumber;
            Mutants.Swap(Mutant.SnapshotReplacedEarly, ref isDurable, true);
            if (!isDurable)
                continue;
            Rules.Reached(Rule.SnapshotReplacedBySwitch);
            if (FileOf(new BodyHandle(default, _switching[i].Token, 0)) is { } file)
                Replace(file);
            _switching.RemoveAt(i);
        }
        PollReserve(now);
    }

    internal long NextWake(Instant now)
    {
        foreach (var s in _sinks)
            if (s.HasWaiting)
                return now.Micros + 1_000;
        return _reserveRetryAt;
    }

    internal byte[] TakeBlock(int min) => _blocks.Count > 0 ? _blocks.Pop() : new byte[min];

    internal void GiveBlock(byte[] block)
    {
        if (block.Length == SnapshotFormat.BlockBytes && _blocks.Count < 6)
            _blocks.Push(block);
    }

    /// <summary>Completes finished disk work, or returns false if it is not this store's.</summary>
    internal bool Complete(DiskWork work)
    {
        switch (work)
        {
            case OpenSnapshotWork open:
                open.Sink.Broken ??= work.Failure?.Message;
                return true;
            case WriteSnapshotWork write:
                write.Sink.Unwritten -= write.Length;
                GiveBlock(write.Bytes);
                return true;
            case PublishSnapshotWork publish:
                Published(publish);
                return true;
            case ReadBlockWork read:
                ReadsUnderWay--;
                if (read.Length == 0)
                    _eventLog.Log(
                        LogEvent.Damage,
                        Severity.Error,
                        string.Create(
                            System.Globalization.CultureInfo.InvariantCulture,
                            $"partition {read.File.Partition}: the snapshot at {read.File.Identity.Index} was damaged after it was stored: "
                                + $"file {read.File.Path}, offset {read.At}{(read.Failure is null ? "" : ": " + read.Failure.Message)}"
                        )
                    );
                read.Stream.Arrived(read);
                return true;
            case SliceRead slice:
                ReadsUnderWay--;
                slice.Arrive();
                Unpin(slice.Body);
                return true;
            case DropSnapshotWork:
                return true; // what could not be removed is removed at the next start
            case PurgeSnapshotsWork purge:
                purge.IsDone = true;
                if (purge.Failure is null)
                    return true;
                _purges.Remove(purge.Partition);
                _eventLog.Log(
                    LogEvent.DiskFailed,
                    Severity.Warning,
                    $"old snapshots of partition {purge.Partition} could not be deleted: {purge.Failure.Message}; retrying"
                );
                return true;
            case GrowReserveWork grow:
                Grown(grow);
                return true;
            default:
                return false;
        }
    }

    internal void Dispose()
    {
        foreach (var f in _files)
            f.File.Dispose();
        foreach (var c in _candidates)
            c.File.Dispose();
        _reserve?.Dispose();
    }

    private void Begin(SnapshotSink sink)
    {
        _sinks.Add(sink);
        long attempt = _nextToken++;
        Mutants.Swap(Mutant.SnapshotAttemptsShareFile, ref attempt, 0);
        sink.PartPath = StorePaths.UnfinishedSnapshot(sink.Path, attempt);
        if (sink.Existing is not null)
            return;
        sink.FromReserve = TakeReserve(sink is SnapshotWriter);
        _disk.Submit(
            DiskQueue.Background,
            new OpenSnapshotWork(sink, sink.PartPath, sink.FromReserve ? StorePaths.Join(_folder, StorePaths.ReserveName) : null)
        );
    }

    private void PollSinks(Instant now)
    {
        RefillAllowance(now);
        for (int i = 0; i < _sinks.Count; i++)
            PollSink(_sinks[i]);
        _sinks.RemoveAll(static s => s.Over);
    }

    private void PollSink(SnapshotSink sink)
    {
        if (sink.Publishing)
            return;
        if (sink.Abandoned)
        {
            if (sink.Existing is null)
                GiveUp(sink); // this is queued after its pending writes
            sink.Over = true;
            return;
        }
        while (sink.HasWaiting && _allowance > 0)
        {
            _allowance -= sink.NextBytes;
            _disk.Submit(DiskQueue.Background, sink.TakeNext());
        }
        if (sink.Finished && !sink.HasWaiting)
            Publish(sink);
    }

    /// <summary>Stores a finished snapshot. An unverified copy must not take the name of a received one that is stored (§4.3).</summary>
    private void Publish(SnapshotSink sink)
    {
        if (_sinks.Exists(other => other is { Publishing: true, Over: false } && other.Path == sink.Path))
            return;
        sink.Publishing = true;
        var stored = sink.Existing ?? (sink is SnapshotReceiver ? FindReceived(sink.Partition, sink.Identity) : null);
        Mutants.Swap(Mutant.SecondCopyTakesName, ref stored, sink.Existing);
        if (stored is null)
        {
            _disk.Submit(DiskQueue.Background, new PublishSnapshotWork(sink, _folder, sink.PartPath, sink.Path, sink.Total));
            return;
        }
        if (sink.Existing is null)
            GiveUp(sink);
        sink.Over = true;
        Report(sink, stored);
    }

    private SnapshotFile? FindReceived(int partition, SnapshotIdentity identity) =>
        _files.Find(f => f.Partition == partition && !f.Retired && f.Installed && f.Identity == identity);

    private void Published(PublishSnapshotWork work)
    {
        var sink = work.Sink;
        bool own = sink is SnapshotWriter;
        _sinks.Remove(sink);
        if (work.Failure is { } failure)
        {
            if (sink.Broken is not null)
                GiveUp(sink);
            else
            {
                _disk.Submit(DiskQueue.Background, new DropSnapshotWork(sink, null, sink.PartPath));
                string? named = IsNamed(work.Path) ? null : work.Path; // it may already have been renamed
                _disk.Submit(DiskQueue.Background, new DropSnapshotWork(null, null, named));
            }
            _events.Add(
                new SnapshotEvent(
                    own ? SnapshotEventKind.Failed : SnapshotEventKind.ReceiveFailed,
                    sink.Partition,
                    sink.Identity,
                    default,
                    failure.Message
                )
            );
            return;
        }
        var file = new SnapshotFile(_nextToken++, sink.Partition, sink.Identity, work.Path, !own, sink.File!, sink.Total)
        {
            Configuration = work.Check.Configuration,
            Trailer = work.Check.Trailer,
            StateBytes = sink.StateBytes,
        };
        _files.Add(file);
        if (own)
        {
            _journal.Partition(sink.Partition).SetNewestSnapshot(sink.Identity, sink.WrittenMark);
            Replace(file);
        }
        Report(sink, file);
    }

    private void Report(SnapshotSink sink, SnapshotFile file) =>
        _events.Add(
            new SnapshotEvent(
                sink is SnapshotWriter ? SnapshotEventKind.Stored : SnapshotEventKind.Received,
                sink.Partition,
                sink is SnapshotWriter && sink.Existing is not null ? file.Identity : sink.Identity,
                file.Handle,
                "",
                sink is SnapshotWriter { IsFetched: true }
            )
        );

    /// <summary>
    /// Retires the partition's older files, once the new one is verified and, if it came from a leader, its switch is durable.
    /// </summary>
    private void Replace(SnapshotFile by)
    {
        foreach (var f in _files.ToArray())
            if (f.Partition == by.Partition && f != by && !f.Retired && f.Identity.Index <= by.Identity.Index && !IsSwitching(f))
                Retire(f);
    }

    private void Retire(SnapshotFile file)
    {
        file.Retired = true;
        if (file.Pins <= 0)
            Release(file);
    }

    private bool IsSwitching(SnapshotFile file) => _switching.Exists(s => s.Token == file.Token);

    private void Release(SnapshotFile file)
    {
        _files.Remove(file);
        if (IsNamed(file.Path))
        {
            // The same snapshot was received twice, and the path now belongs to the second copy.
            _disk.Submit(DiskQueue.Background, new DropSnapshotWork(null, file.File, null));
            return;
        }
        if (TryMakeReserve(file))
            return;
        _disk.Submit(DiskQueue.Background, new DropSnapshotWork(null, file.File, file.Path));
    }

    private bool IsNamed(string path) => _files.Exists(f => f.Path == path);

    private SnapshotFile? NewestFile(int partition)
    {
        SnapshotFile? newest = null;
        foreach (var f in _files)
            if (f.Partition == partition && !f.Retired && (newest is null || f.Identity.Index > newest.Identity.Index) && Counts(f))
                newest = f;
        return newest;
    }

    /// <summary>Determines whether a file is usable: it is local, or named by a durable switch.</summary>
    private bool Counts(SnapshotFile file) =>
        !file.Installed || (!IsSwitching(file) && _journal.Partition(file.Partition).Facts.Installed == file.Identity);

    private SnapshotFile? FileOf(in BodyHandle body)
    {
        long token = body.Token;
        return token == 0 ? null : _files.Find(f => f.Token == token);
    }

    /// <summary>Lets the next poll write at once, although no time has passed.</summary>
    internal void AllowBurst() => _allowance = Limits.SnapshotUnwrittenBytes;

    private void RefillAllowance(Instant now)
    {
        long gained = (long)((Int128)(now.Micros - _allowanceAt) * _options.SnapshotBytesPerSecond / 1_000_000);
        if (gained <= 0 && _allowance > 0)
            return;
        _allowance = Math.Min(_allowance + Math.Max(0, gained), 4L * SnapshotFormat.BlockBytes);
        _allowanceAt = now.Micros;
    }
}
