using System.Text;
using Quorate.Runtime.Frontends;
using Quorate.ZooKeeper.Tests.Ground;

namespace Quorate.ZooKeeper.Tests;

/// <summary>sessions.md §7.2: who reads slowly is served slowly, and who does not read costs little and is cut off in the end.</summary>
public sealed class BackPressureTests
{
    private const int Large = 100_000;

    private static FaceWorld WorldWithLarge(FrontendOptions? options = null)
    {
        var world = new FaceWorld(options);
        world.Plant("/large", Encoding.UTF8.GetBytes(new string('x', Large)));
        return world;
    }

    /// <summary>
    /// 1,500 answers of 100 KB over a link that takes 40 KB a turn: 150 MB, of which the member never holds more than a little. The
    /// client's pings wait behind its requests; its reading keeps the session.
    /// </summary>
    [Fact]
    public void A_client_that_reads_slowly_gets_everything_it_asked_for()
    {
        var world = WorldWithLarge();
        var client = world.Connect();
        for (int i = 0; i < 1500; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/large"));
        world.Sessions.Touched.Clear();
        int most = 0,
            touched = 0;
        long received = 0,
            all = 1500L * (4 + 16 + 4 + Large + 68);
        for (int turn = 0; turn < 10_000 && received < all; turn++)
        {
            world.Pass(1);
            world.Turn();
            most = Math.Max(most, client.Connection.Output.Length);
            received += client.Connection.Read(40_000).Length;
            if (turn % 1000 != 999)
                continue;
            Assert.True(world.Sessions.Touched.Count > touched, "its session is not kept");
            touched = world.Sessions.Touched.Count;
        }
        Assert.Equal(all, received);
        Assert.InRange(most, Large, Limits.MaxAheadBytes + Limits.TurnReplyBytes);
        Assert.False(client.Over);
        Assert.Equal(ErrorCode.NoNode, client.GetData("/none").Error);
        Assert.Empty(world.Closings);
    }

    [Fact]
    public void A_client_that_reads_nothing_for_its_time_out_is_cut_off_and_the_log_says_so()
    {
        var world = WorldWithLarge();
        var client = world.Connect();
        for (int i = 0; i < 1500; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/large"));
        for (int second = 0; second < 10; second++)
        {
            world.Turn();
            world.Pass(1000);
            Assert.InRange(client.Connection.Output.Length, Large, Limits.MaxAheadBytes + Limits.TurnReplyBytes);
        }
        Assert.False(client.Over);
        world.Pass(100);
        world.Turn();
        Assert.True(client.Connection.Aborted);
        string line = Assert.Single(world.Closings);
        Assert.StartsWith("2 client 127.0.0.1:40000 (session 0x100000000000001) was disconnected: ", line, StringComparison.Ordinal);
        Assert.Matches(@": it is not reading its responses: nothing was read for 10 s, and 1,\d{3},\d{3} bytes are pending$", line);
    }

    /// <summary>Events cannot be held back as answers can.</summary>
    [Fact]
    public void A_client_that_reads_more_slowly_than_events_come_is_cut_off_at_the_limit()
    {
        var world = new FaceWorld(new FrontendOptions { MaxUnsentBytes = 100_000 });
        world.Plant("/v");
        var client = world.Connect();
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/v", 1));
        int events = 0;
        for (; events < 10_000 && !client.Over; events++)
        {
            world.Plant($"/v/{events}");
            world.Pass(1);
            world.Turn();
            client.Connection.Read(20);
        }
        Assert.InRange(events, 4_000, 7_000);
        Assert.Contains("it reads more slowly than watch events arrive: 100,0", Assert.Single(world.Closings), StringComparison.Ordinal);
    }

    /// <summary>
    /// A hundred clients ask for much and read nothing; one reads. The member's memory stays within its limit, the one is served all the
    /// time, and those who go are among the others.
    /// </summary>
    [Fact]
    public void Clients_that_do_not_read_take_nothing_from_those_that_do()
    {
        const int limit = 8_000_000;
        var world = WorldWithLarge(new FrontendOptions { MaxUnsentMemberBytes = limit, TurnBytes = 500_000 });
        var deaf = Enumerable.Range(0, 100).Select(i => world.Connect($"10.0.0.1:{40_000 + i}")).ToList();
        var reader = world.Connect("10.0.0.2:40000");
        long answered = 0;
        for (int turn = 0; turn < 3000; turn++)
        {
            if (turn % 10 == 0)
                foreach (var c in deaf)
                    if (!c.Over && c.Connection.Unconsumed < 1000)
                        c.Post(OpCode.GetData, RawClient.PathFlag("/large"));
            if (reader.Connection.Unconsumed == 0)
                reader.Post(OpCode.GetData, RawClient.PathFlag("/large"));
            world.Pass(1);
            world.Turn();
            answered += reader.TakeBytes().Length;
            long held = deaf.Where(c => !c.Over).Sum(c => (long)c.Connection.Output.Length);
            Assert.InRange(held, 0, limit + 1_000_000);
        }
        Assert.False(reader.Over);
        Assert.True(answered > 300 * Large, $"the reader got {answered} bytes in 3000 turns");
        Assert.DoesNotContain(world.Closings, l => l.Contains("10.0.0.2", StringComparison.Ordinal));
    }

    /// <summary>Three thousand sends are too much for one turn; everybody hears of the change all the same.</summary>
    [Fact]
    public void A_change_that_thousands_watch_is_sent_in_several_turns()
    {
        var world = new FaceWorld();
        var clients = Enumerable.Range(0, 3000).Select(i => world.Connect($"127.0.0.1:{10_000 + i}")).ToList();
        foreach (var c in clients)
            world.Face.Watches.Add(((ZooKeeperConnection)c.Connection.Owner!).Slot, "/v"u8, WatchModes.Data);
        world.Turn();
        world.Plant("/v");
        int turns = 0;
        for (int heard = 0; heard < clients.Count; turns++)
        {
            var now = clients.Where(c => c.Connection.Flushed).ToList();
            Assert.InRange(now.Count, 0, TurnBudget.MaxSends);
            foreach (var c in now)
                Assert.Equal("1(/v)", c.Heard());
            heard += now.Count;
            world.Turn();
        }
        Assert.InRange(turns, 3, 5);
    }

    /// <summary>
    /// What one turn does for clients is bounded, whoever they are; those who are left over come next, in their order, so that nobody
    /// waits for ever.
    /// </summary>
    [Fact]
    public void A_turn_does_its_share_and_everybody_has_a_turn()
    {
        var world = WorldWithLarge(new FrontendOptions { TurnBytes = 1_000_000 });
        var clients = Enumerable.Range(0, 100).Select(i => world.Connect($"127.0.0.1:{40_000 + i}")).ToList();
        int[] answered = new int[clients.Count];
        for (int turn = 0; turn < 100; turn++)
        {
            foreach (var c in clients)
                if (c.Connection.Unconsumed == 0)
                    c.Post(OpCode.GetData, RawClient.PathFlag("/large"));
            world.Turn();
            int given = 0;
            for (int i = 0; i < clients.Count; i++)
            {
                int came = clients[i].TakeFrames().Count;
                answered[i] += came;
                given += came;
            }
            Assert.InRange(given, 0, 25);
        }
        Assert.InRange(answered.Min(), 5, 15);
        Assert.InRange(answered.Max() - answered.Min(), 0, 5);
    }
}
