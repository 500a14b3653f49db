using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>Observes the entries that a replica applies, in order. It must not change anything.</summary>
internal interface IApplyObserver
{
    /// <summary>Called after an entry was applied. Its position and checksum are valid, but its payload may be gone.</summary>
    void OnApplied(in EntryView entry);

    void OnInstalled(in SnapshotIdentity snapshot);
}

/// <summary>
/// Runs one replica, and is the only code that calls its core (DESIGN §1). In each turn it feeds the core many inputs and then acts once:
/// it gathers the writes, sends messages before its own disk write, submits the batch to the journal, and applies decided entries. It runs
/// only on the event loop. The virtual members are those that Byzantine groups override (Certified/).
/// </summary>
internal partial class ReplicaHost
{
    private readonly IProtocolCore _core;
    private protected readonly IProtocolCodec _codec;
    private readonly INetwork _network;
    private protected readonly PeerFrames _mesh;
    private protected readonly MemberStore _store;
    private readonly PartitionLog _log;
    private readonly IReplicaState _state;
    private protected readonly IEventLog _eventLog;
    private readonly Outbox _outbox = new();
    private protected readonly PayloadChunks _chunks = new();
    private readonly List<HeldSend> _held = [];
    private readonly List<ReplicaId> _undelivered = [];
    private readonly Dictionary<long, Action<AnswerKind, string?>> _asked = [];
    private readonly List<Proposal> _control = [];
    private IApplyObserver? _observer;
    private protected Instant _now;
    private long _deliverTo,
        _lastProposal,
        _answeredUpTo,
        _applyUpTo,
        _turnAt = -1;
    private Ticket _durable;
    private bool _needsPoll;
    private bool _lowSpace,
        _lowSent;
    private Recovered? _recovered;

    /// <summary>Entries and payload bytes that one turn applies at most, so that a long catch-up does not hold up heartbeats.</summary>
    private const int TurnEntries = 5_000,
        TurnBytes = 512 * 1024;

    private readonly record struct HeldSend(ReplicaId To, ProtocolMessage Message, Ticket After);

    public ReplicaHost(
        IProtocolCore core,
        IProtocolCodec codec,
        INetwork network,
        PeerFrames mesh,
        MemberStore store,
        IReplicaState state,
        IEventLog eventLog
    )
    {
        _core = core;
        _codec = codec;
        _network = network;
        _mesh = mesh;
        _store = store;
        _log = store.Journal.Partition(mesh.Partition);
        _delayed = new DelayedSends(_log) { IsBusy = mesh.IsBusy };
        _applying = new EntryFetch(_log);
        _state = state;
        _eventLog = eventLog;
    }

    public IProtocolCore Core => _core;
    public MemberStore Store => _store;

    /// <summary>Gets the partition number; 0 for the root.</summary>
    private protected int Partition => _mesh.Partition;

    /// <summary>Gets the handler for the core's requests to the catalog. The answer arrives as a <see cref="Told"/>.</summary>
    public Action<Payload>? Asks { get; init; }

    /// <summary>Gets whether invariants are checked after every step, as in simulation and debug builds.</summary>
    public bool CheckInvariants { get; init; }

    public ReplicaStatus Status { get; private set; }

    /// <summary>Gets the payload bytes that were applied since the start.</summary>
    public long AppliedBytes { get; private set; }

    /// <summary>
    /// Gets the newest configuration in the log at startup. It is applied later, but its members must be dialed immediately (storage.md
    /// §6.4).
    /// </summary>
    public ConfigurationAt? Recorded { get; private set; }

    /// <summary>Gets the number of entries that are decided but not applied yet.</summary>
    public long Unapplied => Math.Max(0, _deliverTo - _state.AppliedIndex);

