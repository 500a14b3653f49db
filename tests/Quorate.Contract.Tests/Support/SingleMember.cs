namespace Quorate.Contract.Tests.Support;

/// <summary>A cluster of one member with the groups of <see cref="SharedCluster"/>. It has no leader change to end a connection.</summary>
public sealed class SingleMember : IAsyncLifetime
{
    /// <summary>Gets the member. Its budget for clients is so large that the fixed limits come first on every machine.</summary>
    internal ProcessCluster Cluster { get; } =
        ContractCluster.Start(1, "electionTimeoutMs=500", "minSessionTimeout=4s", "clientMemoryBudget=2000MiB");

    public Task InitializeAsync() => SharedCluster.CreateGroupsAsync(Cluster);

    public Task DisposeAsync()
    {
        Cluster.Dispose();
        return Task.CompletedTask;
    }
}
