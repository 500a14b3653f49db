using Quorate.Protocols.Quorums;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// What all parts of one <see cref="SessionHost"/> read: the replica's identity, its applied state, its status and the time.
/// Only the host sets these properties.
/// </summary>
internal sealed class SessionContext(
    ReplicaId self,
    StreamPosition origin,
    SessionOptions options,
    IStateMachine machine,
    PeerFrames mesh,
    IEventLog eventLog
)
{
    /// <summary>The latest status of the consensus core. A field, so that reading one value does not copy the struct.</summary>
    public ReplicaStatus Status;

    public ReplicaId Self => self;

    /// <summary>Gets the directory and run of this member's request stream.</summary>
    public StreamPosition Origin => origin;

    public SessionOptions Options => options;
    public IStateMachine Machine => machine;
    public PeerFrames Mesh => mesh;
    public IEventLog Log => eventLog;
    public TurnMeter Meter { get; } = options.Meter ?? new();
    public SessionTable Table { get; } = new();
    public IdleSessions Idle => field ??= new(this);
    public ISweepingMachine? Sweeping { get; } = machine as ISweepingMachine;
    public ChangeAges Ages { get; } = ChangeAges.Decode(options.SavedAges, origin.Directory);
    public IFrontend Frontend { get; set; } = NoFrontend.Instance;
    public TurnTime Time { get; set; } = new();

    public ServingVeto Veto { get; set; } = new();
    public WorkSignal Signal { get; set; } = new();
    public ClusterConfiguration Configuration { get; set; } = ClusterConfiguration.None;
    public long AppliedIndex { get; set; }
    public bool LowSpace { get; set; }
    public bool MayPrepare { get; set; } = true;
    public long DiskLagMicros { get; set; }

    /// <summary>Gets whether the disk is too slow to keep up with the others.</summary>
    public bool IsDiskBehind => DiskLagMicros >= Options.MaxDiskLagMicros;

    /// <summary>Gets or sets a value indicating whether the replica may not serve, because its history may be wrong.</summary>
    public bool IsHistoryInDoubt { get; set; }

    public long NowMicros => Time.Now.Micros;

    /// <summary>Gets the time with which this member stamps entries.</summary>
    public long WallMillis => Time.Clock.StampMillis;

    /// <summary>Gets whether the applied rules let an entry show an earlier time than log time (time.md §3).</summary>
    public bool HasDisplayedTimes => Sweeping?.Level >= Since.DisplayedTimes && !NeedsWitnesses;

    /// <summary>Gets the clock that measures how long a session has been silent. It does not count pauses of this member in full.</summary>
    public long ExpiryMicros => Time.TimeoutClockMicros;

    /// <summary>Gets the time of the last <see cref="RenewAll"/>.</summary>
    public long AllRenewedAt { get; private set; }

    /// <summary>Gets the clock for times to live. It skips pauses as <see cref="ExpiryMicros"/> does.</summary>
    public long ClockMillis
    {
        get
        {
            long millis = 1 + ExpiryMicros / Instant.MicrosPerMilli;
            Mutants.Swap(Mutant.LifeWaitsForWallClocks, ref millis, Status.OrdersRequests ? WallMillis : millis);
            return millis;
        }
    }

    public bool IsAlone => Configuration.VoterCount == 1 && Configuration.Members.Length == 1;

    /// <summary>Gets a value indicating whether the applied configuration lists this member with its current data directory.</summary>
    public bool IsConfigured => Configuration.Names(self, origin.Directory);

    /// <summary>Gets a value indicating whether the group tolerates Byzantine members, so that one member alone is not trusted.</summary>
    public bool NeedsWitnesses => QuorumSystem.Witnesses(Configuration) > 1;

    /// <summary>Gets the time at which a leader must wake for TTL nodes. It matters if sweeps are more frequent than heartbeats.</summary>
    public long NextSweepWake =>
        Status.Leader == self && Sweeping is { HasAgingData: true } ? NowMicros + options.SweepMicros : Instant.Never;

    /// <summary>Notes how far this replica has applied, while any data expires by its age.</summary>
    public void ObserveAges()
    {
        if (Sweeping is { HasAgingData: true })
            Ages.Observe(Table.Zxid, ClockMillis, options.SweepMicros / Instant.MicrosPerMilli);
    }

    public bool IsOwn(in StreamPosition position) => position.Directory == origin.Directory && position.Run == origin.Run;

    public Attachment AttachmentOf(SessionConnection connection) => new(self.Value, origin.Run, connection.Number);

    /// <summary>Restarts the timeout of a session. Returns false if the session is unknown, revoked or attached elsewhere.</summary>
    public bool TryRenew(long session, in Attachment attached)
    {
#if MUTANTS
        if (Mutants.On(Mutant.RevokedPingsAnswered) && Table.IsRevoked(session))
            return true;
#endif
        if (Table.Find(session) is not { IsRevoked: false } known || known.Attached != attached)
            return false;
        known.TouchedAt = ExpiryMicros;
        return true;
    }

    /// <summary>Restarts the timeout of every session, because this member could not receive their keep-alives until now.</summary>
    public void RenewAll()
    {
        Meter.Spend((long)Work.Visit * Table.Sessions.Count);
        AllRenewedAt = ExpiryMicros;
        foreach (var s in Table.Sessions)
        {
#if MUTANTS
            if (Mutants.On(Mutant.RevokedNotCountedAnew) && s.IsRevoked)
                continue;
#endif
            s.TouchedAt = ExpiryMicros;
        }
    }

    /// <summary>Stands in for the frontend before bootstrap and in tests.</summary>
    private sealed class NoFrontend : IFrontend
    {
        public static readonly NoFrontend Instance = new();
        public long NextWake => Instant.Never;

        public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }

        public IConnectionOwner? Accept(Connection connection) => null;

        public void DisconnectAll(string reason) { }

        public void Poll(Instant now) { }

        public void WindowOpened() { }
    }
}