    /// <summary>Restores the newest snapshot, and starts the core from the recovered log and the initial configuration.</summary>
    public virtual void Start(Instant now, ReplicaId self, ulong seed, ClusterConfiguration formed)
    {
        _now = now;
        var recovered = _log.Recover(self, seed);
        var configurations = new List<ConfigurationAt> { new(0, formed) };
        _state.Begin(formed);
        if (!recovered.Snapshot.IsNone && RestoreAtStart(recovered.Snapshot) is { Index: > 0 } restored)
            configurations.Add(restored);
        foreach (var c in recovered.Configurations)
            if (c.Index > configurations[^1].Index)
                configurations.Add(c);
        // A lone voter has the only copy of damaged entries, so it stops before anything is delivered (storage.md §2.4).
        if (
            configurations[^1].Configuration is { VoterCount: 1 } last
            && last.Find(self) is { Voter: true }
            && _store.SoleVoterRefusal(Partition) is { } refusal
        )
            throw refusal;
        Recorded = configurations[^1];
        _recovered = recovered with { Configurations = configurations };
        // A core that keeps values gets them from the state after the whole log is applied. Reading it from disk takes several turns.
        _deliverTo = _state.Records is null ? _state.AppliedIndex : Math.Max(_state.AppliedIndex, _log.Map.Last);
        StartCoreWhenReady(now);
    }

    /// <summary>
    /// Gets or sets a value indicating whether the core's start is delayed because the directory may be stale
    /// (<see cref="Membership.StaleDirectoryDetector"/>).
    /// </summary>
    public bool Held { get; set; }

    /// <summary>Gets a value indicating whether the core has started. Until then, frames are ignored.</summary>
    public bool Begun => _recovered is null;

    private void StartCoreWhenReady(Instant now)
    {
        if (_recovered is not { } recovered || Unapplied > 0 || Held)
            return;
        _recovered = null;
        _core.Start(now, FilterRecovered(_state.Records is { } records ? recovered with { Records = records } : recovered), _outbox);
        Notify(now, new Answered(0)); // no keep-alive has been reported yet
    }

    /// <summary>Clears <see cref="Held"/>, and starts the core if it is ready.</summary>
    public void Release(Instant now)
    {
        (Held, _now) = (false, now);
        StartCoreWhenReady(now);
    }

    private protected virtual Recovered FilterRecovered(Recovered recovered) => recovered;

    /// <summary>Gets or sets whether the replica needs a turn now, because it had input or a write became durable.</summary>
    public bool NeedsPoll
    {
        get => _needsPoll || _log.Durable > _durable || _log.WantedFirst != 0;
        set
        {
            _needsPoll = value;
            _log.Signal.Raise();
        }
    }

    /// <summary>Gets a value indicating whether a write is not durable yet.</summary>
    public bool IsWriting => _outbox.LastTicket > _durable;

    /// <summary>Gets a value indicating whether work is in progress that may advance in any turn without requesting one.</summary>
    public virtual bool HasPendingWork =>
        !Begun
        || ApplyWaits
        || _delayed.Any
        || IsBusy
        || SnapshotUnderWay
        || _awaitsWriter
        || Unapplied > 0
        || !_outbox.IsEmpty
        || _undelivered.Count > 0;

    /// <summary>Gets a value indicating whether the state's memory use can change although no entry is applied.</summary>
    public bool IsReshaping => IsBusy || SnapshotUnderWay;

    /// <summary>Sets the observer of applied entries, for the simulator.</summary>
    public void Observe(IApplyObserver observer) => _observer = observer;

    /// <summary>Handles a peer's protocol frame. Returns false if it is malformed.</summary>
    public bool OnFrame(Instant now, in Sender from, ReadOnlySpan<byte> body)
    {
        _now = now;
        if (!Begun)
            return true;
        if (_codec.Decode(body, _chunks, default) is not { } message)
            return false;
        OnPeerMessage(from, message);
        return true;
    }

    private protected virtual void OnPeerMessage(in Sender from, ProtocolMessage message) => Receive(from, message);

    /// <summary>The ticket of the newest write that the core asked for, and the newest that is durable.</summary>
    private protected Ticket LastTicket => _outbox.LastTicket;
    private protected Ticket Durable => _durable;

    /// <summary>
    /// Gets a value indicating whether the caller flushes the links and writes the journal once for several hosts. Otherwise the first
    /// host's entries would be synced alone while the others wait (partitions.md §2).
    /// </summary>
    public bool SharesTurn { get; init; }

