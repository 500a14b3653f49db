namespace Quorate.Client;

/// <summary>
/// Calls the application's loggers and listeners in order, on a thread of its own. A call that blocks delays only later calls, and one that
/// throws is lost. The first failure is written to standard error.
/// </summary>
/// <param name="name">Names the thread, and what has failed.</param>
internal sealed class CallbackQueue(string name)
{
    private const int Capacity = 16 * 1024;
    private const int IdleMillis = 1_000;
    private readonly Queue<Action> _calls = new();
    private bool _isRunning;
    private bool _hasFailed;

    /// <summary>Queues a call. Returns false, and drops it, if the queue is full.</summary>
    public bool TryPost(Action call)
    {
        lock (_calls)
        {
            if (_calls.Count == Capacity)
                return false;
            _calls.Enqueue(call);
            if (_isRunning)
                Monitor.Pulse(_calls);
            else
                new Thread(Run) { IsBackground = true, Name = "quorate-client-" + name }.UnsafeStart();
            return _isRunning = true;
        }
    }

    /// <summary>Completes when the calls that are queued now have run, or after the timeout.</summary>
    public async Task FlushAsync(TimeSpan timeout)
    {
        var flushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_calls)
        {
            if (!_isRunning || !TryPost(flushed.SetResult))
                return;
        }
        await flushed.Task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Reports an exception of the application's code that has no caller to receive it.</summary>
    public void Report(Exception failure)
    {
        if (_hasFailed)
            return;
        _hasFailed = true;
        TryPost(() => Console.Error.WriteLine($"Quorate: the application's {name} threw an exception, which is ignored: {failure}"));
    }

    private void Run()
    {
        while (Take() is { } call)
        {
            try
            {
                call();
            }
            catch (Exception failure)
            {
                Report(failure);
            }
        }
    }

    private Action? Take()
    {
        lock (_calls)
        {
            if (_calls.Count == 0)
                Monitor.Wait(_calls, IdleMillis);
            _isRunning = _calls.TryDequeue(out var call);
            return call;
        }
    }
}
