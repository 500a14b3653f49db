using System.Runtime.ExceptionServices;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>
/// A pool of threads that returns results in submission order. Idle threads block and never spin. Only the event loop submits work and
/// takes results, and an exception from a work item is rethrown there.
/// </summary>
internal sealed class OrderedWorkerPool<TWork, TTool> : IDisposable
    where TTool : IDisposable
{
    private sealed class WorkItem(TWork work)
    {
        private bool _done;

        public TWork Work { get; } = work;
        public Exception? Failure { get; set; }
        public bool IsDone => Volatile.Read(ref _done);

        public void Finish() => Volatile.Write(ref _done, true);
    }

    private readonly Queue<WorkItem> _order = new(); // used only by the event loop
    private readonly Queue<WorkItem> _waiting = new();
    private readonly object _gate = new();
    private readonly Func<TTool> _open;
    private readonly Action<TWork, TTool> _run;
    private readonly Action _wakeup;
    private readonly Thread[] _threads;
    private TTool? _here;
    private int _idle;
    private bool _stopped;

    /// <summary>Starts the threads.</summary>
    /// <param name="open">Creates the state of each thread.</param>
    /// <param name="wakeup">Wakes the event loop when a result is ready.</param>
    public OrderedWorkerPool(string name, int threads, Func<TTool> open, Action<TWork, TTool> run, Action wakeup)
    {
        _open = open;
        _run = run;
        _wakeup = wakeup;
        _threads = new Thread[threads];
        for (int i = 0; i < threads; i++)
        {
            _threads[i] = new Thread(Loop) { Name = name, IsBackground = true };
            _threads[i].Start();
        }
    }

    /// <summary>
    /// Runs the work on the calling thread if no earlier work is pending, because waking a thread takes longer than a signature.
    /// </summary>
    public bool TryRunInline(TWork work)
    {
        if (_order.TryPeek(out var first) && !first.IsDone)
            return false;
        var workItem = new WorkItem(work);
        _order.Enqueue(workItem);
        Run(workItem, _here ??= _open());
        return true;
    }

    public void Submit(TWork work)
    {
        var workItem = new WorkItem(work);
        _order.Enqueue(workItem);
        lock (_gate)
        {
            _waiting.Enqueue(workItem);
            if (_idle > 0)
                Monitor.Pulse(_gate);
        }
    }

    public bool TryComplete(out TWork work)
    {
        if (!_order.TryPeek(out var first) || !first.IsDone)
        {
            work = default!;
            return false;
        }
        _order.Dequeue();
        if (first.Failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        work = first.Work;
        return true;
    }

    /// <summary>Stops the threads, and discards queued work.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopped = true;
            Monitor.PulseAll(_gate);
        }
        foreach (var thread in _threads)
            thread.Join();
        _here?.Dispose();
    }

    private void Loop()
    {
        using var tool = _open();
        while (Next() is { } workItem)
        {
            Run(workItem, tool);
            _wakeup();
        }
    }

    private void Run(WorkItem workItem, TTool tool)
    {
        try
        {
            _run(workItem.Work, tool);
        }
#pragma warning disable CA1031 // rethrown on the event loop
        catch (Exception broken)
#pragma warning restore CA1031
        {
            workItem.Failure = broken;
        }
        workItem.Finish();
    }

    private WorkItem? Next()
    {
        lock (_gate)
        {
            _idle++;
            while (_waiting.Count == 0 && !_stopped)
                Monitor.Wait(_gate);
            _idle--;
            return _stopped ? null : _waiting.Dequeue();
        }
    }
}
