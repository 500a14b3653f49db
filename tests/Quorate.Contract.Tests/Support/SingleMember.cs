namespace Quorate.Contract.Tests.Support;

/// <summary>A cluster of one member with the groups of <see cref="SharedCluster"/>. It has no leader change to end a connection.</summary>
public sealed class SingleMember : IAsyncLifetime
{
    internal Cluster Cluster { get; } = Cluster.Start(1, "electionTimeoutMs=125", "minSessionTimeout=1s");

    public Task InitializeAsync() => SharedCluster.CreateGroupsAsync(Cluster);

    public Task DisposeAsync()
    {
        Cluster.Dispose();
        return Task.CompletedTask;
    }
}
