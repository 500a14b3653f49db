using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Tests the rows of the table in zookeeper.md §7 that concern the tree. The comments give the row numbers.</summary>
public sealed class StatTests
{
    private static readonly NaiveAcl[] s_open = [new(31, "world", "anyone")];

    [Fact]
    public void Paths_are_validated()
    {
        var t = new TreeDriver();
        t.Create("/c1");
        Assert.Equal("Create -110", t.Create("/")); // row 25
        Assert.Equal("Create -8", t.Create(""));
        Assert.Equal("Create -8", t.Create("c"));
        Assert.Equal("Create -8", t.Create("/c1/"));
        Assert.Equal("Create -8", t.Create("/.."));
        Assert.Equal("Create -101", t.Create("/nope/x"));
        foreach (var path in new[] { "/a//b", "/c/", "/a/./b" })
            Assert.Equal("Create -101", t.Create(path)); // row 26
        foreach (var path in new[] { "/\u0001", "/\u007f", "/\ue000", "/\ufff0", "/\U0001F600", "/x\0y" })
            Assert.Equal("Create -8", t.Create(path)); // row 27
        foreach (var path in new[] { "/...", "/.x", "/\u00e9", "/a b", "/\u4e2d\u6587" })
            Assert.Equal($"Create 0 {path}", t.Create(path)); // row 28

        var w = new ByteWriter(); // row 29
        TreeRequests.Begin(w, Identities.OfAddress("127.0.0.1"));
        TreeRequests.Create(w, TreeOp.Create, [(byte)'/', 0xff, 0xfe], default, false);
        TreeRequests.Acls(w, 1);
        TreeRequests.Acl(w, 31, "world"u8, "anyone"u8);
        TreeRequests.CreateEnd(w, 0);
        Assert.Equal("Create -8", t.Do(w.Written.ToArray()));

        Assert.Equal(t.Node("/"), t.Node("")); // row 30
        foreach (var odd in new[] { "c1", "/c1/", "//c1", "/c1//", "/nope", "x" })
            Assert.Equal(0, t.Node(odd)); // row 32
        foreach (var special in new[] { "/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config" })
            Assert.Equal("Delete -8", t.Delete(special)); // row 33
        Assert.Equal("Delete -101", t.Delete("/c1/")); // row 34
        Assert.Equal("Create 0 /zookeeper/x", t.Create("/zookeeper/x")); // row 35
        Assert.Equal("Create -102", t.Create("/zookeeper/config/x"));
        t.Ids = [("ip", "127.0.0.1"), ("super", "")];
        Assert.Equal("Create 0 /zookeeper/config/x", t.Create("/zookeeper/config/x"));
    }

    [Fact]
    public void Create_modes_behave_as_in_ZooKeeper()
    {
        var t = new TreeDriver();
        Assert.Equal("Create 0 /c1", t.Create("/c1")); // row 36
        Assert.Equal("Create -110", t.Create("/c1"));
        t.Create("/e", flags: 1, op: TreeOp.Create2); // row 37
        Assert.Equal(TreeDriver.Session, t.Stat("/e").EphemeralOwner);
        t.Create("/n", data: null); // row 38
        Assert.True(t.Tree.DataIsNull(t.Node("/n")));
        Assert.Equal(0, t.Stat("/n").DataLength);
        t.Create("/p"); // row 39
        for (int i = 0; i < 3; i++)
            Assert.Equal($"Create 0 /p/s{i:D10}", t.Create("/p/s", flags: 2));
        Assert.Equal(3, t.Stat("/p").Cversion);
        t.Delete("/p/s0000000002");
        Assert.Equal(4, t.Stat("/p").Cversion);
        Assert.Equal("Create 0 /p/s0000000003", t.Create("/p/s", flags: 2));
        t.Create("/p/plain"); // row 40
        Assert.Equal("Create 0 /p/s0000000005", t.Create("/p/s", flags: 2));
        Assert.Equal("Create 0 /p/0000000006", t.Create("/p/", flags: 2)); // row 41
        foreach (int flags in new[] { 5, 6, 7, -1, 99 })
            Assert.Equal("Create -8", t.Create("/f", flags)); // row 43
        Assert.Equal("Create -108", t.Create("/e/x")); // row 44
        Assert.Equal(
            "Failed[Create 0; Create -108]",
            t.Multi(new NaiveOp(TreeOp.Create, "/e2") { Flags = 1 }, new NaiveOp(TreeOp.Create, "/e2/x"))
        );
        foreach (int flags in new[] { 0, 1, 4 }) // row 45
        {
            t.Create($"/k{flags}", flags, TreeOp.CreateContainer);
            Assert.Equal(0, t.Stat($"/k{flags}").EphemeralOwner);
        }
        t.Create("/k4/x");
        t.Delete("/k4/x");
        t.Create("/plain4", flags: 4); // row 46
        t.Create("/plain4/x");
        t.Delete("/plain4/x");
        var due = new List<byte[]>();
        t.Tree.CollectSweep(TreeDriver.ExpiredAt(long.MaxValue / 2), 10, due);
        Assert.Single(due); // only /k4, a used container; /plain4 is an ordinary node, and the others never had a child
        t.Do(due[0], session: 0);
        Assert.Equal("2(/k4) 4(/)", t.Events());
    }

