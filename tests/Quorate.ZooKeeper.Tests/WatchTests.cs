using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests watches, the order of their events, and setWatches (zookeeper.md §7, rows 81 to 101 and 125).</summary>
public sealed class WatchTests
{
    private static string Hex(byte[] bytes) => Convert.ToHexString(bytes).ToLowerInvariant();

    [Fact]
    public void Rows81_and_82_the_event_precedes_the_reply_to_the_write_that_caused_it()
    {
        var client = new TestServer().Connect();
        client.Create("/v");
        client.GetData("/v", watch: true);
        client.Send(RawClient.RequestFrame(9, OpCode.SetData, RawClient.Body(RawClient.Set("/v", "x"))));
        byte[] bytes = client.TakeBytes();
        // Length, xid -1, the transaction's zxid (3.9), err 0, type 3, state 3, "/v".
        Assert.Equal(
            "0000001e" + "ffffffff" + "0000000000000003" + "00000000" + "00000003" + "00000003" + "00000002" + "2f76",
            Hex(bytes[..34])
        );
        Assert.Equal("00000054" + "00000009" + "0000000000000003" + "00000000", Hex(bytes[34..54]));
    }

    [Fact]
    public void Row83_a_create_fires_an_exists_watch_and_the_child_watch_of_the_parent()
    {
        var client = new TestServer().Connect();
        Assert.Equal(ErrorCode.NoNode, client.Exists("/n", watch: true).Error);
        client.GetChildren("/", watch: true);
        client.PostCreate("/n");
        client.Turn();
        Assert.Equal("1(/n) 4(/) 3:0", client.TakeSummary());
    }

    [Fact]
    public void Row84_a_delete_fires_all_watches_with_one_event_per_path()
    {
        var client = new TestServer().Connect();
        client.Create("/p");
        client.Create("/p/n");
        client.GetData("/p/n", watch: true);
        client.GetChildren("/p/n", watch: true);
        client.GetChildren("/p", watch: true);
        client.Post(OpCode.Delete, RawClient.PathInt("/p/n", -1));
        client.Turn();
        Assert.Equal("2(/p/n) 4(/p) 6:0", client.TakeSummary());
    }

    [Fact]
    public void Rows85_to_89_some_changes_fire_no_watch()
    {
        var server = new TestServer();
        var client = server.Connect();
        var writer = server.Connect();
        client.GetData("/n", watch: true);
        client.GetChildren("/n", watch: true);
        writer.Create("/n");
        Assert.Empty(client.TakeSummary()); // 85: no watch on a missing node
        client.GetData("/n", watch: true);
        client.Exists("/n", watch: true);
        client.GetChildren("/n", watch: true);
        client.GetChildren("/", watch: true);
        writer.Ask(OpCode.SetAcl, TreeRowTests.SetAcl("/n", -1, new WireAcl(31, "world", "anyone")));
        writer.SetData("/n", "x", 99);
        Assert.Empty(client.TakeSummary()); // 86: setACL and failed writes
        writer.SetData("/n", "x");
        Assert.Equal("3(/n)", client.TakeSummary()); // 87: one event for two watches; 89: none for the parent
        writer.SetData("/n", "y");
        Assert.Empty(client.TakeSummary()); // 88
    }

    [Fact]
    public void Row90_a_client_without_read_permission_gets_no_event_and_its_watch_is_used_up()
    {
        var server = new TestServer();
        var owner = server.Connect();
        TreeRowTests.Authenticate(owner, "digest", "u:p");
        owner.Create("/n");
        var client = server.Connect();
        client.GetData("/n", watch: true);
        owner.Ask(OpCode.SetAcl, TreeRowTests.SetAcl("/n", -1, new WireAcl(31, "auth", "")));
        owner.SetData("/n", "secret");
        Assert.Empty(client.TakeSummary());
        Assert.Equal(0, server.Frontend.WatchCount);
    }

    [Fact]
    public void Row91_a_persistent_watch_fires_for_its_node_and_its_list_of_children()
    {
        var server = new TestServer();
        var client = server.Connect();
        var writer = server.Connect();
        Assert.Equal("00000000", Hex(client.Ask(OpCode.AddWatch, RawClient.PathInt("/n", 0)).Body));
        writer.Create("/n");
        writer.Create("/n/c");
        writer.SetData("/n", "x");
        writer.SetData("/n/c", "x");
        writer.Delete("/n/c");
        writer.Delete("/n");
        Assert.Equal("1(/n) 4(/n) 3(/n) 4(/n) 2(/n)", client.TakeSummary());
    }

