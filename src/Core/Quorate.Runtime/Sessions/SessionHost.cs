using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Replica;
using Quorate.Wire;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// The session layer of one partition at one member (design/sessions.md). Frontends use it as <see cref="ISessions"/>, and the replica host
/// drives it on the event loop as <see cref="IReplicaState"/>. It routes each call to the class that does the work, and selects the mode:
/// <see cref="LeaderSessions"/> or <see cref="FollowerStream"/> under a trusted leader, and <see cref="OrderedSessions"/> with
/// <see cref="PulseExchange"/> otherwise.
/// </summary>
internal sealed class SessionHost : ISessions, IReplicaState
{
    private readonly SessionContext _context;
    private readonly RequestWindow _window;
    private readonly SessionClients _clients;
    private readonly KeepAliveReports _reports;
    private readonly PendingPings _pings;
    private readonly SyncWaiters _syncs;
    private readonly SessionProposals _proposals;
    private readonly MemberStreams _streams;
    private readonly RecoveryHoldBack _holdBack;
    private readonly ServingGate _gate;
    private readonly SessionApplier _applier;
    private readonly SessionPrepare _prepare; // open while this member is the trusted leader
    private readonly LeaderSessions _leader;
    private readonly LeaderExpiry _expiry;
    private readonly FollowerStream _follower;
    private readonly OrderedSessions _ordered;
    private readonly PulseExchange _pulses;
    private readonly SessionVouching _vouching;
    private readonly EntryDispatcher _entries;
    private SpareSessions? _spareSessions;

    public SessionHost(
        ReplicaId self,
        ulong directory,
        ulong run,
        SessionOptions options,
        IStateMachine machine,
        PeerFrames mesh,
        IRandomSource source,
        IEventLog eventLog
    )
    {
        _context = new SessionContext(self, new StreamPosition(directory, run, 0), options, machine, mesh, eventLog);
        (machine as ISlicedMachine)?.Meter = _context.Meter;
        _prepare = SessionPrepare.For(_context);
        _window = new RequestWindow(_context);
        _clients = new SessionClients(_context, _window, source);
        _reports = new KeepAliveReports(_context, _clients);
        Inspector = new SessionInspector(_context, _clients);
        _pings = new PendingPings(_context, _reports);
        _proposals = new SessionProposals(_context);
        _syncs = new SyncWaiters(_context, _proposals);
        _streams = new MemberStreams(_context, _prepare);
        _holdBack = new RecoveryHoldBack(_context, _streams);
        _gate = new ServingGate(_context, _clients, _window, _holdBack);
        _vouching = new SessionVouching(_context, _clients, _proposals);
        _applier = new SessionApplier(_context, _window, _clients, _vouching);

        _expiry = new LeaderExpiry(_context, _prepare, _streams, _reports, _proposals, _holdBack, _clients.Abandoned);
        _leader = new LeaderSessions(_context, _prepare, _window, _streams, _reports, _proposals, _expiry);
        _follower = new FollowerStream(_context, _window, _clients, _reports);

        var atApply = SessionPrepare.For(_context);
        var settings = new OrderedSettings(_context, atApply, _streams, _proposals);
        var voting = new SilenceVoting(_context, _streams, _proposals, _holdBack, _applier, _clients.Abandoned);
        _ordered = new OrderedSessions(_context, atApply, _window, _proposals, _applier, settings, voting, _vouching);
        _pulses = new PulseExchange(_context, _reports, _streams, settings, _vouching);
        _entries = new EntryDispatcher(_context, _prepare, _applier, _ordered, _leader, _expiry, _holdBack, _syncs);
    }

    // ---- Identity, setup and applied state

    public ReplicaId Self => _context.Self;

    /// <summary>Gets the id of this member's data directory.</summary>
    public ulong Directory => _context.Origin.Directory;

    public SessionTable Table => _context.Table;
    public SessionInspector Inspector { get; }
    public TurnMeter Meter => _context.Meter;
    public IStateMachine Machine => _context.Machine;
    public long AppliedIndex => _context.AppliedIndex;
    public ulong AppliedTerm => _entries.AppliedTerm;

