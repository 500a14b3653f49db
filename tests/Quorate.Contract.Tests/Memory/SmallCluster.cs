using System.Globalization;

namespace Quorate.Contract.Tests.Memory;

/// <summary>Real members with the default budgets and the heap of a container of 256 MiB, and one client.</summary>
internal sealed class SmallCluster : IAsyncDisposable
{
    private readonly ProcessCluster _ensemble;

    public SmallCluster(int members)
    {
        _ensemble = ProcessCluster.Start(members, new ClusterOptions { HeapLimit = 192 << 20, Settings = ["maxSessionTimeout=2min"] });
        Client = _ensemble.Connect();
    }

    public QuorateClient Client { get; }

    public ClusterMember this[int index] => _ensemble[index];

    public Task CreateAsync(string group, QuorateGroupOptions options) => Client.Groups.CreateAsync(group, options);

    /// <summary>Repeats an idempotent call while the members are slow or briefly full, and fails as soon as one has exited.</summary>
    public Task CallAsync(Func<Task> call) =>
        Wait.UntilAsync(
            async () =>
            {
                AssertAllRun();
                try
                {
                    await call().WaitAsync(Wait.Timeout);
                    return true;
                }
                catch (Exception failure)
                    when (failure is QuorateUnavailableException or QuorateOutcomeUnknownException or TimeoutException)
                {
                    AssertAllRun();
                    return false;
                }
            },
            "the call succeeds"
        );

    public void AssertAllRun()
    {
        if (!_ensemble.Members.All(static member => member.IsRunning))
            Assert.Fail("A member has exited.\n" + _ensemble.Output());
    }

    /// <summary>Waits until the member has caught up after a start.</summary>
    public Task ReadyAsync(int index) =>
        Wait.UntilAsync(
            () =>
            {
                AssertAllRun();
                return this[index].ReadyLine is not null;
            },
            "the member is ready"
        );

    public async Task<double> UsedBytesAsync(int index)
    {
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(new Uri($"http://127.0.0.1:{this[index].HttpPort}/metrics"));
        string line = metrics.Split('\n').Single(static line => line.StartsWith("quorate_memory_used_bytes{", StringComparison.Ordinal));
        return double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        _ensemble.Dispose();
    }
}
