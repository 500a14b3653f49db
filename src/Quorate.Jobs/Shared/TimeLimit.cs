namespace Quorate.Integrations;

/// <summary>
/// Limits waits without endangering a process that is out of memory. The framework's <c>WaitAsync</c>, <c>WhenAny</c> and
/// <c>CancelAfter</c> can allocate in a timer's callback, where an exception ends the process.
/// </summary>
internal sealed class TimeLimit : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly ITimer _timer;

    public TimeLimit(TimeSpan timeout, CancellationToken linked)
        : this(timeout, TimeProvider.System, linked) { }

    public TimeLimit(TimeSpan timeout, TimeProvider time, CancellationToken linked)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(linked);
        _timer = time.CreateTimer(static limit => ((TimeLimit)limit!).Expire(), this, timeout, Timeout.InfiniteTimeSpan);
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Gets the exception that a callback of the token threw when the time ran out.</summary>
    public Exception? CallbackFailure { get; private set; }

    /// <summary>Waits until a task ends, the time runs out, or the token is canceled. None of these throws.</summary>
    public static async Task WaitAsync(Task task, TimeSpan timeout, CancellationToken cancellationToken, TimeProvider? time = null)
    {
        var woken = new TaskCompletionSource(); // queuing the continuation could allocate too
        using var ended = new CancellationTokenSource();
        using var canceled = cancellationToken.UnsafeRegister(Wake, woken);
        using var timer = (time ?? TimeProvider.System).CreateTimer(Wake, woken, timeout, Timeout.InfiniteTimeSpan);
        _ = task.ContinueWith(
            static (_, state) => Wake(state),
            woken,
            ended.Token,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        await woken.Task.ConfigureAwait(false);
        try
        {
            ended.Cancel();
        }
        catch (Exception failure) when (failure is OutOfMemoryException or { InnerException: OutOfMemoryException })
        {
            return; // the continuation then stays until the task ends
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        _source.Dispose();
    }

    private static void Wake(object? woken) => ((TaskCompletionSource)woken!).TrySetResult();

    private void Expire()
    {
        try
        {
            _source.Cancel();
        }
        catch (Exception failure)
        {
            CallbackFailure = failure;
        }
    }
}
