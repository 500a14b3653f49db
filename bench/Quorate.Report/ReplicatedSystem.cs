using System.Text.Json.Nodes;

namespace Quorate.Report;

/// <summary>A system of three servers with a leader, as the sections on latency use it.</summary>
/// <param name="Name">The system's name.</param>
/// <param name="WarmUpSeconds">How long it needs to be under load until its code is compiled.</param>
/// <param name="StartAsync">Starts a cluster.</param>
/// <param name="Open">Creates a client of one server.</param>
/// <param name="LeaderAsync">Finds the leader.</param>
internal sealed record ReplicatedSystem(
    string Name,
    int WarmUpSeconds,
    Func<Run, Task<Cluster>> StartAsync,
    Func<Address, IValueStore> Open,
    Func<Cluster, CancellationToken, Task<Leader>> LeaderAsync
)
{
    /// <summary>Gets the systems that are installed.</summary>
    public static ReplicatedSystem[] All =>
        [
            new("Quorate", 30, static run => Systems.QuorateAsync(run), OpenQuorate, ZooKeeperLeaderAsync),
            new("ZooKeeper", 60, StartZooKeeperAsync, static server => new ZooKeeperStore(server), ZooKeeperLeaderAsync),
            .. Machine.Etcd is null
                ? []
                : new ReplicatedSystem[] { new("etcd", 10, static run => Systems.EtcdAsync(run), OpenEtcd, EtcdLeaderAsync) },
        ];

    private static QuorateStore OpenQuorate(Address server) => new($"{server}", clients: 1);

    private static EtcdStore OpenEtcd(Address server) => new($"http://{server}", clients: 1);

    private static Task<Cluster> StartZooKeeperAsync(Run run) => Systems.ZooKeeperAsync(run, ZooKeeperStore.PrepareAsync);

    /// <summary>Finds the leader through the ZooKeeper protocol. The upper half of a zxid counts the elections.</summary>
    private static async Task<Leader> ZooKeeperLeaderAsync(Cluster cluster, CancellationToken cancelled)
    {
        int index = await Failover.WaitUntilAllServeAsync(cluster.Servers, 0, cancelled);
        using var connection = BenchConnection.Open(cluster.Client(index));
        return new(index, connection.Create($"/term-{Guid.NewGuid():N}", []).Zxid >> 32);
    }

    private static async Task<Leader> EtcdLeaderAsync(Cluster cluster, CancellationToken cancelled)
    {
        using var http = new HttpClient();
        for (int index = 0; ; index = (index + 1) % cluster.Servers.Count)
        {
            using var empty = new StringContent("{}");
            using var response = await http.PostAsync(new Uri($"http://{cluster.Client(index)}/v3/maintenance/status"), empty, cancelled);
            var status = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancelled))!;
            if ((string?)status["leader"] == (string?)status["header"]!["member_id"])
                return new(index, long.Parse((string)status["raftTerm"]!, System.Globalization.CultureInfo.InvariantCulture));
        }
    }
}

/// <summary>The index of the leading server, and a number that grows with each election.</summary>
internal readonly record struct Leader(int Index, long Term);