    /// <summary>Gets the latest applied configuration.</summary>
    public ClusterConfiguration Configuration => _context.Configuration;

    /// <inheritdoc cref="EntryDispatcher.ConfigurationIndex"/>
    public long ConfigurationIndex => _entries.ConfigurationIndex;

    /// <summary>Gets the time of the current turn. Other partitions share the root's instance.</summary>
    public TurnTime Time
    {
        get => _context.Time;
        init => _context.Time = value;
    }

    public Instant Now => Time.Now;

    /// <summary>Gets the veto on serving. Other partitions share the root's instance.</summary>
    public ServingVeto Veto
    {
        get => _context.Veto;
        init => _context.Veto = value;
    }

    /// <inheritdoc cref="RequestWindow.Share"/>
    public WindowShare? Share
    {
        get => _window.Share;
        set => _window.Share = value;
    }

    /// <summary>Gets the boundary that contains failures of this partition, or null for the root.</summary>
    public Bulkhead? Bulkhead { get; init; }

    /// <summary>Gets the signal that makes the member visit this partition. The root is visited in every turn.</summary>
    public WorkSignal Signal
    {
        get => _context.Signal;
        init => _context.Signal = value;
    }

    /// <summary>Gets or sets the memory budget of the member, which sets this when it first measures the partition.</summary>
    public MemoryMonitor? Memory { get; set; }

    public void SetFrontend(IFrontend frontend) => _context.Frontend = frontend;

    public void Begin(ClusterConfiguration formed) => _context.Configuration = formed;

    // ---- Status

    private bool OrdersRequests => _context.Status.OrdersRequests;

    /// <summary>Gets a value indicating whether this member forwards requests to a leader and relies on its heartbeats.</summary>
    private bool IsFollower => !_prepare.IsOpen && !OrdersRequests;

    public bool Leading => _prepare.IsOpen || (OrdersRequests && _context.Status.Leader == Self);
    public bool Alone => _context.IsAlone;
    public bool Serving => _gate.Serving;
    public long ProvenUntil => _context.Status.MayServeUntilMicros;

    /// <inheritdoc cref="ServingGate.IsCatchingUp"/>
    public bool IsCatchingUp => _gate.IsCatchingUp;

    /// <inheritdoc cref="RecoveryHoldBack.Restart"/>
    public void RestartHoldBack() => _holdBack.Restart();

    public string NotServingReason => _gate.NotServingReason;

    public bool IsSilent
    {
        get
        {
            bool silent = _gate.IsSilent;
            Mutants.Swap(Mutant.ClientsReadUnproven, ref silent, false);
            return silent;
        }
    }

    /// <summary>Gets the time at which serving must be checked again before a client is read. A past time means every turn.</summary>
    public long ServesUntil =>
        OrdersRequests || _window.WasFull ? 0
        : Serving ? _context.Status.MayServeUntilMicros
        : Instant.Never;

    /// <summary>Gets a value indicating whether this member leads and no request waits for a message from another member.</summary>
    public bool IsIdleLeader
    {
        get
        {
            if (!Serving || _gate.IsSilent || !_prepare.IsOpen || _pings.Count + _syncs.Count > 0)
                return false;
            foreach (var stream in _streams.Known)
                if (stream is { Queue.Count: > 0 })
                    return false;
            return true;
        }
    }

    /// <inheritdoc cref="SessionClients.HasNewRequests"/>
    public bool HasNewRequests
    {
        get => _clients.HasNewRequests;
        set => _clients.HasNewRequests = value;
    }

    /// <inheritdoc cref="EntryDispatcher.LeaderSince"/>
    public long LeaderSince => _entries.LeaderSince;

    /// <summary>Gets the number of sessions that this member has expired since it started.</summary>
    public long ExpiredCount => _expiry.ExpiredCount + _ordered.ExpiredCount;

