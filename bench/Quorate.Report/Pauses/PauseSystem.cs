namespace Quorate.Report.Pauses;

/// <summary>Starts and warms up the systems that the scenarios run on.</summary>
internal static class PauseSystem
{
    public const string QuorateName = "Quorate",
        ZooKeeperName = "ZooKeeper",
        EtcdName = "etcd";

    public static double WarmUpSeconds(Run run, string system) => run.Size(system == QuorateName ? 1 : Of(system).WarmUpSeconds, 0.3);

    public static Task<Cluster> StartAsync(Run run, string system, int? heapMiB) =>
        system switch
        {
            QuorateName => Systems.QuorateAsync(
                run,
                environment: heapMiB is { } size ? [$"DOTNET_GCHeapHardLimit={(long)size << 20:x}"] : []
            ),
            ZooKeeperName => Systems.ZooKeeperAsync(run),
            _ => Systems.EtcdAsync(run, "--max-txn-ops", "5000"),
        };

    public static async Task WarmUpAsync(Run run, Cluster cluster)
    {
        double seconds = WarmUpSeconds(run, cluster.Name);
        if (cluster.Name == ZooKeeperName)
            await Workload.WarmUpAsync(run, cluster, seconds);
        else if (cluster.Name == QuorateName)
        {
            var load = new Workload(LoadMode.Mix);
            load.Prepare(run, cluster);
            await load.MeasureAsync(run, cluster, seconds);
        }
        else
        {
            await using var store = new EtcdStore($"http://{cluster.Client(0)}");
            await new StoreLoad(store, seconds, run.Cancelled).ManyAsync(store.SetAsync);
        }
    }

    public static async Task<int> LeaderAsync(Cluster cluster, CancellationToken cancelled) =>
        (await Of(cluster.Name).LeaderAsync(cluster, cancelled)).Index;

    private static ReplicatedSystem Of(string name) => ReplicatedSystem.All.Single(system => system.Name == name);
}
