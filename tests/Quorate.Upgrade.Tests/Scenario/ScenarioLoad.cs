using System.Collections.Concurrent;

namespace Quorate.Upgrade.Tests.Scenario;

/// <summary>Two clients that compete for a lock and write under it. They check owners and tokens, and record what was acknowledged.</summary>
internal sealed class ScenarioLoad : IAsyncDisposable
{
    public const string Group = "orders";

    private static readonly string[] s_groups = ["default", Group];

    private readonly ConcurrentQueue<(string Group, long Key)> _acknowledged = [];
    private readonly ConcurrentQueue<string> _violations = [];
    private readonly List<Range> _forgiven = [];
    private readonly Lock _lock = new();
    private (CancellationTokenSource Stop, Task Writers)? _running;
    private ExclusiveGrant? _owner;
    private long _lastKey;

    public bool IsRunning => _running is not null;

    public int Count => _acknowledged.Count;

    public long HighestToken { get; private set; }

    public void Start(string servers)
    {
        var stop = new CancellationTokenSource();
        _running = (stop, Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(() => WriteAsync(servers, stop.Token)))));
    }

    public async Task StopAsync()
    {
        if (_running is not var (stop, writers))
            return;
        _running = null;
        await stop.CancelAsync();
        await writers;
        stop.Dispose();
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>Accepts the loss of the writes from one on, which a restore or a recovery has announced.</summary>
    public void Forgive(int first) => _forgiven.Add(first..Count);

    /// <summary>Waits for further writes in both groups.</summary>
    public async Task AssertProgressAsync()
    {
        int goal = Count + 2 * s_groups.Length;
        await Wait.UntilAsync(() => Count >= goal || _running!.Value.Writers.IsFaulted, "the cluster acknowledges writes");
        if (_running!.Value.Writers.IsFaulted)
            await _running.Value.Writers;
        Assert.Empty(_violations);
    }

    /// <summary>Checks that some members have every write so far, and returns the number of those writes.</summary>
    public async Task<int> AssertNothingIsLostAsync(string servers)
    {
        var written = _acknowledged.ToArray();
        await using var client = QuorateClient.Create(servers);
        HashSet<(string, long)> stored = [];
        foreach (string group in s_groups)
        await foreach (var entry in client.GetGroup(group).GetMap<long, long>("sales").ReadAllAsync())
            stored.Add((group, entry.Key));
        Assert.Empty(written.Where((write, i) => !stored.Contains(write) && !_forgiven.Exists(r => i >= r.Start.Value && i < r.End.Value)));
        return written.Length;
    }

    private async Task WriteAsync(string servers, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using var client = QuorateClient.Create(servers);
            Exception? failure = null;
            while (failure is null)
                failure = await Record.ExceptionAsync(() => WriteOnceAsync(client, stop));
            bool isOutage = failure is QuorateException and not (QuorateNotAllowedException or QuorateConfigurationException);
            if (!isOutage && failure is not OperationCanceledException)
                _violations.Enqueue(failure.ToString());
            await Task.Delay(100, CancellationToken.None);
        }
    }

    private async Task WriteOnceAsync(QuorateClient client, CancellationToken stop)
    {
        await using var grant = await client.GetLock("turn").AcquireAsync(stop);
        OnGranted(grant);
        foreach (string group in s_groups)
        {
            long key = Interlocked.Increment(ref _lastKey);
            await client.GetGroup(group).GetMap<long, long>("sales").SetAsync(key, grant.Fence.Token, stop);
            _acknowledged.Enqueue((group, key));
        }
        await Task.Delay(150, stop);
    }

    private void OnGranted(ExclusiveGrant grant)
    {
        lock (_lock)
        {
            if (!grant.IsHeld)
                return;
            if (_owner is { IsHeld: true })
                _violations.Enqueue($"the tokens {_owner.Fence.Token} and {grant.Fence.Token} own the lock together");
            if (grant.Fence.Token <= HighestToken)
                _violations.Enqueue($"the token {grant.Fence.Token} follows {HighestToken}");
            (_owner, HighestToken) = (grant, Math.Max(HighestToken, grant.Fence.Token));
        }
    }
}
