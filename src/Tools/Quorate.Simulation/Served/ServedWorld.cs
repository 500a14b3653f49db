using Quorate.Primitives;
using Quorate.Protocols.Zab;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Memory;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Keyed;
using Quorate.Simulation.Network;
using Quorate.Simulation.SmallLimits;
using Quorate.Simulation.Time;
using Quorate.Simulation.Typed;
using Quorate.Simulation.Typed.Messages;
using Quorate.Simulation.Typed.Queues;
using Quorate.Simulation.Typed.ReadWrite;

namespace Quorate.Simulation.Served;

/// <summary>
/// Simulates complete members (<see cref="Runtime.Member"/> with mesh, storage, sessions, tree and frontend) and ZooKeeper clients on
/// simulated byte streams and disks. The cluster bootstraps and then runs under faults and load. After a quorum is healed, outstanding
/// requests must complete and traffic must stop.
/// </summary>
internal sealed class ServedWorld : IMemberWorld
{
    private const long FormMicros = 20_000_000,
        FaultsFormMicros = 2_000_000;
    private readonly SimOptions _options;
    private readonly ServedFaults _faults;
    private readonly MemberChecker _checker;
    private readonly List<SimMember> _members = [];
    private readonly List<IServedClient> _clients = [];
    private readonly List<Operation> _history = [];
    private readonly int[] _finalVersions = new int[ServedPlan.Registers];
    private Prng _prng,
        _seeds;
    private readonly ulong _seed;
    private readonly IGroupSetup? _groups;
    private readonly FalsePresenceInjector? _falsePresence;
    private LimitUser? _limitUser;
    private AdapterUsers? _adapters;
    private Crowd? _crowd;
    private SessionBorrower? _borrower;
    private readonly long[] _busyAt = new long[ServedPlan.Locks]; // per lock, the version of the last change that showed it busy
    private long _order,
        _nextValue;
    private int _clientsSoFar;

    public ServedWorld(ulong seed, SimOptions options)
    {
        _options = options;
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _seed = seed;
        _prng = new Prng(seed ^ 0x5E12_7ED0);
        _seeds = new Prng(seed ^ 0x5EED);
        Plan = new ServedPlan(ref _prng);
        SharesConnections = ClientSessions.AreSharedIn(seed);
        Limits = IsTyped ? DrawnLimits.Of(options.World, seed) : null;
        Fabric = new SimFabric(Schedule, NextSeed() ^ (options.Script?.Salt ?? 0), Trace)
        {
            Chop = options.Script is { CalmNetwork: true } ? 0 : Plan.Chop,
            Protocol = options.Protocol,
        };
        _faults = new ServedFaults(this, _members, _clients, NextSeed()) { Script = options.Script, Record = options.Record };
        _checker = new MemberChecker(Trace, Digests);
        WaitQueues = new WaitQueueChecker(Holders);
        Shared = new SharedLockChecker(Stats);
        Plan.Choose(options.Protocol, seed);
        if (IsTyped)
            Plan.BeTyped(seed);
        if (options.World == WorldKind.Groups)
            _groups = new GroupsUnderTest(this, _members, seed);
        if (options.World == WorldKind.Keys)
            _groups = KeyedGroups = new KeyedGroups(this, _members, seed);
        if (options.World == WorldKind.Rumours)
            _falsePresence = new FalsePresenceInjector(_members, seed);
        if (options.Protocol != "pbft")
            return;
        Keys = new ServedKeys(seed, Schedule);
        Plan.TolerateByzantine();
    }

    public ServedPlan Plan { get; }

    /// <summary>Gets whether a client with several sessions has only one connection per member.</summary>
    public bool SharesConnections { get; }

    /// <summary>Gets the small limits of this seed, or <see langword="null"/> if it keeps those of the product.</summary>
    public DrawnLimits? Limits { get; }

    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public SimFabric Fabric { get; }
    public DigestChecker Digests { get; } = new();
    public IReadOnlyList<(ReplicaId Id, string Address)> Listed { get; private set; } = [];
    public IReadOnlyList<string> ClientAddresses { get; private set; } = [];
    public string Protocol => _options.Protocol;
    public WorldKind Kind => _options.World;