    [Fact]
    public void The_sequence_counter_stops_at_its_maximum()
    {
        var t = new TreeDriver(); // row 42, without the overlap that shows -2147483648
        t.Create("/p");
        var w = new ByteWriter();
        w.Byte((byte)TreeOp.Create);
        w.Sized("/p/x"u8);
        w.Int32(0);
        var acl = new ByteWriter();
        TreeRequests.Acls(acl, 1);
        TreeRequests.Acl(acl, 31, "world"u8, "anyone"u8);
        w.Sized(acl.Written);
        w.Int64(0);
        w.Int32(int.MaxValue - 1);
        t.Tree.Apply(new ApplyContext(50, 50, 1000, 0, false), w.Written, t.Log, new ByteWriter());
        Assert.Equal("Create 0 /p/s2147483646", t.Create("/p/s", flags: 2));
        Assert.Equal("Create 0 /p/s2147483647", t.Create("/p/s", flags: 2));
        Assert.Equal("Create -110", t.Create("/p/s", flags: 2));
        Assert.Equal("Create 0 /p/q2147483647", t.Create("/p/q", flags: 2));
        Assert.Equal("Create 0 /p/plain", t.Create("/p/plain"));
    }

    [Fact]
    public void TTL_nodes_behave_as_in_ZooKeeper()
    {
        var t = new TreeDriver();
        foreach (long ttl in new[] { 0L, -1, 1L << 40 })
            Assert.Equal("CreateTtl -8", t.Create("/t", 5, TreeOp.CreateTtl, ttl)); // row 47
        Assert.StartsWith("CreateTtl 0 /t ", t.Create("/t", 5, TreeOp.CreateTtl, (1L << 40) - 1));
        foreach (long ttl in new[] { -1L, 5 })
            Assert.Equal("CreateTtl -8", t.Create("/poison", 0, TreeOp.CreateTtl, ttl)); // row 48
        Assert.StartsWith("CreateTtl 0 /s0000000001 ", t.Create("/s", 6, TreeOp.CreateTtl, 5)); // row 49
        Assert.Equal(0, t.Stat("/s0000000001").EphemeralOwner);
        Assert.Equal("CreateTtl -6", new TreeDriver(new TreeOptions { ExtendedTypes = false }).Create("/t", 5, TreeOp.CreateTtl, 5)); // row 50
        Assert.Equal("Create 0 /t/x", t.Create("/t/x")); // row 51
        t.Create("/k", 4, TreeOp.CreateContainer);
        Assert.Equal("Create 0 /k/e", t.Create("/k/e", flags: 1));

        t.Delete("/s0000000001");
        t.Create("/due", 5, TreeOp.CreateTtl, 500); // rows 52, 53: /t has a child, /k too
        t.Time += 400;
        t.Set("/due");
        var due = new List<byte[]>();
        t.Tree.CollectSweep(TreeDriver.ExpiredAt(t.Time + 500), 10, due);
        Assert.Empty(due);
        t.Tree.CollectSweep(TreeDriver.ExpiredAt(t.Time + 501), 10, due);
        Assert.Single(due);
        t.Time += 501;
        Assert.Equal("DeleteContainer -8", t.Do(due[0]));
        Assert.Equal("DeleteContainer 0", t.Do(due[0], session: 0));
        Assert.Equal("2(/due) 4(/)", t.Events());
    }

    [Fact]
    public void An_ordered_sweep_spares_a_node_that_was_renewed_whatever_the_clocks_show()
    {
        var t = new TreeDriver();
        t.Create("/due", 5, TreeOp.CreateTtl, 500);
        var due = new List<byte[]>();
        t.Tree.CollectSweep(static (_, _, _) => true, 10, due);
        t.SweptZxid = t.Zxid;
        t.Set("/due");
        t.Time += 1_000_000;
        Assert.NotEqual("DeleteContainer 0", t.Do(due[0], session: 0));
        (t.SweptZxid, t.Time) = (t.Zxid, 0);
        Assert.Equal("DeleteContainer 0", t.Do(due[0], session: 0));
    }