    private void PollStore()
    {
        if (!SharesTurn)
            _store.Poll(_now);
    }

    private protected void FlushPeers()
    {
        if (SharesTurn)
            return;
        var before = TurnParts.Enter(TurnPart.Sending);
        _network.FlushPeers();
        TurnParts.Enter(before);
    }

    private protected void Receive(in Sender from, ProtocolMessage message)
    {
        _core.Receive(_now, from, message, _outbox);
        Stepped();
    }

    public void Notify(Instant now, HostMessage message)
    {
        _now = now;
        NeedsPoll = true;
        if (Begun)
            Receive(Sender.Host, message);
    }

    /// <summary>Proposes a configuration change or a leadership transfer. The answer is called once.</summary>
    public void Ask(ProposalKind kind, ClusterConfiguration? configuration, ReplicaId target, Action<AnswerKind, string?> answer)
    {
        long id = ++_lastProposal;
        _asked.Add(id, answer);
        _control.Add(new Proposal(id, kind, default, configuration, target));
        NeedsPoll = true;
    }

    /// <summary>
    /// Accepts the loss of damaged entries (storage.md §2.4). The answer is called once, when that is durable or refused.
    /// </summary>
    public void AcceptLoss(Instant now, long[] indexes, Action<AnswerKind, string?> answer)
    {
        long id = ++_lastProposal;
        _asked.Add(id, answer);
        Notify(now, new AcceptLoss(id, indexes));
    }

    /// <summary>Collects the protocol's own status details for operators.</summary>
    public virtual void Notify(CoreMetrics metrics) => (_core as ICoreMetricsSource)?.CollectMetrics(metrics);

    /// <summary>Runs before any input is read. Returns true if output must be sent immediately.</summary>
    public virtual bool BeginTurn(Instant now) => false;

    /// <summary>Runs one turn: disk completions, timers, proposals, the outbox, apply and snapshots.</summary>
    public virtual void Poll(Instant now)
    {
        _now = now;
        // A host may be polled several times in a turn.
        if (now.Micros != _turnAt)
            (_turnAt, _applyUpTo) = (now.Micros, AppliedBytes + TurnBytes);
        TurnParts.Enter(TurnPart.Journal);
        PollStore();
        TurnParts.Enter(TurnPart.Applying);
        ContinueApplying();
        ContinueInstalling();
        TakeWantedFirst();
        TurnParts.Enter(TurnPart.Protocol);
        if (!Begun)
        {
            TurnParts.Enter(TurnPart.Applying);
            ApplyDelivered(TurnEntries);
            StartCoreWhenReady(now);
            if (!Begun)
                return;
        }
        TakeDurable();
        TakeSnapshotEvents();
        CheckDiskSpace();
        if (_core.NextWake <= now.Micros)
        {
            _core.Wake(now, _outbox);
            Stepped();
            _state.OnCoreWoke(); // before what the core sends
        }
        Act();
        TurnParts.Enter(TurnPart.Snapshot);
        PollSnapshot();
        TurnParts.Enter(TurnPart.Protocol);
        _state.OnStatus(Status);
        _state.EndTurn();
        Act();
        if (BufferBytes < int.MaxValue)
            TrimBuffers(BufferBytes);
    }

    /// <summary>Gets or sets the size up to which this partition keeps a scratch buffer from one turn to the next.</summary>
    public int BufferBytes { get; set; } = int.MaxValue;

    private void TrimBuffers(int max)
    {
        if (!_applying.Covers(_state.AppliedIndex + 1))
            _applying.Trim(max);
        _delayed.TrimBuffers(max);
        if (_writer is null)
        {
            _slice.Trim(max);
            _machineSlice.Trim(max);
        }
        if (!IsBusy)
            _state.TrimBuffers(max);
    }

    /// <summary>Gets the next deadline in monotonic microseconds. It is in the past if work is pending.</summary>
    public virtual long NextWake
    {
        get
        {
            if (IsBusy)
                return _now.Micros;
            if (!Begun)
                return ApplyWaits || Unapplied == 0 ? _store.NextWake : _now.Micros;
            if ((Unapplied > 0 && !ApplyWaits) || SnapshotWantsTurn || !_outbox.IsEmpty || _undelivered.Count > 0)
                return _now.Micros;
            return Math.Min(Math.Min(_core.NextWake, _state.NextWake), _store.NextWake);
        }
    }

