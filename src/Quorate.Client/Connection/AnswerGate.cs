namespace Quorate.Client;

/// <summary>
/// Lets the caller of a synchronous member wait for an answer itself. Whatever awaits an answer goes on in the thread pool, unless a
/// context was there to take it: this one runs it on the client's own thread, and all that it runs wakes the caller (primitives.md §8).
/// </summary>
internal sealed class AnswerGate : SynchronizationContext
{
    [ThreadStatic] private static AnswerGate? s_own;

    private readonly object _gate = new();
    private readonly Action _open;
    private bool _isOpen;

    private AnswerGate() => _open = Open;

    /// <summary>The answer is there when this returns, and whoever awaits it then does not wait.</summary>
    public static void Wait(in ValueTask<bool> answer)
    {
        if (answer.IsCompleted) return;
        var gate = s_own ??= new AnswerGate();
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
            while (!_isOpen) Monitor.Wait(_gate);
        }
    }
}
