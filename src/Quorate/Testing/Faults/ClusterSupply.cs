using Quorate.Runtime.Groups;

namespace Quorate.Testing;

/// <summary>Starts the clusters of the next runs ahead of time and stops used ones in the background, because both mostly wait.</summary>
internal sealed class ClusterSupply(QuorateInMemoryOptions options) : IAsyncDisposable
{
    private const int MaxAhead = 10;

    private readonly Queue<Task<QuorateInMemoryCluster>> _starting = [];
    private readonly List<Task> _stopping = [];
    private readonly TaskCompletionSource<ConfiguredGroup[]> _declared = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the next cluster. The longer a search has lasted, the more are started ahead.</summary>
    public Task<QuorateInMemoryCluster> TakeAsync()
    {
        while (_starting.Count <= Math.Min(2 + _stopping.Count, MaxAhead))
            _starting.Enqueue(StartAsync(isFirst: _starting.Count + _stopping.Count == 0));
        return _starting.Dequeue();
    }

    public void Return(QuorateInMemoryCluster cluster)
    {
        _declared.TrySetResult(cluster.Groups.Declared);
        _stopping.Add(cluster.DisposeAsync().AsTask());
    }

    public async ValueTask DisposeAsync()
    {
        _declared.TrySetResult([]);
        await Task.WhenAll([.. _stopping, .. _starting.Select(StopAsync)]).ConfigureAwait(false);

        static async Task StopAsync(Task<QuorateInMemoryCluster> unused) =>
            await (await unused.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Starts a cluster, with the groups that the application has declared in the first run.</summary>
    private async Task<QuorateInMemoryCluster> StartAsync(bool isFirst)
    {
        var cluster = await Task.Run(() => QuorateInMemoryCluster.StartAsync(options, members: 3, hasSockets: false, default))
            .ConfigureAwait(false);
        var groups = isFirst ? [] : await _declared.Task.ConfigureAwait(false);
        await cluster.Groups.CreateAsync(groups).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the application awaits the same task
        return cluster;
    }
}
