using Quorate.Primitives.Convergent;
using Quorate.Typed.Gossip;
using static Quorate.Growth.Tests.Harness.GrowthCase;
using static Quorate.Growth.Tests.Harness.Trial;
using static Quorate.Wire.PrimitiveKind;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases of gossip groups.</summary>
internal static class GossipCases
{
    private const string Group = "g";

    public static IEnumerable<GrowthCase> All =>
        [
            Of("gossip read", "entries x requests", Filled(static (c, i) => c.Request(GossipFrame.Read, Map, "p", Key(i)))),
            Of("gossip list", "entries x pages", Filled(static (c, i) => c.Request(GossipFrame.List, Map, "p", Key(i), 1))),
            Of("gossip write", "entries x requests", Filled(static (c, i) => Write(c, "p", Key(i)))),
            Of("gossip remove", "entries x requests", Filled(static (c, i) => c.Request(GossipFrame.Remove, Map, "p", Key(i), false, 0))),
            Of("gossip add", "counters x requests", Filled(static (c, i) => c.Request(GossipFrame.Add, Counter, Key(i), "", 1L))),
            Of("gossip inventory", "primitives x pages", ListPrimitives),
            Of("gossip watch", "watchers x changes", WatchOneMap, rowsPerN: 1) with
            {
                Size = 50,
            },
            Of("gossip watch", "watches x changes of other maps", WatchManyMaps),
            new("gossip watchers disconnect", "clients x watches", Disconnect),
            Replicas("gossip member returns", "entries of one group", static t => Return(t, groups: 1, entries: 20 * t.N)),
            Replicas("gossip member returns", "groups x entries", static t => Return(t, groups: t.N / 20, entries: t.N)),
            Replicas("gossip removals", "entries x their size", RemoveLarge),
            Replicas("gossip writes", "small writes x the size of a concurrent value", RaceLargeValue) with
            {
                StepRows = static _ => 8_000,
            },
        ];

    /// <summary>A step merges one page.</summary>
    private static GrowthCase Replicas(string subject, string sizes, Action<Trial> run) =>
        new(subject, sizes, run) { Members = 3, StepRows = static _ => 1_500 };

    private static void Return(Trial t, int groups, int entries)
    {
        var stopped = t.Cluster.Follower;
        t.Prepare(groups, i => AdministrationCases.CreateGossipGroup(t, Key(i)));
        t.Cluster.Settle();
        stopped.Kill();
        foreach (var client in t.Prepare(groups, i => new GossipClient(t.Cluster, t.Cluster.Leader, Key(i))))
            t.Prepare(entries, i => Write(client, "p", Key(i)));
        t.Measure(groups * entries, () =>
        {
            t.Cluster.Start(stopped);
            AwaitEntries(t, stopped, Times(groups, Key), entries);
        });
    }

    private static void RemoveLarge(Trial t)
    {
        var client = Connect(t, 1)[0];
        for (int i = 0; i < t.N; i++)
            client.Request(GossipFrame.Write, Map, "p", Key(i), new byte[32 * t.N], false, 0).Wait();
        AwaitEntries(t, t.Cluster.Follower, [Group], t.N);
        t.Measure(t.N * t.N, () =>
        {
            t.Each(i => client.Request(GossipFrame.Remove, Map, "p", Key(i), false, 0));
            AwaitEntries(t, t.Cluster.Follower, [Group], 0);
        });
    }

    private static void RaceLargeValue(Trial t)
    {
        var small = Connect(t, 1)[0];
        var large = t.Prepare(1, _ => new GossipClient(t.Cluster, t.Cluster.Follower, Group))[0];
        t.Measure(t.N, () =>
        {
            large.Request(GossipFrame.Write, Map, "p", "k", new byte[1_000 * t.N], false, 0);
            t.Each(_ => Write(small, "p", "k"));
            t.Cluster.AwaitResponses();
            t.Cluster.Until(() => t.Cluster.Members.Select(static m => StateOf(m, Group)!.Tree.Sum).Distinct().Count() == 1);
        });
    }

    private static ConvergentState? StateOf(GrowthMember member, string group) =>
        (member.Member.Groups?.Gossip as GossipGroups)?.Find(group)?.State;

    private static void AwaitEntries(Trial t, GrowthMember member, List<string> groups, int entries) =>
        t.Cluster.Until(() => groups.TrueForAll(g => StateOf(member, g)?.Count == entries));

    private static List<GossipClient> Connect(Trial t, int count)
    {
        AdministrationCases.CreateGossipGroup(t, Group).Wait();
        t.Cluster.Settle();
        return t.Prepare(count, _ => new GossipClient(t.Cluster, t.Cluster.Leader, Group));
    }

    private static Call Write(GossipClient client, string name, string key) =>
        client.Request(GossipFrame.Write, Map, name, key, Data.Value, false, 0);

    private static Call Watch(GossipClient client, string name, long position) =>
        client.Request(GossipFrame.Watch, Map, name, "", position, 60_000);

    private static Action<Trial> Filled(Func<GossipClient, int, Call> request) =>
        t =>
        {
            var client = Connect(t, 1)[0];
            t.Prepare(i => Write(client, "p", Key(i)));
            t.MeasureEach(i => request(client, i));
        };

    private static void ListPrimitives(Trial t)
    {
        var client = Connect(t, 1)[0];
        t.Prepare(i => Write(client, Key(i), "k"));
        t.MeasureEach(i => client.Request(GossipFrame.Inventory, Inventory, InventoryQuery.Name, "", Map, Key(i), "", 1));
    }

    private static void WatchUntil(GossipClient client, string name, long position, int changes) =>
        Watch(client, name, position)
            .Then(answer =>
            {
                var r = answer.Reader;
                var (next, isLost, count) = (r.Int64(), r.Bool(), r.Int32());
                Assert.False(isLost);
                if (count < changes)
                    WatchUntil(client, name, next, changes - count);
            });

    private static void WatchOneMap(Trial t)
    {
        var clients = Connect(t, t.N + 1);
        long position = Watch(clients[^1], "p", 0).Reader.Int64();
        t.Measure(t.N * t.N, () =>
        {
            clients[..^1].ForEach(client => WatchUntil(client, "p", position, t.N));
            t.Cluster.Settle();
            t.Each(i => Write(clients[^1], "p", Key(i)));
        });
    }

    private static void WatchManyMaps(Trial t)
    {
        var clients = Connect(t, 2);
        long position = Watch(clients[0], "p", 0).Reader.Int64();
        t.Measure(3 * t.N, () =>
        {
            for (int i = 0; i < t.N; i++)
                WatchUntil(clients[0], Key(i), position, 1);
            t.Cluster.Settle();
            t.Each(i => Write(clients[1], Key(i), "k").Wait());
        });
    }

    private static void Disconnect(Trial t)
    {
        var clients = Connect(t, t.N + 1);
        long position = Watch(clients[^1], "p", 0).Reader.Int64();
        clients.ForEach(client => Watch(client, "p", position));
        t.Measure(2 * t.N, () =>
        {
            clients[..^1].ForEach(static client => client.Drop());
            t.Cluster.Settle();
            Write(clients[^1], "p", "k");
        });
    }
}