    /// <summary>Whether some clients run the core of Quorate.Client.</summary>
    public bool IsTyped => HasLocks || _options.World is WorldKind.Queues or WorldKind.Keys;

    /// <summary>Whether the typed clients use locks, maps and counters.</summary>
    private bool HasLocks => _options.World is WorldKind.Typed or WorldKind.Groups or WorldKind.Rumours or WorldKind.Revocations;

    /// <summary>Whether the members track presence and relay messages.</summary>
    public bool WatchesPeers => _falsePresence is not null;

    public CommitStats Commits { get; } = new();

    public MessageChecker Messages { get; } = new();

    /// <summary>Gets the groups that are partitioned by key, or <see langword="null"/> in other kinds of simulation.</summary>
    public KeyedGroups? KeyedGroups { get; }

    public int Partition => _groups?.Partition ?? 0;

    /// <summary>Whether a partition may have to wait for any one member, because that member has its only complete copy.</summary>
    public bool NeedsEverybody => _groups is { HasBackups: true };

    public bool HasGroups => _groups is not null;

    public DigestChecker DigestsOf(int partition) => _groups!.DigestsOf(partition);

    public LossyHistory? LossyHistoryOf(int partition) => _groups!.LossyHistoryOf(partition);

    public ServedKeys? Keys { get; }
    public long SnapshotBytes => Plan.SnapshotBytes;
    public long TrailingBytes => Plan.TrailingBytes;

    public long RecentBytes => Plan.RecentBytes;
    public ElectionKind Election => Plan.Election;
    public QuorumChoice Quorums => Plan.Quorums;
    public LockChecker Locks { get; } = new(ServedPlan.Locks);
    public OnceChecker Once { get; } = new();
    public EphemeralChecker Ephemerals { get; } = new();
    public HolderChecker Holders { get; } = new();
    public WaitQueueChecker WaitQueues { get; }

    public SharedLockChecker Shared { get; }

    public DataChecker Data { get; } = new();

    /// <summary>Whether clients also make writes that keep a time to live.</summary>
    public bool KeepsTtls { get; init; }

    public WorkChecker Work { get; } = new();

    public LockStats Stats { get; } = new();
    public bool Loaded { get; private set; }
    public FaultTally Faults => _faults.Tally;
    public long Operations => _history.Count + Data.Operations + (_groups?.Operations ?? 0);

    public ulong NextSeed() => _seeds.Next();

    public long NextOrder() => ++_order;

    public long NextValue() => ++_nextValue;

    public void Record(Operation operation) => _history.Add(operation);

    public int FinalVersion(int node) => _finalVersions[node];

    public void SawFinal(int node, int version) => _finalVersions[node] = Math.Max(_finalVersions[node], version);

