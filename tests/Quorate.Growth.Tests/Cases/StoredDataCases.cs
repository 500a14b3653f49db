using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases in which a small request or a snapshot meets much stored data.</summary>
internal static class StoredDataCases
{
    /// <summary>The stored bytes that count as one item.</summary>
    private const int ItemBytes = 128;

    /// <summary>The rows that cost as much as one slice of a snapshot, or one response of a backup.</summary>
    private const int SliceRows = 500;

    private const string QuotaRoot = "/zookeeper/quota";

    public static IEnumerable<GrowthCase> All =>
        [
            Values("removed keys", static t => ChangeRows(t, static key => Data.Change(DataAction.Remove, key, []))),
            Values("replaced keys", static t => ChangeRows(t, Data.Set)),
            Values("keys that get a time to live", static t =>
                ChangeRows(t, static key => Data.Change(DataAction.Expire, key, [], 60_000))
            ),
            Values("renewals of one key", RenewOneKey),
            Values("deletes of a multi", static t => ChangeNodes(t, OpCode.Delete, static path => [path, AnyVersion])),
            Values("writes of a multi", static t => ChangeNodes(t, OpCode.SetData, static path => [path, "v", AnyVersion])),
            Quotas("reads of their usage", ReadUsage),
            Quotas("creates of a multi", CreateBelowQuotas),
            Lists("snapshot", static t => MeasureCopy(t, () => Snapshot(t, t.Cluster.Leader))),
            Lists("backup", static t => MeasureCopy(t, new BackupClient(t.Cluster).CopyRoot)),
            Lists("catching up", CatchUp),
        ];

    private static GrowthCase Values(string changes, Action<Trial> run) =>
        new("stored values", changes + " x their size", run) { Size = 100, StepRows = static n => n };

    private static GrowthCase Lists(string subject, Action<Trial> run) =>
        new(subject, "znodes x distinct access lists", run)
        {
            Size = 1_000,
            Members = 3,
            StepRows = static _ => SliceRows,
        };

    private static void CreateLists(Trial t)
    {
        CreateParent(t);
        string hash = new('x', 1_000);
        t.Prepare(i => t.ZooKeeper.Request(OpCode.Create, Node(Child(i), acl: [Entry("digest", $"{Key(i)}:{hash}")])));
    }

    private static void MeasureCopy(Trial t, Action copy)
    {
        CreateLists(t);
        t.Measure(t.N, copy);
    }

    private static void ChangeRows(Trial t, Func<string, object[]> change)
    {
        for (int i = 0; i < t.N; i++)
            Data.Write(t, Data.Change(DataAction.Set, Key(i), new byte[t.N * ItemBytes])).Wait();
        t.Measure(t.N * t.N, () => Data.Write(t, t.Each(i => change(Key(i)))));
    }

    private static void RenewOneKey(Trial t)
    {
        Data.Write(t, Data.Change(DataAction.Set, Key(0), new byte[t.N * ItemBytes])).Wait();
        t.Measure(2 * t.N, () => Data.Write(t, t.Each(static _ => Data.Change(DataAction.Expire, Key(0), [], 60_000))));
    }

    private static void ChangeNodes(Trial t, int op, Func<string, object[]> part)
    {
        CreateParent(t);
        for (int i = 0; i < t.N; i++)
            t.ZooKeeper.Request(OpCode.Create, Child(i), new byte[t.N * ItemBytes], OpenAcl, Persistent).Wait();
        t.Measure(t.N * t.N, () => t.ZooKeeper.Multi(OpCode.Multi, op, t.Each(i => part(Child(i)))));
    }

    /// <summary>A request has up to N paths of N levels.</summary>
    private static GrowthCase Quotas(string requests, Action<Trial> run) =>
        new("quotas", "nested quotas x " + requests, run) { Size = 150, StepRows = static n => n * n / 20 };

    /// <summary>Creates N levels with a quota each, and returns their paths.</summary>
    private static List<string> CreateNestedQuotas(Trial t)
    {
        var levels = t.Each(static i => string.Concat(Enumerable.Repeat("/a", i + 1)));
        CreateAll(t.ZooKeeper, [.. levels, .. Times(10 * t.N, i => $"{levels[^1]}/{Key(i)}")]);
        string[] nodes = ["", "/zookeeper_stats", "/zookeeper_limits"];
        CreateAll(t.ZooKeeper, levels.SelectMany(level => nodes.Select(node => QuotaRoot + level + node)));
        return levels;
    }

    private static void ReadUsage(Trial t)
    {
        var reads = CreateNestedQuotas(t).ConvertAll(static level => new object[] { $"{QuotaRoot}{level}/zookeeper_stats", false });
        t.Measure(t.N * t.N / 8, () => t.ZooKeeper.Multi(OpCode.MultiRead, OpCode.GetData, reads));
    }

    private static void CreateBelowQuotas(Trial t)
    {
        string parent = CreateNestedQuotas(t)[^1];
        t.Measure(t.N * t.N / 8, () => t.ZooKeeper.Multi(OpCode.Multi, OpCode.Create, t.Each(i => Node($"{parent}/new{i}"))));
    }

    private static void Snapshot(Trial t, GrowthMember member)
    {
        var host = member.Member.Host!;
        host.IdleCompactor!.Compact(trailingBytes: 0);
        member.Wake();
        long index = member.Member.Sessions.AppliedIndex;
        t.Cluster.Until(() => host.Store.Snapshots.Newest(0).Snapshot.Index >= index);
    }

    private static void CatchUp(Trial t)
    {
        var stopped = t.Cluster.Follower;
        stopped.Kill();
        CreateLists(t);
        Snapshot(t, t.Cluster.Leader);
        t.Measure(t.N, () => t.Cluster.Start(stopped));
        Assert.NotEqual(0, stopped.Member.Store.Snapshots.Newest(0).Snapshot.Index);
    }
}
