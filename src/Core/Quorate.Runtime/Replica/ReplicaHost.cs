using System.Runtime.InteropServices;
using Quorate.Runtime.History;
using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Runs one replica on the event loop (DESIGN §1). In each turn it feeds the core many inputs and then acts once: it gathers the writes,
/// sends messages before its own disk write, submits the batch to the journal, and applies decided entries. This class decides the order
/// of those steps, and its parts perform them. The virtual members are those that Byzantine groups override (Certified/).
/// </summary>
internal class ReplicaHost
{
    /// <summary>The maximum number of times that <see cref="Act"/> repeats its steps.</summary>
    private const int MaxRounds = 16;

    private protected readonly IProtocolCodec _codec;
    private protected readonly PeerFrames _mesh;
    private protected readonly MemberStore _store;
    private protected readonly IEventLog _eventLog;
    private protected readonly PayloadChunks _chunks = new();
    private readonly INetwork _network;
    private readonly PartitionLog _log;
    private readonly IReplicaState _state;

    private readonly CoreDriver _driver;
    private readonly PeerSender _sender;
    private readonly EntryApplier _applier;
    private readonly LogCompactor _compactor;
    private readonly DiskLag _diskLag = new();
    private readonly OutgoingSnapshots _outgoing;
    private readonly IncomingSnapshots _incoming;
    private readonly OperatorRequests _operators = new();
    private readonly HeldSends _held;
    private readonly TurnMeter _meter;
    private SnapshotRestore? _installing;

    public ReplicaHost(
        IProtocolCore core,
        IProtocolCodec codec,
        INetwork network,
        PeerFrames mesh,
        MemberStore store,
        IReplicaState state,
        IEventLog eventLog,
        TurnMeter meter
    )
    {
        _codec = codec;
        _network = network;
        _mesh = mesh;
        _store = store;
        _log = store.Journal.Partition(mesh.Partition);
        _state = state;
        _meter = meter;
        _eventLog = eventLog;
        _driver = new CoreDriver(core, _log, eventLog);
        _sender = new PeerSender(_driver, codec, mesh, _log);
        _held = new HeldSends(Send);
        History = new ReplicaHistory(core, _log.Map, eventLog);
        _applier = new EntryApplier(_driver, _log, state, History, meter);
        _compactor = new LogCompactor(_driver, store, _log, mesh.Partition, state, History, eventLog, meter);
        _outgoing = new OutgoingSnapshots(_driver, _sender, codec, mesh, store, _log, state, eventLog);
        _incoming = new IncomingSnapshots(_driver, codec, _chunks, store, mesh.Partition, state);
    }

    public IProtocolCore Core => _driver.Core;
    public MemberStore Store => _store;
    public ReplicaHistory History { get; }
    public bool IsSuspended => _driver.IsSuspended;
    public ReplicaStatus Status => _driver.Status;
    public long AppliedBytes => _applier.AppliedBytes;
    public long Unapplied => _applier.Unapplied;
    public ReplayPeak Peak => _compactor.Peak;
    public bool IsPressing => _outgoing.IsPressing;
    public bool HasDelayed => _sender.Delayed.Any;

    /// <summary>Gets the messages that wait. The partitions of a member share the memory for their entries.</summary>
    public DelayedSends Sends => _sender.Delayed;

    /// <summary>Gets the handler for the core's requests to the catalog. The answer arrives as a <see cref="Told"/>.</summary>
    public Action<Payload>? Asks { get; init; }

    /// <summary>Gets or sets whether invariants are checked after every step, as in simulation and debug builds.</summary>
    public bool CheckInvariants
    {
        get => _driver.CheckInvariants;
        set => _driver.CheckInvariants = value;
    }

    /// <summary>
    /// Gets a value indicating whether the caller flushes the links and writes the journal once for several hosts. Otherwise the first
    /// host's entries would be synced alone while the others wait (partitions.md §2).
    /// </summary>
    public bool SharesTurn { get; init; }

