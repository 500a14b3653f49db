using Microsoft.Extensions.Logging.Testing;
using Quorate.Primitives;
using Quorate.Shell;

namespace Quorate.Client.Tests.Support;

/// <summary>Runs one member in memory for the tests of a class. Its group "keyed" has two partitions.</summary>
public class KeyedMemberFixture : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();

    public KeyedMemberFixture()
        : this(clock: null) { }

    private protected KeyedMemberFixture(ITestClock? clock)
    {
        var options = _cluster.Options("1");
        (options.Storage, options.Groups) = ("memory", "keyed=2:partition-by=key");
        _cluster.Add(new QuorateMember(options, new FakeLogger(_cluster.Log)) { TestClock = clock });
    }

    public string Address => _cluster[1].ZooKeeper;

    public async Task InitializeAsync()
    {
        await _cluster.StartAllAsync();
        await using var client = _cluster.Connect();
        await Wait.UntilAsync(async () => await ((ConnectedGroups)client.Groups).GetAsync("keyed", default) is not null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();
}
