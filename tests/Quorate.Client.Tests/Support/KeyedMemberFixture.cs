namespace Quorate.Client.Tests.Support;

/// <summary>Runs one member in memory for the tests of a class. Its group "keyed" has two partitions.</summary>
public sealed class KeyedMemberFixture : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = EmbeddedCluster.Create(1, static o =>
        (o.Storage, o.Groups) = ("memory", "keyed=2:partition-by=key")
    );

    public string Address => _cluster[1].ZooKeeper;

    public async Task InitializeAsync()
    {
        await _cluster.StartAllAsync();
        await using var client = _cluster.Connect();
        await Wait.UntilAsync(async () => await ((ConnectedGroups)client.Groups).GetAsync("keyed", default) is not null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();
}
