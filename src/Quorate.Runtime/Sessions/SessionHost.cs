using Quorate.Runtime.Frontends;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Sessions;

/// <summary>Settings of the session layer.</summary>
internal sealed record SessionOptions
{
    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int StreamWindowBytes { get; init; } = Limits.StreamWindowBytes;
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;
    public long MaxApplyLagMicros { get; init; } = Limits.MaxApplyLagMicros;
    public long BeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>Gets the bytes of requests in one frame to the leader. A larger request is sent alone.</summary>
    public int StreamFrameBytes { get; init; } = 256 * 1024;

    /// <summary>Gets the number of keep-alives in one frame of a report. The default takes 1 MiB.</summary>
    public int ReportFrameTouches { get; init; } = 64 * 1024;

    /// <summary>The longest session time-out that a client of this member may get.</summary>
    public int LongestTimeoutMillis { get; init; }

    /// <summary>Microseconds between two sweeps of container and TTL nodes (znode.container.checkIntervalMs).</summary>
    public long SweepMicros { get; init; } = 60_000_000;

    /// <summary>Nodes that one sweep may remove at most.</summary>
    public int SweepCount { get; init; } = 10_000;

    /// <summary>Nodes of an ended session that one turn deletes.</summary>
    public int EndSlice { get; init; } = 1_000;

    /// <summary>Check every local promise (simulation and debug builds).</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>The counter at which a new epoch is proposed.</summary>
    public uint EpochCounterLimit { get; init; } = Limits.EpochCounterLimit;
}

/// <summary>
/// The session layer of one partition at one member (design/sessions.md): the window of its own clients' numbered writes, the leader's queues and judgement, expiry, serving, and apply's answers.
/// Partials by concern:
/// Clients (what a face asks), Stream (numbered writes on their way to the leader), Leader (queues, prepare, heartbeats, expiry), Apply,
/// Serving, Slices (what takes several turns), State (what the replica host asks);
/// Ordered and Pulse (the leader's work where nobody leads), Vouching and Direct (groups in which members may lie).
/// On the main loop only; pumped by the replica host.
/// </summary>
internal sealed partial class SessionHost : ISessions
{
    private readonly SessionOptions _options;
    private readonly PeerFrames _mesh;
    private readonly ISeed _seed;
    private readonly INotes _notes;
    private readonly StreamPosition _origin; // directory and run of this member's stream
    private readonly PayloadChunks _chunks = new();
    private readonly List<Proposal> _proposals = [];
    private IFace _face = NoFace.Instance;
    private Standing _standing;

    public SessionHost(ReplicaId self, ulong directory, ulong run, SessionOptions options, IStateMachine machine, PeerFrames mesh,
        ISeed seed, INotes notes)
    {
        Self = self;
        _options = options;
        _mesh = mesh;
        _seed = seed;
        _notes = notes;
        _origin = new StreamPosition(directory, run, 0);
        Machine = machine;
        _prepare = new SessionPrepare(Table, machine, options.MaxEntryBytes) { EndSlice = options.EndSlice, CheckInvariants = options.CheckInvariants };
        _atApply = new SessionPrepare(Table, machine, options.MaxEntryBytes) { CheckInvariants = options.CheckInvariants };
    }

    public ReplicaId Self { get; }

    /// <summary>Of this member's data.</summary>
    public ulong Directory => _origin.Directory;
    public SessionTable Table { get; } = new();
    public IStateMachine Machine { get; }

    /// <summary>The state's position in the log.</summary>
    public long AppliedIndex { get; private set; }

    public ulong AppliedTerm { get; private set; }

    /// <summary>The latest applied configuration.</summary>
    public ClusterConfiguration Configuration { get; private set; } = ClusterConfiguration.None;

    /// <summary>The index that it stands at; 0 for the formed list.</summary>
    public long ConfigurationIndex { get; private set; }

    /// <summary>Of the member, for those of its partitions that are not the root.</summary>
    public TurnTime Time { get; init; } = new();

    public Instant Now => Time.Now;

    /// <summary>What the core is to be asked this turn; the host takes and clears it.</summary>
    public List<Proposal> Proposals => _proposals;

    /// <summary>Every touch up to here was reported to the present leader on the present link; the host tells the core (<see cref="Answered"/>).</summary>
    public long AnsweredUpTo { get; private set; }

    private long JudgeMicros => Time.JudgeMicros;

    public void UseFace(IFace face) => _face = face;

