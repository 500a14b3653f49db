using Quorate.Runtime.History;
using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Keeps the log short. It decides when to take a snapshot, writes it in slices while the state keeps changing, and tells the core how much
/// of the log to keep (storage.md §3.2, §4).
/// </summary>
internal sealed class LogCompactor(
    CoreDriver driver,
    MemberStore store,
    PartitionLog log,
    int partition,
    IReplicaState state,
    ReplicaHistory history,
    IEventLog eventLog,
    TurnMeter meter
)
{
    /// <summary>The bytes that one turn encodes, which takes well under a millisecond.</summary>
    public const int SliceBytes = 128 * 1024;

    /// <summary>The bytes that one turn encodes while the disk has enough to write. They hardly delay a request.</summary>
    private const int SmallSliceBytes = 16 * 1024;

    private const long EnoughUnwrittenBytes = Limits.SnapshotUnwrittenBytes / 4 * 3;

    /// <summary>The slices per turn while memory waits for the snapshot. They are more bytes than a turn applies.</summary>
    private const int UrgentSlices = 8;

    /// <summary>
    /// The first and the longest delay before a failed snapshot is retried. The delay doubles, because each attempt writes the whole state.
    /// A change in disk space retries immediately.
    /// </summary>
    private const long FirstRetryMicros = 1_000_000,
        MaxRetryMicros = 32_000_000;

    private readonly ByteWriter _slice = new();
    private readonly ByteWriter _machineSlice = new();
    private readonly SnapshotTiming _timing = new();
    private SnapshotWriter? _writer;
    private TurnMeter.Claim _claim;
    private bool _hasAllSlices;
    private bool _isRequested;
    private Action<string>? _answer;
    private long _retryAt;
    private long _compactAgainAt;
    private long _retryDelay = FirstRetryMicros;
    private string _lastFailure = "";
    private bool _isLowOnSpace;

    /// <summary>The index at which the log should begin, to save memory.</summary>
    private long _keepFrom;

    /// <summary>The index that a snapshot should reach, to save memory.</summary>
    private long _coverTo;
    private bool _isShorteningRequested;

    /// <summary>Gets the most memory that the state has needed since the newest snapshot.</summary>
    public ReplayPeak Peak { get; } = new();

    public bool IsWriting => _writer is not null;

    /// <summary>Gets a value indicating whether a snapshot is due, but the store cannot begin another one yet.</summary>
    public bool AwaitsWriter { get; private set; }

    /// <summary>Gets a value indicating whether a snapshot is being written, and the disk soon needs its next slice.</summary>
    public bool WantsTurn => MayEncode && (_writer!.IsUrgent || _writer.Unwritten < EnoughUnwrittenBytes);

    private bool MayEncode => _writer is { } w && !_hasAllSlices && w.Unwritten < Limits.SnapshotUnwrittenBytes;

    private bool IsUrgent => _coverTo > Math.Max(log.NewestSnapshot.Index, log.Map.BeginIndex);

    private SnapshotIdentity Newest => store.Snapshots.Newest(partition).Snapshot;

    /// <summary>Requests a snapshot, even if none is due.</summary>
    public void Request(Action<string> answer)
    {
        _isRequested = true;
        driver.NeedsPoll = true;
        _answer += answer;
    }

    /// <summary>Takes a snapshot of the present state and shortens the log, unless that is in progress.</summary>
    /// <param name="trailingBytes">The bytes of journal to keep for followers that lag.</param>
    public void Compact(long trailingBytes)
    {
        if (IsWriting || IsUrgent)
            return;
        Shorten(log.FirstWithin(trailingBytes));
        _coverTo = state.AppliedIndex;
        if (IsUrgent)
            driver.NeedsPoll = true;
        else
            Peak.ResetToPresent();
    }

    /// <summary>Compacts a log that a new replica would take longer to replay than to receive as a snapshot (joining.md §4).</summary>
    /// <returns>Whether the snapshot has yet to be stored.</returns>
    public bool CompactIfLong()
    {
        const long shortEntries = 512;
        const long snapshotBytesPerEntry = 2_048;
        const long trailingBytes = 64 * 1024;
        const long intervalMicros = 10_000_000;
        long entries = state.AppliedIndex - log.Map.BeginIndex;
        if (entries > Math.Max(shortEntries, state.EncodedBytes / snapshotBytesPerEntry) && driver.Now.Micros >= _compactAgainAt)
        {
            _compactAgainAt = driver.Now.Micros + intervalMicros;
            Compact(trailingBytes);
            driver.NeedsPoll = true;
        }
        return IsUrgent;
    }

    /// <summary>Takes the journal's request to drop the entries before an index.</summary>
    public void TakeWantedFirst()
    {
        if (log.WantedFirst > 0)
            Shorten(log.WantedFirst);
        log.WantedFirst = 0;
    }

    /// <summary>Tells the core how much of the log it may keep. On a full disk, no log is kept for lagging followers.</summary>
    public SnapshotStored Stored(in SnapshotIdentity snapshot) =>
        Stored(snapshot, _isLowOnSpace ? snapshot.Index + 1 : Math.Max(_keepFrom, log.FirstWithin(Limits.TrailingJournalBytes)));

    /// <summary>Determines whether the log after an index may be kept for a peer that is catching up.</summary>
    public bool MayHoldAfter(long index) => index >= HoldAfter(log.Map.Last);

    /// <summary>Returns the lowest index after which the log may be kept for a peer that is catching up (links.md §6).</summary>
    private long HoldAfter(long snapshotIndex)
    {
        bool holds = !_isLowOnSpace;
        Mutants.Swap(Mutant.CatchUpLogDropped, ref holds, false);
        return holds ? log.HoldLimit(snapshotIndex, store.Snapshots.Newest(partition).Bytes) : long.MaxValue;
    }

    private SnapshotStored Stored(in SnapshotIdentity snapshot, long keepFrom) => new(snapshot, keepFrom, HoldAfter(snapshot.Index));

    /// <summary>Tells the state, the operator and the core when the disk fills up or has free space again.</summary>
    public void CheckDiskSpace()
    {
        bool isLow = log.LowSpace;
        state.LowSpace = isLow;
        state.MayPrepare = !log.FirstSpareUsedUp;
        if (isLow == _isLowOnSpace)
            return;
        _isLowOnSpace = isLow;
        _retryAt = 0;
        if (partition == 0)
            LogDiskSpace(isLow);
        log.ShouldDropTrailing |= isLow;
        driver.Notify(new LogSpace(isLow));
    }

    /// <summary>Shortens the log if that was requested, and continues or begins a snapshot.</summary>
    /// <param name="isBusy">Whether the state is between two positions, so that no snapshot may begin.</param>
    /// <param name="deliveredIndex">The index up to which entries are decided.</param>
    public void Poll(bool isBusy, long deliveredIndex)
    {
        if (log.ShouldDropTrailing || (_isShorteningRequested && _keepFrom > log.Map.First))
            TrimTrailingLog();
        _isShorteningRequested = false;
        AwaitsWriter = false;
        if (_writer is not null)
        {
            _writer.IsUrgent = IsUrgent || driver.Status.WantsSnapshot;
            for (int left = IsUrgent ? UrgentSlices : 1; left > 0 && MayEncode && meter.MayStep(TurnActivity.Upkeep, ref _claim); left--)
                WriteSlice(_writer);
            return;
        }
        if (isBusy || !(_isRequested || IsDue(deliveredIndex)))
            return;
        AwaitsWriter = !store.Snapshots.MayBeginWrite;
        if (!AwaitsWriter)
            BeginSnapshot();
    }

    public void OnStored(in SnapshotIdentity snapshot)
    {
        _writer = null;
        Peak.OnSnapshotStored();
        _retryDelay = FirstRetryMicros;
        _lastFailure = "";
        eventLog.Log(LogEvent.Snapshot, Severity.Info, $"snapshot at index {snapshot.Index} stored");
        Answer($"snapshot at index {snapshot.Index} stored");
    }

    public void OnFailed(string reason)
    {
        _retryAt = driver.Now.Micros + _retryDelay;
        _retryDelay = Math.Min(2 * _retryDelay, MaxRetryMicros);
        EndWriting();
        if (reason != _lastFailure)
            eventLog.Log(LogEvent.SnapshotFailed, Severity.Warning, $"a snapshot failed: {reason}; it will be retried");
        _lastFailure = reason;
        Answer($"the snapshot failed: {reason}");
    }

    /// <summary>Abandons an unfinished snapshot, because one from the leader is about to replace the state.</summary>
    public void OnInstalling()
    {
        if (_writer is null || _hasAllSlices)
            return;
        _writer.Abandon(); // this raises no event, unlike a finished snapshot
        EndWriting();
        Answer("the snapshot was superseded by one from the leader");
    }

    public void OnInstalled()
    {
        Peak.Reset();
        _keepFrom = _coverTo = 0;
    }

    public void TrimBuffers(int max)
    {
        if (IsWriting)
            return;
        _slice.Trim(max);
        _machineSlice.Trim(max);
    }

    private void Shorten(long first)
    {
        _keepFrom = Math.Max(_keepFrom, Math.Min(first, state.AppliedIndex + 1));
        _coverTo = Math.Max(_coverTo, _keepFrom - 1);
        _isShorteningRequested = true;
    }

    /// <summary>Drops the log before the newest snapshot without taking another, because nothing may have been applied since.</summary>
    private void TrimTrailingLog()
    {
        var newest = Newest;
        long keepFrom = log.ShouldDropTrailing ? newest.Index + 1 : _keepFrom;
        log.ShouldDropTrailing = false;
        if (newest.Index > log.Map.BeginIndex)
            driver.Notify(Stored(newest, keepFrom));
    }

    private bool IsDue(long deliveredIndex) =>
        driver.Now.Micros >= _retryAt
        && state.AppliedIndex > log.Map.BeginIndex
        && (driver.Status.WantsSnapshot || IsRoutineSnapshotDue(deliveredIndex) || IsUrgent);

    private bool IsRoutineSnapshotDue(long deliveredIndex) =>
        _timing.IsDue(log, store.Journal, driver.Now, state.EncodedBytes, state.AppliedIndex, deliveredIndex);

    private void BeginSnapshot()
    {
        _isRequested = false;
        if (state.AppliedIndex == Newest.Index)
        {
            Answer("nothing was applied since the last snapshot");
            return;
        }
        var snapshot = new SnapshotIdentity(state.AppliedIndex, state.AppliedTerm, state.Digest);
        _writer = store.Snapshots.BeginWrite(partition, snapshot, history.Encode());
        _hasAllSlices = false;
        Peak.OnSnapshotBegun();
        int lacking = state.BeginSnapshot(_slice, _machineSlice, (int)Math.Min(SliceBytes, meter.Slice));
        _writer.Append(_slice.Written);
        _writer.Append(_machineSlice.Written, lacking);
        meter.Spend(_slice.Length + _machineSlice.Length);
        eventLog.Log(LogEvent.Snapshot, Severity.Info, $"snapshot at index {snapshot.Index} started");
    }

    private void WriteSlice(SnapshotWriter writer)
    {
        bool last = state.WriteSnapshotSlice(WantsTurn ? SliceBytes : SmallSliceBytes, _slice);
        meter.Spend(_slice.Length);
        if (writer.LackingBytes > 0)
            writer.Continue(_slice.Written[1..]);
        else if (_slice.Length > 1)
            writer.Append(_slice.Written);
        if (!last)
            return;
        _hasAllSlices = true;
        writer.Finish(state.RowCount);
    }

    private void EndWriting()
    {
        if (_writer is not null && !_hasAllSlices)
            state.AbandonSnapshot();
        _writer = null;
    }

    private void Answer(string text)
    {
        _answer?.Invoke(text);
        _answer = null;
    }

    private void LogDiskSpace(bool isLow)
    {
        string text = isLow
            ? $"the disk of this member is full: free up space in {store.DataDirectory}. The member then resumes automatically"
            : "the disk of this member has free space again";
        eventLog.Log(isLow ? LogEvent.NoRoom : LogEvent.RoomAgain, isLow ? Severity.Warning : Severity.Info, text);
    }
}
