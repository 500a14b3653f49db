using Quorate.Client.Core;
using Quorate.Typed.Tests.Fuzz;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Channels;

/// <summary>Runs the real cores of one client over shared connections. Like the .NET client, it connects to the root first.</summary>
internal sealed class SharingClient : ITurnHandler, INetwork, IEventLog
{
    private readonly FuzzCluster _cluster;
    private readonly SharedConnections _shared;
    private readonly ClusterIdentity _identity = new();
    private readonly string[] _servers;
    private Prng _seeds;

    public SharingClient(FuzzCluster cluster, ulong seed = 1, params string[] servers)
    {
        (_cluster, _seeds, _shared) = (cluster, new Prng(seed), new SharedConnections(this, (int)(seed % SharedConnections.PingSlots)));
        _servers = servers.Length > 0 ? servers : [.. cluster.Members.Select(static member => member.Clients.Address)];
        Endpoint = cluster.Network.Open($"client{seed}:1", this);
        Add(0);
        cluster.Network.Until(() => Cores[0].IsServed);
    }

    public NetworkEndpoint Endpoint { get; }
    public SortedList<int, ClientCore> Cores { get; } = [];

    /// <summary>Gets or sets the translation of dialed addresses into those of members. Null refuses the connection.</summary>
    public Func<string, string?> Resolve { get; set; } = static address => address.Replace("alias", "m", StringComparison.Ordinal);

    /// <summary>Gets or sets whether the cores that are added from now on report their exceptions to <see cref="Failures"/>.</summary>
    public bool ContainsFailures { get; set; }

    public List<Exception> Failures { get; } = [];
    public int Dials { get; private set; }
    public int Disconnects { get; private set; }
    public int Losses { get; private set; }

    /// <summary>Gets the number of times that a socket had something to send.</summary>
    public int Packets { get; private set; }

    public bool IsServed => Cores.Values.All(static core => core.IsServed);

    public static FuzzCluster Start(int members, FuzzSettings settings)
    {
        var cluster = new FuzzCluster(members, settings: settings);
        int replicas = settings.Partitions * (settings.Replicas ?? members);
        cluster.Network.Until(() =>
            cluster.Members.Sum(static m => m.Member.Groups!.All.Count(static p => p.Sessions.Serving)) == replicas
        );
        return cluster;
    }

    /// <summary>Opens a session in every partition, and waits until all are served.</summary>
    public void UseAll()
    {
        BeginAll();
        _cluster.Network.Until(() => IsServed);
        _cluster.Network.Run(5);
    }

    /// <summary>Begins to open a session in every partition.</summary>
    public void BeginAll()
    {
        _shared.Share();
        foreach (int number in _cluster.Members.SelectMany(static m => m.Member.Groups!.All).Select(static p => p.Number).Distinct())
            Add(number);
    }

    public Increment Increment(int partition, int padding = 0)
    {
        var increment = new Increment(padding);
        Cores[partition].Commands.Submit(increment);
        return increment;
    }

    public void BeginTurn(Instant now)
    {
        _shared.BeginTurn(now);
        foreach (var core in Cores.Values)
            core.BeginTurn(now);
    }

    public void Poll(Instant now)
    {
        foreach (var core in Cores.Values)
            core.Poll(now);
        _shared.Poll();
        Packets += Endpoint.Connections.Count(static wire => wire.Unsent > 0);
    }

    public Connection Connect(string address, IConnectionOwner owner)
    {
        Dials++;
        return Endpoint.Connect(Resolve(address) ?? "nowhere:1", owner);
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) => throw new NotSupportedException();

    public void Log(LogEvent kind, Severity level, string text)
    {
        if (kind == LogEvent.ClientDisconnected)
            Disconnects++;
        if (kind == LogEvent.ClientLost)
            Losses++;
    }

    private void Add(int partition) =>
        Cores.Add(
            partition,
            new ClientCore(
                _shared,
                new ClientSettings
                {
                    Servers = partition == 0 ? _servers : Cores[0].Servers.All,
                    Partition = partition,
                    Identity = _identity,
                    Seed = _seeds.Next(),
                    Root = partition == 0 ? null : Cores[0].Servers,
                    SessionTimeoutMillis = 6_000,
                },
                this
            )
            {
                OnBroken = ContainsFailures ? Failures.Add : null,
            }
        );
}

/// <summary>Adds 1 to a counter. The padding makes the request larger than a small window.</summary>
internal sealed class Increment(int padding) : Command(PrimitiveKind.Counter, "n"u8.ToArray(), (byte)DataOperation.Change)
{
    /// <summary>Gets the counter's new value, or 0 before the answer.</summary>
    public long Value { get; private set; }

    public bool Throws { get; set; }

    internal override bool IsWanted => true;

    internal override void Write(ByteWriter into)
    {
        default(FenceMark).Write(into);
        into.Int32(1 + padding);
        new DataChange { Action = DataAction.Add, Value = BitConverter.GetBytes(1L) }.Write(into);
        for (int i = 0; i < padding; i++)
            new DataChange { Action = DataAction.Check }.Write(into);
    }

    internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
    {
        if (Throws)
            throw new InvalidOperationException("planted");
        Assert.Equal(AnswerCode.Done, code);
        Value = rest.Int64();
    }
}