    /// <summary>Where failures of its partition end; null for the root.</summary>
    public Bulkhead? Bulkhead { get; init; }

    bool ISessions.EndsWith(Exception broken) => Bulkhead?.Holds(broken) == true;

    /// <summary>The formed list, before anything is applied.</summary>
    public void Begin(ClusterConfiguration formed) => Configuration = formed;

    /// <summary>
    /// Bytes of requests that one turn proposes: the rest waits for the next, so that no turn becomes long when much was held up.
    /// </summary>
    private const int TurnBytes = 512 * 1024;

    private int _turnRest;

    /// <summary>
    /// Before the first byte is read: who slept past its permission must not answer a client (sessions.md §6.2). Where members prove
    /// themselves by echoes, the proof may stand among what came while a turn was long. So clients stay unread until the members were, and
    /// <see cref="BeginTurn"/> judges. The own pulse goes first: its time is the turn's, and a turn may take long.
    /// </summary>
    /// <returns>Whether something is to be sent at once.</returns>
    public bool BeginReading(Instant now, in Standing standing)
    {
        Enter(now, standing);
        _isSilent = Serving && _standing.OrdersRequests && now.Micros >= _standing.MayServeUntilMicros;
        if (!_isSilent) UpdateServing();
        return _standing.OrdersRequests && SendPulses();
    }

    /// <summary>Everything was read, and nothing is done yet: time and standing; leaves or keeps leadership accordingly.</summary>
    public void BeginTurn(Instant now, in Standing standing)
    {
        Enter(now, standing);
        UpdateServing();
    }

    private void Enter(Instant now, in Standing standing)
    {
        Time.GoOnTo(now);
        _prepare.ClockMillis = ClockMillis;
        _turnRest = TurnBytes;
        NoteStanding(standing);
        if (Share is not null) CallWaiting();
    }

    /// <summary>The core's standing changed within a turn, or may have.</summary>
    public void NoteStanding(in Standing standing)
    {
        bool moved = standing.Term != _standing.Term || standing.Leader != _standing.Leader || standing.Role != _standing.Role;
        _standing = standing.OrdersRequests ? WithPulses(standing) : standing;
        if (!moved) return;
        if (_prepare.IsOpen && (standing.Role != Role.Leader || standing.Term != _prepare.Term)) CloseLeadership();
        LeaderMoved();
    }

    /// <summary>A turn's end, after apply: frames to peers, timers.</summary>
    public void EndTurn()
    {
        UpdateServing();
        if (_standing.OrdersRequests) SendPulses();
        else if (_prepare.IsOpen) Lead();
        else SendStream();
        AskSyncs();
        AnswerPings();
    }

    /// <summary>Monotone micros of the next thing to do.</summary>
    public long NextWake
    {
        get
        {
            if (_turnRest <= 0) return Now.Micros;
            long wake = _standing.OrdersRequests ? _nextPulse : _prepare.IsOpen ? _nextBeat + _options.BeatMicros : Instant.Never; // the core's own beat comes sooner, where there is anybody to beat to
            long judged = _standing.MayServeUntilMicros + (_isSilent ? SilentMicros : 0);
            if (_isSilent) judged = Math.Min(judged, _nextLook);
            if (Serving) wake = Math.Min(wake, Math.Min(judged, Now.Micros + _options.MaxApplyLagMicros / 4));
            if (_syncs.Count > 0) wake = Math.Min(wake, Now.Micros + _options.BeatMicros);
            return wake;
        }
    }

    /// <summary>A frame of another member's session layer. False when it cannot be read.</summary>
    public bool OnFrame(in Sender from, ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body);
        switch ((SessionFrame)r.Byte())
        {
            case SessionFrame.Stream: OnStream(from, ref r); break;
            case SessionFrame.Report: OnReport(from, ref r); break;
            case SessionFrame.Beat: OnBeat(from, ref r); break;
            case SessionFrame.Pulse: OnPulse(from, ref r); break;
            case SessionFrame.Key: OnKey(from, ref r); break;
            default: r.Fail(); break;
        }
        return !r.Failed;
    }

    /// <summary>Before formation and in tests nobody is there.</summary>
    private sealed class NoFace : IFace
    {
        public static readonly NoFace Instance = new();
        public long NextWake => Instant.Never;
        public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }
        public IConnectionOwner? Accept(Connection connection) => null;
        public void HangUpAll(string reason) { }
        public void Pump(Instant now) { }
        public void WindowOpened() { }
    }
}
