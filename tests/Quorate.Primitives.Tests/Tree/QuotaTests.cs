using System.Globalization;
using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Tests quotas as in ZooKeeper 3.9.5: /zookeeper/quota/PATH/zookeeper_limits and zookeeper_stats.</summary>
public sealed class QuotaTests
{
    private static string Usage(TreeDriver t, string path) =>
        Encoding.UTF8.GetString(t.Tree.Data(t.Node("/zookeeper/quota" + path + "/zookeeper_stats")));

    /// <summary>Prepares a request without applying it. Returns the error code, or "ok".</summary>
    private static string Prepare(TreeDriver t, long sequence, NaiveOp op, ByteWriter into, (string, string)[]? ids = null)
    {
        t.Tree.Prepare(new PrepareContext(sequence, TreeDriver.Session, t.Time, 1 << 22), TreeText.Encode(op, ids ?? t.Ids), into);
        return into.Written[0] == 0 ? BitConverter.ToInt32(into.Written[2..]).ToString(CultureInfo.InvariantCulture) : "ok";
    }

    /// <summary>Creates a quota's nodes in the same order as zkCli's setquota.</summary>
    private static void SetQuota(TreeDriver t, string path, string limits)
    {
        string home = "/zookeeper/quota";
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
            t.Create(home += "/" + name);
        t.Create(home + "/zookeeper_limits", data: limits);
        t.Create(home + "/zookeeper_stats", data: "count=0,bytes=0");
    }

    [Fact]
    public void The_usage_of_a_quota_is_correct_from_the_first_read_on()
    {
        var t = new TreeDriver();
        t.Create("/q", data: "12");
        t.Create("/q/old", data: "345");
        t.Create("/quite", data: "another");
        SetQuota(t, "/q", "count=2,bytes=-1");
        Assert.Equal("count=2,bytes=5", Usage(t, "/q"));
        t.Create("/q/old/deep", data: "6");
        t.Create("/q/gone", data: "7890");
        t.Set("/q/old", data: null);
        t.Delete("/q/gone");
        t.Create("/q/session", 1, data: "x");
        Assert.Equal("count=4,bytes=4", Usage(t, "/q"));
        t.End();
        Assert.Equal("count=3,bytes=3", Usage(t, "/q"));
        foreach (var path in new[] { "/q/old/deep", "/q/old", "/q" })
            t.Delete(path);
        Assert.Equal("count=0,bytes=0", Usage(t, "/q"));
        t.Create("/q", data: "again");
        Assert.Equal("count=1,bytes=5", Usage(t, "/q"));
    }

    [Fact]
    public void The_Stat_of_the_usage_node_changes_only_in_its_data_length()
    {
        var t = new TreeDriver();
        t.Create("/q");
        SetQuota(t, "/q", "count=-1,bytes=-1");
        var before = t.Stat("/zookeeper/quota/q/zookeeper_stats");
        t.Create("/q/c", data: new string('x', 100));
        Assert.Equal(before with { DataLength = "count=2,bytes=100".Length }, t.Stat("/zookeeper/quota/q/zookeeper_stats"));
        Assert.DoesNotContain("stats", t.Events(), StringComparison.Ordinal);
    }

    [Fact]
    public void Usage_is_not_part_of_the_state_and_is_recomputed_after_a_restore()
    {
        var t = new TreeDriver();
        t.Create("/q");
        SetQuota(t, "/q", "count=2,bytes=-1");
        var twin = new TreeDriver();
        twin.Create("/q");
        SetQuota(twin, "/q", "count=2,bytes=-1");
        t.Create("/q/c", data: "abc");
        _ = Usage(t, "/q");
        twin.Create("/q/c", data: "abc");
        Assert.Equal(twin.Tree.Digest, t.Tree.Digest);
        var restored = new DataTree();
        TreeText.Copy(t.Tree, restored);
        Assert.Equal(t.Tree.Digest, restored.Digest);
        Assert.Equal("count=2,bytes=3", Encoding.UTF8.GetString(restored.Data(restored.Find("/zookeeper/quota/q/zookeeper_stats"u8))));
    }

