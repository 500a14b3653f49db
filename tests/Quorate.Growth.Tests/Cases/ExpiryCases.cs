using Quorate.Runtime.Sessions;
using Quorate.ZooKeeper;
using static Quorate.Growth.Tests.Cases.Nodes;
using static Quorate.Growth.Tests.Harness.Trial;

namespace Quorate.Growth.Tests.Cases;

/// <summary>The cases in which many sessions, nodes or entries end at the same time.</summary>
internal static class ExpiryCases
{
    private const long TtlMillis = 1_500;

    public static IEnumerable<GrowthCase> All =>
        [
            new("sessions expire", "sessions x ephemerals", ExpireEphemerals)
            {
                Size = 32,
                Members = 3,
                StepRows = static n => n,
            },
            new("sessions expire", "sessions x locks", ExpireLocks)
            {
                Size = 25,
                Members = 3,
                StepRows = static n => n,
            },
            new("sessions expire", "sessions x waiters of one lock", ExpireWaiters) { Members = 3 },
            new("session closes", "ephemerals created by multis", CloseWithEphemerals) { Size = 8_000 },
            new("session closes", "owned entries", CloseWithEntries) { Size = 4_000 },
            new("sweep", "nodes with a time to live", SweepExpired) { Size = 1_000 },
            new("sweep", "empty containers", SweepContainers) { Size = 1_000 },
            new("entries expire", "entries with a time to live", ExpireEntries) { Size = 2_000, StepRows = static _ => 1_000 },
        ];

    /// <summary>Kills the member of all short sessions. The new leader gives them the same deadline.</summary>
    private static void LoseSessions(Trial t)
    {
        t.Cluster.FailOver();
        t.Cluster.Until(() => t.Cluster.Leader.Member.Sessions.Table.Sessions.All(IsLong));
        t.Cluster.Run(millis: 2_000); // without a leader, locks are released with the heartbeats

        static bool IsLong(Session session) => session.TimeoutMillis >= WireClient.LongTimeoutMillis;
    }

    private static void ExpireEphemerals(Trial t)
    {
        CreateParent(t);
        var owners = t.ZooKeeperClients(t.N, WireClient.ShortTimeoutMillis);
        for (int owner = 0; owner < t.N; owner++)
            CreateAll(owners[owner], t.Each(i => Child(owner * t.N + i)), Ephemeral);
        t.Measure(t.N + t.N * t.N, () => LoseSessions(t));
        Assert.Equal(0, CountOf(t.ZooKeeperClients(1)[0].Request(OpCode.GetAllChildrenNumber, Parent)));
    }

    private static void ExpireLocks(Trial t)
    {
        var holders = t.TypedClients(t.N, WireClient.ShortTimeoutMillis);
        t.Prepare(t.N * t.N, i => Data.Join(holders[i / t.N], PrimitiveKind.Lock, Key(i)));
        t.Measure(t.N + t.N * t.N, () => LoseSessions(t));
        AssertNoLocks(t);
    }

    private static void ExpireWaiters(Trial t)
    {
        var waiters = t.TypedClients(t.N, WireClient.ShortTimeoutMillis);
        t.Prepare(i => Data.Join(waiters[i], PrimitiveKind.Lock, t.Name));
        t.Measure(2 * t.N, () => LoseSessions(t));
        AssertNoLocks(t);
    }

    private static void AssertNoLocks(Trial t)
    {
        var page = t.TypedClients(1)[0]
            .Ask(PrimitiveKind.Inventory, InventoryQuery.Name, InventoryOperation.List, PrimitiveKind.Lock, "", "", 1);
        Assert.Equal(0, page.Reader.Int32());
    }

    private static void CloseWithEphemerals(Trial t)
    {
        CreateChildren(t, Ephemeral);
        t.Measure(t.N, () => t.ZooKeeper.Request(OpCode.CloseSession));
        Assert.Equal(0, CountOf(t.ZooKeeperClients(1)[0].Request(OpCode.GetAllChildrenNumber, Parent)));
    }

    private static void WriteAll(Trial t, TypedClient client, long ttlMillis, bool isOwned)
    {
        foreach (var batch in t.Each(i => Data.Change(DataAction.Set, Key(i), Data.Value, ttlMillis, isOwned)).Chunk(1_000))
            client.Command(t.Kind, t.Name, DataOperation.Change, Data.NoFence, batch.ToList()).Wait();
    }

    private static void CloseWithEntries(Trial t)
    {
        var owner = t.TypedClients(1)[0];
        WriteAll(t, owner, ttlMillis: 0, isOwned: true);
        t.Measure(t.N, owner.Bye);
        Assert.Equal(0, Data.Count(t));
    }

    private static void ExpireEntries(Trial t)
    {
        WriteAll(t, t.Client, TtlMillis, isOwned: false);
        t.Client.Follow(t.Kind, t.Name).Wait();
        t.Measure(2 * t.N, () => t.AwaitEvents(t.N, t.Client));
    }

    private static void SweepExpired(Trial t)
    {
        CreateParent(t);
        t.Prepare(i => t.ZooKeeper.Request(OpCode.CreateTtl, Node(Child(i), WithTtl), TtlMillis));
        MeasureSweep(t);
    }

    private static void SweepContainers(Trial t)
    {
        CreateChildren(t, Container);
        CreateAll(t.ZooKeeper, t.Each(static i => Child(i) + "/c"));
        t.ZooKeeper.Multi(OpCode.Multi, OpCode.Delete, t.Each(static i => new object[] { Child(i) + "/c", AnyVersion }));
        MeasureSweep(t);
    }

    private static void MeasureSweep(Trial t)
    {
        t.ZooKeeper.Request(OpCode.AddWatch, Parent, RecursiveWatch).Wait();
        t.Cluster.Settle();
        Assert.Equal(0, t.ZooKeeper.Events);
        t.Measure(2 * t.N, () => t.AwaitEvents(t.N, t.ZooKeeper));
    }
}