    public long LastZxid => Table.Zxid;
    public int SessionCount => Table.Sessions.Count;

    public (long Id, int TimeoutMillis) SessionAt(int place) => (Table.Sessions[place].Id, Table.Sessions[place].TimeoutMillis);

    public bool Knows(long session) => Table.Find(session) is not null;

    public bool WouldAttach(long session, UInt128 password) => Table.Find(session)?.Admits(Self.Value, password) == true;

    public int PendingSyncs => _syncs.Count;
    public int ConnectionCount => _clients.Live.Count;
    public int PendingKeepAlives => _reports.Count;
    public long WindowBytes => _window.Bytes;
    public (int Last, int Least, int Most) ProposalBytes => _proposals.Sizes;

    /// <summary>Gets the number of this member's oldest request that is not applied, and the number of its next request.</summary>
    public (long First, long Next) UnappliedRequests => (_window.FirstNumber, _window.NextNumber);

    /// <summary>Returns the applied index that a member last reported, and when it was last heard from.</summary>
    public (long Applied, long HeardAt) ReportOf(ReplicaId member) => _streams[member] is { } s ? (s.Applied, s.LastContact) : (0, 0);

    /// <inheritdoc cref="MemberStreams.BestVoterWithSpace"/>
    public ReplicaId BestVoterWithSpace() => _streams.BestVoterWithSpace();

    public bool IsDiskBehind => _context.IsDiskBehind;

    public void OnDiskLag(long micros) => _context.DiskLagMicros = micros;

    // ---- Admission (sessions.md §4.4, §4.5)

    public bool LowSpace
    {
        get => _context.LowSpace;
        set => _context.LowSpace = value;
    }
    public bool MayPrepare
    {
        get => _context.MayPrepare;
        set => _context.MayPrepare = value;
    }
    public bool HasDiskSpace => !(IsFollower ? _follower.LeaderIsLowOnSpace : _streams.IsClusterLowOnSpace);
    public bool AcceptsSessions => IsFollower ? !_follower.LeaderRefusesSessions : MayPrepare;
    public bool WindowOpen => _window.CheckOpen();

    public long UnappliedBytes => _window.Share?.Used ?? _window.Bytes;

    public bool HasWindowFor(int bytes) => _window.Accepts(bytes);

    public int MaxRequestBytes => _context.Options.MaxEntryBytes - Command.HeaderBytes - StreamRequest.HeaderBytes - 1024;

    /// <summary>Gets the name of the partition's group, or an empty string for the root.</summary>
    public string Group { get; init; } = "";

    public bool HasMemory => Memory?.HasMemory(Group, Configuration) != false;
    public bool HasHeadroom => Memory?.IsAnyHigh != true;
    public bool HasReserve => Memory is null || Memory.FullReplica(CapacityNeed.Reserve, Configuration).IsNone;

    /// <summary>Makes versions and generated ids begin in this epoch. Call it before any state is loaded.</summary>
    public void SetFirstEpoch(uint epoch)
    {
        Table.SetFirstEpoch(epoch);
        (Machine as IIdIssuingMachine)?.SetFirstEpoch(epoch);
    }

    public string? RefuseForMemory(CapacityNeed need) => Memory?.Refuse(need, Group, Configuration);

    public long ExpandedBytesElsewhere => Memory?.ExpandedBytesExcept(this) ?? 0;

    public string? RefuseSession(SessionConnection connection, int timeoutMillis, bool isOperator)
    {
        if (HasReserve)
            return null;
        _spareSessions ??= new SpareSessions(this);
        if (_spareSessions.TryTake(connection, timeoutMillis, isOperator))
            return null;
        return $"no new sessions: {RefuseForMemory(CapacityNeed.Reserve)}. To free memory, connect to 127.0.0.1 on a member's machine: "
            + "a few extra sessions are reserved for local clients";
    }

    // ---- Client requests

    public void Open(SessionConnection connection, int timeoutMillis) => _clients.Open(connection, timeoutMillis);