    /// <summary>Gets or sets the size up to which this partition keeps a scratch buffer from one turn to the next.</summary>
    public int BufferBytes { get; set; } = int.MaxValue;

    /// <summary>
    /// Gets the newest configuration in the log at startup. It is applied later, but its members must be dialed immediately (storage.md
    /// §6.4).
    /// </summary>
    public ConfigurationAt? Recorded { get; private set; }

    /// <summary>
    /// Gets or sets a value indicating whether the core's start is delayed because the directory may be stale
    /// (<see cref="Membership.StaleDirectoryDetector"/>).
    /// </summary>
    public bool Held { get; set; }

    /// <summary>Gets a value indicating whether the core has started. Until then, frames are ignored.</summary>
    public bool Begun => _driver.Begun;

    /// <summary>Gets or sets whether the replica needs a turn now, because it had input or a write became durable.</summary>
    public bool NeedsPoll
    {
        get => _driver.NeedsPoll || _log.Durable > Durable || _log.WantedFirst != 0;
        set => _driver.NeedsPoll = value;
    }

    /// <summary>Gets a value indicating whether a write is not durable yet.</summary>
    public bool IsWriting => LastTicket > Durable;

    /// <summary>Gets a value indicating whether the state's memory use can change although no entry is applied.</summary>
    public bool IsReshaping => IsBusy || SnapshotUnderWay;

    /// <summary>Gets whether a snapshot is being written or received.</summary>
    public virtual bool SnapshotUnderWay => _compactor.IsWriting || _incoming.IsActive;

    /// <summary>Gets a value indicating whether work is in progress that may advance in any turn without requesting one.</summary>
    public virtual bool HasPendingWork =>
        !Begun
        || _applier.WaitsForDisk
        || HasDelayed
        || IsBusy
        || SnapshotUnderWay
        || _compactor.AwaitsWriter
        || Unapplied > 0
        || !_driver.Outbox.IsEmpty
        || _sender.HasUndelivered;

    /// <summary>Gets the next deadline in monotonic microseconds. It is in the past if work is pending.</summary>
    public virtual long NextWake
    {
        get
        {
            if (IsBusy)
                return Now.Micros;
            bool canApply = Unapplied > 0 && !_applier.WaitsForDisk && !IsSuspended;
            if (!Begun)
                return canApply ? Now.Micros : _store.NextWake;
            if (canApply || SnapshotWantsTurn || !_driver.Outbox.IsEmpty || _sender.HasUndelivered)
                return Now.Micros;
            return Math.Min(Math.Min(Core.NextWake, IsSuspended ? Instant.Never : _state.NextWake), _store.NextWake);
        }
    }

    /// <summary>Gets the partition number; 0 for the root.</summary>
    private protected int Partition => _mesh.Partition;

    private protected Instant Now
    {
        get => _driver.Now;
        set => _driver.Now = value;
    }

    /// <summary>Gets the ticket of the newest write that the core asked for.</summary>
    private protected Ticket LastTicket => _driver.Outbox.LastTicket;

    /// <summary>Gets the ticket of the newest write that the core knows to be durable.</summary>
    private protected Ticket Durable { get; private set; }

    private protected virtual bool SnapshotWantsTurn => _compactor.WantsTurn;

    /// <summary>Gets a value indicating whether an install, or an operation of the state, is spanning several turns.</summary>
    public bool IsBusy => _installing is not null || _applier.IsBusy;

