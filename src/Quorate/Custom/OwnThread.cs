using System.Diagnostics.CodeAnalysis;

namespace Quorate.Custom;

/// <summary>
/// Runs a user's functions while the member's thread waits: for a tenth of a second. One that never ends so costs a thread and not the
/// leader, and each next one in turn (primitives.md §11).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Nobody asks these for a wait handle, and without one they hold nothing.")]
internal sealed class OwnThread(string name)
{
    /// <summary>Waiting is counted in turns of this thread: on a machine that is busy both sides are late.</summary>
    private const int Turns = 10, TurnMillis = 10, IdleMillis = 10_000;

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _asked = new(0);
    private readonly ManualResetEventSlim _done = new(initialState: true);
    private Action _work = static () => { };
    private Thread? _thread;

    /// <summary>An earlier function has not ended yet, and nobody waits for it any more.</summary>
    public bool IsBusy => !_done.IsSet;

    /// <summary>False: it takes too long, and goes on alone.</summary>
    /// <param name="work">Must not throw.</param>
    public bool TryRun(Action work)
    {
        _done.Reset();
        lock (_gate)
        {
            _work = work;
            _asked.Release();
            if (_thread is null) (_thread = new Thread(Go) { IsBackground = true, Name = name }).Start();
        }
        for (int turn = 0; turn < Turns; turn++)
            if (_done.Wait(TurnMillis)) return true;
        return false;
    }

    private void Go()
    {
        while (true)
        {
            if (_asked.Wait(IdleMillis))
            {
                _work();
                _done.Set();
                continue;
            }
            lock (_gate)
            {
                if (_asked.CurrentCount > 0) continue; // it came just now
                _thread = null;
                return;
            }
        }
    }
}