    public void Attach(SessionConnection connection, long session, ReadOnlySpan<byte> password, int timeoutMillis) =>
        _clients.Attach(connection, session, password, timeoutMillis);

    public void Write(SessionConnection connection, ReadOnlySpan<byte> request) => _clients.Request(connection, CommandKind.Write, request);

    public void CloseSession(SessionConnection connection) => _clients.Request(connection, CommandKind.Close, default);

    public SessionConnection? FindConnection(long number) => _clients.Live.FirstOrDefault(live => live.Number == number);

    public void Touch(SessionConnection connection) => _reports.Touch(connection);

    public void Gone(SessionConnection connection) => _clients.Remove(connection);

    void ISessions.OnFrontendWork() => Signal.Raise();

    bool ISessions.TryContain(Exception broken) => Bulkhead?.TryContain(broken) == true;

    public long Sync(SessionConnection connection)
    {
        HasNewRequests = true;
        return _syncs.Add(connection);
    }

    public long Ping(SessionConnection connection)
    {
        HasNewRequests = true;
        return _pings.Add(connection);
    }

    // ---- Direct clients (pbft.md §17 H3, H4)

    public Func<Connection, IConnectionOwner>? Direct { get; internal set; }

    internal SessionApplier Applier => _applier;

    internal long OpenDirect(int timeoutMillis, long stamp) => _ordered.OpenDirect(timeoutMillis, stamp);

    internal void TouchDirect(long session, long stamp) => _ordered.TouchDirect(session, stamp);

    internal long WriteDirect(in PublicKey key, long session, ReadOnlySpan<byte> request, long stamp) =>
        _ordered.WriteDirect(key, session, request, stamp);

    // ---- The turn

    public List<Proposal> Proposals => _proposals.Pending;
    public long AnsweredUpTo => _follower.ReportedUpTo;
    public long NextSweepWake => _context.NextSweepWake;

    public long NextWake
    {
        get
        {
            if (_proposals.AwaitsMeter)
                return Now.Micros;
            long wake = Math.Min(
                Math.Min(_gate.NextWake, _context.NextSweepWake),
                OrdersRequests ? _pulses.NextPulse
                    : _prepare.IsOpen ? _leader.NextWake
                    : Instant.Never
            );
            return _syncs.Count > 0 ? Math.Min(wake, Now.Micros + _context.Options.HeartbeatMicros) : wake;
        }
    }

    /// <summary>
    /// Runs before any input is read, so that a member that was paused past its permission answers no client (sessions.md §6.2).
    /// A due pulse is sent first, because it carries the turn's start time and the turn may be long.
    /// </summary>
    /// <returns>Whether there are frames to flush at once.</returns>
    public bool BeginReading(Instant now, in ReplicaStatus status)
    {
        Advance(now, status);
        _gate.BeginReading();
        return OrdersRequests && _pulses.Send();
    }

    /// <summary>Updates the time, the status and the serving decision after all input was read.</summary>
    public void BeginTurn(Instant now, in ReplicaStatus status)
    {
        Advance(now, status);
        _gate.Update();
    }

    private void Advance(Instant now, in ReplicaStatus status)
    {
        Time.AdvanceTo(now);
        _prepare.ClockMillis = _context.ClockMillis;
        if (!status.OrdersRequests)
            _context.Sweeping?.CountTime(_context.ClockMillis, Serving);
        _proposals.BeginTurn();
        OnStatus(status);
        _window.NotifyIfOpened();
    }

    public void OnStatus(in ReplicaStatus standing)
    {
        ref var status = ref _context.Status;
        // Gaining or losing a vote loses no frame. Restarting the stream would send the requests in flight twice.
        bool changed =
            standing.Term != status.Term
            || standing.Leader != status.Leader
            || (
                standing.Role != status.Role
                && (standing.Role, status.Role) is not ((Role.Learner, Role.Follower) or (Role.Follower, Role.Learner))
            );
        status = standing.OrdersRequests ? _pulses.WithProof(standing) : standing;
        if (!changed)
            return;
        if (_prepare.IsOpen && (standing.Role != Role.Leader || standing.Term != _prepare.Term))
            _leader.Close();
        OnLeaderChanged();
    }