    /// <summary>Restores the newest snapshot, and starts the core from the recovered log and the initial configuration.</summary>
    public virtual void Start(Instant now, ReplicaId self, ulong seed, ClusterConfiguration formed)
    {
        Now = now;
        var recovered = _log.Recover(self, seed);
        var configurations = new List<ConfigurationAt> { new(0, formed) };
        _state.Begin(formed);
        if (!recovered.Snapshot.IsNone && RestoreAtStart(recovered.Snapshot) is { Index: > 0 } restored)
            configurations.Add(restored);
        foreach (var c in recovered.Configurations)
            if (c.Index > configurations[^1].Index)
                configurations.Add(c);
        // A lone voter has the only copy of damaged entries, so it stops before anything is delivered (storage.md §2.4).
        bool isSoleVoter = configurations[^1].Configuration is { VoterCount: 1 } last && last.Find(self) is { Voter: true };
        if (isSoleVoter && _store.SoleVoterRefusal(Partition) is { } refusal)
            throw refusal;
        Recorded = configurations[^1];
        _driver.DeferStart(recovered with { Configurations = configurations });
        // A core that keeps values gets them from the state after the whole log is applied. Reading it from disk takes several turns.
        _applier.Reset(_state.Records is null ? _state.AppliedIndex : Math.Max(_state.AppliedIndex, _log.Map.Last));
        StartCoreWhenReady(now);
    }

    /// <summary>Clears <see cref="Held"/>, and starts the core if it is ready.</summary>
    public void Release(Instant now)
    {
        Held = false;
        Now = now;
        StartCoreWhenReady(now);
    }

    /// <summary>Suspends or resumes the replica. Meanwhile, it exchanges no messages and applies nothing (history.md §4).</summary>
    public void Suspend(bool isSuspended)
    {
        if (isSuspended == IsSuspended)
            return;
        _driver.IsSuspended = isSuspended;
        NeedsPoll = true;
        _state.OnSuspended(isSuspended);
        _incoming.FailAll();
        foreach (var peer in Begun ? Core.Configuration.Members : [])
            _sender.MarkUndelivered(peer.Id);
    }

    private void StartCoreWhenReady(Instant now)
    {
        if (_driver.PendingStart is { } recovered && Unapplied == 0 && !Held)
            _driver.Start(now, FilterRecovered(_state.Records is { } records ? recovered with { Records = records } : recovered));
    }

    private protected virtual Recovered FilterRecovered(Recovered recovered) => recovered;

    /// <summary>Passes decided entries to another receiver than the state.</summary>
    private protected void ApplyTo(IEntryTarget target) => _applier.Target = target;

    /// <summary>Sets the observer of applied entries, for the simulator.</summary>
    public virtual void Observe(IApplyObserver observer) => _applier.Observer = observer;

    // ---- Input

    /// <summary>Handles a peer's protocol frame. Returns false if it is malformed.</summary>
    public bool OnFrame(Instant now, in Sender from, ReadOnlySpan<byte> body)
    {
        Now = now;
        if (!Begun || IsSuspended)
            return true;
        if (_codec.Decode(body, _chunks, default) is not { } message)
            return false;
        OnPeerMessage(from, message);
        return true;
    }

    private protected virtual void OnPeerMessage(in Sender from, ProtocolMessage message) => Receive(from, message);

    private protected void Receive(in Sender from, ProtocolMessage message) => _driver.Receive(from, message);

    public void Notify(Instant now, HostMessage message)
    {
        Now = now;
        _driver.Notify(message);
    }

    /// <summary>
    /// Tells the core that a report was sent to the leader, before it acknowledges the next frame with an older claim (decision 0005).
    /// </summary>
    public void NotifyAnswered(Instant now)
    {
        Now = now;
        _driver.NotifyAnswered(_state.AnsweredUpTo);
    }

    public void OnLinkUp(Instant now, ReplicaId peer, ulong directory, ulong run)
    {
        DropHeld(peer);
        Notify(now, new LinkUp(peer, directory, run));
    }

    public void OnLinkDown(Instant now, ReplicaId peer)
    {
        DropHeld(peer);
        Notify(now, new LinkDown(peer));
    }

