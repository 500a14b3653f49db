using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper.Tests.Ground;

/// <summary>A face over a real tree and fake sessions, with clients that speak raw bytes.</summary>
internal sealed class FaceWorld : IEventLog
{
    private readonly List<RawClient> _clients = [];
    private long _numbers;

    public FaceWorld(
        FrontendOptions? options = null,
        TreeOptions? tree = null,
        bool atOnce = true,
        IEnsemble? ensemble = null,
        Runtime.Frontends.IAudit? audit = null
    )
    {
        Tree = new DataTree(tree ?? new TreeOptions());
        Sessions = new FakeSessions(Tree) { AtOnce = atOnce };
        Face = new ZooKeeperFrontend(Tree, Sessions, options ?? new FrontendOptions(), this, ensemble: ensemble) { Audit = audit };
        Sessions.Face = Face;
    }

    public DataTree Tree { get; }
    public FakeSessions Sessions { get; }
    public ZooKeeperFrontend Face { get; }
    public List<string> Lines { get; } = [];

    /// <summary>What the log says of connections that were closed: level and text.</summary>
    public List<string> Closings { get; } = [];

    public void Log(LogEvent kind, int level, string text)
    {
        Lines.Add(text);
        if (kind == LogEvent.ConnectionClosed)
            Closings.Add($"{level} {text}");
    }

    public RawClient Accept(string remote = "127.0.0.1:40000")
    {
        var connection = new FakeConnection(++_numbers, remote);
        var owner = Face.Accept(connection);
        connection.Owner = owner;
        if (owner is null)
            connection.Close();
        var client = new RawClient(this, connection);
        _clients.Add(client);
        return client;
    }

    /// <summary>A client with a session.</summary>
    public RawClient Connect(string remote = "127.0.0.1:40000")
    {
        var client = Accept(remote);
        client.Send(RawClient.ConnectFrame());
        if (!Sessions.AtOnce)
            Sessions.ApplyAll();
        client.Turn();
        client.TakeHandshake();
        return client;
    }

    /// <summary>One turn: the face is pumped, then everybody's input is read once.</summary>
    public void Turn()
    {
        Face.Poll(Sessions.Now);
        foreach (var client in _clients)
            client.Connection.Turn();
        if (Sessions.AtOnce)
            Sessions.AnswerSyncs();
    }

    public void Pass(int millis) => Sessions.Now = new Instant(Sessions.Now.Micros + millis * 1000L, Sessions.Now.WallMillis + millis);
}
