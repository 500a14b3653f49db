using Quorate.Primitives;
using Quorate.Primitives.Tree;
using Quorate.Protocols.Raft;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Simulation;
using Quorate.Storage;
using Quorate.Typed.Gossip;
using Quorate.Wire;
using Quorate.ZooKeeper;

namespace Quorate.Typed.Tests.Support;

/// <summary>
/// Runs a complete member with its client port on the in-memory network. Each turn delivers the input from peers and clients, and then
/// polls the member.
/// </summary>
internal sealed class TypedMember : ITurnHandler, INetwork, IEventLog, IRandomSource, IFrontendFactory
{
    private const int EntryBytes = 256 * 1024;
    private readonly NetworkEndpoint _peers,
        _clients;
    private readonly bool _knowsTyped;
    private readonly AccessGate _gate;

    /// <summary>Whether the member has the real maps and gossip groups, which the tests of the gate need.</summary>
    private readonly bool _hasRealPrimitives;
    private Prng _random;

    // Only a member that watches its peers forwards messages.
    public TypedMember(
        InMemoryNetwork network,
        byte id,
        int members,
        ServingLimits limits,
        bool knowsTyped,
        RowStoreLimits storeLimits,
        AccessGate? gate,
        bool watchesPeers = false,
        long turnWork = Kernel.Limits.TurnWork,
        TestRelease? release = null
    )
    {
        _gate = gate ?? new AccessGate();
        _hasRealPrimitives = gate is not null || release is not null;
        Machine = new(new DataTree(), new RowStore(_hasRealPrimitives ? PrimitiveKinds.All() : Primitives(), storeLimits));
        Id = id;
        Limits = limits;
        _knowsTyped = knowsTyped;
        Release = release;
        _random = new Prng(release is null ? id : (ulong)network.Now.Micros << 8 | id);
        _peers = network.Open($"m{id}:1", new TurnStart(this));
        _clients = network.Open($"m{id}:2181", this);
        Member = new Member(
            new MemberOptions
            {
                Self = new ReplicaId(id),
                Members = [.. Enumerable.Range(1, members).Select(i => (new ReplicaId((byte)i), $"m{i}:1"))],
                PeerAddress = members == 1 ? null : $"m{id}:1",
                ClientAddress = $"m{id}:2181",
                CheckInvariants = true,
                TurnWork = turnWork,
                Rollback = release?.Rollback,
                Storage = new StorageOptions
                {
                    DataDirectory = "nowhere",
                    Self = new ReplicaId(id),
                    Level = StorageLevel.Memory,
                    SegmentBytes = 2 * 1024 * 1024,
                    MaxEntryBytes = EntryBytes,
                    SnapshotDueBytes = 2 * 1024 * 1024,
                    RecentBytes = 1024 * 1024,
                },
                Memory = limits.Memory,
                Release = "test",
                WatchesPeers = watchesPeers,
                Protocol = GroupProtocol.Raft(new RaftOptions { MaxEntryBytes = EntryBytes }),
                Sessions = new SessionOptions { MaxEntryBytes = EntryBytes, StreamWindowBytes = EntryBytes },
            },
            new SimDisk(id),
            this,
            this,
            this,
            this
        );
        Member.Start(network.Now);
        if (release is { IsLatest: false })
            Member.Facts.Release = null;
    }

    public byte Id { get; }
    public TestRelease? Release { get; }
    public Member Member { get; }
    public ServingLimits Limits { get; }
    public PartitionStateMachine Machine { get; }
    public ZooKeeperFrontend ZooKeeper { get; private set; } = null!;
    public TypedFrontend Frontend { get; private set; } = null!;
    public string Address => _clients.Address;
    public bool Alive => _clients.Alive;

    /// <summary>Gets the recent changes, whose buffer is small enough for tests to overflow.</summary>
    internal ChangeHistory History => Machine.Store.History;

    /// <summary>Gets the level and the text of each log line.</summary>
    public List<string> Lines { get; } = [];

    public IEnumerable<string> DisconnectLines => Lines.Where(l => l.Contains("disconnected", StringComparison.Ordinal));

    internal NetworkEndpoint Peers => _peers;
    internal NetworkEndpoint Clients => _clients;

    /// <summary>Kills the member, like SIGKILL.</summary>
    public void Kill()
    {
        _peers.Kill();
        _clients.Kill();
    }

    public void BeginTurn(Instant now)
    {
        // The peer endpoint begins the turn, and the client endpoint ends it.
    }

    public void Poll(Instant now) => Member.Poll(now);

    public Connection Connect(string address, IConnectionOwner owner) => _peers.Connect(address, owner);

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        (address == _clients.Address ? _clients : _peers).Listen(address, accept);

    public void Log(LogEvent kind, Severity level, string text) => Lines.Add($"{level:D} {text}");

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_random.Next();
    }

    private static Dictionary<PrimitiveKind, IPrimitive> Primitives()
    {
        var all = PrimitiveKinds.All();
        all[PrimitiveKind.Map] = new UnconditionalMap();
        return all;
    }

    public IStateMachine CreateMachine() => Machine;

    public ulong Features => _knowsTyped ? MemberFeatures.Typed | (Release?.Features ?? MemberFeatures.AllRules) : 0;

    public ICatalog? CatalogOf(IStateMachine machine) => _hasRealPrimitives ? new CatalogView(Machine.Store) : null;

    public IGossipGroups? GossipOf(Member member, ICatalog catalog) => new GossipGroups(member, catalog);

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member)
    {
        ZooKeeper = new ZooKeeperFrontend(
            Machine.Tree,
            sessions,
            new FrontendOptions
            {
                MaxClientCnxns = Limits.MaxClientCnxns,
                MaxAheadBytes = Limits.MaxAheadBytes,
                MaxParkedBytes = Limits.MaxParkedBytes,
                Memory = Limits.Memory,
            },
            this
        );
        Frontend = new TypedFrontend(Machine.Store, sessions, ZooKeeper.Shares, new ClusterView(member, this)) { Gate = _gate };
        return new ClientProtocols(member, Frontend).CreatePort(ZooKeeper, sessions);
    }

    private sealed class TurnStart(TypedMember member) : ITurnHandler
    {
        public void BeginTurn(Instant now) => member.Member.BeginTurn(now);

        public void Poll(Instant now)
        {
            // The member is polled after the input from clients is delivered.
        }
    }
}
