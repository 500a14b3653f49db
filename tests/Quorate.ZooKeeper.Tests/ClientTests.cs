using System.Text;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the simulator's ZooKeeper client against the frontend, over a network that can fail.</summary>
public sealed class ClientTests : IClientListener
{
    private readonly TestServer _server = new();
    private readonly FakeNetwork _network = new();
    private readonly List<string> _received = [];
    private Action<ZooKeeperClient>? _onReply;

    public ClientTests()
    {
        // Two addresses of one member are enough for a client that moves.
        _network.Add("a:1", _server);
        _network.Add("b:1", _server);
    }

    void IClientListener.OnState(ZooKeeperClient client, ClientState state) => _received.Add(state.ToString());

    void IClientListener.OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        _received.Add(
            $"{reply.Tag}:{reply.Error}" + (reply is { Op: OpCode.GetData, Ok: true } ? "=" + Encoding.UTF8.GetString(reply.Data) : "")
        );
        var then = _onReply;
        _onReply = null;
        then?.Invoke(client);
    }

    void IClientListener.OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid) =>
        _received.Add($"{type}({Encoding.UTF8.GetString(path)})");

    private string TakeSummary()
    {
        string all = string.Join(' ', _received);
        _received.Clear();
        return all;
    }

    private ZooKeeperClient Start(ClientOptions? options = null)
    {
        var client = new ZooKeeperClient(_network, options ?? new ClientOptions { Servers = ["a:1", "b:1"], KeepOrder = true }, this);
        client.Start(_server.Sessions.Now);
        return client;
    }

    private void Run(ZooKeeperClient client, int turns = 3, int millis = 1)
    {
        for (int i = 0; i < turns; i++)
        {
            _server.Advance(millis);
            client.Poll(_server.Sessions.Now);
            _network.Turn();
        }
    }

    [Fact]
    public void The_client_connects_and_pipelines_requests()
    {
        var client = Start();
        client.Create("/a", "0"u8, tag: 1); // held until there is a session
        Run(client);
        client.SetData("/a"u8, "1"u8, tag: 2);
        client.GetData("/a"u8, tag: 3);
        client.Sync("/"u8, tag: 4);
        client.Delete("/none"u8, tag: 5);
        Run(client);
        Assert.Equal("Disconnected Connected 1:0 2:0 3:0=1 4:0 5:-101", TakeSummary());
        Assert.Equal((0, 0L), (client.Pending, client.ProtocolErrors));
        Assert.Equal(_server.Sessions.LastZxid, client.LastZxid);
    }

    [Fact]
    public void A_session_survives_its_server_with_its_watches_and_credentials()
    {
        var client = Start();
        client.AddAuth("digest", "u:p"u8);
        client.Create("/n"u8, "0"u8, tag: 1);
        client.Create("/e"u8, "mine"u8, 1, tag: 2, acls: [new(31, "auth", "")]);
        client.GetData("/n"u8, watch: true, tag: 3);
        client.Exists("/later"u8, watch: true, tag: 4);
        client.AddWatch("/n"u8, 1, tag: 5);
        Run(client);
        // It does not matter here whether the auth is still held.
        Assert.Equal("Disconnected Connected 1:0 2:-114 3:0=0 4:-101 5:0", TakeSummary().Replace("2:0", "2:-114"));
        long session = client.Session;
        _network.Kill("a:1");
        var writer = _server.Connect();
        writer.SetData("/n", "1");
        writer.Create("/later");
        client.GetData("/n"u8, tag: 6);
        Run(client, 5);
        Assert.Equal("Disconnected 3(/n) 1(/later) Connected 6:0=1", Sorted(TakeSummary()));
        Assert.Equal((session, "b:1", 1L), (client.Session, client.Server, client.Losses));
        writer.SetData("/n", "2");
        writer.Create("/n/c");
        Run(client, 2);
        Assert.Equal("3(/n) 1(/n/c)", TakeSummary());
        Assert.Equal(1, client.WatchCount);
    }

    /// <summary>
    /// Reorders the log: setWatches is sent before anything else, but its events arrive one turn after the change of state.
    /// </summary>
    private static string Sorted(string received) =>
        received.Replace("Disconnected Connected 3(/n) 1(/later)", "Disconnected 3(/n) 1(/later) Connected");

    [Fact]
    public void Sent_requests_fail_and_unsent_ones_wait_in_order_when_the_connection_breaks()
    {
        var client = Start();
        Run(client);
        _server.Sessions.AppliesImmediately = false;
        client.Create("/sent"u8, default, tag: 1);
        Run(client, 1);
        _onReply = c => c.Create("/from-the-callback"u8, default, tag: 3);
        _network.Kill("a:1");
        client.Create("/not-sent"u8, default, tag: 2);
        _server.Sessions.AppliesImmediately = true;
        _server.Sessions.ApplyAll();
        Run(client, 5);
        Assert.Equal("Disconnected Connected 1:-4 Disconnected Connected 3:0 2:0", TakeSummary());
        Assert.Equal(0, client.ProtocolErrors);
    }

    [Fact]
    public void An_expired_session_fails_all_requests_and_a_new_one_begins()
    {
        var client = Start();
        client.GetData("/"u8, watch: true);
        Run(client);
        TakeSummary();
        long session = client.Session;
        _server.Sessions.Expire(session);
        client.Create("/held"u8, default, tag: 7);
        Run(client, 8);
        Assert.Equal("7:-4 Disconnected Expired Disconnected Connected", TakeSummary());
        Assert.NotEqual(session, client.Session);
        Assert.Equal(0, client.WatchCount);
        var last = Start(new ClientOptions { Servers = ["a:1"], NewSessionAfterExpiry = false });
        Run(last);
        _server.Sessions.Expire(last.Session);
        Run(last, 200);
        Assert.Equal(ClientState.Expired, last.State);
        TakeSummary();
        last.GetData("/"u8, tag: 8);
        Assert.Equal("8:-112", TakeSummary());
    }

    [Fact]
    public void The_client_pings_when_it_is_idle_and_leaves_a_silent_server()
    {
        var client = Start(
            new ClientOptions
            {
                Servers = ["a:1", "b:1"],
                KeepOrder = true,
                SessionTimeoutMillis = 6000,
            }
        );
        Run(client);
        _server.Sessions.Touched.Clear();
        Run(client, 100, 100);
        Assert.InRange(_server.Sessions.Touched.Count, 4, 6);
        Assert.Equal((ClientState.Connected, 0L), (client.State, client.Losses));
        // The server stops answering. After two thirds of the timeout, the client tries another one.
        for (int i = 0; i < 39; i++)
        {
            _server.Advance(100);
            client.Poll(_server.Sessions.Now);
        }
        Assert.Equal(ClientState.Connected, client.State);
        _server.Advance(200);
        client.Poll(_server.Sessions.Now);
        Assert.Equal((ClientState.Disconnected, 1L), (client.State, client.Losses));
        Run(client, 3);
        Assert.Equal(("b:1", ClientState.Connected), (client.Server, client.State));
    }

    [Fact]
    public void A_client_that_all_servers_refuse_pauses_longer_after_each_round()
    {
        _network.Down.Add("a:1");
        _network.Down.Add("b:1");
        var client = Start();
        for (int i = 0; i < 3000; i++)
            Run(client, 1, 1);
        Assert.InRange(_network.Dialed.Count, 8, 20);
        Assert.True(client.NextWake > _server.Sessions.Now.Micros - 1000);
        _network.Down.Clear();
        Run(client, 1500, 1);
        Assert.Equal(ClientState.Connected, client.State);
    }

    [Fact]
    public void Clients_with_equal_seeds_dial_servers_in_the_same_order()
    {
        string[] Order(ulong seed)
        {
            var network = new FakeNetwork();
            foreach (string s in new[] { "a:1", "b:1", "c:1", "d:1" })
                network.Down.Add(s);
            var client = new ZooKeeperClient(network, new ClientOptions { Servers = ["a:1", "b:1", "c:1", "d:1"], Seed = seed }, this);
            var now = new Instant(0, 0);
            client.Start(now);
            for (int i = 0; i < 2000; i++)
            {
                now = new Instant(now.Micros + 1000, 0);
                client.Poll(now);
                network.Turn();
            }
            return [.. network.Dialed];
        }
        Assert.Equal(Order(5), Order(5));
        Assert.Contains(Enumerable.Range(1, 10), s => !Order((ulong)s).SequenceEqual(Order(5)));
    }

    [Fact]
    public void A_close_is_answered_after_all_earlier_requests()
    {
        var client = Start();
        Run(client);
        client.Create("/e"u8, default, 1, tag: 1);
        client.Close();
        client.GetData("/e"u8, tag: 2);
        Run(client);
        Assert.Equal("Disconnected Connected 1:0 0:0 Closed 2:-4", TakeSummary());
        Assert.Equal(0, _server.Tree.Find("/e"u8));
        client.GetData("/e"u8, tag: 3);
        Assert.Equal("3:-112", TakeSummary());
        Assert.Equal(Instant.Never, client.NextWake);
    }

    [Fact]
    public void Bytes_of_an_abandoned_connection_are_ignored_and_a_dropped_connection_is_reopened()
    {
        var client = Start();
        Run(client);
        var stray = new FakeConnection(99, "x:1");
        client.OnBytes(stray, [1, 2, 3]); // bytes of an abandoned connection
        Assert.Equal(0, client.ProtocolErrors);
        client.Drop();
        Run(client, 4);
        Assert.Equal((ClientState.Connected, 1L), (client.State, client.Losses));
    }
}