    [Fact]
    public void A_late_sweep_deletes_no_newer_node()
    {
        var t = new TreeDriver();
        t.Create("/k", 4, TreeOp.CreateContainer);
        t.Create("/k/x");
        t.Delete("/k/x");
        var due = new List<byte[]>();
        t.Tree.CollectSweep(TreeDriver.ExpiredAt(t.Time), 10, due);
        t.Delete("/k");
        t.Create("/k");
        Assert.Equal("DeleteContainer -103", t.Do(due[0], session: 0)); // row 55; in addition, an ordinary node is never swept
        t.Create("/k/y");
        Assert.Equal("DeleteContainer -111", t.Do(due[0], session: 0));
        t.Delete("/k/y");
        t.Delete("/k");
        Assert.Equal("DeleteContainer -101", t.Do(due[0], session: 0));
        var never = new TreeDriver(new TreeOptions { ContainerMaxNeverUsedMillis = 10 });
        never.Create("/k", 4, TreeOp.CreateContainer);
        never.Tree.CollectSweep(TreeDriver.ExpiredAt(never.Time + 10), 10, due = []);
        Assert.Empty(due);
        never.Tree.CollectSweep(TreeDriver.ExpiredAt(never.Time + 11), 10, due);
        Assert.Single(due);
    }

    [Fact]
    public void Versions_and_stats_change_as_in_ZooKeeper()
    {
        var t = new TreeDriver();
        Assert.Equal((-1, 1), (t.Stat("/").Cversion, t.Stat("/").NumChildren)); // row 62
        Assert.Equal((-2, 2), (t.Stat("/zookeeper").Cversion, t.Stat("/zookeeper").NumChildren));
        Assert.Equal(new TreeStat(0, 0, 0, 0, 0, 0, -1, 0, 0, 0, 0), t.Stat("/zookeeper/config")); // row 63
        Assert.False(t.Tree.DataIsNull(t.Node("/zookeeper/config")));
        Assert.Equal(44, t.Tree.DataBytes);

        t.Create("/v");
        Assert.StartsWith("SetData 0", t.Set("/v", 0)); // row 56
        Assert.Equal(1, t.Stat("/v").Version);
        Assert.Equal("SetData -103", t.Set("/v", 0));
        t.Set("/v");
        Assert.Equal(2, t.Stat("/v").Version);
        Assert.Equal("SetData -103", t.Set("/v", -2)); // row 57
        Assert.Equal("SetData -103", t.Set("/v", 7));
        Assert.Equal("SetData -101", t.Set("/missing")); // row 58
        Assert.Equal("Delete -101", t.Delete("/missing"));
        Assert.Equal("Delete -101", t.Delete("/missing/x"));
        var before = t.Stat("/v");
        t.Create("/v/x"); // row 61
        var after = t.Stat("/v");
        Assert.Equal(
            (before.Cversion + 1, t.Zxid, before.Mzxid, before.Version, before.Mtime),
            (after.Cversion, after.Pzxid, after.Mzxid, after.Version, after.Mtime)
        );
        Assert.Equal("Delete -111", t.Delete("/v")); // row 59
        Assert.Equal("Delete -103", t.Delete("/v", 9));
        t.Delete("/v/x");
        Assert.Equal((before.Cversion + 2, t.Zxid), (t.Stat("/v").Cversion, t.Stat("/v").Pzxid));

        before = t.Stat("/v"); // row 60
        Assert.StartsWith("SetAcl 0", t.SetAcl("/v", s_open, 0));
        Assert.Equal(before with { Aversion = 1 }, t.Stat("/v"));
        Assert.Equal("", t.Events());
        Assert.Equal("SetAcl -103", t.SetAcl("/v", s_open, 0));
        t.SetAcl("/v", [new(0, "world", "anyone")]);
        Assert.Equal("SetData -102", t.Set("/v", 99)); // row 64
    }

    [Fact]
    public void Children_and_descendants_are_counted()
    {
        var t = new TreeDriver();
        Assert.Equal(1, t.Tree.SortedChildren(t.Node("/")).Length); // row 65
        t.Create("/p");
        Assert.Equal(0, t.Tree.ChildCount(t.Node("/p"))); // row 66
        t.Create("/p/x");
        Assert.Equal(1, t.Tree.Descendants(t.Node("/p"))); // row 67
        t.Create("/p/x/y");
        t.Create("/p/a");
        Assert.Equal(3, t.Tree.Descendants(t.Node("/p")));
        Assert.Equal(t.Tree.NodeCount - 1, t.Tree.Descendants(t.Node("/")));
    }

