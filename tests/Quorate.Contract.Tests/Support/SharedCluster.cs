namespace Quorate.Contract.Tests.Support;

/// <summary>Three members with a partitioned group and a gossip group, shared by the tests that do no harm to them.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    /// <summary>The name of the xUnit collection.</summary>
    public const string Name = "shared cluster";

    /// <summary>A group of <see cref="Partitions"/> partitions.</summary>
    public const string Group = "orders";

    /// <summary>A group of <see cref="Partitions"/> partitions that is partitioned by key.</summary>
    public const string KeyedGroup = "spread";

    public const int Partitions = 4;
    public const string GossipGroup = "presence";

    /// <summary>Gets the members. Their election timeout is so long that a stall of two seconds disconnects no client.</summary>
    internal ProcessCluster Cluster { get; } = ContractCluster.Start(3, "electionTimeoutMs=3000", "minSessionTimeout=24s");

    public async Task InitializeAsync()
    {
        await CreateGroupsAsync(Cluster);
        await using var client = Cluster.Connect();
        var byKey = new QuorateGroupOptions { Partitions = Partitions, PartitionBy = QuoratePartitionBy.Key };
        await client.Groups.CreateAsync(KeyedGroup, byKey);
    }

    internal static async Task CreateGroupsAsync(ProcessCluster cluster)
    {
        await using var client = cluster.Connect();
        using var timeout = new CancellationTokenSource(2 * Wait.Timeout);
        await client.Groups.CreateAsync(Group, new QuorateGroupOptions { Partitions = Partitions }, timeout.Token);
        await client.Groups.CreateAsync(GossipGroup, new QuorateGroupOptions { Protocol = "gossip" }, timeout.Token);
        foreach (var member in cluster.Members)
        {
            await using var local = cluster.Connect(options => options.ConnectionString = member.Address);
            var flag = local.GetGossip(GossipGroup).GetFlag("probe"); // a member that lags does not know the group yet
            await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => flag.SeeAsync(timeout.Token)) is null);
        }
    }

    public Task DisposeAsync()
    {
        Cluster.Dispose();
        return Task.CompletedTask;
    }
}

[CollectionDefinition(SharedCluster.Name)]
public sealed class SharedClusterDefinition : ICollectionFixture<SharedCluster>;