    /// <summary>Proposes, processes the outbox, submits the batch and applies, until nothing changes.</summary>
    private void Act()
    {
        int applied = 0;
        for (int round = 0; round < 16; round++)
        {
            TurnParts.Enter(TurnPart.Protocol);
            NotifyAnswered();
            ProposeAll();
            if (ProcessOutbox())
                FlushPeers();
            TurnParts.Enter(TurnPart.Journal);
            PollStore();
            if (SendDelayed())
                FlushPeers();
            TurnParts.Enter(TurnPart.Applying);
            int before = applied;
            if (applied < TurnEntries)
                applied += ApplyDelivered(TurnEntries - applied);
            TurnParts.Enter(TurnPart.Protocol);
            bool durable = TakeDurable();
            NotifyUndelivered();
            NotifyDelayed();
            if (applied == before && !durable && _outbox.IsEmpty && _state.Proposals.Count == 0)
                return;
        }
    }

    private void ProposeAll()
    {
        _state.OnStatus(Status);
        if (!IsBusy)
            _state.TakeProposals();
        // Prepared commands go first. After a transfer or configuration change they would be refused (sessions.md §2.4).
        if (_state.Proposals.Count > 0)
            ProposeThese(_state.Proposals);
        if (_control.Count > 0)
            ProposeThese(_control);
    }

    private protected virtual void ProposeThese(List<Proposal> proposals)
    {
        Propose(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(proposals));
        proposals.Clear();
    }

    private protected void Propose(ReadOnlySpan<Proposal> proposals)
    {
        _core.Propose(_now, proposals, _outbox);
        Stepped();
    }

    /// <summary>Refreshes the status after a step of the core, and checks its invariants if that is enabled.</summary>
    private void Stepped()
    {
        int marked = Status.Marked;
        Status = _core.StatusAt(_now);
        if (Status.Marked != marked)
            CoreLogMessages.LogDamageChange(_eventLog, marked, Status);
        if (CheckInvariants)
            _core.CheckInvariants();
    }

    /// <summary>
    /// Performs the actions that the core has requested. Writes are gathered first, because messages copy their entries from them. Returns
    /// true if messages must be flushed now, because journal or apply work follows. Heartbeats can wait for the end of the turn.
    /// </summary>
    private protected bool ProcessOutbox()
    {
        if (_outbox.IsEmpty)
            return false;
        bool sent = false,
            hurries = false;
        foreach (ref readonly var v in _outbox.Actions)
        {
            hurries |= v.Kind is OutboxActionKind.Persist or OutboxActionKind.Deliver;
            if (v.Kind == OutboxActionKind.Persist)
                _log.Gather(v, _outbox.EntriesOf(v));
        }
        foreach (ref readonly var v in _outbox.Actions)
        {
            switch (v.Kind)
            {
                case OutboxActionKind.Send when v.Ticket <= _durable:
                    sent |= Send(v.To, v.Message!);
                    break;
                case OutboxActionKind.Send:
                    _held.Add(new HeldSend(v.To, v.Message!, v.Ticket));
                    MakeReady(v.Message!);
                    break;
                case OutboxActionKind.Deliver:
                    _deliverTo = Math.Max(_deliverTo, v.Last);
                    break;
                case OutboxActionKind.Install:
                    Install(v.Body);
                    break;
                case OutboxActionKind.Answer:
                    TakeAnswer(v);
                    break;
                case OutboxActionKind.Ask:
                    Asks?.Invoke(v.Result);
                    break;
                case OutboxActionKind.Note:
                    var (kind, line) = CoreLogMessages.Of(v.Level, v.Text!, v.A, v.B, v.C);
                    _eventLog.Log(kind, v.Level, line);
                    break;
            }
        }
        _outbox.Clear();
        return sent && hurries;
    }

