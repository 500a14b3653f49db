using Quorate.Primitives;
using Quorate.Transport.Sockets;

namespace Quorate.Custom;

/// <summary>
/// Runs a custom primitive while the event loop waits for up to 100 ms. A function that never returns therefore costs one thread, instead
/// of blocking the leader and then each of its successors (primitives.md §11).
/// </summary>
internal sealed class CustomPrimitiveThread(string name)
{
    // The wait is counted in slices, so that it stretches on a busy machine, where both threads are delayed.
    private const int WaitSlices = 10;
    private const int SliceMillis = 10;

    private readonly WorkerThreads _thread = new(name, maxThreads: 1);
    private Task _running = Task.CompletedTask;

    /// <summary>Whether an earlier function that timed out is still running.</summary>
    public bool IsBusy => !_running.IsCompleted;

    /// <summary>Runs a function. Returns false if it times out, in which case it keeps running in the background.</summary>
    /// <param name="work">Must not throw.</param>
    /// <exception cref="FunctionException">The thread cannot start.</exception>
    public bool TryRun(Action work)
    {
        _running = _thread.TryRun(work)
            ?? throw new FunctionException($"the leader cannot start a thread for the {name}, because it lacks file descriptors or memory");
        for (int turn = 0; turn < WaitSlices; turn++)
            if (_running.Wait(SliceMillis))
                return true;
        return false;
    }
}
