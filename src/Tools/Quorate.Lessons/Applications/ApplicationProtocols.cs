using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Applications;

/// <summary>Lists the runs in which applications use complete members, and creates their participants.</summary>
internal static class ApplicationProtocols
{
    public static IReadOnlyList<ProtocolKind> All { get; } =
    [
        OfSize(1, new("lock", AddLock, AccountStore.Invariant) { Variants = ["fenced", "unfenced"] }),
        OfSize(3, new("partitions", AddPartitions)),
        OfSize(1, new("transactions", AddTransactions) { Variants = ["stock", "seats", "doctors"] }),
    ];

    private static ProtocolKind OfSize(int members, ProtocolKind protocol) =>
        protocol with
        {
            MinMembers = members,
            MaxMembers = members,
            DefaultMembers = members,
        };

    private static void AddLock(Cluster cluster, ScriptHeader header)
    {
        var simulation = new SimulatedCluster(cluster, header);
        LessonMap.Load(simulation, AccountStore.Opening);
        var service = new LockService(simulation);
        var store = new AccountStore(simulation, service, isFenced: header.Variant != "unfenced");
        cluster.Participants.AddRange([
            service,
            new LockClient(simulation, "A", service, store),
            new LockClient(simulation, "B", service, store),
            store,
        ]);
    }

    private static void AddPartitions(Cluster cluster, ScriptHeader header)
    {
        var simulation = new SimulatedCluster(cluster, header);
        var group = new PartitionGroup(simulation);
        cluster.Participants.AddRange([.. group.Replicas, new RoutingClient(simulation, group)]);
    }

    private static void AddTransactions(Cluster cluster, ScriptHeader header)
    {
        var simulation = new SimulatedCluster(cluster, header);
        var database = new Database(simulation, header.Variant);
        cluster.Participants.AddRange([
            database,
            new TransactionClient(simulation, "T1", database),
            new TransactionClient(simulation, "T2", database),
        ]);
    }
}
