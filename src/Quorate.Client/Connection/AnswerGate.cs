namespace Quorate.Client;

/// <summary>
/// Lets a synchronous caller block for an answer without the thread pool. A continuation normally runs in the pool; this synchronization
/// context runs it on the client's thread instead, where it only wakes the caller (primitives.md §8).
/// </summary>
internal sealed class AnswerGate : SynchronizationContext
{
    [ThreadStatic]
    private static AnswerGate? t_gate;

    private readonly object _gate = new();
    private readonly Action _open;
    private bool _isOpen;

    private AnswerGate() => _open = Open;

    /// <summary>Blocks until the answer is complete, so that a later await does not suspend.</summary>
    public static void Wait(in ValueTask<bool> answer)
    {
        if (answer.IsCompleted)
            return;
        var gate = t_gate ??= new AnswerGate();
        gate._isOpen = false;
        var outer = Current;
        SetSynchronizationContext(gate);
        try
        {
            answer.GetAwaiter().UnsafeOnCompleted(gate._open);
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
        gate.WaitUntilOpen();
    }

    public override void Post(SendOrPostCallback d, object? state) => d(state);

    private void Open()
    {
        lock (_gate)
        {
            _isOpen = true;
            Monitor.Pulse(_gate);
        }
    }

    private void WaitUntilOpen()
    {
        lock (_gate)
        {
            while (!_isOpen)
                Monitor.Wait(_gate);
        }
    }
}