    [Fact]
    public void Row92_a_recursive_watch_fires_for_the_whole_subtree()
    {
        var server = new TestServer();
        var client = server.Connect();
        var writer = server.Connect();
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/n", 1));
        foreach (string path in new[] { "/n", "/n/c", "/n/c/g", "/nn" })
            writer.Create(path);
        writer.SetData("/n/c", "x");
        foreach (string path in new[] { "/n/c/g", "/n/c", "/n" })
            writer.Delete(path);
        Assert.Equal("1(/n) 1(/n/c) 1(/n/c/g) 3(/n/c) 2(/n/c/g) 2(/n/c) 2(/n)", client.TakeSummary());
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/", 1));
        writer.Create("/q");
        Assert.Equal("1(/q)", client.TakeSummary());
    }

    [Fact]
    public void Row93_a_persistent_watch_outlives_a_one_shot_watch_on_the_same_path()
    {
        var server = new TestServer();
        var client = server.Connect();
        var writer = server.Connect();
        writer.Create("/n");
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/n", 0));
        client.GetData("/n", watch: true);
        writer.SetData("/n", "1");
        writer.SetData("/n", "2");
        Assert.Equal("3(/n) 3(/n)", client.TakeSummary());
    }

    [Fact]
    public void Row94_addWatch_validates_the_mode_but_not_the_path()
    {
        var client = new TestServer().Connect();
        Assert.Equal(ErrorCode.MarshallingError, client.Ask(OpCode.AddWatch, RawClient.PathInt("/a", 9)).Error);
        foreach (string path in new[] { "xx", "" })
            Assert.Equal("00000000", Hex(client.Ask(OpCode.AddWatch, RawClient.PathInt(path, 0)).Body));
    }

    private static Action<ByteWriter> Lists(long seen, params string[]?[] lists) =>
        w =>
        {
            w.JuteLong(seen);
            foreach (string[]? list in lists)
            {
                w.JuteInt(list?.Length ?? -1);
                foreach (string path in list ?? [])
                    w.JuteString(path);
            }
        };

