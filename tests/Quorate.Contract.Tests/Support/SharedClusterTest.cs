namespace Quorate.Contract.Tests.Support;

/// <summary>The base of tests on the shared cluster. It gives each test its own names and clients, and disposes the clients.</summary>
[Collection(SharedCluster.Name)]
public abstract class SharedClusterTest(SharedCluster shared) : IAsyncLifetime
{
    private readonly List<QuorateClient> _clients = [];
    private readonly CancellationTokenSource _timeout = new(3 * Wait.Timeout);

    /// <summary>Gets the groups in which a theory runs: the default partition and a partitioned group.</summary>
    public static TheoryData<string> Groups => ["default", SharedCluster.Group];

    /// <summary>Gets <see cref="Groups"/> and a group that is partitioned by key.</summary>
    public static TheoryData<string> AllGroups => ["default", SharedCluster.Group, SharedCluster.KeyedGroup];

    /// <summary>Gets the groups for a costly theory: the partitioned group, and in ./test --full also the default partition.</summary>
    public static TheoryData<string> SampleGroups => Amounts.Full ? Groups : [SharedCluster.Group];

    internal ProcessCluster Cluster => shared.Cluster;

    /// <summary>Gets a name that no other test uses.</summary>
    protected string Name { get; } = Guid.NewGuid().ToString("n");

    /// <summary>Gets a token that is canceled when the test hangs or has ended.</summary>
    protected CancellationToken Stop => _timeout.Token;

    /// <summary>Creates a client that is disposed at the end of the test.</summary>
    protected QuorateClient Connect(Action<QuorateClientOptions>? configure = null)
    {
        var client = Cluster.Connect(configure);
        _clients.Add(client);
        return client;
    }

    /// <summary>Creates a client that is disposed at the end of the test, and returns one of its groups.</summary>
    protected QuorateGroup Connect(string group) => Connect().GetGroup(group);

    /// <summary>Creates a client that uses the member with this index while that member serves.</summary>
    protected QuorateClient ConnectTo(int index) => Connect(options => options.ConnectionString = Cluster[index].Address);

    /// <summary>Returns when the members have applied the commands that this client has begun for <see cref="Name"/>.</summary>
    protected Task FlushAsync(QuorateGroup client) => client.GetVariable<int>($"{Name}:flush").SetAsync(0, Stop);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _timeout.CancelAsync();
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        _timeout.Dispose();
    }
}