    [Fact]
    public void A_multi_is_atomic_and_reports_each_result()
    {
        var t = new TreeDriver();
        t.Create("/v");
        string all = t.Multi(
            new NaiveOp(TreeOp.Create, "/m"),
            new NaiveOp(TreeOp.SetData, "/m") { Version = 0 },
            new NaiveOp(TreeOp.Check, "/m") { Version = 1 },
            new NaiveOp(TreeOp.Create2, "/m/x"),
            new NaiveOp(TreeOp.Delete, "/m/x"),
            new NaiveOp(TreeOp.Create, "/m/s") { Flags = 2 }
        );
        Assert.StartsWith("Multi[Create 0 /m; SetData 0 ", all); // row 69
        Assert.EndsWith("Delete 0; Create 0 /m/s0000000001]", all);
        Assert.Equal("1(/m) 4(/) 3(/m) 1(/m/x) 4(/m) 2(/m/x) 4(/m) 1(/m/s0000000001) 4(/m)", t.Events());
        Assert.Equal((t.Stat("/m").Czxid, t.Stat("/m").Ctime), (t.Stat("/m/s0000000001").Czxid, t.Stat("/m/s0000000001").Ctime)); // row 76
        Assert.Equal(
            "Failed[Create 0; Check -103; Create -2]",
            t.Multi(new NaiveOp(TreeOp.Create, "/q"), new NaiveOp(TreeOp.Check, "/v") { Version = 5 }, new NaiveOp(TreeOp.Create, "/r"))
        ); // row 70
        Assert.Equal((0, 0, ""), (t.Node("/q"), t.Node("/r"), t.Events()));
        Assert.Equal("Failed[Delete -101]", t.Multi(new NaiveOp(TreeOp.Delete, "/nope"))); // row 71
        Assert.Equal("Failed[Create -110]", t.Multi(new NaiveOp(TreeOp.Create, "/v")));
        string twice = t.Multi(new NaiveOp(TreeOp.SetData, "/v"), new NaiveOp(TreeOp.SetData, "/v")); // row 72
        Assert.Contains(",1,0,0,0,0,0,", twice, StringComparison.Ordinal);
        Assert.Contains(",2,0,0,0,0,0,", twice, StringComparison.Ordinal);
        Assert.Equal("Multi[]", t.Multi()); // row 73
        Assert.Equal("Multi -5", t.Multi(new NaiveOp(TreeOp.Create, "/z"), new NaiveOp(TreeOp.SetAcl, "/v"))); // row 74
        Assert.Equal("Multi -5", t.Multi(new NaiveOp(TreeOp.Create, "/z"), new NaiveOp(TreeOp.Create, "/y") { Flags = 7 })); // row 75
        Assert.Equal(
            "Failed[Create 0; Create -8]",
            t.Multi(new NaiveOp(TreeOp.Create, "/z"), new NaiveOp(TreeOp.Create, "/y") { Flags = 5 })
        );
        Assert.Equal("Check -5", t.Do(new NaiveOp(TreeOp.Check, "/v"))); // row 22
    }

    [Fact]
    public void Events_have_the_same_order_as_in_ZooKeeper()
    {
        var t = new TreeDriver();
        t.Create("/a");
        Assert.Equal("1(/a) 4(/)", t.Events()); // row 83
        t.Set("/a");
        Assert.Equal("3(/a)", t.Events()); // row 81
        t.Create("/a/b", flags: 1);
        Assert.Equal("1(/a/b) 4(/a)", t.Events());
        t.Create("/e", flags: 1);
        t.End();
        Assert.Equal("2(/a/b) 4(/a) 2(/e) 4(/)", t.Events()); // row 125
        t.Delete("/a");
        Assert.Equal("2(/a) 4(/)", t.Events()); // row 84
        t.Delete("/a");
        Assert.Equal("", t.Events());
    }

    [Fact]
    public void Ephemeral_nodes_belong_to_their_session()
    {
        var t = new TreeDriver();
        t.Create("/a", flags: 1);
        t.Do(new NaiveOp(TreeOp.Create, "/b") { Flags = 1 }, session: 77);
        Assert.Equal((2L, 2), (t.Tree.EphemeralCount, t.Tree.EphemeralSessions));
        int first = t.Tree.FirstEphemeral(TreeDriver.Session);
        Assert.Equal((t.Node("/a"), 0), (first, t.Tree.NextEphemeral(first)));
        Assert.Equal(0, t.Tree.FirstEphemeral(5));
        t.End();
        Assert.Equal((0, 1L, 1), (t.Node("/a"), t.Tree.EphemeralCount, t.Tree.EphemeralSessions));
        Assert.Equal("Create -8", t.Do(new NaiveOp(TreeOp.Create, "/ownerless") { Flags = 1 }, session: 0));
    }

    [Fact]
    public void Versions_skip_minus_one_when_they_wrap()
    {
        var t = new TreeDriver();
        t.Create("/v");
        var w = new ByteWriter();
        w.Byte((byte)TreeOp.SetData);
        w.Sized("/v"u8);
        w.Int32(0);
        w.Int32(-2);
        t.Tree.Apply(new ApplyContext(50, 50, 1000, 0, false), w.Written, t.Log, new ByteWriter());
        t.Set("/v");
        Assert.Equal(0, t.Stat("/v").Version);
    }
}
