namespace Quorate.ZooKeeper.Tests.Support;

/// <summary>
/// Connects simulated clients to frontends by address. Flushed bytes arrive in the next turn, and servers can be down or killed.
/// </summary>
internal sealed class FakeNetwork : INetwork
{
    private readonly Dictionary<string, TestServer> _servers = [];
    private readonly List<(FakeConnection Client, FakeConnection? Server, TestServer? Host)> _pairs = [];
    private readonly List<FakeConnection> _toConnect = [],
        _toRefuse = [];
    private readonly Dictionary<FakeConnection, string> _wanted = [];
    private long _numbers;

    public HashSet<string> Down { get; } = [];
    public List<string> Dialed { get; } = [];

    public void Add(string address, TestServer host) => _servers[address] = host;

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) => address;

    public Connection Connect(string address, IConnectionOwner owner)
    {
        Dialed.Add(address);
        var connection = new FakeConnection(++_numbers, address) { Owner = owner };
        _wanted[connection] = address;
        (Down.Contains(address) ? _toRefuse : _toConnect).Add(connection);
        return connection;
    }

    /// <summary>Breaks every connection to a server, and refuses new ones.</summary>
    public void Kill(string address)
    {
        Down.Add(address);
        foreach (var (client, server, host) in _pairs.ToList())
        {
            if (host != _servers[address])
                continue;
            _pairs.RemoveAll(p => p.Client == client);
            if (!server!.IsClosed)
                server.Owner!.OnClosed(server, CloseReason.Other("killed"));
            if (!client.IsClosed)
                client.Owner!.OnClosed(client, CloseReason.Reset);
        }
    }

    public void Turn()
    {
        foreach (var c in _toRefuse.ToList())
            if (!c.IsClosed)
                c.Owner!.OnClosed(c, CloseReason.Refused);
        _toRefuse.Clear();
        var connecting = _toConnect.ToList();
        _toConnect.Clear();
        foreach (var c in connecting)
        {
            if (c.IsClosed)
                continue;
            var host = _servers[_wanted[c]];
            _pairs.Add((c, host.Accept("127.0.0.1:" + c.Number).Connection, host));
            c.Owner!.OnConnected(c);
        }
        foreach (var (client, server, host) in _pairs.ToList())
        {
            server!.Arrive(client.TakeOutput());
            if (client.IsClosed && !server.IsClosed)
            {
                server.Turn();
                server.Owner!.OnClosed(server, CloseReason.Closed);
            }
        }
        foreach (var host in _servers.Values)
            host.Turn();
        foreach (var (client, server, _) in _pairs.ToList())
        {
            if (!client.IsClosed)
            {
                client.Arrive(server!.Aborted ? [] : server.TakeOutput());
                client.Turn();
                if (server.IsClosed && !client.IsClosed)
                    client.Owner!.OnClosed(client, CloseReason.Closed);
            }
            if (server!.IsClosed || client.IsClosed)
                _pairs.RemoveAll(p => p.Client == client);
        }
    }
}