    /// <summary>Drops the messages held for a peer's old link, because they may claim reports that only that link carried.</summary>
    public virtual void DropHeld(ReplicaId peer)
    {
        _held.Drop(peer);
        _sender.Delayed.Drop(peer);
    }

    /// <summary>Proposes a configuration change or a leadership transfer. The answer is called once.</summary>
    public void Ask(ProposalKind kind, ClusterConfiguration? configuration, ReplicaId target, Action<AnswerKind, string?> answer)
    {
        _operators.Propose(kind, configuration, target, answer);
        NeedsPoll = true;
    }

    /// <summary>Accepts the loss of damaged entries (storage.md §2.4). The answer is called once that is durable or refused.</summary>
    public void AcceptLoss(Instant now, long[] indexes, Action<AnswerKind, string?> answer)
    {
        if (Status.Marked > 0)
            History.RaiseAcceptedLosses(History.AcceptedLosses + 1); // before the election that the loss allows
        _operators.AcceptLoss(now, _driver, indexes, answer);
    }

    /// <summary>Collects the protocol's own status details for operators.</summary>
    public virtual void Notify(CoreMetrics metrics) => (Core as ICoreMetricsSource)?.CollectMetrics(metrics);

    // ---- The turn

    /// <summary>Runs before any input is read. Returns true if output must be sent immediately.</summary>
    public virtual bool BeginTurn(Instant now) => false;

    /// <summary>Runs one turn: disk completions, timers, proposals, the outbox, apply and snapshots.</summary>
    public virtual void Poll(Instant now)
    {
        Now = now;

        TurnParts.Enter(TurnPart.Journal);
        PollStore();
        TurnParts.Enter(TurnPart.Applying);
        _applier.Continue();
        ContinueInstalling();
        _compactor.TakeWantedFirst();
        TurnParts.Enter(TurnPart.Protocol);
        if (!Begun)
        {
            TurnParts.Enter(TurnPart.Applying);
            ApplyDelivered();
            StartCoreWhenReady(now);
            if (!Begun)
                return;
        }
        TakeDurable();
        if (!IsSuspended)
            TakeSnapshotEvents();
        _compactor.CheckDiskSpace();
        _state.OnDiskLag(_diskLag.Measure(now.Micros, Durable, Math.Max(Status.Commit, Status.ProvenCommit), _log.LowSpace));
        if (_driver.WakeIfDue(now))
            _state.OnCoreWoke(); // before what the core sends
        Act();
        TurnParts.Enter(TurnPart.Snapshot);
        if (!IsSuspended || SnapshotWantsTurn)
            PollSnapshot();
        TurnParts.Enter(TurnPart.Protocol);
        _state.OnStatus(Status);
        _state.EndTurn();
        Act();
        if (BufferBytes < int.MaxValue)
            TrimBuffers(BufferBytes);
    }

    /// <summary>Proposes, processes the outbox, submits the batch and applies, until nothing changes.</summary>
    private void Act()
    {
        for (int round = 0; round < MaxRounds; round++)
        {
            TurnParts.Enter(TurnPart.Protocol);
            _driver.NotifyAnswered(_state.AnsweredUpTo);
            ProposeAll();
            if (ProcessOutbox())
                FlushPeers();
            TurnParts.Enter(TurnPart.Journal);
            PollStore();
            if (SendDelayed())
                FlushPeers();
            TurnParts.Enter(TurnPart.Applying);
            int applied = ApplyDelivered();
            TurnParts.Enter(TurnPart.Protocol);
            bool durable = TakeDurable();
            _sender.NotifyUndelivered();
            _sender.NotifyDelayed();
            if (applied == 0 && !durable && _driver.Outbox.IsEmpty && _state.Proposals.Count == 0)
                return;
        }
    }

