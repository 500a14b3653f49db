using System.Diagnostics.CodeAnalysis;

namespace Quorate.Custom;

/// <summary>
/// Runs a custom primitive while the event loop waits for up to 100 ms. A function that never returns therefore costs one thread, instead
/// of blocking the leader and then each of its successors (primitives.md §11).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "No wait handle is ever created, so there is nothing to dispose.")]
internal sealed class CustomPrimitiveThread(string name)
{
    // The wait is counted in slices, so that it stretches on a busy machine, where both threads are delayed.
    private const int WaitSlices = 10;
    private const int SliceMillis = 10;
    private const int IdleMillis = 10_000;

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _workAvailable = new(0);
    private readonly ManualResetEventSlim _done = new(initialState: true);
    private Action _work = static () => { };
    private Thread? _thread;

    /// <summary>Whether an earlier function that timed out is still running.</summary>
    public bool IsBusy => !_done.IsSet;

    /// <summary>Runs a function. Returns false if it times out, in which case it keeps running in the background.</summary>
    /// <param name="work">Must not throw.</param>
    public bool TryRun(Action work)
    {
        _done.Reset();
        lock (_gate)
        {
            _work = work;
            _workAvailable.Release();
            if (_thread is null)
            {
                _thread = new Thread(Run) { IsBackground = true, Name = name };
                _thread.Start();
            }
        }
        for (int turn = 0; turn < WaitSlices; turn++)
            if (_done.Wait(SliceMillis))
                return true;
        return false;
    }

    private void Run()
    {
        while (true)
        {
            if (_workAvailable.Wait(IdleMillis))
            {
                _work();
                _done.Set();
                continue;
            }
            lock (_gate)
            {
                if (_workAvailable.CurrentCount > 0)
                    continue; // work has just arrived
                _thread = null;
                return;
            }
        }
    }
}
