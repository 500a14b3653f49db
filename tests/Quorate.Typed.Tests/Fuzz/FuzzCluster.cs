using Quorate.Primitives;
using Quorate.Runtime;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;
using Quorate.Simulation;
using Quorate.Storage;
using Quorate.Transport;
using Quorate.Transport.Sockets;
using Quorate.Typed.Backup;
using Quorate.Typed.Gossip;
using Quorate.Wire;
using Quorate.Wire.Platform;
using Quorate.ZooKeeper;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>
/// Runs members with everything that a client or a peer can reach: primitives, groups, gossip, messages and the list of peers.
/// </summary>
internal sealed class FuzzCluster
{
    public const string GossipGroup = "rumors";

    /// <summary>Far above what any input needs, and far below the cost of an unchecked length or a quadratic loop.</summary>
    private const long MostAllocatedBytes = 32 * MemoryLimits.Mebibyte,
        MostProcessorMicros = 2_000_000;

    private readonly NetworkEndpoint _clients;

    public FuzzCluster(int members, string protocol = "raft", FuzzSettings? settings = null)
    {
        Members = [.. Enumerable.Range(1, members).Select(id => new FuzzedMember(Network, (byte)id, members, protocol, settings))];
        _clients = Network.Open("clients:1");
        Network.Until(() => Members.TrueForAll(static m => m.Member.Serving));
    }

    public InMemoryNetwork Network { get; } = new();
    public List<FuzzedMember> Members { get; }

    public void AwaitGroups() =>
        Network.Until(
            () =>
                Members.TrueForAll(static m =>
                    m.Member.Groups is { All: [{ Sessions.Serving: true }] }
                    && ((GossipGroups)m.Member.Groups.Gossip!).Find(GossipGroup) is not null
                ),
            60_000
        );

    /// <summary>Runs one input, and fails if it costs the members too much memory or processor time.</summary>
    public static void Bounded(string input, Action run)
    {
        long allocated = GC.GetAllocatedBytesForCurrentThread(),
            worked = BootClock.ThreadMicros();
        run();
        (allocated, worked) = (GC.GetAllocatedBytesForCurrentThread() - allocated, BootClock.ThreadMicros() - worked);
        Assert.True(allocated < MostAllocatedBytes && worked < MostProcessorMicros, $"{input}: {allocated} bytes, {worked} microseconds");
    }

    public FuzzClient ConnectTyped(int member = 1) => Connect(member, TypedFrames.Magic, (byte)ClientFrame.Hello, static w =>
        {
            w.UInt16(TypedFrames.Version);
            w.Bytes(new byte[8 + 16]); // no session yet, and no password
            w.Int32(4_000);
            w.Int64(0);
            w.Text("fuzz");
        });

    public FuzzClient ConnectGossip(int member = 1) => Connect(member, GossipWire.Magic, (byte)GossipFrame.Hello, static w =>
        {
            w.Int64(0);
            w.Text(GossipGroup);
            w.Text("");
            w.Text("");
        });

    public FuzzClient Dial(int member, ReadOnlySpan<byte> prefix)
    {
        var client = new FuzzClient();
        client.Connection = _clients.Connect($"m{member}:2181", client);
        Network.Run(2);
        client.Connection.Output.Bytes(prefix);
        return client;
    }

    private FuzzClient Connect(int member, ReadOnlySpan<byte> prefix, byte hello, Action<ByteWriter> fields)
    {
        var client = Dial(member, prefix);
        client.Send(hello, fields);
        Network.Until(() => client.Frames > 0);
        return client;
    }
}

/// <summary>Configures the group and the client port of the members of a <see cref="FuzzCluster"/>.</summary>
internal sealed record FuzzSettings
{
    public int Partitions { get; init; } = 1;
    public int? Replicas { get; init; }
    public int WindowBytes { get; init; } = Limits.ChannelWindowBytes;
    public FrontendOptions Frontend { get; init; } = new();

    /// <summary>Gets the ids of the members that, like those of earlier releases, cannot multiplex.</summary>
    public byte[] OldMembers { get; init; } = [];
}

/// <summary>Sends frames, and counts the frames that it receives.</summary>
internal sealed class FuzzClient : IConnectionOwner
{
    public Connection Connection { get; set; } = null!;
    public int Frames { get; private set; }
    public bool IsClosed { get; private set; }

    public void Send(byte kind, Action<ByteWriter> fields)
    {
        int start = TypedFrames.Begin(Connection.Output, kind);
        fields(Connection.Output);
        TypedFrames.End(Connection.Output, start);
        Connection.Flush();
    }

    public void OnConnected(Connection connection)
    {
        // The test writes the first bytes.
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        for (; TypedFrames.Next(bytes[used..], out _) is { IsEmpty: false } frame; used += 4 + frame.Length)
            Frames++;
        return used;
    }

    public void OnClosed(Connection connection, CloseReason reason) => IsClosed = true;
}

/// <summary>
/// Runs one member of a <see cref="FuzzCluster"/>. It records the frames of its peers, and fails the test if a partition fails.
/// </summary>
internal sealed class FuzzedMember : INetwork, IEventLog, IRandomSource, IFrontendFactory
{
    private const int EntryBytes = 256 * 1024;
    private readonly NetworkEndpoint _peers,
        _clients;
    private readonly FuzzSettings _settings;
    private ClientResources? _shares;
    private Prng _random;

