using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Simulation;
using Quorate.Simulation.Network;
using Quorate.Storage;
using Quorate.Typed;
using Quorate.Typed.Gossip;
using Quorate.ZooKeeper;

namespace Quorate.Growth.Tests.Harness;

/// <summary>
/// Runs a real member with the product's limits on a simulated network and disk, and adds up its meter. The member gets a turn only when
/// the real event loop would give it one, so work that is postponed without a request for another turn never finishes.
/// </summary>
internal sealed class GrowthMember : IFrontendFactory, IEventLog
{
    private const int PeerPort = 7101;
    private const int ClientPort = 2181;

    /// <summary>An upper bound of the work of a turn that only runs timers.</summary>
    private const long IdleWork = 20_000;

    private readonly SimNetwork _network;
    private readonly SimDisk _disk;
    private readonly SimSeed _seed;
    private readonly GrowthCase _case;
    private Member? _member;
    private ClientResources? _resources;
    private long _wakeAt;
    private bool _hasInput;

    public GrowthMember(SimFabric fabric, GrowthCase growthCase)
    {
        _network = fabric.AddMachine(() => _hasInput = true);
        _disk = new SimDisk((ulong)_network.Number + 1);
        _seed = new SimSeed((ulong)_network.Number + 1);
        _case = growthCase;
    }

    public Member Member => _member!;
    public bool IsRunning => _member is not null;
    public bool IsServing => _member is { Serving: true };
    public bool IsLeading => IsServing && Member.Sessions.Leading;
    public string Address => SimFabric.AddressOf(_network.Number, ClientPort);
    public ReplicaId Id => IdOf(_network.Number);

    /// <summary>Gets the work of all turns, including those before a restart.</summary>
    public long Work { get; private set; }

    public long LongestTurn { get; set; }

    /// <summary>Gets or sets the keys of a PBFT cluster.</summary>
    public GrowthKeys? Keys { get; set; }

    public string PeerAddress => SimFabric.AddressOf(_network.Number, PeerPort);

    /// <summary>Gets the warnings and errors that it has logged, which explain why a case has not finished.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Creates the data directory, as a member with a key must before its first start, and returns its id.</summary>
    public ulong PrepareDirectory() => MemberStore.Prepare(_disk, Storage(), _seed);

    public void Start(Instant now)
    {
        _disk.RunDue(now.Micros);
        _member = new Member(Options(), _disk, _network, _seed, this, this);
        _member.Start(now);
        Wake();
    }

    public void Kill()
    {
        _member = null;
        _network.Kill();
        _disk.Kill();
    }

    public void Wake() => _hasInput = true;

    /// <summary>Runs a turn if one is due.</summary>
    /// <returns>Whether the member has done more than run its timers, or has more work that it can do at once.</returns>
    public bool Step(Instant now)
    {
        if (_member is not { } member)
            return false;
        _disk.RunDue(now.Micros);
        if (!_hasInput && !_disk.HasCompleted && now.Micros < _wakeAt)
            return false;
        _hasInput = false;
        long applied = AppliedIndex;
        member.BeginTurn(now);
        _network.Dispatch();
        _wakeAt = member.Poll(now);
        _network.Collect();
        Work += member.Meter.Spent;
        LongestTurn = Math.Max(LongestTurn, member.Meter.Spent);
        return _wakeAt <= now.Micros || AppliedIndex != applied || member.Meter.Spent > IdleWork;
    }

    private long AppliedIndex => Member.Host is null ? 0 : Member.Sessions.AppliedIndex;

    private static ReplicaId IdOf(int machine) => new((byte)(machine + 1));

    private MemberOptions Options() =>
        new()
        {
            Self = Id,
            Members = [.. Enumerable.Range(0, _case.Members).Select(static m => (IdOf(m), SimFabric.AddressOf(m, PeerPort)))],
            PeerAddress = PeerAddress,
            ClientAddress = Address,
            TurnWork = _case.Budget,
            WatchesPeers = true,
            Protocol = GroupProtocol.Find(_case.Protocol, _case.Agreement)!,
            Agreement = _case.Agreement,
            Group = Keys?.Group,
            Signatures = Keys?.SignaturesOf(this),
            Storage = Storage(),
            Sessions = new SessionOptions { MaxTimeoutMillis = WireClient.LongTimeoutMillis, SweepMicros = 1_000_000 },
        };

    private StorageOptions Storage() =>
        new()
        {
            DataDirectory = "/data",
            Self = Id,
            Level = _case.Members == 1 ? StorageLevel.Memory : StorageLevel.Disk,
            Prepared = Keys is not null,
            MayResetDirectory = Membership.OthersAreAQuorum,
            IsSoleVoter = Membership.IsAlone,
        };

    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        if (level >= Severity.Warning)
            Warnings.Add(text);
    }

    ulong IFrontendFactory.Features =>
        MemberFeatures.Typed | MemberFeatures.Groups | MemberFeatures.Labels | MemberFeatures.Messages | MemberFeatures.AllRules;

    IStateMachine IFrontendFactory.CreateMachine() =>
        new PartitionStateMachine(
            new() { EnforceQuota = true },
            own: new Dictionary<string, CustomFunction> { [Trial.CustomKind] = StoreKey }
        );

    IStateMachine IFrontendFactory.CreatePartitionMachine() => new PartitionStateMachine();

    ICatalog? IFrontendFactory.CatalogOf(IStateMachine machine) => new CatalogView(((PartitionStateMachine)machine).Store);

    IGossipGroups? IFrontendFactory.GossipOf(Member member, ICatalog catalog) => new GossipGroups(member, catalog);

    void IFrontendFactory.OnBroken(int partition, Exception broken) => System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(broken);

    IFrontend IFrontendFactory.CreatePartitionFrontend(
        IStateMachine machine,
        ISessions sessions,
        Member member,
        int partition,
        KeyShare keys
    )
    {
        var view = new PartitionView(member, sessions, () => ((SessionHost)sessions).Configuration) { Keys = keys };
        return new TypedFrontend(((PartitionStateMachine)machine).Store, sessions, _resources!, view);
    }

    IFrontend IFrontendFactory.CreateFrontend(IStateMachine machine, ISessions sessions, Member member)
    {
        var state = (PartitionStateMachine)machine;
        var options = new FrontendOptions { MaxSessionTimeoutMillis = WireClient.LongTimeoutMillis, ClientAddress = Address };
        var zooKeeper = new ZooKeeperFrontend(state.Tree, sessions, options, this);
        _resources = zooKeeper.Shares;
        var typed = new TypedFrontend(state.Store, sessions, _resources, new ClusterView(member, this));
        return new ClientProtocols(member, typed).CreatePort(zooKeeper, sessions);
    }

    private static byte[] StoreKey(byte[] key, Rows rows)
    {
        rows.SetValue(key, key);
        return [];
    }
}
