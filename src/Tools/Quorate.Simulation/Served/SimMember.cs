using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;
using Quorate.Storage;
using Quorate.Typed;
using Quorate.Typed.Gossip;
using Quorate.Wire;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Served;

/// <summary>A machine that runs a real member. As in the real event loop, a turn delivers input, polls it and sends output.</summary>
internal class SimMember : SimMachine, IFrontendFactory, IApplyObserver
{
    public const int MaxEntryBytes = 24 * 1024;

    // Less than half of the shortest session timeout (sessions.md §6.2).
    public const long DefaultServeMicros = 400_000;
    public const int LongestTimeoutMillis = 20_000;
    private const int PeerPort = 7101,
        ClientPort = 2181;
    private readonly IMemberWorld _world;
    private readonly SimSeed _seed;
    private Member? _member;
    private ClientResources? _shares;
    private readonly HashSet<Partition> _watched = []; // includes those of earlier processes
    private readonly List<(int Partition, Exception Thrown)> _broken = []; // in this turn
    private bool _observed;

    public SimMember(IMemberWorld world, int number, SimClock clock, SimDisk disk, ulong seed)
        : base(world.Schedule, number, clock, disk)
    {
        _world = world;
        _seed = new SimSeed(seed);
        Network = world.Fabric.AddMachine(() => WakeAfter(InputDelayMicros));
    }

    /// <summary>Gets the limits of the rows of all its partitions.</summary>
    public RowStoreLimits SpaceLimits { get; init; } = RowStoreLimits.Default;

    /// <summary>Gets or sets the memory budgets of its next start.</summary>
    public MemoryLimits Memory { get; set; } = MemoryLimits.Unlimited;

    /// <summary>Gets the session options whose frame sizes it uses.</summary>
    public SessionOptions FrameLimits { get; init; } = new();

    /// <summary>Gets or sets the observer of the frames that it receives from other members, from its next start on.</summary>
    public FrameFilter? FrameFilter { get; set; }

    /// <summary>Gets or sets the factory of its gossip groups, which gets the real host. It takes effect at the next start.</summary>
    public Func<IGossipHost, GossipGroups>? Gossip { get; set; }

    /// <summary>Gets the maximum size of a log entry.</summary>
    public int EntryBytes { get; init; } = MaxEntryBytes;

    /// <summary>Gets the size of a journal segment, which is doubled for PBFT.</summary>
    public int SegmentBytes { get; init; } = 256 * 1024;

    /// <summary>Gets the number of the largest entries that fit into its <see cref="SessionOptions.StreamWindowBytes"/>.</summary>
    public int WindowEntries { get; init; } = 1;

    /// <summary>Gets its <see cref="SessionOptions.ServeWithoutLeaderMicros"/>, which must exceed the round trip to its leader.</summary>
    public long ServeMicros { get; init; } = DefaultServeMicros;

    /// <summary>Gets the number of slots between PBFT's checkpoints.</summary>
    public int CheckpointEvery { get; init; } = 8;

    /// <summary>Gets the longest time between network input and the turn that reads it.</summary>
    public long InputDelayMicros { get; init; } = 3;

    /// <summary>Gets or sets its <see cref="MemberOptions.ReadOnlyAfterMicros"/>, from its next start on.</summary>
    public long? ReadOnlyAfterMicros { get; set; }

    /// <summary>Gets its <see cref="MemberOptions.TurnWork"/>.</summary>
    public long TurnWork { get; init; } = Limits.TurnWork;

    public SimNetwork Network { get; }

    /// <summary>Gets the instance that has chosen the member's id, or <see langword="null"/> if the id is the machine's number.</summary>
    public Runtime.Joining.Instance? Instance { get; protected set; }

    /// <summary>Gets the labels of its next start.</summary>
    public IReadOnlyList<Label> Labels { get; init; } = [];

    /// <summary>Gets the lifecycle of the process that is running or last ran.</summary>
    public MemberLifecycle Lifecycle { get; protected set; } = new();

