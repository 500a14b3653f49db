using System.Text;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the request queue of a connection (sessions.md §7). The tests decide when writes are applied.</summary>
public sealed class QueueTests
{
    private static string DataOf(Frame frame) => frame.Text;

    [Fact]
    public void Reads_after_a_write_wait_for_it_and_see_it()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/a", "0");
        server.Sessions.AppliesImmediately = false;
        client.Post(OpCode.GetData, RawClient.PathFlag("/a"));
        client.Post(OpCode.SetData, RawClient.Set("/a", "1"));
        client.Post(OpCode.GetData, RawClient.PathFlag("/a"));
        client.Connection.Arrive(RawClient.RequestFrame(-2, OpCode.Ping, []));
        client.Turn();
        var first = Assert.Single(client.TakeFrames());
        Assert.Equal("0", DataOf(first));
        server.Sessions.ApplyAll();
        var rest = client.TakeFrames();
        Assert.Equal("3:0 4:0 -2:0", string.Join(' ', rest));
        Assert.Equal("1", DataOf(rest[1]));
        Assert.Equal(rest[0].Zxid, rest[1].Zxid);
    }

    [Fact]
    public void Sixty_pipelined_sets_and_gets_return_to_each_get_its_own_value()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/a", "start");
        server.Sessions.AppliesImmediately = false;
        for (int i = 0; i < 60; i++)
        {
            client.Post(OpCode.SetData, RawClient.Set("/a", i.ToString()));
            client.Post(OpCode.GetData, RawClient.PathFlag("/a"));
        }
        var gets = new List<string>();
        for (int turn = 0; turn < 10; turn++)
        {
            client.Turn();
            server.Sessions.ApplyAll(); // applies many writes at once; each get must be answered before the next set
            gets.AddRange(client.TakeFrames().Where(f => f.Body.Length != 68).Select(DataOf));
        }
        Assert.Equal(Enumerable.Range(0, 60).Select(i => i.ToString()), gets);
    }

    [Fact]
    public void Writes_are_forwarded_in_the_turn_that_reads_them_whatever_precedes_them()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/a", "0");
        server.Sessions.AppliesImmediately = false;
        client.Post(OpCode.Sync, RawClient.Path("/"));
        client.Post(OpCode.GetData, RawClient.PathFlag("/a"));
        client.Post(OpCode.SetData, RawClient.Set("/a", "1"));
        client.Post(OpCode.GetData, RawClient.PathFlag("/a"));
        client.Post(OpCode.SetData, RawClient.Set("/a", "2"));
        client.Turn();
        Assert.Equal(2, server.Sessions.InLog);
        Assert.Empty(client.TakeFrames());
        // Applying the write first answers the sync and the read before it, from the earlier state.
        server.Sessions.ApplyOne();
        var frames = client.TakeFrames();
        Assert.Equal("2:0 3:0 4:0 5:0", string.Join(' ', frames));
        Assert.Equal(("0", "1"), (DataOf(frames[1]), DataOf(frames[3])));
        server.Sessions.AnswerSyncs(); // too late: the sync is already answered
        Assert.Empty(client.TakeFrames());
        server.Sessions.ApplyOne();
        Assert.Equal("6:0", client.TakeSummary());
    }

    [Fact]
    public void A_sync_holds_reads_back_until_its_position_is_applied()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.Post(OpCode.Exists, RawClient.PathFlag("/"));
        client.Post(OpCode.Sync, RawClient.Path("/x"));
        client.Post(OpCode.Exists, RawClient.PathFlag("/"));
        client.Post(OpCode.Sync, RawClient.Path("/y"));
        client.Turn();
        Assert.Equal("1:0", client.TakeSummary());
        long[] tokens = [.. server.Sessions.Tokens];
        Assert.Equal(2, tokens.Length);
        ((ZooKeeperConnection)client.Connection.Owner!).OnSynced(tokens[1]); // out of order, so it keeps its place
        Assert.Empty(client.TakeFrames());
        ((ZooKeeperConnection)client.Connection.Owner!).OnSynced(tokens[0]);
        Assert.Equal("2:0 3:0 4:0", client.TakeSummary());
    }

    [Fact]
    public void An_error_keeps_its_place_after_a_write()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/a");
        client.Post(OpCode.Create, w => w.JuteString("/cut"));
        client.Post(OpCode.DeleteContainer, RawClient.Path("/a"));
        client.Post(OpCode.Reconfig, _ => { });
        client.Turn();
        Assert.Empty(client.TakeFrames());
        Assert.Equal(1, server.Sessions.InLog);
        server.Sessions.ApplyAll();
        Assert.Equal("1:0 2:-5 3:-8 4:-123", client.TakeSummary());
    }

    [Fact]
    public void An_auth_overtakes_the_queue_and_applies_only_to_later_requests()
    {
        var server = new TestServer();
        var owner = server.Connect();
        owner.Ask(OpCode.Auth, Auth("digest", "u:p"));
        owner.Create("/secret", "s", acls: [new(31, "auth", "")]);
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/w");
        client.Post(OpCode.GetData, RawClient.PathFlag("/secret"));
        client.Connection.Arrive(RawClient.RequestFrame(-4, OpCode.Auth, RawClient.Body(Auth("digest", "u:p"))));
        client.Post(OpCode.GetData, RawClient.PathFlag("/secret"));
        client.Turn();
        var auth = Assert.Single(client.TakeFrames());
        Assert.Equal((-4, 0L, 0), (auth.Xid, auth.Zxid, auth.Error));
        server.Sessions.ApplyAll();
        Assert.Equal("1:0 2:-102 3:0", client.TakeSummary());
    }

    internal static Action<ByteWriter> Auth(string scheme, string proof) =>
        w =>
        {
            w.JuteInt(0);
            w.JuteString(scheme);
            w.JuteString(proof);
        };

    [Fact]
    public void Sixty_four_requests_are_parked_and_then_the_socket_is_not_read()
    {
        var server = new TestServer(new FrontendOptions { TurnRequests = 1000 });
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/a");
        for (int i = 0; i < 100; i++)
            client.Post(OpCode.Exists, RawClient.PathFlag("/a"));
        client.Turn();
        Assert.False(client.Connection.Reading);
        int left = client.Connection.Unconsumed;
        Assert.True(left > 0);
        client.Turn();
        client.Turn();
        Assert.Equal(left, client.Connection.Unconsumed); // and no turn is spent on it
        Assert.False(client.Connection.AskedAgain);
        server.Sessions.ApplyAll();
        for (int i = 0; i < 5; i++)
            client.Turn();
        Assert.Equal(Enumerable.Range(1, 101), client.TakeFrames().Select(f => f.Xid));
        Assert.True(client.Connection.Reading);
        Assert.Equal(0, client.Connection.Unconsumed);
    }

    [Fact]
    public void At_most_one_mebibyte_or_one_request_is_parked()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/a");
        string nonsense = new('n', 700_000);
        client.Post(OpCode.Exists, RawClient.PathFlag(nonsense));
        client.Post(OpCode.Exists, RawClient.PathFlag(nonsense));
        client.Turn();
        Assert.False(client.Connection.Reading);
        server.Sessions.ApplyAll();
        client.Turn();
        Assert.Equal("1:0 2:-101 3:-101", client.TakeSummary());
    }

    [Fact]
    public void While_the_window_is_full_a_write_stays_unread()
    {
        var server = new TestServer();
        var client = server.Connect();
        var other = server.Connect();
        server.Sessions.AppliesImmediately = false;
        server.Sessions.WindowSize = 2;
        client.PostCreate("/a");
        client.PostCreate("/b");
        client.PostCreate("/c");
        client.Post(OpCode.Exists, RawClient.PathFlag("/c"));
        client.Turn();
        Assert.Equal(2, server.Sessions.InLog);
        Assert.False(client.Connection.Reading);
        Assert.Equal(0, other.Exists("/").Error); // other connections are still read
        server.Sessions.ApplyOne();
        client.Turn();
        Assert.Equal(2, server.Sessions.InLog);
        server.Sessions.ApplyAll();
        client.Turn();
        Assert.Equal("1:0 2:0 3:0 4:0", client.TakeSummary());
        Assert.True(client.Connection.Reading);
    }

    [Fact]
    public void A_turn_gives_one_connection_at_most_its_requests()
    {
        var server = new TestServer();
        var client = server.Connect();
        for (int i = 0; i < 200; i++)
            client.Post(OpCode.Exists, RawClient.PathFlag("/"));
        var counts = new List<int>();
        for (int turn = 0; turn < 5; turn++)
        {
            client.Turn();
            counts.Add(client.TakeFrames().Count);
        }
        Assert.Equal([64, 64, 64, 8, 0], counts);
        Assert.False(client.Connection.AskedAgain);
    }

    [Fact]
    public void A_turn_gives_one_connection_at_most_its_reply_bytes()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/big", new string('x', 200_000));
        for (int i = 0; i < 6; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/big"));
        var counts = new List<int>();
        for (int turn = 0; turn < 4; turn++)
        {
            client.Turn();
            counts.Add(client.TakeFrames().Count);
        }
        Assert.Equal([2, 2, 2, 0], counts);
    }

    [Fact]
    public void Parked_reads_keep_to_the_budget_except_before_the_next_write()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/big", new string('x', 200_000));
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/a");
        for (int i = 0; i < 6; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/big"));
        client.Turn();
        server.Sessions.ApplyAll();
        Assert.Equal("2:0 3:0 4:0", client.TakeSummary());
        client.Turn();
        Assert.Equal("5:0 6:0", client.TakeSummary());
        client.PostCreate("/b");
        client.Turn(); // two more reads use up the turn, so the write is still unread
        Assert.Equal("7:0 8:0", client.TakeSummary());
        for (int i = 0; i < 6; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/big"));
        client.PostCreate("/c");
        client.Turn();
        Assert.Equal(2, server.Sessions.InLog);
        server.Sessions.ApplyOne();
        server.Sessions.ApplyOne(); // /c: the answers before it begin now, regardless of the budget
        Assert.Equal("9:0 10:0 11:0 12:0 13:0 14:0 15:0 16:0", string.Join(' ', Slices.SplitFrames(server.Collect(client).Bytes)));
    }

    [Fact]
    public void On_a_full_disk_writes_are_refused_in_order_and_get_no_number()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/a");
        server.Sessions.AppliesImmediately = false;
        client.Post(OpCode.Delete, RawClient.PathInt("/a", -1));
        server.Sessions.HasDiskSpace = false;
        client.PostCreate("/b");
        client.Post(OpCode.SetData, RawClient.Set("/a", "x"));
        client.Post(OpCode.Multi, w => w.MultiHeader(-1, true, -1));
        client.Post(OpCode.Delete, RawClient.PathInt("/a", -1));
        client.Turn();
        Assert.Equal(2, server.Sessions.InLog);
        server.Sessions.ApplyAll();
        Assert.Equal("2:0 3:-1 4:-1 5:-1 6:-101", client.TakeSummary());
        client.Post(OpCode.CloseSession, _ => { });
        client.Turn();
        server.Sessions.ApplyAll();
        Assert.Equal("7:0", client.TakeSummary());
    }

    [Fact]
    public void A_write_beyond_the_size_limit_is_refused()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.MaxRequestBytes = 1000;
        Assert.Equal(ErrorCode.MarshallingError, client.Create("/a", new string('x', 2000)).Error);
        Assert.Equal(0, client.Create("/a", new string('x', 500)).Error);
    }

    [Fact]
    public void Nothing_after_a_close_is_executed_and_everything_before_it_is_answered()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/e", flags: 1);
        client.Post(OpCode.GetData, RawClient.PathFlag("/e"));
        client.Post(OpCode.CloseSession, _ => { });
        client.PostCreate("/late");
        client.Post(OpCode.GetData, RawClient.PathFlag("/e"));
        client.Turn();
        Assert.Equal(2, server.Sessions.InLog);
        server.Sessions.ApplyAll();
        Assert.Equal("1:0 2:0 3:0", client.TakeSummary());
        Assert.True(client.Connection.Closed);
        Assert.Equal(0, client.Connection.Unconsumed);
        Assert.Equal(0, server.Tree.Find("/late"u8));
        Assert.Equal(0, server.Tree.Find("/e"u8));
    }

    [Fact]
    public void A_closed_connection_receives_no_answers()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        client.PostCreate("/a");
        client.Post(OpCode.GetData, RawClient.PathFlag("/a"));
        client.Turn();
        client.Connection.Owner!.OnClosed(client.Connection, CloseReason.Reset);
        server.Sessions.ApplyAll();
        Assert.Empty(client.TakeBytes());
        Assert.NotEqual(0, server.Tree.Find("/a"u8)); // the write still takes effect
        Assert.Single(server.Sessions.Departed);
    }

    [Fact]
    public void Disconnecting_all_clients_drops_their_connections_and_watches_at_once()
    {
        var server = new TestServer();
        var client = server.Connect();
        var fresh = server.Accept();
        client.GetData("/", watch: true);
        server.Frontend.DisconnectAll("this member is not serving");
        Assert.True(client.Connection.Aborted && fresh.Connection.Aborted);
        Assert.Equal((0, 0), (server.Frontend.ConnectionCount, server.Frontend.WatchCount));
    }

    [Fact]
    public void Every_request_is_a_keep_alive_when_it_is_read()
    {
        var server = new TestServer();
        var client = server.Connect();
        server.Sessions.AppliesImmediately = false;
        server.Sessions.Touched.Clear();
        client.PostCreate("/a");
        client.Post(OpCode.GetData, RawClient.PathFlag("/a")); // parked
        client.Connection.Arrive(RawClient.RequestFrame(-2, OpCode.Ping, []));
        client.Turn();
        Assert.Equal(3, server.Sessions.Touched.Count);
    }

    [Fact]
    public void A_queue_that_never_empties_keeps_the_bodies_of_its_requests_intact()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/n", "0");
        server.Sessions.AppliesImmediately = false;
        var expected = new StringBuilder();
        var received = new StringBuilder();
        for (int i = 0; i < 2000; i++)
        {
            client.Post(OpCode.SetData, RawClient.Set("/n", i.ToString()));
            client.Post(OpCode.GetData, RawClient.PathFlag("/n"));
            expected.Append(i).Append(' ');
            client.Turn();
            if (i >= 5)
                server.Sessions.ApplyOne();
            foreach (var f in client.TakeFrames().Where(f => f.Body.Length != 68))
                received.Append(DataOf(f)).Append(' ');
        }
        server.Sessions.ApplyAll();
        foreach (var f in client.TakeFrames().Where(f => f.Body.Length != 68))
            received.Append(DataOf(f)).Append(' ');
        Assert.Equal(expected.ToString(), received.ToString());
    }
}
