namespace Quorate.Client.StateMachines;

/// <summary>Wakes tasks that wait for a change. Get <see cref="Next"/> before you test the condition.</summary>
internal sealed class Signal
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise() => Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Waits for a change for up to one second, and returns whether it has happened.</summary>
    public static async Task<bool> WaitBrieflyAsync(Task change, CancellationToken token)
    {
        await change.WaitAsync(TimeSpan.FromSeconds(1), token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        return change.IsCompleted;
    }
}
