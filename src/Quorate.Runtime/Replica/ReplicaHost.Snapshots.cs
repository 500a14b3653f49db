using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>Writes snapshots in slices while the state keeps changing, and receives snapshots from peers (storage.md §3.2, §4).</summary>
internal partial class ReplicaHost
{
    /// <summary>The bytes that one turn encodes, which takes well under a millisecond.</summary>
    private protected const int SliceBytes = 128 * 1024;

    private readonly ByteWriter _slice = new(),
        _machineSlice = new();
    private readonly SnapshotTiming _timing = new();
    private readonly Incoming?[] _incoming = new Incoming?[256];
    private int _coming; // the number of incoming snapshots
    private readonly List<Incoming> _ended = [];
    private readonly List<(ReplicaId From, SnapshotIdentity Snapshot, long At)> _unstored = [];
    private SnapshotWriter? _writer;
    private SnapshotIdentity _writing;
    private bool _snapshotAsked,
        _finished,
        _shortens,
        _awaitsWriter;
    private long _retrySnapshotAt;

    /// <summary>
    /// The first and the longest delay before a failed snapshot is retried. The delay doubles, because each attempt writes the whole state.
    /// A change in disk space retries immediately.
    /// </summary>
    private const long RetrySnapshotMicros = 1_000_000,
        MaxRetrySnapshotMicros = 32_000_000;
    private long _snapshotPause = RetrySnapshotMicros;
    private string _snapshotFailure = "";

    private Action<string>? _snapshotAnswer;

    /// <summary>Slices per turn while memory waits for the snapshot: more bytes than a turn applies.</summary>
    private const int UrgentSlices = 8;

    private long _keepFrom,
        _coverTo; // to save memory: where the log should begin, and the index that a snapshot should reach

    /// <summary>Gets the most memory that the state has needed since the newest snapshot.</summary>
    public ReplayPeak Peak { get; } = new();

    private bool IsSnapshotUrgent => _coverTo > Math.Max(_log.NewestSnapshot.Index, _log.Map.BeginIndex);

    /// <summary>Takes a snapshot of the present state and shortens the log, so that no replay passes through the earlier states.</summary>
    /// <param name="trailingBytes">The bytes of journal to keep for followers that lag.</param>
    public void CompactLog(long trailingBytes)
    {
        if (_writer is not null || IsBusy || IsSnapshotUrgent)
            return;
        Shorten(_log.FirstWithin(trailingBytes));
        _coverTo = _state.AppliedIndex;
        if (IsSnapshotUrgent)
            NeedsPoll = true;
        else
            Peak.ResetToPresent();
    }

    private void TakeWantedFirst()
    {
        if (_log.WantedFirst > 0)
            Shorten(_log.WantedFirst);
        _log.WantedFirst = 0;
    }

    private void Shorten(long first)
    {
        _keepFrom = Math.Max(_keepFrom, Math.Min(first, _state.AppliedIndex + 1));
        _coverTo = Math.Max(_coverTo, _keepFrom - 1);
        _shortens = true;
    }

    private sealed record Incoming(byte[] Header, Sender From, SnapshotReceiver Receiver, SnapshotIdentity Identity);

    /// <summary>Gets whether a snapshot is being written, and the disk can take its next slice.</summary>
    private protected virtual bool SnapshotWantsTurn => _writer is { } w && !_finished && w.Unwritten < Limits.SnapshotUnwrittenBytes;

    /// <summary>Gets whether a snapshot is being written or received.</summary>
    public virtual bool SnapshotUnderWay => _writer is not null || _unstored.Count > 0 || _coming > 0;

    /// <summary>Requests a snapshot, even if none is due.</summary>
    public virtual void AskSnapshot(Action<string> answer)
    {
        NeedsPoll = _snapshotAsked = true;
        _snapshotAnswer += answer;
    }

    private protected virtual void PollSnapshot()
    {
        CheckDelivered();
        NotifyUnstored();
        if (_log.ShouldDropTrailing || (_shortens && _keepFrom > _log.Map.First))
            TrimTrailingLog();
        _shortens = _awaitsWriter = false;
        if (_writer is not null)
        {
            _writer.IsUrgent = IsSnapshotUrgent || Status.WantsSnapshot;
            for (int left = IsSnapshotUrgent ? UrgentSlices : 1; left > 0 && SnapshotWantsTurn; left--)
                WriteSlice(_writer);
            return;
        }
        if (IsBusy || !(_snapshotAsked || IsSnapshotDue()))
            return; // busy: between two positions
        _awaitsWriter = !_store.Snapshots.MayBeginWrite;
        if (!_awaitsWriter)
            BeginSnapshot();
    }

