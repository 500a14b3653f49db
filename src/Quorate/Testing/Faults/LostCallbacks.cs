using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Testing;

/// <summary>Finds the callbacks of a run that continue after an injected fault has taken their grants (testing.md §5). Thread-safe.</summary>
internal sealed class LostCallbacks(FaultSchedule schedule, TestActivity activity)
{
    private const string Advice =
        "It would work beside the next holder. Stop the work when the token that is passed to the callback is canceled.";

    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(OverdueWork.GraceSeconds);

    private readonly ConcurrentQueue<Task> _judging = [];
    private volatile string? _overdue;
    private volatile string? _stopped;

    /// <summary>Gets the failure for a callback that was still running long after its loss, or null.</summary>
    public Exception? Overdue =>
        _overdue is { } work ? Failure($"{work} had not ended {s_grace.TotalSeconds} s after its grant was lost") : null;

    /// <summary>Gets the failure for a callback that ended only after the test had stopped it, or null. That can be a coincidence.</summary>
    public Exception? Suspicion => _stopped is { } work ? Failure($"{work} lost its grant, but ran until the test stopped it") : null;

    public void Watch(GrantWaiter waiter, Task callback, CancellationToken stopping)
    {
        var loss = waiter
            .CreateLostToken()
            .UnsafeRegister(
                _ =>
                {
                    bool isRunning = !callback.IsCompleted && !stopping.IsCancellationRequested;
                    if (isRunning && waiter.IsLost && schedule.Faults != QuorateFaults.None)
                        _judging.Enqueue(JudgeAsync($"The callback under the {waiter.Kind} \"{waiter.NameText}\"", callback, stopping));
                },
                null
            );
        callback.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => loss.Unregister());
    }

    /// <summary>Completes when the callbacks that have lost their grants have ended, or are overdue.</summary>
    public Task SettleAsync() => Task.WhenAll(_judging);

    private static InvalidOperationException Failure(string text) => new($"{text}. {Advice}");

    /// <summary>The grace period begins anew after an injected pause, which may have blocked the callback.</summary>
    private async Task JudgeAsync(string work, Task callback, CancellationToken stopping)
    {
        for (var wait = s_grace; wait > TimeSpan.Zero && !callback.IsCompleted; wait = s_grace - activity.SincePause)
            await callback.WaitAsync(wait, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!callback.IsCompleted)
            _overdue ??= work;
        else if (stopping.IsCancellationRequested)
            _stopped ??= work;
    }
}
