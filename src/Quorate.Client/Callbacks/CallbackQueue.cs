namespace Quorate.Client;

/// <summary>
/// Calls the application's loggers and listeners in order, apart from the client's loop. A call that blocks delays only later calls, and one that
/// throws is lost. The first failure is written to standard error.
/// </summary>
internal sealed class CallbackQueue : ReservedWork
{
    private const int Capacity = 16 * 1024;
    private const long MaxChars = 4 * 1024 * 1024;
    private readonly Queue<(Action Call, long Chars)> _calls = new();
    private readonly string _name;
    private readonly Action _writeFailure; // created early, because the failure may be a full heap
    private Exception? _failure;
    private long _chars;
    private bool _isRunning;

    /// <param name="name">Names what has failed.</param>
    /// <param name="error">Replaces standard error.</param>
    public CallbackQueue(string name, TextWriter? error = null)
    {
        ClientThreads.Start();
        _name = name;
        _writeFailure = () => (error ?? Console.Error).WriteLine(DescribeFailure());
    }

    /// <summary>Queues a call. Returns false, and drops it, if the queue or the heap is full.</summary>
    /// <param name="call">The call.</param>
    /// <param name="chars">The length of the text that the call keeps in memory.</param>
    public bool TryPost(Action call, long chars = 0)
    {
        lock (_calls)
        {
            if (_calls.Count == Capacity || (chars > 0 && _chars >= MaxChars) || !TryEnqueue(call, chars))
                return false;
            if (!_isRunning)
                ClientThreads.Listeners.Post(this);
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
        if (Interlocked.CompareExchange(ref _failure, failure, null) is null)
            TryPost(_writeFailure);
    }

    private string DescribeFailure() =>
        _failure is OutOfMemoryException
            ? $"Quorate: an event did not reach the application's {_name}, because the process is out of memory"
            : $"Quorate: the application's {_name} threw an exception, which is ignored: {_failure}";

    public override void Run()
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

    private bool TryEnqueue(Action call, long chars)
    {
        try
        {
            _calls.Enqueue((call, chars));
            _chars += chars;
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }

    private Action? Take()
    {
        lock (_calls)
        {
            _isRunning = _calls.TryDequeue(out var next);
            _chars -= next.Chars;
            return next.Call;
        }
    }
}