    /// <summary>
    /// Reports durable writes to the core and sends the messages that waited for them. This is always a separate input, never part of
    /// Persist (DESIGN §3, Tickets).
    /// </summary>
    private bool TakeDurable()
    {
        var durable = _log.Durable;
        if (durable <= _durable)
            return false;
        _durable = durable;
        int kept = 0;
        bool sent = false;
        for (int i = 0; i < _held.Count; i++)
        {
            var h = _held[i];
            if (h.After <= durable)
                sent |= Send(h.To, h.Message);
            else
                _held[kept++] = h;
        }
        _held.RemoveRange(kept, _held.Count - kept);
        if (sent)
            FlushPeers();
        _core.Durable(_now, durable, _outbox);
        Stepped();
        return true;
    }

    /// <summary>An entry whose applying takes several turns.</summary>
    private (long Index, ulong Term, EntryKind Kind, uint Checksum) _unfinished;

    /// <summary>Continues an entry that takes several turns. It counts as applied after its last slice.</summary>
    private void ContinueApplying()
    {
        if (!_state.IsBusy || !_state.Continue() || _unfinished.Index == 0)
            return;
        var (index, term, kind, checksum) = _unfinished;
        _unfinished = default;
        _observer?.OnApplied(
            new EntryView
            {
                Index = index,
                Term = term,
                Kind = kind,
                Checksum = checksum,
            }
        );
        EndApply();
    }

    private void EndApply()
    {
        _state.EndApply();
        Notify(_now, new Applied(_state.AppliedIndex));
    }

    private int ApplyDelivered(int max)
    {
        if (IsBusy)
            return 0;
        int count = 0;
        while (count < max && AppliedBytes < _applyUpTo && _state.AppliedIndex < _deliverTo)
        {
            if (!TryNext(out var entry))
                break;
            Apply(entry);
            AppliedBytes += entry.Payload.Length;
            if (_state.IsBusy)
            {
                _unfinished = (entry.Index, entry.Term, entry.Kind, entry.Checksum);
                return count + 1; // ContinueApplying ends the batch
            }
            _observer?.OnApplied(entry);
            count++;
        }
        if (count > 0)
            EndApply();
        return count;
    }

    private protected virtual void Apply(in EntryView entry) => _state.Apply(entry);

    private void TakeAnswer(in OutboxAction v)
    {
        // A refusal would leave the pending changes of a transaction that is in no log.
        Invariant.That(v.Proposal != ProposalIds.Command, "PreparedNeverRefused", $"a prepared command was answered {v.Answer}: {v.Text}");
        if (ProposalIds.IsOfState(v.Proposal))
            _state.OnAnswer(v.Proposal, v.Answer, v.A, v.Result);
        else if (ProposalIds.IsOfOperator(v.Proposal) && _asked.Remove(v.Proposal, out var answer))
            answer(v.Answer, v.Text);
    }

    /// <summary>
    /// Tells the core that a report was sent to the leader, before it acknowledges the next frame with an older claim (decision 0005).
    /// </summary>
    public void NotifyAnswered(Instant now)
    {
        _now = now;
        NotifyAnswered();
    }

    private void NotifyAnswered()
    {
        if (_state.AnsweredUpTo == _answeredUpTo)
            return;
        _answeredUpTo = _state.AnsweredUpTo;
        Notify(_now, new Answered(_answeredUpTo));
    }

    private void CheckDiskSpace()
    {
        _state.LowSpace = _lowSpace = _log.LowSpace;
        _state.MayPrepare = !_log.FirstSpareUsedUp;
        if (_lowSpace == _lowSent)
            return;
        _retrySnapshotAt = 0;
        if (Partition == 0)
            _eventLog.Log(
                _lowSpace ? LogEvent.NoRoom : LogEvent.RoomAgain,
                _lowSpace ? 2 : 1,
                _lowSpace
                    ? $"the disk of this member is full: free up space in {_store.DataDirectory}. The member then resumes automatically"
                    : "the disk of this member has free space again"
            );
        _lowSent = _lowSpace;
        _log.ShouldDropTrailing |= _lowSpace;
        Notify(_now, new LogSpace(_lowSpace));
    }
}
