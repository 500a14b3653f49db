namespace Quorate.Integrations;

/// <summary>
/// Limits waits without endangering a process that is out of memory. The framework's <c>WaitAsync</c> and <c>CancelAfter</c> allocate in
/// a timer's callback, where an exception ends the process.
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
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var delay = Task.Delay(timeout, time ?? TimeProvider.System, ended.Token);
        if (await Task.WhenAny(task, delay).ConfigureAwait(false) != delay)
            ended.Cancel();
    }

    public void Dispose()
    {
        _timer.Dispose();
        _source.Dispose();
    }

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