    public void Run()
    {
        _faults.Forming = true;
        Form();
        _faults.Forming = false;
        Loaded = true;
        if (Plan.Crowd > 0)
            _crowd = NewCrowd();
        if (Limits is not null)
            _limitUser = new LimitUser(this, Limits, NewClock(), NextSeed());
        _adapters = _options.HasAdapters ? new AdapterUsers(this, NewClock) : null;
        if (Plan.FaultsWhileForming)
            _faults.Held = false;
        else
            _faults.Arrange();
        Schedule.RunFor(_options.FaultMicros);
        Loaded = false;
        _faults.Heal();
        _borrower?.LetGo();
        foreach (var client in _clients)
            client.Finish();
        _crowd?.Finish();
        long deadline = Schedule.NowMicros + _options.HealMicros,
            heldBack = 0;
        while (!AllDone())
        {
            // The longest hold-back counts, because it shrinks only after the wait that it has caused.
            if (IsTyped)
                heldBack = Math.Max(heldBack, MayBeHeldBack());
            if (Schedule.NowMicros >= deadline + heldBack)
                throw new BreachException(
                    "Progress",
                    $"work is still outstanding {Schedule.NowMicros - deadline + _options.HealMicros} us "
                        + $"after healing: {DescribeMembers()}; {_groups?.Describe()}"
                );
            Schedule.RunFor(50_000);

            // A vanished client's lock is freed one timeout after the last leader change, and pauses cause such a change every second.
            if (IsTyped && deadline - Schedule.NowMicros < _options.HealMicros / 2)
                _faults.Calm();
        }
        VerifyClients();
        _crowd?.Check();
        foreach (var client in _clients)
            client.CloseSession();
        _crowd?.Leave(fails: _seed % 2 == 1);
        _limitUser?.Close();
        _adapters?.Close();
        _groups?.Leave(_faults.RestartAll);
        AwaitQuiescence();
        CheckHistory();
        if (IsTyped)
            CheckLocks();
    }

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) => Listed;

    public void OnLogged(SimMember member, Severity level, string text)
    {
        Trace.Timeline?.Happens("n" + member.Number, Picture.TimelineMarkKind.Note, Schedule.NowMicros, text);
        if (Trace.Verbose)
            Trace.Line(Schedule.NowMicros, "n" + member.Number, text);
    }

    public void OnStopped(SimMember member) => _faults.OnStopped(member);

    public void OnApplied(SimMember member, long index)
    {
        if (!HasLocks || _groups is { Partition: 0 } || index <= WaitQueues.Index)
            return;
        var busy = new List<int>();
        WaitQueues.Applied(index, Schedule.NowMicros, SimWaitQueueRows.Of(member, ServedPlan.LockNames, busy), busy);
    }

    public void OnRow(int partition, in RowChange change)
    {
        KeyedGroups?.Rows?.Applied(partition, change);
        if (partition != Partition)
            return;
        if (_options.World == WorldKind.Queues)
            Work.Applied(change);
        if (!HasLocks || _groups is { Partition: 0 })
            return;
        if (change.Kind == Wire.PrimitiveKind.ReaderWriterLock)
            Shared.Applied(change);
        int line = SimWaitQueueRows.FindBusy(change);
        if (line >= 0 && change.Version > _busyAt[line])
        {
            _busyAt[line] = change.Version;
            WaitQueues.Busy(line, Schedule.NowMicros);
        }
        int row = DataRows.Find(change.Kind, change.Name, change.Key);
        if (row >= 0)
            Data.Applied(row, change.Version, change.Exists ? DataRows.Number(change.Value) : 0, Schedule.NowMicros);
    }

    public void OnTurn(SimMember member)
    {
        _checker.After(member, Schedule.NowMicros);
        _limitUser?.Observe(member);
        Data.Interests.Observe(member, Partition, Limits is not null, Protocol);
        _falsePresence?.Inject(member, Schedule.NowMicros);
    }

    private void Form()
    {
        for (int i = 1; i <= Plan.Members; i++)
        {
            _members.Add(
                new SimMember(this, i, NewClock(), Plan.NewDisk(NextSeed()), NextSeed())
                {
                    TurnWork = DrawnLimits.TurnWorkOf(_seed, i),
                    SpaceLimits = Limits?.Space ?? RowStoreLimits.Default,
                    FrameLimits = Limits?.Frames ?? new(),
                    Memory = Limits?.MemoryOf(i) ?? MemoryLimits.Unlimited,
                    FrameFilter = Limits is null ? null : new FrameWatch(Limits).See,
                }
            );
        }
        Listed = _members.ConvertAll(m => (new ReplicaId((byte)m.Number), m.PeerAddress));
        Keys?.Give(_members);
        ClientAddresses = _members.ConvertAll(m => m.ClientAddress);
        Fabric.NameOf = machine =>
            machine < _members.Count ? "n" + (machine + 1)
            : _clients.Find(c => c.Network.Number == machine) is { } client ? "c" + client.Number
            : null;
        _faults.Attend();
        foreach (var member in _members)
            member.Start();
        for (int i = 1; i <= (_groups is null ? Plan.Clients : 1); i++)
            AddClient(setsUp: i == 1);
        if (Plan.FaultsWhileForming)
            _faults.Arrange();
        while (_clients is not [SimClient { IsSetUp: true }, ..])
        {
            _faults.Held = Schedule.NowMicros > FaultsFormMicros; // bootstrapping needs all listed members (storage.md §6.2)
            if (Schedule.NowMicros > FormMicros)
                throw new BreachException("Forms", $"the cluster was not ready after {FormMicros} us: {DescribeMembers()}");
            Schedule.RunFor(20_000);
        }
        if (_groups is null)
            return;
        _faults.Held = true;
        _groups.Form(NewClock);
        _faults.Held = false;
        for (int i = 2; i <= Plan.Clients; i++)
            AddClient(setsUp: false);
    }

    public void AddClient(bool setsUp)
    {
        int number = ++_clientsSoFar;
        var (clock, seed) = (NewClock(), NextSeed()); // also drawn for omitted clients, so that the others are unaffected
        if (number > 1 && _options.Script?.Has(number) == false)
            return;
        _options.Record?.Client(number);
        bool isTyped = IsTyped && number % 4 != 1; // every fourth client, starting with the first, uses the ZooKeeper protocol
        if (isTyped && KeyedGroups is { } groups)
        {
            _clients.Add(new KeyedClient(this, groups, number, clock, seed));
            return;
        }
        if (isTyped)
        {
            var typed = new TypedClient(this, number, clock, seed);
            _clients.Add(typed);
            typed.WakeSoon();
            return;
        }
        var client = new SimClient(this, number, clock, seed);
        _clients.Add(client);
        client.Begin(setsUp);
    }

    /// <summary>Records a client's turn to send a request. Returns false if the script skips the turn.</summary>
    public bool Asks(int client, int turn) => _options.TakeTurn(client, turn);

    /// <summary>Counts a fault that only the affected client can detect.</summary>
    public void Struck(FaultKind kind) => _faults.Count(kind);

    /// <summary>Returns the leader of the highest term or, in a leaderless protocol, the member that performs the leader's tasks.</summary>
    public SimMember? Leader()
    {
        SimMember? best = null;
        foreach (var member in _members)
            if (
                member is { Alive: true, Member.Host: not null }
                && (member.Member.Status.Role == Role.Leader || (member.Member.Status.Role == Role.Peer && member.Member.Sessions.Leading))
                && (best is null || member.Member.Status.Term > best.Member.Status.Term)
            )
                best = member;
        return best;
    }

    private Crowd NewCrowd()
    {
        for (int i = 0; i < Plan.Crowd; i++)
            _faults.Count(FaultKind.CrowdOfWatches);
        return new Crowd(this, NewClock(), Plan.Crowd);
    }

    private SimClock NewClock() =>
        new(_prng.Below(1L << 40), (int)_prng.Between(-300, 300), WallMillis + _prng.Below(1_000_000) / (Keys is null ? 1 : 1_000));

    /// <summary>The offset of a correct wall clock from simulated time.</summary>
    public long WallMillis { get; set; } = 1_700_000_000_000;

    public bool Borrow(IServedClient from)
    {
        if (from is not SimClient owner)
            return false;
        _borrower ??= new SessionBorrower(this, NewClock(), NextSeed());
        return _borrower.Borrow(owner);
    }

    private bool AllDone()
    {
        foreach (var client in _clients)
            if (!client.Done)
                return false;
        _faults.Calm();
        if (_crowd is { Calm: false } || _limitUser is { IsDone: false } || _adapters is { IsDone: false })
            return false;
        long applied = -1;
        foreach (var member in _members)
        {
            if (!member.Alive)
                continue;
            if (member.Member.Host is null || !member.Member.Sessions.Serving)
                return false;
            if (applied >= 0 && applied != member.Member.Sessions.AppliedIndex)
                return false;
            applied = member.Member.Sessions.AppliedIndex;
        }
        return _groups is not { IsCalm: false };
    }

    private void VerifyClients()
    {
        Schedule.RunFor(200_000);

        // A row can expire at any time, and its event needs a moment to reach the clients.
        long deadline = Schedule.NowMicros + 1_000_000;
        while (Schedule.NowMicros < deadline && !_clients.All(static c => c.Done))
            Schedule.RunFor(10_000);
        foreach (var client in _clients)
            client.Verify();
    }

    // Checks that an idle group sends only heartbeats (DESIGN §3). It first waits for the sessions of vanished clients to expire.
    private void AwaitQuiescence()
    {
        Schedule.RunFor(Plan.SessionMillis * (Plan.Crowd > 0 ? 2_000L : 1_000L) + 4_000_000 + MayBeHeldBack());
        if (new IdleCheck(_members, hasGroups: _groups is not null).FindChange(() => Schedule.RunFor(1_000_000)) is { } change)
            throw new BreachException("IdleIsQuiet", $"{change} in an idle second; {DescribeMembers()}");
        foreach (var member in _members)
            if (member.Alive && member.Member.Sessions.SessionCount > 0)
                throw new BreachException("SessionsEnd", $"n{member.Number} still knows {member.Member.Sessions.SessionCount} sessions");
    }

    /// <summary>Returns the additional time by which PBFT may delay the expiry of a session.</summary>
    private long MayBeHeldBack() =>
        _members.Max(static m => m is { Alive: true, Member.Host: not null } ? m.Member.Status.MayBeHeldBack : 0);

    private void CheckHistory()
    {
        Ephemerals.Check();
        if (VersionedRegisters.Check(_history, out var broken, refusalsShowVersion: false) == LinearizabilityResult.Broken)
            throw new BreachException(
                "Linearizable",
                string.Join("\n  ", broken.Prepend((object)$"no order explains register {broken[0].Key}:"))
            );
    }

    // Every user acquires every lock once after healing, so fewer grants mean that some user did not run.
    private void CheckLocks()
    {
        _falsePresence?.Check();
        if (WatchesPeers)
            Messages.Check();
        WaitQueues.CheckEmpty();
        Shared.CheckEmpty();
        Data.Check();
        Data.CheckOver();
        if (_options.World == WorldKind.Queues)
            Work.Check(_members.First(static m => m is { Alive: true, Member.Host: not null }));
        long min = 0;
        foreach (var client in _clients)
            if (client is TypedClient typed)
                min += typed.CheckOver();
        (Stats.Grants, Stats.HandOvers) = (Holders.Grants, Holders.HandOvers);
        if (Stats.Grants < min)
            throw new BreachException("SeesEnough", $"only {Stats.Grants} locks were granted, but at least {min} were expected");
    }

    private string DescribeMembers() =>
        string.Join(
            "; ",
            _members.Select(m =>
                !m.Alive ? $"n{m.Number} down"
                : m.Member.Host is null ? $"n{m.Number} not formed"
                : $"n{m.Number} {m.Member.Status.Role} t{m.Member.Status.Term} applied {m.Member.Sessions.AppliedIndex} {(m.Member.Sessions.Serving ? "serving" : "not serving")} of [{m.Core!.Configuration}]"
            )
        )
        + "; "
        + string.Join("; ", _clients.Select(c => $"c{c.Number} {c.Status}"))
        + _limitUser?.Status
        + _groups?.Describe()
        + (
            IsTyped && _members.Find(m => m is { Alive: true, Member.Host: not null }) is { } one
                ? Kind == WorldKind.Queues
                    ? WorkChecker.Describe(one)
                    : SimWaitQueueRows.Describe(one, ServedPlan.LockNames)
                : ""
        );
}
