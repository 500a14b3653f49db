using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Testing;

/// <summary>Finds the callbacks of a run that continue after an injected fault has taken their grants (testing.md §5). Thread-safe.</summary>
internal sealed class LostCallbacks(FaultSchedule schedule, TestActivity activity)
{
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(OverdueWork.GraceSeconds);

    private readonly ConcurrentQueue<Task<Exception?>> _verdicts = [];

    /// <param name="ended">Completes with the callback's task when that has ended.</param>
    public void Watch(GrantWaiter waiter, Task<Task> ended, CancellationToken stopping)
    {
        var loss = waiter.CreateLostToken().UnsafeRegister(_ => OnGrantEnded(waiter, ended, stopping), null);
        ended.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => loss.Unregister());
    }

    /// <summary>Waits until the callbacks that have lost their grants have ended or are overdue, and returns the first failure, if any.</summary>
    public async Task<Exception?> JudgeAsync() =>
        Array.Find(await Task.WhenAll(_verdicts).ConfigureAwait(false), static failure => failure is not null);

    private static InvalidOperationException Failure(GrantWaiter waiter, string what) =>
        new(
            $"The callback under the {waiter.Kind} \"{waiter.NameText}\" lost its grant, and {what}. It would work beside the next holder. "
                + "Stop the work when the token that is passed to the callback is canceled."
        );

    private void OnGrantEnded(GrantWaiter waiter, Task<Task> ended, CancellationToken stopping)
    {
        if (waiter.IsLost && !ended.IsCompleted && !stopping.IsCancellationRequested && schedule.Faults != QuorateFaults.None)
            _verdicts.Enqueue(JudgeAsync(waiter, ended, stopping));
    }

    /// <summary>The grace period begins anew after an injected pause, which may have blocked the callback.</summary>
    private async Task<Exception?> JudgeAsync(GrantWaiter waiter, Task<Task> ended, CancellationToken stopping)
    {
        for (var wait = s_grace; wait > TimeSpan.Zero && !ended.IsCompleted; wait = s_grace - activity.SincePause)
            await ((Task)ended.WaitAsync(wait, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted)
            return Failure(waiter, $"had not ended {s_grace.TotalSeconds} s later");
        var callback = await ended.ConfigureAwait(false);
        return callback.IsCanceled && stopping.CanBeCanceled && new TaskCanceledException(callback).CancellationToken == stopping
            ? Failure(waiter, "kept waiting for the token of its caller")
            : null;
    }
}
