using System.Text;
using Quorate.Runtime.Frontends;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>
/// Tests that a slow reader is served slowly, and that a client that does not read costs little and is eventually disconnected (sessions.md
/// §7.2).
/// </summary>
public sealed class BackPressureTests
{
    private const int Large = 100_000;

    private static TestServer ServerWithLargeNode(FrontendOptions? options = null, long turnWork = long.MaxValue)
    {
        var server = new TestServer(options, turnWork: turnWork);
        server.AddNode("/large", Encoding.UTF8.GetBytes(new string('x', Large)));
        return server;
    }

    /// <summary>
    /// The client reads 1,500 answers of 100 KB at 40 KB per turn, and the member holds only a few at a time. The client's pings are queued
    /// after its requests, so its reading must keep the session alive.
    /// </summary>
    [Fact]
    public void A_client_that_reads_slowly_gets_everything_it_asked_for()
    {
        var server = ServerWithLargeNode();
        var client = server.Connect();
        for (int i = 0; i < 1500; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/large"));
        server.Sessions.Touched.Clear();
        int most = 0,
            touched = 0;
        long received = 0,
            all = 1500L * (4 + 16 + 4 + Large + 68);
        for (int turn = 0; turn < 10_000 && received < all; turn++)
        {
            server.Advance(1);
            server.Turn();
            most = Math.Max(most, client.Connection.Output.Length);
            received += client.Connection.Read(40_000).Length;
            if (turn % 1000 != 999)
                continue;
            Assert.True(server.Sessions.Touched.Count > touched, "the session was not renewed");
            touched = server.Sessions.Touched.Count;
        }
        Assert.Equal(all, received);
        Assert.InRange(most, Large, Limits.MaxAheadBytes + Limits.TurnReplyBytes);
        Assert.False(client.IsClosed);
        Assert.Equal(ErrorCode.NoNode, client.GetData("/none").Error);
        Assert.Empty(server.DisconnectLines);
    }

    [Fact]
    public void A_client_that_reads_nothing_for_its_timeout_is_disconnected_with_a_log_line()
    {
        var server = ServerWithLargeNode();
        var client = server.Connect();
        for (int i = 0; i < 1500; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/large"));
        for (int second = 0; second < 10; second++)
        {
            server.Turn();
            server.Advance(1000);
            Assert.InRange(client.Connection.Output.Length, Large, Limits.MaxAheadBytes + Limits.TurnReplyBytes);
        }
        Assert.False(client.IsClosed);
        server.Advance(100);
        server.Turn();
        Assert.True(client.Connection.Aborted);
        string line = Assert.Single(server.DisconnectLines);
        Assert.StartsWith("2 client 127.0.0.1:40000 (session 0x100000000000001) was disconnected: ", line, StringComparison.Ordinal);
        Assert.Matches(@": it is not reading its responses: nothing was read for 10 s, and 1,\d{3},\d{3} bytes are pending$", line);
    }

    /// <summary>Unlike answers, events cannot be postponed.</summary>
    [Fact]
    public void A_client_that_reads_more_slowly_than_events_arrive_is_disconnected_at_the_limit()
    {
        var server = new TestServer(new FrontendOptions { MaxUnsentBytes = 100_000 });
        server.AddNode("/v");
        var client = server.Connect();
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/v", 1));
        int events = 0;
        for (; events < 10_000 && !client.IsClosed; events++)
        {
            server.AddNode($"/v/{events}");
            server.Advance(1);
            server.Turn();
            client.Connection.Read(20);
        }
        Assert.InRange(events, 4_000, 7_000);
        Assert.Contains(
            "it reads more slowly than watch events arrive: 100,0",
            Assert.Single(server.DisconnectLines),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// A hundred clients request large nodes and read nothing, and one client reads. The member's memory stays within its limit, and the
    /// reading client is served throughout and stays connected.
    /// </summary>
    [Fact]
    public void Clients_that_do_not_read_do_not_starve_those_that_do()
    {
        const int limit = 8_000_000;
        var server = ServerWithLargeNode(new FrontendOptions { MaxUnsentMemberBytes = limit }, turnWork: 2_000_000);
        var nonReaders = Enumerable.Range(0, 100).Select(i => server.Connect($"10.0.0.1:{40_000 + i}")).ToList();
        var reader = server.Connect("10.0.0.2:40000");
        long answered = 0;
        for (int turn = 0; turn < 3000; turn++)
        {
            if (turn % 10 == 0)
                foreach (var c in nonReaders)
                    if (!c.IsClosed && c.Connection.Unconsumed < 1000)
                        c.Post(OpCode.GetData, RawClient.PathFlag("/large"));
            if (reader.Connection.Unconsumed == 0)
                reader.Post(OpCode.GetData, RawClient.PathFlag("/large"));
            server.Advance(1);
            server.Turn();
            answered += reader.TakeBytes().Length;
            long held = nonReaders.Where(c => !c.IsClosed).Sum(c => (long)c.Connection.Output.Length);
            Assert.InRange(held, 0, limit + 1_000_000);
        }
        Assert.False(reader.IsClosed);
        Assert.True(answered > 300 * Large, $"the reader got {answered} bytes in 3000 turns");
        Assert.DoesNotContain(server.DisconnectLines, l => l.Contains("10.0.0.2", StringComparison.Ordinal));
    }

    /// <summary>Three thousand sends exceed the budget of one turn, but every client must receive the event.</summary>
    [Fact]
    public void A_change_that_thousands_watch_is_sent_in_several_turns()
    {
        var server = new TestServer(turnWork: Limits.TurnWork);
        var clients = Enumerable.Range(0, 3000).Select(i => server.Connect($"127.0.0.1:{10_000 + i}")).ToList();
        foreach (var c in clients)
            server.Frontend.Watches.Add(((ZooKeeperConnection)c.Connection.Owner!).Slot, "/v"u8, WatchModes.Data);
        server.Turn();
        server.AddNode("/v");
        int turns = 0;
        for (int received = 0; received < clients.Count; turns++)
        {
            var now = clients.Where(c => c.Connection.Flushed).ToList();
            Assert.InRange(now.Count, 0, server.Tree.Meter.Share / Work.Send + 1);
            foreach (var c in now)
                Assert.Equal("1(/v)", c.TakeSummary());
            received += now.Count;
            server.Turn();
        }
        Assert.InRange(turns, 6, 8);
    }

    /// <summary>
    /// The work for clients in one turn is bounded. The remaining clients are served next, in order, so that none waits forever.
    /// </summary>
    [Fact]
    public void A_turn_stays_within_its_budget_and_every_client_is_served()
    {
        var server = ServerWithLargeNode(turnWork: 4_000_000);
        var clients = Enumerable.Range(0, 100).Select(i => server.Connect($"127.0.0.1:{40_000 + i}")).ToList();
        int[] answered = new int[clients.Count];
        for (int turn = 0; turn < 100; turn++)
        {
            foreach (var c in clients)
                if (c.Connection.Unconsumed == 0)
                    c.Post(OpCode.GetData, RawClient.PathFlag("/large"));
            server.Turn();
            int given = 0;
            for (int i = 0; i < clients.Count; i++)
            {
                int arrived = clients[i].TakeFrames().Count;
                answered[i] += arrived;
                given += arrived;
            }
            Assert.InRange(given, 0, 25);
        }
        Assert.InRange(answered.Min(), 5, 15);
        Assert.InRange(answered.Max() - answered.Min(), 0, 5);
    }
}
