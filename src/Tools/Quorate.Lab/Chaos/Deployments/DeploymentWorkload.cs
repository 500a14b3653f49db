using System.Diagnostics;
using Quorate.Commands;

namespace Quorate.Lab.Chaos.Deployments;

/// <summary>A write's duration, and when and where to look for it in the logs.</summary>
internal sealed record TimedWrite(TimeSpan Duration, DateTime EndedAt, string Group);

/// <summary>Writes consecutive keys to one group, watches them, and holds a lock in that group, until it is disposed.</summary>
internal sealed class DeploymentWorkload : IAsyncDisposable
{
    private const int PauseMillis = 20;

    private readonly CancellationTokenSource _stopping = new();
    private readonly QuorateMap<int, int> _map;
    private readonly ExclusiveGrant _grant;
    private readonly string _group;
    private readonly Task _writing;
    private readonly Task _watching;
    private TimedWrite? _longest;
    private volatile int _written;
    private volatile int _watched;

    private DeploymentWorkload(QuorateMap<int, int> map, ExclusiveGrant grant, string group)
    {
        (_map, _grant, _group) = (map, grant, group);
        _watching = WatchAsync();
        _writing = WriteAsync();
    }

    public int Written => _written;

    public static async Task<DeploymentWorkload> StartAsync(QuorateClient client, string group, CancellationToken cancelled) =>
        new(
            client.GetGroup(group).GetMap<int, int>("numbers"),
            await client.GetGroup(group).GetLock("held").AcquireAsync(cancelled),
            group
        );

    /// <summary>Returns the longest write since the last call.</summary>
    public TimedWrite? TakeLongest() => Interlocked.Exchange(ref _longest, null);

    /// <exception cref="CommandException">A guarantee was violated.</exception>
    public async Task CheckAsync(CancellationToken cancelled)
    {
        int written = _written + 1; // one more, which also ends a write that is waiting
        for (var clock = Stopwatch.StartNew(); _watched < written; await Task.Delay(PauseMillis, cancelled))
        {
            if ((_writing.Exception ?? _watching.Exception) is { } failure)
                throw Violation($"a write or the watch failed: {failure.GetBaseException().Message}");
            if (clock.Elapsed > TimeSpan.FromMinutes(1))
                throw Violation($"only {_watched} of {written} writes were reported");
        }
        int stored = await _map.ReadAllAsync(cancelled).CountAsync(entry => entry.Key < written, cancelled);
        if (stored != written)
            throw Violation($"only {stored} of {written} acknowledged writes are stored");
        if (_grant.Lost.IsCancellationRequested)
            throw Violation("the lock was lost");
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_writing, _watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // CheckAsync reports failures
        _stopping.Dispose();
    }

    private CommandException Violation(string what) => new($"violation in group {_group}: {what}", 1);

    private async Task WriteAsync()
    {
        for (; !_stopping.IsCancellationRequested; await Task.Delay(PauseMillis, _stopping.Token))
        {
            long start = Stopwatch.GetTimestamp();
            await _map.SetAsync(_written, _written, _stopping.Token);
            var duration = Stopwatch.GetElapsedTime(start);
            if (Volatile.Read(ref _longest) is not { } longest || duration > longest.Duration)
                Volatile.Write(ref _longest, new(duration, DateTime.UtcNow, _group));
            _written++;
        }
    }

    private async Task WatchAsync()
    {
        await foreach (var change in _map.WatchAsync(_stopping.Token))
        {
            if (change.Key != _watched)
                throw new InvalidOperationException($"it reported key {change.Key} instead of {_watched}");
            _watched++;
        }
    }
}
