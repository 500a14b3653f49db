using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Runs blocking work without the application's thread pool. Threads start on demand, and exit when they have been idle for a while.
/// </summary>
internal sealed class WorkerThreads(string name, int maxThreads) : TaskScheduler
{
    private const int IdleMillis = 10_000;

    private readonly Queue<Task> _queued = new();
    private int _threads;
    private int _idle;

    /// <summary>Gets the threads for callers that limit their own concurrency. No work waits for other work here.</summary>
    public static WorkerThreads Shared { get; } = new("quorate-worker", int.MaxValue);

    /// <summary>Starts work, or returns <see langword="null"/> if it needs a new thread and the process cannot start one now.</summary>
    public Task<T>? TryRun<T>(Func<T> work) => TryStart(new Task<T>(work, TaskCreationOptions.HideScheduler));

    /// <inheritdoc cref="TryRun{T}"/>
    public Task? TryRun(Action work) => TryStart(new Task(work, TaskCreationOptions.HideScheduler));

    protected override void QueueTask(Task task)
    {
        lock (_queued)
        {
            if (_queued.Count >= _idle && _threads < maxThreads)
            {
                OutOfMemory.StartThread(name, Work);
                _threads++;
            }
            _queued.Enqueue(task);
            Monitor.Pulse(_queued);
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => _queued;

    private TTask? TryStart<TTask>(TTask task)
        where TTask : Task
    {
        try
        {
            task.Start(this);
            return task;
        }
        catch (TaskSchedulerException)
        {
            return null;
        }
    }

    private void Work()
    {
        while (RunNext()) { }
    }

    private bool RunNext()
    {
        Task? task;
        lock (_queued)
        {
            _idle++;
            while (_queued.Count == 0 && Monitor.Wait(_queued, IdleMillis)) { }
            _idle--;
            if (!_queued.TryDequeue(out task))
            {
                _threads--;
                return false;
            }
        }
        TryExecuteTask(task);
        return true;
    }
}