    private void ProposeAll()
    {
        _state.OnStatus(Status);
        if (!IsBusy && !IsSuspended)
            _state.TakeProposals();
        // Prepared commands go first. After a transfer or configuration change they would be refused (sessions.md §2.4).
        if (_state.Proposals.Count > 0)
            ProposeThese(_state.Proposals);
        if (_operators.Proposals.Count > 0)
            ProposeThese(_operators.Proposals);
    }

    private protected virtual void ProposeThese(List<Proposal> proposals)
    {
        Propose(CollectionsMarshal.AsSpan(proposals));
        proposals.Clear();
    }

    private protected void Propose(ReadOnlySpan<Proposal> proposals) => _driver.Propose(proposals);

    /// <summary>
    /// Performs the actions that the core has requested. Writes are gathered first, because messages copy their entries from them. Returns
    /// true if messages must be flushed now, because journal or apply work follows. Heartbeats can wait for the end of the turn.
    /// </summary>
    private protected bool ProcessOutbox()
    {
        var outbox = _driver.Outbox;
        if (History.Refuses(outbox))
            outbox.Clear();
        if (outbox.IsEmpty)
            return false;
        bool sent = false;
        bool hasMoreWork = false;
        foreach (ref readonly var action in outbox.Actions)
        {
            hasMoreWork |= action.Kind is OutboxActionKind.Persist or OutboxActionKind.Deliver;
            if (action.Kind != OutboxActionKind.Persist)
                continue;
            _log.Gather(action, outbox.EntriesOf(action));
            _diskLag.OnWrite(action);
        }
        foreach (ref readonly var action in outbox.Actions)
        {
            switch (action.Kind)
            {
                case OutboxActionKind.Send when action.Ticket <= Durable:
                    sent |= Send(action.To, action.Message!);
                    break;
                case OutboxActionKind.Send:
                    _held.Add(action.To, action.Message!, action.Ticket);
                    MakeReady(action.Message!);
                    break;
                case OutboxActionKind.Deliver:
                    _applier.Deliver(action.Last);
                    break;
                case OutboxActionKind.Install:
                    Install(action.Body);
                    break;
                case OutboxActionKind.Answer:
                    ProposalIds.RouteAnswer(action, _state, _operators);
                    break;
                case OutboxActionKind.Ask when !IsSuspended:
                    Asks?.Invoke(action.Result);
                    break;
                case OutboxActionKind.Note:
                    var (kind, line) = CoreLogMessages.Of(action);
                    _eventLog.Log(kind, action.Level, line);
                    break;
            }
        }
        outbox.Clear();
        return sent && hasMoreWork;
    }

    /// <summary>
    /// Reports durable writes to the core and sends the messages that waited for them. This is always a separate input, never part of
    /// Persist (DESIGN §3, Tickets).
    /// </summary>
    private bool TakeDurable()
    {
        var durable = _log.Durable;
        if (durable <= Durable)
            return false;
        Durable = durable;
        if (_held.Release(durable))
            FlushPeers();
        _driver.ReportDurable(durable);
        return true;
    }

    private int ApplyDelivered() => IsBusy ? 0 : _applier.ApplyDelivered();

    private void PollStore()
    {
        if (!SharesTurn)
            _store.Poll(Now);
    }

    private void TrimBuffers(int max)
    {
        _applier.TrimBuffers(max);
        _sender.Delayed.TrimBuffers(max);
        _compactor.TrimBuffers(max);
        if (!IsBusy)
            _state.TrimBuffers(max);
    }

    // ---- Sending

    /// <summary>Prepares a message while it waits for its ticket to become durable.</summary>
    private protected virtual void MakeReady(ProtocolMessage message) { }

    /// <summary>Sends or queues a message. Returns true if the link must be flushed.</summary>
    private protected virtual bool Send(ReplicaId to, ProtocolMessage message) =>
        !IsSuspended && (message is BodyMessage body ? SendBody(to, body) : _sender.Send(to, message));

    private protected virtual bool SendBody(ReplicaId to, BodyMessage message) => _outgoing.Send(to, message);

