using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper.Tests.Support;

/// <summary>Runs a frontend over a real tree and fake sessions, with clients that send raw bytes.</summary>
internal sealed class TestServer : IEventLog
{
    private readonly List<RawClient> _clients = [];
    private long _numbers;

    public TestServer(
        FrontendOptions? options = null,
        TreeOptions? tree = null,
        bool appliesImmediately = true,
        IEnsemble? ensemble = null,
        Runtime.Frontends.IAudit? audit = null,
        Runtime.Frontends.IReadOnlyMode? readOnly = null,
        long turnWork = long.MaxValue
    )
    {
        Tree = new DataTree(tree ?? new TreeOptions()) { Meter = new(turnWork) };
        Sessions = new FakeSessions(Tree) { AppliesImmediately = appliesImmediately };
        Frontend = new ZooKeeperFrontend(Tree, Sessions, options ?? new FrontendOptions(), this, ensemble: ensemble, readOnly: readOnly)
        {
            Audit = audit,
        };
        Sessions.Frontend = Frontend;
    }

    public DataTree Tree { get; }
    public FakeSessions Sessions { get; }
    public ZooKeeperFrontend Frontend { get; }
    public List<string> Lines { get; } = [];

    /// <summary>Gets the level and the text of each log line about closed connections.</summary>
    public List<string> DisconnectLines { get; } = [];

    public void Log(LogEvent kind, Severity level, string text)
    {
        Lines.Add(text);
        if (kind == LogEvent.ConnectionClosed)
            DisconnectLines.Add($"{level:D} {text}");
    }

    public RawClient Accept(string remote = "127.0.0.1:40000")
    {
        var connection = new FakeConnection(++_numbers, remote);
        var owner = Frontend.Accept(connection);
        connection.Owner = owner;
        if (owner is null)
            connection.Close();
        var client = new RawClient(this, connection);
        _clients.Add(client);
        return client;
    }

    /// <summary>Connects a client and opens its session.</summary>
    public RawClient Connect(string remote = "127.0.0.1:40000")
    {
        var client = Accept(remote);
        client.Send(RawClient.ConnectFrame());
        if (!Sessions.AppliesImmediately)
            Sessions.ApplyAll();
        client.Turn();
        client.TakeHandshake();
        return client;
    }

    /// <summary>Runs one turn: polls the frontend, and then reads the input of each connection once.</summary>
    public void Turn()
    {
        Tree.Meter.BeginTurn();
        Frontend.Poll(Sessions.Now);
        foreach (var client in _clients)
            client.Connection.Turn();
        if (Sessions.AppliesImmediately)
            Sessions.AnswerSyncs();
        Tree.Meter.EndStep();
    }

    public void Advance(int millis) => Sessions.Now = new Instant(Sessions.Now.Micros + millis * 1000L, Sessions.Now.WallMillis + millis);
}