    private bool IsSnapshotDue() =>
        _now.Micros >= _retrySnapshotAt
        && _state.AppliedIndex > _log.Map.BeginIndex
        && (Status.WantsSnapshot || IsRoutineSnapshotDue() || IsSnapshotUrgent);

    private bool IsRoutineSnapshotDue() => _timing.IsDue(_log, _store.Journal, _now, _state.EncodedBytes, _state.AppliedIndex, _deliverTo);

    private void WriteSlice(SnapshotWriter writer)
    {
        bool last = _state.WriteSnapshotSlice(SliceBytes, _slice);
        if (_slice.Length > 1)
            writer.Append(_slice.Written);
        if (!last)
            return;
        _finished = true;
        writer.Finish(_state.RowCount);
    }

    private void BeginSnapshot()
    {
        _snapshotAsked = false;
        if (_state.AppliedIndex == _store.Snapshots.Newest(Partition).Snapshot.Index)
        {
            AnswerSnapshot("nothing was applied since the last snapshot");
            return;
        }
        _writing = new SnapshotIdentity(_state.AppliedIndex, _state.AppliedTerm, _state.Digest);
        _writer = _store.Snapshots.BeginWrite(Partition, _writing);
        _finished = false;
        Peak.OnSnapshotBegun();
        _state.BeginSnapshot(_slice, _machineSlice);
        _writer.Append(_slice.Written);
        _writer.Append(_machineSlice.Written);
        _eventLog.Log(LogEvent.Snapshot, 1, $"snapshot at index {_writing.Index} started");
    }

    /// <summary>Drops the log before the newest snapshot without taking another, because nothing may have been applied since.</summary>
    private void TrimTrailingLog()
    {
        var newest = _store.Snapshots.Newest(Partition).Snapshot;
        long keepFrom = _log.ShouldDropTrailing ? newest.Index + 1 : _keepFrom;
        _log.ShouldDropTrailing = false;
        if (newest.Index > _log.Map.BeginIndex)
            Notify(_now, new SnapshotStored(newest, keepFrom));
    }

    private void AnswerSnapshot(string text)
    {
        _snapshotAnswer?.Invoke(text);
        _snapshotAnswer = null;
    }

    private protected virtual void TakeSnapshotEvents()
    {
        while (_store.Snapshots.TryTakeEvent(Partition, out var e))
        {
            switch (e.Kind)
            {
                case SnapshotEventKind.Stored:
                    _writer = null;
                    Peak.OnSnapshotStored();
                    (_snapshotPause, _snapshotFailure) = (RetrySnapshotMicros, "");
                    _eventLog.Log(LogEvent.Snapshot, 1, $"snapshot at index {e.Identity.Index} stored");
                    AnswerSnapshot($"snapshot at index {e.Identity.Index} stored");
                    WithdrawWaiting();
                    Notify(_now, new SnapshotStored(e.Identity, KeepFrom(e.Identity)));
                    break;
                case SnapshotEventKind.Failed:
                    _retrySnapshotAt = _now.Micros + _snapshotPause;
                    _snapshotPause = Math.Min(2 * _snapshotPause, MaxRetrySnapshotMicros);
                    EndWriting();
                    if (e.Reason != _snapshotFailure)
                        _eventLog.Log(LogEvent.SnapshotFailed, 2, $"a snapshot failed: {e.Reason}; it will be retried");
                    _snapshotFailure = e.Reason;
                    AnswerSnapshot($"the snapshot failed: {e.Reason}");
                    Notify(_now, new SnapshotFailed());
                    break;
                case SnapshotEventKind.Received:
                    TakeReceived(e.Body);
                    break;
                case SnapshotEventKind.ReceiveFailed:
                    MarkUnstored(e.Identity);
                    _eventLog.Log(LogEvent.SnapshotFailed, 2, $"a received snapshot was not usable: {e.Reason}");
                    break;
            }
        }
    }

