using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Testing;

/// <summary>Observes whether the clients of a run make progress, so that a pause lasts only as long as it can matter. Thread-safe.</summary>
internal sealed class TestActivity
{
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxEventWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_quiet = TimeSpan.FromMilliseconds(20);

    /// <summary>The time without calls that ends a pause while another holder works, perhaps outside Quorate.</summary>
    private static readonly TimeSpan s_quietHolder = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<(object Client, string Request), bool> _reads = [];
    private long _lastAt;
    private long _pausedAt;
    private int _pauses;
    private int _running;

    /// <summary>Gets the time since a fault last paused a caller, which is zero during a pause.</summary>
    public TimeSpan SincePause => Volatile.Read(ref _pauses) > 0 ? TimeSpan.Zero : Stopwatch.GetElapsedTime(Volatile.Read(ref _pausedAt));

    /// <summary>Determines whether a client repeats a read although nothing has changed, as a test does while it waits.</summary>
    public bool IsPolling(object client, string request) => !_reads.TryAdd((client, request), true);

    public void OnStarted() => Interlocked.Increment(ref _running);

    public void OnEnded(bool isRead)
    {
        OnProgress(isRead);
        Interlocked.Decrement(ref _running);
    }

    public void OnProgress(bool isRead = false)
    {
        Volatile.Write(ref _lastAt, Stopwatch.GetTimestamp());
        if (!isRead)
            _reads.Clear();
    }

    /// <summary>Runs a step of a fault, for which a caller may be paused however long a busy machine needs.</summary>
    public async Task PauseForAsync(Func<Task> step)
    {
        Interlocked.Increment(ref _pauses);
        try
        {
            await step().ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _pausedAt, Stopwatch.GetTimestamp());
            Interlocked.Decrement(ref _pauses);
        }
    }

    /// <summary>Completes when the other callers have done what they can.</summary>
    public Task WaitUntilQuietAsync(Func<bool>? hasOtherHolder = null) => PauseForAsync(() => PollUntilQuietAsync(hasOtherHolder));

    /// <summary>Completes when an expected event has happened, even if the callers are quiet before it.</summary>
    public Task WaitWhileAsync(Func<bool> isPending) => PauseForAsync(() => PollWhileAsync(isPending, s_maxEventWait));

    private static async Task PollWhileAsync(Func<bool> condition, TimeSpan limit)
    {
        for (var paused = Stopwatch.StartNew(); paused.Elapsed < limit && condition(); )
            await Task.Delay(2).ConfigureAwait(false);
    }

    private Task PollUntilQuietAsync(Func<bool>? hasOtherHolder)
    {
        OnProgress(isRead: true);
        return PollWhileAsync(() => !IsQuietFor(hasOtherHolder?.Invoke() == true ? s_quietHolder : s_quiet), s_maxPause);
    }

    private bool IsQuietFor(TimeSpan time) =>
        Volatile.Read(ref _running) == 0 && Stopwatch.GetElapsedTime(Volatile.Read(ref _lastAt)) >= time;
}