    protected IRandomSource Seed => _seed;

    private ReplicaId Self => Instance?.Id ?? new ReplicaId((byte)Number);

    public override bool Alive => _member is not null;
    public Member Member => _member!;
    public PartitionStateMachine Machine => (PartitionStateMachine)Member.Sessions.Machine;

    /// <summary>The row store that typed clients use, or null if this member does not hold their partition.</summary>
    public RowStore? Space =>
        _world.Partition == 0 ? Machine.Store : ((PartitionStateMachine?)Member.Groups?.Find(_world.Partition)?.Sessions.Machine)?.Store;

    public override MemberStore? Store => _member?.Store;
    public override IProtocolCore? Core => _member?.Host?.Core;

    public override int Marked => _member?.Status.Marked ?? 0;

    /// <summary>The id of the directory that a fault last replaced with an older copy, if any.</summary>
    public ulong? OlderDirectory { get; set; }

    /// <summary>An older copy has no loss mark, and can start its protocol before a peer recognizes it.</summary>
    public override bool IsUnmarked => base.IsUnmarked && _member!.Directories.Own.MayBegin && Directory != OlderDirectory;
    public override bool SnapshotUnderWay => _member?.Host is { SnapshotUnderWay: true };
    public override long AppliedIndex => _member?.Host is null ? 0 : _member.Sessions.AppliedIndex;
    public ulong LedTerm { get; set; }

    /// <summary>The role and term that the timeline currently shows.</summary>
    public (Role, ulong) ShownRole { get; set; }
    public long SeenApplied { get; set; }
    public string ClientAddress => SimFabric.AddressOf(Network.Number, ClientPort);
    public string PeerAddress => SimFabric.AddressOf(Network.Number, PeerPort);

    protected override Picture.RunTimeline? Timeline => _world.Fabric.Trace.Timeline;

    public override void Note(Severity level, string text) => _world.OnLogged(this, level, text);

    public IStateMachine CreateMachine() =>
        new PartitionStateMachine(
            new TreeOptions { IsByzantine = _world.Keys is not null },
            views: CatalogedViews.Instance,
            limits: SpaceLimits
        );

    /// <summary>Gets or sets a value indicating whether it announces the rules of 0.2.0 at its next start.</summary>
    public bool AnnouncesRules { get; set; } = true;

    ulong IFrontendFactory.Features =>
        MemberFeatures.Typed
        | MemberFeatures.Groups
        | MemberFeatures.Labels
        | (AnnouncesRules ? MemberFeatures.AllRules : 0)
        | (_world.WatchesPeers ? MemberFeatures.Messages : 0);

    ICatalog? IFrontendFactory.CatalogOf(IStateMachine machine) => new CatalogView(((PartitionStateMachine)machine).Store);

    void IFrontendFactory.OnBroken(int partition, Exception broken) => _broken.Add((partition, broken));

    IStateMachine IFrontendFactory.CreatePartitionMachine() => new PartitionStateMachine(limits: SpaceLimits);

    IGossipGroups? IFrontendFactory.GossipOf(Member member, ICatalog catalog) =>
        Gossip?.Invoke(new MemberGossipHost(member, catalog)) ?? new GossipGroups(member, catalog);