    /// <summary>Returns the first log index to keep. On a full disk, no log is kept for lagging followers.</summary>
    private protected long KeepFrom(in SnapshotIdentity snapshot) =>
        _lowSpace ? snapshot.Index + 1 : Math.Max(_keepFrom, _log.FirstWithin(Limits.TrailingJournalBytes));

    /// <summary>
    /// Schedules a failure notice for the sender. It is delayed, because a cause such as a full disk rarely clears at once, and the sender
    /// would resend at full speed.
    /// </summary>
    private void MarkUnstored(in SnapshotIdentity identity)
    {
        for (int i = _ended.Count - 1; i >= 0; i--)
        {
            if (_ended[i].Identity != identity)
                continue;
            _unstored.Add((_ended[i].From.Id, identity, _now.Micros + Limits.ReceiveRetryMicros));
            _ended.RemoveAt(i);
        }
    }

    private void NotifyUnstored()
    {
        for (int i = _unstored.Count - 1; i >= 0; i--)
        {
            var (from, snapshot, at) = _unstored[i];
            if (_now.Micros < at)
                continue;
            _unstored.RemoveAt(i);
            Notify(_now, new ReceiveFailed(from, snapshot));
        }
    }

    /// <summary>Cancels the failure notices for a peer that is sending a new snapshot.</summary>
    private void ForgetUnstored(ReplicaId from) => _unstored.RemoveAll(notice => notice.From == from);

    private void EndWriting()
    {
        if (_writer is not null && !_finished)
            _state.AbandonSnapshot();
        _writer = null;
    }

    public virtual void OnBulkBegin(Instant now, in Sender from, ReadOnlySpan<byte> header, long length)
    {
        AbandonIncoming(from.Id);
        ForgetUnstored(from.Id);
        if (_codec.Decode(header, _chunks, default) is not BodyMessage message)
            return;
        var identity = message.Body.Snapshot;
        if (identity.Index <= _state.AppliedIndex)
        {
            // The content is not needed, but the sender awaits a reply. Without one, a sender whose log starts above this member's waits
            // forever (served seeds 11079 and 11095).
            _now = now;
            Receive(from, message);
            return;
        }
        if (EndedOf(header, identity))
            return; // it was fully received before the link broke, and is being stored
        Expect(from.Id, new Incoming(header.ToArray(), from, _store.Snapshots.BeginReceive(Partition, identity, length), identity));
    }

    public virtual void OnBulkBytes(in Sender from, ReadOnlySpan<byte> bytes) => _incoming[from.Id.Value]?.Receiver.Append(bytes);

    public virtual void OnBulkEnd(in Sender from, bool whole)
    {
        if (_incoming[from.Id.Value] is not { } incoming)
            return;
        if (!whole)
        {
            AbandonIncoming(from.Id);
            return;
        }
        Expect(from.Id, null);
        _ended.Add(incoming);
        incoming.Receiver.Finish();
    }

    private bool EndedOf(ReadOnlySpan<byte> header, in SnapshotIdentity identity)
    {
        foreach (var i in _ended)
            if (i.Identity == identity && header.SequenceEqual(i.Header))
                return true;
        return false;
    }

    public virtual long BulkBacklog(ReplicaId from) => _incoming[from.Value]?.Receiver.Unwritten ?? 0;

    private void AbandonIncoming(ReplicaId from)
    {
        _incoming[from.Value]?.Receiver.Abandon();
        Expect(from, null);
    }

    private void Expect(ReplicaId from, Incoming? body)
    {
        NeedsPoll = true;
        ref var present = ref _incoming[from.Value];
        _coming += (body is null ? 0 : 1) - (present is null ? 0 : 1);
        present = body;
    }

    /// <summary>Passes a snapshot to the core after it was received, synced and verified.</summary>
    private void TakeReceived(in BodyHandle body)
    {
        for (int i = 0; i < _ended.Count; i++)
        {
            var incoming = _ended[i];
            if (incoming.Identity != body.Snapshot)
                continue;
            _ended.RemoveAt(i);
            if (_codec.Decode(incoming.Header, _chunks, body) is { } message)
                Receive(incoming.From, message);
            return;
        }
    }
}