    [Fact]
    public void The_root_can_have_a_quota_and_nested_quotas_each_count_a_node()
    {
        var t = new TreeDriver();
        t.Create("/a", data: "1");
        t.Create("/a/b", data: "2");
        SetQuota(t, "/a", "");
        SetQuota(t, "/a/b", "");
        SetQuota(t, "", "");
        t.Create("/a/b/c", data: "3");
        Assert.Equal(("count=3,bytes=3", "count=2,bytes=2"), (Usage(t, "/a"), Usage(t, "/a/b")));
        Assert.StartsWith($"count={t.Tree.NodeCount},", Usage(t, ""), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("count=3,bytes=-1=;byteHardLimit=-1;countHardLimit=2", "/q/c", "x", false)]
    [InlineData("count=1,bytes=-1=;byteHardLimit=-1;countHardLimit=3", "/q/c", "x", true)]
    [InlineData("count=1,bytes=1", "/q/c", "xxxx", true)]
    [InlineData("count=-1,bytes=-1=;byteHardLimit=5", "/q/c", "xxx", true)]
    [InlineData("count=-1,bytes=-1=;byteHardLimit=5", "/q/c", "xxxx", false)]
    [InlineData("no limits at all", "/q/c", "xxxx", true)]
    public void Only_hard_limits_refuse_and_only_where_they_are_enforced(string limits, string path, string data, bool fits)
    {
        foreach (bool enforce in new[] { false, true })
        {
            var t = new TreeDriver(new TreeOptions { EnforceQuota = enforce });
            t.Create("/q", data: "1");
            t.Create("/q/old", data: "2");
            SetQuota(t, "/q", limits);
            Assert.Equal(fits || !enforce ? "Create 0 " + path : "Create -125", t.Create(path, data: data));
        }
    }

    private sealed class Warnings : List<string>, IEventLog
    {
        public void Log(LogEvent kind, Severity level, string text) => Add(text);
    }

    [Theory]
    [InlineData("count=1", "quota of /q: 2 nodes exceed the soft limit of 1")]
    [InlineData("countHardLimit=1", "quota of /q: a write was refused, because 2 nodes would exceed the hard limit of 1")]
    public void An_exceeded_limit_is_logged_at_once_and_then_once_per_minute(string limits, string warning)
    {
        var warnings = new Warnings();
        var t = new TreeDriver(new TreeOptions { EnforceQuota = true }, warnings);
        t.Create("/q");
        SetQuota(t, "/q", limits);
        t.Create("/q/a");
        t.Time += 59_999;
        t.Create("/q/b");
        Assert.Equal(warning, Assert.Single(warnings));
        t.Time++;
        t.Create("/q/c");
        Assert.Equal(2, warnings.Count);
    }

    /// <summary>
    /// As in PrepRequestProcessor, the order of checks is permission, quota, version. A set that shrinks the data but still exceeds the
    /// limit is refused.
    /// </summary>
    [Fact]
    public void A_set_is_checked_against_the_resulting_size()
    {
        var t = new TreeDriver(new TreeOptions { EnforceQuota = true });
        t.Create("/q", data: "0123456789");
        SetQuota(t, "/q", "count=-1,bytes=-1=;byteHardLimit=5");
        Assert.Equal("SetData -125", t.Set("/q", data: "012345"));
        Assert.Equal("SetData -125", t.Set("/q", version: 7, data: "012345"));
        Assert.Equal("SetData -103", t.Set("/q", version: 7, data: "0123"));
        Assert.StartsWith("SetData 0", t.Set("/q", data: "9876543210"), StringComparison.Ordinal); // an unchanged length is not checked
        Assert.StartsWith("SetData 0", t.Set("/q", data: "01234"), StringComparison.Ordinal);
        t.Set("/zookeeper/quota/q/zookeeper_limits", data: "byteHardLimit=6");
        Assert.StartsWith("SetData 0", t.Set("/q", data: "012345"), StringComparison.Ordinal);
        t.Delete("/zookeeper/quota/q/zookeeper_limits");
        Assert.StartsWith("SetData 0", t.Set("/q", data: "0123456"), StringComparison.Ordinal);
    }

    /// <summary>A leader prepares many requests before the first is applied, and a limit holds for all of them together.</summary>
    [Fact]
    public void A_limit_includes_pending_requests()
    {
        var t = new TreeDriver(new TreeOptions { EnforceQuota = true });
        t.Create("/q");
        SetQuota(t, "/q", "countHardLimit=3");
        var transactions = new List<byte[]>();
        string Ahead(NaiveOp op)
        {
            var w = new ByteWriter();
            string answer = Prepare(t, 100 + transactions.Count, op, w);
            transactions.Add(w.Written.ToArray());
            return answer;
        }
        Assert.Equal("ok", Ahead(new NaiveOp(TreeOp.Create, "/q/a")));
        // This multi fails, so it uses none of the quota.
        Ahead(new NaiveOp(TreeOp.Multi, "") { Subs = [new NaiveOp(TreeOp.Create, "/q/b"), new NaiveOp(TreeOp.Delete, "/none")] });
        Assert.Equal("ok", Ahead(new NaiveOp(TreeOp.Create, "/q/b")));
        Assert.Equal("-125", Ahead(new NaiveOp(TreeOp.Create, "/q/c")));
        Assert.Equal("ok", Ahead(new NaiveOp(TreeOp.Delete, "/q/a")));
        Assert.Equal("ok", Ahead(new NaiveOp(TreeOp.Create, "/q/c")));
        Assert.Equal("-125", Ahead(new NaiveOp(TreeOp.Create, "/q/d")));
        for (int i = 0; i < transactions.Count; i++)
        {
            t.Tree.Apply(new ApplyContext(100 + i, 100 + i, t.Time, TreeDriver.Session, false), transactions[i], t.Log, new ByteWriter());
            t.Tree.ReleasePending(100 + i);
            if (i < transactions.Count - 1)
                Assert.Equal("-125", Refused(t));
        }
        Assert.Equal("count=3,bytes=0", Usage(t, "/q"));
        Assert.Equal("-125", Refused(t));
    }

    private static string Refused(TreeDriver t) => Prepare(t, 1000, new NaiveOp(TreeOp.Create, "/q/more"), new ByteWriter());

    /// <summary>
    /// Prepares many random requests before the first is applied. Usage must match a walk of the tree, and no log position may exceed a
    /// limit that was set from the start.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Usage_and_limits_are_exact_under_random_requests(ulong seed)
    {
        const int Most = 5,
            MostBytes = 60;
        var generator = new RequestGenerator(seed);
        var t = new TreeDriver(new TreeOptions { EnforceQuota = true });
        SetQuota(t, "/a", $"countHardLimit={Most};byteHardLimit={MostBytes}");
        SetQuota(t, "/b", "count=1");
        SetQuota(t, "", "count=1");
        var pending = new Queue<byte[]>();
        long prepared = 100,
            applied = 100;
        int refused = 0;
        for (int step = 0; step < 6000; step++)
        {
            if (pending.Count < 12 && generator.Prng.Below(2) == 0)
            {
                var w = new ByteWriter();
                bool ends = generator.Prng.Below(40) == 0;
                if (ends)
                    t.Tree.PrepareSessionEnd(++prepared, TreeDriver.Session);
                else if (Prepare(t, ++prepared, generator.Next(TreeDriver.Session), w, generator.Ids()) == "-125")
                    refused++;
                pending.Enqueue(w.Written.ToArray());
            }
            else if (pending.Count > 0)
            {
                byte[] transaction = pending.Dequeue();
                var context = new ApplyContext(++applied, applied, t.Time, TreeDriver.Session, false);
                if (transaction.Length == 0)
                    t.Tree.ApplySessionEnd(context, TreeDriver.Session, t.Log);
                else
                    t.Tree.Apply(context, transaction, t.Log, new ByteWriter());
                t.Tree.ReleasePending(applied);
            }
            var (nodes, bytes) = Walk(t, "/a");
            Assert.InRange(nodes, 0, Most);
            Assert.InRange(bytes, 0, MostBytes);
            if (step % 50 != 0)
                continue;
            foreach (var path in new[] { "/a", "/b", "" })
                Assert.Equal($"count={Walk(t, path).Nodes},bytes={Walk(t, path).Bytes}", Usage(t, path));
        }
        Assert.True(refused > 0);
    }

    private static (long Nodes, long Bytes) Walk(TreeDriver t, string path)
    {
        int top = t.Node(path);
        if (top == 0)
            return default;
        // A quota's stats node shows the computed usage, but stores its initial data.
        bool isStats = t.Tree.Name(top).SequenceEqual("zookeeper_stats"u8);
        long nodes = 1,
            bytes = isStats ? "count=0,bytes=0".Length : t.Tree.Data(top).Length;
        for (int child = t.Tree.FirstChild(top); child != 0; child = t.Tree.NextSibling(child))
        {
            var below = Walk(t, path + "/" + Encoding.UTF8.GetString(t.Tree.Name(child)));
            (nodes, bytes) = (nodes + below.Nodes, bytes + below.Bytes);
        }
        return (nodes, bytes);
    }
}