    IFrontend IFrontendFactory.CreatePartitionFrontend(
        IStateMachine machine,
        ISessions sessions,
        Member member,
        int partition,
        KeyShare keys
    )
    {
        var space = ((PartitionStateMachine)machine).Store;
        var frontend = new TypedFrontend(
            space,
            sessions,
            _shares!,
            new PartitionView(member, sessions, () => ((SessionHost)sessions).Configuration) { Keys = keys }
        );
        space.Watcher = new RowWitness(frontend, _world, partition);
        return frontend;
    }

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member)
    {
        var both = (PartitionStateMachine)machine;
        var frontend = new ZooKeeperFrontend(
            both.Tree,
            sessions,
            new FrontendOptions
            {
                TickTimeMillis = 500,
                MinSessionTimeoutMillis = 1_400,
                MaxSessionTimeoutMillis = _world.LongestTimeoutMillis(this),
                MaxRequestBytes = 16 * 1024,
                HandshakeMillis = 3_000,
                ClientAddress = ClientAddress,
                Memory = Memory,
            },
            this,
            readOnly: member.ReadOnly
        );
        var typed = new TypedFrontend(both.Store, sessions, frontend.Shares, new ClusterView(member, this));
        both.Store.Watcher = new RowWitness(typed, _world, 0);
        _shares = frontend.Shares;
        return new ClientProtocols(member, typed).CreatePort(frontend, sessions);
    }

    /// <summary>Checks that all members have the same entry and the same state at each index.</summary>
    public void OnApplied(in EntryView entry)
    {
        // In Multi-Paxos, each member stamps an entry with its own last ballot. In PBFT, each member stores its own certificate.
        ulong term = _world.Protocol == "multi-paxos" ? 0 : entry.Term;
        _world.Digests.Applied(entry.Index, term, _world.Protocol == "pbft" ? 0 : entry.Checksum, Number);
        _world.Digests.At(entry.Index, StateSnapshots.DigestOf(Member.Sessions), Number);
        if (_world.Partition == 0 && _world.Protocol != "pbft")
            _world.OnApplied(this, entry.Index);
    }

    public void OnCommandApplied() => _world.OnApplied(this, Member.Sessions.Table.Zxid);

    public void OnInstalled(in SnapshotIdentity snapshot) =>
        _world.Digests.At(snapshot.Index, StateSnapshots.DigestOf(Member.Sessions), Number);

    /// <summary>Forwards the member's row changes to the simulation.</summary>
    private sealed class RowWitness(IRowWatcher watcher, IMemberWorld world, int partition) : IRowWatcher
    {
        public void Changed(in RowChange change)
        {
            world.OnRow(partition, change);
            watcher.Changed(change);
        }
    }

    /// <summary>Stops a member with a fixed list gracefully, as SIGTERM does.</summary>
    public void Retire()
    {
        Lifecycle.Accept(LifecycleInput.ApplicationEnded);
        RetireIfDue();
    }

    protected void RetireIfDue()
    {
        if (!Lifecycle.TryRetire(Member, Now.Micros))
            return;
        Note(Severity.Info, "is told to stop");
        Member.Retire();
        WakeAfter(1);
    }

    protected override void Boot()
    {
        Lifecycle = new();
        StartMember();
    }

    protected void StartMember()
    {
        if (!Network.Powered)
            Network.PowerOn();
        var member = new Member(Options(), Disk, Network, _seed, this, this);
        member.Start(Now);
        SeeBroken();
        _member = member;
        _observed = false;
        LedTerm = 0;
        ShownRole = default;
        SeenApplied = 0;
        WakeAfter(0);
        WatchDisk();
    }

    protected override void Forget(bool silent)
    {
        (_member, IsWorking) = (null, false);
        if (silent)
            Network.PowerCut();
        else
            Network.Kill();
    }

    /// <summary>Gets a value indicating whether the member is working. It stays set if the member has thrown an exception.</summary>
    public bool IsWorking { get; private set; }

    protected override void Turn()
    {
        IsWorking = true;
        var now = Now;
        var member = _member!;
        member.BeginTurn(now);
        Network.Dispatch();
        long wake = member.Poll(now);
        Network.Collect();
        IsWorking = false;
        TurnChecker.Check(Number, member.Meter, EntryBytes, Network.ConnectionsRead);
        if (!TryContinue(now))
            return;
        if (!_observed && member.Host is { } host)
        {
            host.Observe(this);
            _observed = true;
        }
        ObservePartitions();
        SeeBroken();
        if (member.History.ConflictCount > 0 && _world.Digests is { AllowsConflicts: false, AllowsFalseReports: false })
            throw new BreachException("NoFalseConflict", $"n{Number}: {string.Join("; ", member.History.Describe())}");
        _world.OnTurn(this);
        if (Lifecycle.Deadline != Instant.Never)
            wake = Math.Min(wake, member.IsClosing ? Lifecycle.Deadline : Math.Min(Lifecycle.Deadline, now.Micros + 10_000));
        WakeAt(Math.Max(_world.Schedule.NowMicros + 10, Clock.WorldOf(wake)));
        WatchDisk();
    }

    private void ObservePartitions()
    {
        if (_member!.Groups is not { } groups)
            return;
        foreach (var partition in groups.All)
            if (_watched.Add(partition))
                partition.Host!.Observe(new PartitionWitness(this, _world, partition));
    }

    /// <summary>Reports partition failures to the simulation. In production, such a failure stops only its partition.</summary>
    private void SeeBroken()
    {
        var broken = _broken.ToArray();
        _broken.Clear();
        foreach (var (partition, thrown) in broken)
            _world.OnBroken(this, partition, thrown);
    }

    /// <summary>Performs the next step of the lifecycle, and returns whether the member still runs.</summary>
    private bool TryContinue(Instant now)
    {
        var step = Lifecycle.AfterTurn(Member, now.Micros);
        if (step == LifecycleStep.Close)
        {
            Member.BeginClose();
            WakeAfter(1);
        }
        if (Member.ForcedStop is { } forced && step == LifecycleStep.End)
            Note(Severity.Error, $"stops: {forced.Message}");
        if (step == LifecycleStep.End)
            _world.OnStopped(this);
        return step != LifecycleStep.End;
    }

    /// <summary>PBFT needs larger entries, because a new-view record holds a quorum's messages about a whole window.</summary>
    public StorageOptions Storage =>
        new()
        {
            DataDirectory = "/data",
            Level = _world.Level,
            Self = Self,
            SegmentBytes = (_world.Keys is null ? 1 : 2) * SegmentBytes,
            MaxEntryBytes = _world.Keys is null ? EntryBytes : 64 * 1024,
            SnapshotDueBytes = _world.SnapshotBytes,
            RecentBytes = _world.RecentBytes,
            Prepared = _world.Keys is not null,
            MayResetDirectory = Runtime.Membership.Membership.OthersAreAQuorum,
            IsSoleVoter = Runtime.Membership.Membership.IsAlone,
        };

    private AgreementOptions Agreement =>
        new()
        {
            ServeWithoutLeaderMicros = ServeMicros,
            MaxEntryBytes = EntryBytes,
            TrailingBytes = _world.TrailingBytes,
            CheckpointEvery = CheckpointEvery,
            SnapshotBytes = _world.SnapshotBytes,
            Election = _world.Election,
            Rules = _world.Keys?.Group?.Rules ?? new(),
        };

    private MemberOptions Options() =>
        new()
        {
            Self = Self,
            Group = _world.Keys?.Group,
            Signatures = _world.Keys?.SignaturesOf(this),
            Instance = Instance,
            Labels = Labels,
            Members = _world.ListedFor(this),
            PeerAddress = _world.ListedFor(this) is [{ Address.Length: 0 }] ? null : PeerAddress,
            ClientAddress = ClientAddress,
            ClusterName = "world",
            CheckInvariants = true,
            TurnWork = TurnWork,
            Memory = Memory,
            Storage = Storage,
            Agreement = Agreement,
            Release = "sim",
            WatchesPeers = _world.WatchesPeers,
            Protocol = GroupProtocol.Find(_world.Protocol, Agreement)!,
            Quorums = _world.Quorums,
            ReadOnlyAfterMicros = ReadOnlyAfterMicros,
            FormWithQuorum = _world.FormWithQuorum,
            Peers = FrameFilter is null ? Instance?.Peers : new PeerTap(Network, FrameFilter),
            Sessions = FrameLimits with
            {
                ServeWithoutLeaderMicros = ServeMicros,
                MaxEntryBytes = EntryBytes,
                StreamWindowBytes = WindowEntries * EntryBytes + 1024,
                MaxTimeoutMillis = LongestTimeoutMillis,
            },
        };
}
