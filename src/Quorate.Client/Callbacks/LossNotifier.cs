namespace Quorate.Client;

/// <summary>
/// Cancels the Lost tokens of grants. Their callbacks are the application's code, so they run neither on the client's thread nor in the
/// thread pool, whose exhaustion may have caused the loss. Whenever a callback blocks, another thread takes over the remaining tokens.
/// </summary>
internal sealed class LossNotifier(IEventLog eventLog)
{
    private const int BlockedMillis = 2;
    private readonly Queue<(CancellationTokenSource Lost, Action? Then)> _pending = new();
    private long _taken;
    private bool _isSupervised;

    /// <summary>Cancels the source, and runs <paramref name="then"/> when its callbacks have returned.</summary>
    public void Fire(CancellationTokenSource lost, Action? then = null)
    {
        lock (_pending)
        {
            _pending.Enqueue((lost, then));
            if (!_isSupervised)
                Start(Supervise);
            _isSupervised = true;
        }
    }

    private static void Start(ThreadStart work) => new Thread(work) { IsBackground = true, Name = "quorate-client-lost" }.UnsafeStart();

    private void Supervise()
    {
        for (long seen = -1; ; Thread.Sleep(BlockedMillis))
        {
            lock (_pending)
            {
                _isSupervised = _pending.Count > 0;
                if (!_isSupervised)
                    return;
                if (seen == -1 || seen == _taken)
                    Start(CancelAll);
                seen = _taken;
            }
        }
    }

    private void CancelAll()
    {
        while (TryTake(out var next))
        {
            try
            {
                next.Lost.Cancel();
            }
            catch (AggregateException thrown)
            {
                eventLog.Log(LogEvent.ClientLost, 2, "a callback on a grant's Lost token threw an exception: " + thrown.InnerException);
            }
            next.Then?.Invoke();
        }
    }

    private bool TryTake(out (CancellationTokenSource Lost, Action? Then) next)
    {
        lock (_pending)
        {
            _taken++;
            return _pending.TryDequeue(out next);
        }
    }
}
