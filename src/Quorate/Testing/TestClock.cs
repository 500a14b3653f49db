using System.Collections.Concurrent;
using System.Diagnostics;
using Quorate.Client;
using Quorate.Primitives;

namespace Quorate.Testing;

/// <summary>
/// Makes the running time of an in-memory cluster follow a test's <see cref="TimeProvider"/> (testing.md §2). Only its timer reads the
/// provider, because reading a fake one can advance it and run the application's timers.
/// </summary>
/// <param name="expire">Blocks until the members have applied a running time.</param>
internal sealed class TestClock(Action<long> expire) : ITestClock, IClientTestClock, IDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(1);

    private readonly Stopwatch _age = Stopwatch.StartNew();
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ItemWaiter, TimeSpan> _limits = [];
    private readonly ConcurrentDictionary<(long Session, long Token), bool> _interrupted = [];
    private volatile Reading? _reading;
    private TimeProvider? _provider;
    private ITimer? _timer;

    private sealed record Reading(DateTimeOffset Now, TimeSpan Running);

    public long? RunningMillis => _reading?.Running.Ticks / TimeSpan.TicksPerMillisecond;

    public DateTimeOffset? Now => _reading?.Now;

    public void Follow(TimeProvider provider)
    {
        lock (_gate)
        {
            if (_provider == provider)
                return;
            if (_provider is not null)
                throw new InvalidOperationException(
                    "The in-memory cluster already follows another TimeProvider. Use one provider for the cluster and all its applications."
                );
            _provider = provider;
            _reading = new(provider.GetUtcNow(), _age.Elapsed); // no member has counted further
            _timer = provider.CreateTimer(_ => Advance(), null, s_step, Timeout.InfiniteTimeSpan);
        }
    }

    public void Limit(ItemWaiter waiter, TimeSpan duration)
    {
        if (_reading is { } reading && duration > TimeSpan.Zero && duration < TimeSpan.MaxValue - reading.Running)
            _limits[waiter] = reading.Running + duration;
    }

    /// <summary>Lets a work item be retried at once. The token 0 stands for all items of the session.</summary>
    public void SkipRetryDelay(long session, long token) => _interrupted[(session, token)] = true;

    public bool SkipsRetryDelay(long session, long token) =>
        _interrupted.ContainsKey((session, token)) || _interrupted.ContainsKey((session, 0));

    public void Dispose()
    {
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
        }
    }

    private void Advance()
    {
        lock (_gate)
        {
            if (_timer is null)
                return;
            var now = _provider!.GetUtcNow();
            var running = _reading!.Running + (now > _reading.Now ? now - _reading.Now : TimeSpan.Zero);
            EndGrants(running);
            _reading = new(now, running);
            _timer.Change(s_step, Timeout.InfiniteTimeSpan);
            expire(RunningMillis!.Value);
        }
    }

    private void EndGrants(TimeSpan running)
    {
        foreach (var (waiter, until) in _limits)
            if ((until <= running || !waiter.IsHeld) && _limits.TryRemove(waiter, out _) && waiter.IsHeld)
            {
                // The test did not wait for the worker, so it would not advance the clock again for the retry.
                SkipRetryDelay(waiter.Client.Serving.Core.SessionId, waiter.Token);
                waiter.TimeOut();
            }
        LossSignal.FireEnded();
    }
}
