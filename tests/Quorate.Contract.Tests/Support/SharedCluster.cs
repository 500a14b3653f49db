namespace Quorate.Contract.Tests.Support;

/// <summary>Three members with a partitioned group and a gossip group, shared by the tests that do no harm to them.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    /// <summary>The name of the xUnit collection.</summary>
    public const string Name = "shared cluster";

    /// <summary>A group of <see cref="Partitions"/> partitions.</summary>
    public const string Group = "orders";
    public const int Partitions = 4;
    public const string GossipGroup = "presence";

    internal Cluster Cluster { get; } = Cluster.Start(3);

    public async Task InitializeAsync()
    {
        await using var client = Cluster.Connect();
        using var timeout = new CancellationTokenSource(2 * Wait.Timeout);
        await client.Groups.CreateAsync(Group, new QuorateGroupOptions { Partitions = Partitions }, timeout.Token);
        await client.Groups.CreateAsync(GossipGroup, new QuorateGroupOptions { Protocol = "gossip" }, timeout.Token);
    }

    public Task DisposeAsync()
    {
        Cluster.Dispose();
        return Task.CompletedTask;
    }
}

[CollectionDefinition(SharedCluster.Name)]
public sealed class SharedClusterDefinition : ICollectionFixture<SharedCluster>;