    public bool SendDelayed() => _sender.SendDelayed();

    private protected void FlushPeers()
    {
        if (SharesTurn)
            return;
        var before = TurnParts.Enter(TurnPart.Sending);
        _network.FlushPeers();
        TurnParts.Enter(before);
    }

    // ---- Snapshots

    public virtual void AskSnapshot(Action<string> answer) => _compactor.Request(answer);

    /// <summary>Gets the compactor, or null while the state is between the steps of an operation.</summary>
    public LogCompactor? IdleCompactor => IsBusy ? null : _compactor;

    public virtual void OnBulkBegin(Instant now, in Sender from, ReadOnlySpan<byte> header, long length) =>
        _incoming.Begin(now, from, header, length);

    public virtual void OnBulkBytes(in Sender from, ReadOnlySpan<byte> bytes) => _incoming.Append(from.Id, bytes);

    public virtual void OnBulkEnd(in Sender from, bool whole) => _incoming.End(from.Id, whole);

    public virtual long BulkBacklog(ReplicaId from) => _incoming.BacklogOf(from);

    private protected LogCompactor Compactor => _compactor;

    private protected virtual void PollSnapshot()
    {
        _outgoing.CheckDelivered();
        _incoming.NotifyFailures();
        _compactor.Poll(IsBusy, _applier.DeliveredIndex);
    }

    private protected virtual void TakeSnapshotEvents()
    {
        while (_store.Snapshots.TryTakeEvent(Partition, out var e))
        {
            switch (e.Kind)
            {
                case SnapshotEventKind.Stored:
                    _compactor.OnStored(e.Identity);
                    _outgoing.WithdrawWaiting();
                    _driver.Notify(_compactor.Stored(e.Identity));
                    break;
                case SnapshotEventKind.Failed:
                    _compactor.OnFailed(e.Reason);
                    _driver.Notify(new SnapshotFailed());
                    break;
                case SnapshotEventKind.Received:
                    _incoming.OnStored(e.Body);
                    break;
                case SnapshotEventKind.ReceiveFailed:
                    _incoming.OnFailed(e.Identity);
                    _eventLog.Log(LogEvent.SnapshotFailed, Severity.Warning, $"a received snapshot was not usable: {e.Reason}");
                    break;
            }
        }
    }

    /// <summary>Starts to install a snapshot. Clients are disconnected first, and later entries follow it (sessions.md §6.3).</summary>
    private void Install(in BodyHandle body)
    {
        _eventLog.Log(LogEvent.Snapshot, Severity.Info, $"installing a snapshot at index {body.Snapshot.Index}");
        _compactor.OnInstalling();
        _state.BeginInstall();
        History.Restore(body.Snapshot, _store.Snapshots.TrailerOf(body));
        _applier.Reset(body.Snapshot.Index);
        _installing = new SnapshotRestore(BeginRestore(), _store, body);
    }

    private void ContinueInstalling()
    {
        if (_installing is not { } installing || installing.Continue(_meter) is not { } configuration)
            return;
        _installing = null;
        OnRestored(installing);
        _state.EndInstall(installing.Body.Snapshot, configuration);
        _compactor.OnInstalled();
        _applier.Observer?.OnInstalled(installing.Body.Snapshot);
    }

    private ConfigurationAt RestoreAtStart(in SnapshotIdentity snapshot)
    {
        var restore = new SnapshotRestore(BeginRestore(), _store, _store.Snapshots.Newest(Partition));
        var configuration = restore.Continue(new TurnMeter())!;
        OnRestored(restore);
        History.Restore(snapshot, _store.Snapshots.TrailerOf(restore.Body));
        _state.EndInstall(snapshot, configuration);
        return configuration;
    }

    /// <summary>Returns what a snapshot is restored into.</summary>
    private protected virtual IRestorable BeginRestore() => _state;

    private protected virtual void OnRestored(SnapshotRestore restore) { }
}