    /// <summary>Handles a link that came up or went down, after which frames to that peer may be lost.</summary>
    public void OnLink(ReplicaId peer)
    {
        if (OrdersRequests)
            _reports.RepeatFor(peer);
        else if (peer == _context.Status.Leader)
            OnLeaderChanged();
        if (_prepare.IsOpen)
            _leader.OnLink(peer);
    }

    private void OnLeaderChanged()
    {
        _follower.Restart();
        _pings.ReportAgain();
        _syncs.RequestAgain();
    }

    /// <summary>Handles a frame from another member's session layer. Returns false if it is malformed.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        switch ((SessionFrame)r.Byte())
        {
            case SessionFrame.Stream:
                _leader.OnStream(from, ref r);
                break;
            case SessionFrame.Report:
                _leader.OnReport(from, ref r);
                break;
            case SessionFrame.Beat:
                _follower.OnHeartbeat(from, ref r);
                break;
            case SessionFrame.Pulse:
                _pulses.OnPulse(from, ref r);
                break;
            case SessionFrame.Key:
                _vouching.OnKey(from, ref r);
                break;
            case SessionFrame.Describe:
                Inspector.OnDescribe(from, ref r);
                break;
            case SessionFrame.Described:
                Inspector.OnDescribed(from.Id, ref r);
                break;
            default:
                r.Fail();
                break;
        }
        return !r.Failed;
    }

    /// <summary>Turns waiting requests into <see cref="Proposals"/>. Called before the core runs, and again after apply.</summary>
    public void ProposeRequests()
    {
        if (IsBusy)
            return;
        if (OrdersRequests)
            _ordered.ProposeRequests();
        else
            _leader.ProposeRequests();
    }

    /// <summary>Handles the core's answer to a read proposal.</summary>
    public void OnReadAnswer(long proposal, AnswerKind answer, long position)
    {
        _syncs.OnReadAnswer(proposal, answer, position);
        if (answer == AnswerKind.ReadAt && !IsApplying)
            _syncs.AnswerApplied();
    }

    public void EndTurn()
    {
        _gate.Update();
        Inspector.Poll();
        _context.ObserveAges();
        if (OrdersRequests)
            _pulses.Send();
        else if (_prepare.IsOpen)
            _leader.SendHeartbeats();
        else
            _follower.Send();
        _syncs.RequestReadIndex(_reports.FramesSent, IsFollower ? _follower.FrameEchoed : long.MaxValue);
        if (IsFollower)
            _pings.Answer(echoedReport: _reports.Echoed);
        else if (OrdersRequests)
            _pings.Answer(receivedBefore: _pulses.ConfirmedBefore);
        else
            _pings.Answer(receivedBefore: _context.Status.MayServeUntilMicros - _context.Options.ServeWithoutLeaderMicros);
    }

    public ChangeAges Ages => _context.Ages;

    public void MergeAges(ChangeAges peer) => Ages.Merge(peer, Table.Zxid, _context.ClockMillis);

    /// <summary>Encodes <see cref="SessionOptions.SavedAges"/> for the next start, or returns null if no data needs them.</summary>
    public byte[]? EncodeAges() => _context.Sweeping is { HasAgingData: true } ? Ages.Encode(_context.Origin.Directory) : null;

    /// <summary>Disconnects every client and stops serving.</summary>
    public void Stop() => _gate.Stop();

    public void RefuseClients() => _clients.Refuse();

    void IReplicaState.TakeProposals() => ProposeRequests();

    void IReplicaState.OnSuspended(bool isSuspended) => _context.IsHistoryInDoubt = isSuspended;

    void IReplicaState.OnCoreWoke() => _leader.OnCoreWoke();

    bool IReplicaState.HasClients => Table.Sessions.Count > 0;

    bool IReplicaState.HasApplied(ReplicaId member, long index) => ReportOf(member).Applied >= index;

    void IReplicaState.OnAnswer(long proposal, AnswerKind answer, long position, in Payload result) =>
        OnReadAnswer(proposal, answer, position);

    void IReplicaState.TrimBuffers(int max)
    {
        _window.Trim(max);
        foreach (var stream in _streams.Known)
            stream?.Queue.Trim(max);
        _proposals.Trim(max);
        _applier.Slices.Trim(max);
        (Machine as IMeasuredState)?.TrimBuffers(max);
    }

    // ---- Apply

    /// <summary>Gets a value indicating whether an entry is being applied over several turns.</summary>
    public bool IsBusy => _applier.Slices.IsUnfinished;

    bool IReplicaState.IsCongested => _context.Frontend.IsCongested;

    /// <summary>Gets a value indicating whether clients must not see the state: it is between two positions, or broken.</summary>
    public bool IsApplying => _applier.Slices.IsHidden || Bulkhead is { Failure: not null };

    public void Continue() => _applier.Continue();

    public void Apply(in EntryView entry) => _entries.Apply(entry);

    /// <inheritdoc cref="EntryDispatcher.BeginEntry"/>
    public void BeginBatch(long index, ulong term) => _entries.BeginEntry(index, term);

    /// <inheritdoc cref="OrderedSessions.Apply"/>
    public void ApplyOrdered(in Command command) => _ordered.Apply(command);

    /// <inheritdoc cref="EntryDispatcher.ApplyConfiguration"/>
    public void ApplyConfiguration(ClusterConfiguration configuration) => _entries.ApplyConfiguration(configuration);

    /// <inheritdoc cref="EntryDispatcher.SetUnloggedConfiguration"/>
    public void SetUnloggedConfiguration(ClusterConfiguration configuration) => _entries.SetUnloggedConfiguration(configuration);

    /// <summary>Ends a batch of applied entries: answers the syncs whose index was reached, and resumes waiting connections.</summary>
    public void EndApply()
    {
        if (_syncs.Count > 0 && !IsApplying)
            _syncs.AnswerApplied();
        _window.NotifyIfOpened();
    }

    // ---- Snapshots (sessions.md §6.3)

    public void BeginInstall()
    {
#if MUTANTS
        if (Mutants.On(Mutant.InstallWithConnectionsOpen))
            return;
#endif
        Rules.Reached(Rule.HungUpForASnapshot);
        _applier.Abandon();
        _gate.BeginInstall();
    }

    public void EndInstall(in SnapshotIdentity snapshot, ConfigurationAt configuration)
    {
        _entries.SkipTo(snapshot, configuration);
        _window.ResumeAfterSnapshot();
        _gate.EndInstall();
        _context.RenewAll();
        _ordered.OnSnapshotInstalled();
        if (OrdersRequests)
            _ordered.ProposeAgain(); // the core dropped its waiting proposals with the old state
    }

    ulong IRestorable.Digest => StateSnapshots.DigestOf(this);
    long IReplicaState.EncodedBytes => Machine.EncodedBytes;
    long IReplicaState.RowCount => Machine.RowCount;

    int IReplicaState.BeginSnapshot(ByteWriter first, ByteWriter second, int max) => StateSnapshots.WriteFirst(this, first, second, max);

    bool IReplicaState.WriteSnapshotSlice(int bytes, ByteWriter into) => StateSnapshots.WriteNext(this, bytes, into);

    void IReplicaState.AbandonSnapshot() => Machine.AbandonSnapshot();

    void IRestorable.BeginRestore() => Machine.BeginRestore();

    bool IRestorable.ContinueRestore() => (Machine as ISlicedMachine)?.ContinueRestore() == true;

    bool IRestorable.EndRestore() => Machine.EndRestore();

    bool IRestorable.RestoreSome(ReadOnlySpan<byte> slice, ref int taken, ref ConfigurationAt? configuration) =>
        StateSnapshots.Restore(this, slice, ref taken, inSteps: true, ref configuration);
}