    public FuzzedMember(InMemoryNetwork network, byte id, int members, string protocol, FuzzSettings? settings = null)
    {
        _settings = settings ?? new();
        _random = new Prng(id);
        (_peers, _clients) = (network.Open($"m{id}:1", new TurnStart(this)), network.Open($"m{id}:2181", new TurnEnd(this)));
        var agreement = new AgreementOptions { MaxEntryBytes = EntryBytes };
        Member = new Member(
            new MemberOptions
            {
                Self = new ReplicaId(id),
                Members = [.. Enumerable.Range(1, members).Select(i => (new ReplicaId((byte)i), $"m{i}:1"))],
                PeerAddress = members == 1 ? null : $"m{id}:1",
                ClientAddress = $"m{id}:2181",
                Release = "fuzz",
                WatchesPeers = true,
                Agreement = agreement,
                Storage = new StorageOptions
                {
                    DataDirectory = "/data",
                    Self = new ReplicaId(id),
                    Level = StorageLevel.Memory,
                    SegmentBytes = 4 * 1024 * 1024,
                    MaxEntryBytes = EntryBytes,
                    SnapshotDueBytes = 16 * 1024 * 1024,
                    RecentBytes = 1024 * 1024,
                },
                Protocol = GroupProtocol.Find(protocol, agreement)!,
                Sessions = new SessionOptions { MaxEntryBytes = EntryBytes, StreamWindowBytes = EntryBytes },
                Groups =
                [
                    new("shop") { Partitions = _settings.Partitions, Replicas = _settings.Replicas },
                    new(FuzzCluster.GossipGroup) { Protocol = GroupRow.Gossip },
                ],
            },
            new SimDisk(id),
            this,
            this,
            this,
            this
        );
        Member.Start(network.Now);
    }

    public Member Member { get; }
    public List<(FrameKind Kind, byte[] Body)> Received { get; } = [];
    public ClientMemory ClientMemory => _shares!.Memory;
    public BackupFrontend Backups { get; private set; } = null!;
    public NetworkEndpoint Peers => _peers;
    public NetworkEndpoint Clients => _clients;

    public ulong Features =>
        MemberFeatures.Typed | MemberFeatures.Groups | MemberFeatures.Labels | MemberFeatures.Messages | MemberFeatures.AllRules;

    public Connection Connect(string address, IConnectionOwner owner) => _peers.Connect(address, owner);

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) =>
        address == _clients.Address
            ? _clients.Listen(address, accept)
            : _peers.Listen(address, link => accept(link) is { } mesh ? new Tap(mesh, Received) : null);

    public void Log(LogEvent kind, Severity level, string text)
    {
        // What the members log about hostile input is not checked.
    }

    public void Fill(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)_random.Next();
    }

    public IStateMachine CreateMachine() => new PartitionStateMachine();

    public IStateMachine CreatePartitionMachine() => new PartitionStateMachine();

    public ICatalog? CatalogOf(IStateMachine machine) => new CatalogView(((PartitionStateMachine)machine).Store);

    public IGossipGroups? GossipOf(Member member, ICatalog catalog) => new GossipGroups(member, catalog);

    public void OnBroken(int partition, Exception broken) => Assert.Fail($"partition {partition} failed: {broken}");

    public IFrontend CreatePartitionFrontend(IStateMachine machine, ISessions sessions, Member member, int partition, KeyShare keys) =>
        new TypedFrontend(
            ((PartitionStateMachine)machine).Store,
            sessions,
            _shares!,
            new PartitionView(member, sessions, () => ((SessionHost)sessions).Configuration) { Keys = keys }
        );

    public IFrontend CreateFrontend(IStateMachine machine, ISessions sessions, Member member)
    {
        var both = (PartitionStateMachine)machine;
        var frontend = new ZooKeeperFrontend(both.Tree, sessions, _settings.Frontend, this);
        var typed = new TypedFrontend(both.Store, sessions, _shares = frontend.Shares, new ClusterView(member, this));
        var protocols = new ClientProtocols(member, typed)
        {
            Multiplexes = !_settings.OldMembers.Contains(member.Options.Self.Value),
            ChannelWindowBytes = _settings.WindowBytes,
        };
        Backups = protocols.Backups;
        return protocols.CreatePort(frontend, sessions);
    }

    private sealed class TurnStart(FuzzedMember member) : ITurnHandler
    {
        public void BeginTurn(Instant now) => member.Member.BeginTurn(now);

        public void Poll(Instant now)
        {
            // The endpoint of the clients ends the turn.
        }
    }

    private sealed class TurnEnd(FuzzedMember member) : ITurnHandler
    {
        public void BeginTurn(Instant now)
        {
            // The endpoint of the peers begins the turn.
        }

        public void Poll(Instant now) => member.Member.Poll(now);
    }

    private sealed class Tap(IConnectionOwner mesh, List<(FrameKind, byte[])> received) : IConnectionOwner
    {
        public void OnConnected(Connection connection) => mesh.OnConnected(connection);

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int used = mesh.OnBytes(connection, bytes);
            for (var rest = bytes[..used]; Frame.Read(rest, Limits.MaxFrameBytes, out var kind, out var body, out int size) == default; )
            {
                received.Add((kind, body.ToArray()));
                rest = rest[size..];
            }
            return used;
        }

        public void OnClosed(Connection connection, CloseReason reason) => mesh.OnClosed(connection, reason);
    }
}
