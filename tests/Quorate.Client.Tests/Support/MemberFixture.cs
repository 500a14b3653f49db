using Quorate.Hosting;
using Quorate.Shell;

namespace Quorate.Client.Tests.Support;

/// <summary>Runs one member in memory for the tests of a class. Its sessions may be as short as half a second.</summary>
public sealed class MemberFixture : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = EmbeddedCluster.Create(1, Configure);

    public string Address => _cluster[1].ZooKeeper;

    internal MemberMetrics Metrics => _cluster[1].Metrics;

    /// <summary>Selects storage in memory, and allows short sessions.</summary>
    public static void Configure(QuorateOptions options) =>
        (options.Storage, options.TickTime, options.MinSessionTimeout) = ("memory", 1000, 500);

    public QuorateClient Connect(double seconds = 10) => _cluster.Connect(o => o.SessionTimeout = TimeSpan.FromSeconds(seconds));

    public Task InitializeAsync() => _cluster.StartAllAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();
}