    [Fact]
    public void Row95_setWatches_sends_missed_events_before_its_reply_and_registers_the_rest()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/changed");
        client.Create("/parent");
        long seen = client.Create("/same").Zxid;
        client.SetData("/changed", "x");
        client.Create("/parent/c");
        client.Create("/new");
        client.Connection.Arrive(
            RawClient.RequestFrame(
                -8,
                OpCode.SetWatches,
                RawClient.Body(Lists(seen, ["/changed", "/gone", "/same"], ["/new", "/never"], ["/parent", "/gone", "/same"]))
            )
        );
        client.Turn();
        var frames = client.TakeFrames();
        Assert.Equal("3(/changed) 2(/gone) 1(/new) 4(/parent) 2(/gone) -8:0", string.Join(' ', frames));
        Assert.All(frames.SkipLast(1), f => Assert.Equal(-1, f.Zxid));
        Assert.Empty(frames[^1].Body);
        Assert.Equal(3, server.Frontend.WatchCount); // /same, its children, /never
        var writer = server.Connect();
        writer.Create("/never");
        writer.Create("/same/c");
        writer.SetData("/same", "x");
        Assert.Equal("1(/never) 4(/same) 3(/same)", client.TakeSummary());
    }

    [Fact]
    public void Rows96_to_98_setWatches_accepts_empty_and_persistent_lists_but_no_null_list()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Send(RawClient.RequestFrame(77, OpCode.SetWatches, RawClient.Body(Lists(0, [], [], []))));
        Assert.Equal(20, client.TakeBytes().Length);
        Assert.Equal(ErrorCode.MarshallingError, client.Ask(OpCode.SetWatches, Lists(0, ["/zookeeper"], null, [])).Error);
        Assert.Equal(0, server.Frontend.WatchCount); // no part of it took effect
        client.Create("/p");
        Assert.Equal(0, client.Ask(OpCode.SetWatches2, Lists(0, [], [], [], ["/p"], ["/r"])).Error);
        var writer = server.Connect();
        writer.SetData("/p", "x");
        writer.Create("/r");
        Assert.Equal("3(/p) 1(/r)", client.TakeSummary());
    }

    [Fact]
    public void Rows99_to_101_watches_are_checked_and_removed_by_type()
    {
        var client = new TestServer().Connect();
        client.GetData("/", watch: true);
        int Check(int type) => client.Ask(OpCode.CheckWatches, RawClient.PathInt("/", type)).Error;
        int Remove(int type) => client.Ask(OpCode.RemoveWatches, RawClient.PathInt("/", type)).Error;
        Assert.Equal((0, -121, -5, -121, -121, 0), (Check(2), Check(1), Check(9), Check(4), Check(5), Check(3)));
        Assert.Equal((0, -121), (Remove(3), Remove(3)));
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/", 0));
        client.Ask(OpCode.AddWatch, RawClient.PathInt("/", 1));
        Assert.Equal((-121, -121, 0, 0, -121), (Remove(1), Remove(2), Remove(4), Remove(5), Remove(3)));
        client.Create("/x");
    }

    [Fact]
    public void Row125_a_closed_session_loses_its_ephemerals_before_the_reply()
    {
        var server = new TestServer();
        var client = server.Connect();
        var other = server.Connect();
        client.Create("/e", flags: 1);
        other.Exists("/e", watch: true);
        other.GetChildren("/", watch: true);
        Assert.Equal(0, client.Ask(OpCode.CloseSession, _ => { }).Error);
        Assert.True(client.Connection.Closed);
        Assert.Equal("2(/e) 4(/)", other.TakeSummary());
        Assert.Equal(ErrorCode.NoNode, other.Exists("/e").Error);
    }

    [Fact]
    public void An_expired_session_closes_without_a_byte_and_its_watches_are_gone()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/e", flags: 1);
        client.GetData("/", watch: true);
        var other = server.Connect();
        other.Exists("/e", watch: true);
        server.Sessions.Expire(client.Session);
        Assert.True(client.Connection.Aborted);
        Assert.Empty(client.TakeBytes());
        Assert.Equal("2(/e)", other.TakeSummary());
        Assert.Equal(0, server.Frontend.WatchCount);
    }

    [Fact]
    public void Events_come_before_a_parked_read_that_shows_the_change()
    {
        var server = new TestServer();
        var reader = server.Connect();
        var writer = server.Connect();
        writer.Create("/v", "0");
        reader.GetData("/v", watch: true);
        server.Sessions.AppliesImmediately = false;
        writer.Post(OpCode.SetData, RawClient.Set("/v", "1"));
        writer.Turn();
        reader.PostCreate("/w");
        reader.Post(OpCode.GetData, RawClient.PathFlag("/v"));
        reader.Turn();
        server.Sessions.ApplyAll();
        Assert.Equal("3(/v) 2:0 3:0", reader.TakeSummary());
    }

    [Fact]
    public void A_multi_fires_in_the_order_of_its_parts_and_a_one_shot_once()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/v");
        client.GetData("/v", watch: true);
        client.GetChildren("/", watch: true);
        client.Exists("/n", watch: true);
        client.Post(OpCode.Multi, w =>
        {
            MultiParts.MultiSetData(w, "/v"u8, "1"u8);
            MultiParts.MultiCreate(w, "/n"u8, default);
            MultiParts.MultiSetData(w, "/v"u8, "2"u8);
            MultiParts.MultiEnd(w);
        });
        client.Turn();
        Assert.Equal("3(/v) 1(/n) 4(/) 5:0", client.TakeSummary());
    }

    [Fact]
    public void A_thousand_watchers_get_one_event_each_and_leave_nothing_behind()
    {
        var server = new TestServer();
        var writer = server.Connect();
        writer.Create("/herd");
        var clients = Enumerable.Range(0, 1000).Select(i => server.Connect()).ToList();
        for (int round = 0; round < 3; round++)
        {
            foreach (var c in clients)
            {
                c.Connection.Arrive(RawClient.RequestFrame(1, OpCode.GetData, RawClient.Body(RawClient.PathFlag("/herd", true))));
                c.Connection.Arrive(RawClient.RequestFrame(2, OpCode.Exists, RawClient.Body(RawClient.PathFlag("/herd/" + round, true))));
            }
            server.Turn();
            Assert.Equal(2000, server.Frontend.WatchCount);
            Assert.All(clients, c => Assert.Equal("1:0 2:-101", c.TakeSummary()));
            writer.SetData("/herd", round.ToString());
            Assert.All(clients, c => Assert.Equal("3(/herd)", c.TakeSummary()));
            writer.Create("/herd/" + round);
            Assert.All(clients, c => Assert.Equal($"1(/herd/{round})", c.TakeSummary()));
            Assert.Equal((0, 0, 0), (server.Frontend.WatchCount, server.Frontend.Watches.PathCount, server.Frontend.Watches.DataOwners));
        }
    }
}
