namespace Quorate.Jobs;

/// <summary>
/// Measures for how long work has waited in the thread pool. It only reads counters: a probing work item could make the runtime start a
/// thread, which aborts the process if that fails.
/// </summary>
internal sealed class PoolBacklog
{
    /// <summary>The number of work items that the pool will have completed when it has worked off the backlog last seen.</summary>
    private long _end;

    /// <summary>Gets the number of checks that this backlog has outlasted.</summary>
    public int Seconds { get; private set; }

    /// <summary>Gets a value indicating whether the last backlog was worked off within a second.</summary>
    public bool IsPrompt { get; private set; }

    /// <summary>Reads the counters. Call it once per second.</summary>
    public void Check()
    {
        long completed = ThreadPool.CompletedWorkItemCount;
        long pending = ThreadPool.PendingWorkItemCount;
        bool isWorkedOff = pending == 0 || completed >= _end;
        IsPrompt = isWorkedOff && Seconds == 0;
        (_end, Seconds) = isWorkedOff ? (completed + pending, 0) : (_end, Seconds + 1);
    }
}
