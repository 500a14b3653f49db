using Quorate.Client;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>Logs when the process starves its thread pool or runs out of file descriptors. Call it once per second.</summary>
internal sealed class HostWatch(IEventLog eventLog)
{
    private const int StarvedSeconds = 3;

    /// <summary>The number of work items that the pool will have completed when it has worked off the backlog last seen.</summary>
    private long _backlogEnd;
    private int _backlogSeconds;
    private bool _isStarved;
    private bool _lacksDescriptors;

    public void Check()
    {
        CheckDescriptors();
        CheckPool();
    }

    private void CheckDescriptors()
    {
        DescriptorReserve.Check(ClientClock.Micros());
        if ((DescriptorReserve.IsReleased || FileDescriptors.AreExhausted()) == _lacksDescriptors)
            return;
        _lacksDescriptors = !_lacksDescriptors;
        if (_lacksDescriptors)
            Log(Severity.Warning, "new connections and files may have to wait, because " + Shortage.FewDescriptors);
        else
            Log(Severity.Info, "the process has free file descriptors again");
    }

    /// <summary>Only reads counters. A probing work item could make the runtime start a thread, which aborts the process if it fails.</summary>
    private void CheckPool()
    {
        long completed = ThreadPool.CompletedWorkItemCount;
        long pending = ThreadPool.PendingWorkItemCount;
        if (pending == 0 || completed >= _backlogEnd)
        {
            if (_isStarved && _backlogSeconds == 0)
                Log(Severity.Info, "the thread pool is no longer starved");
            _isStarved &= _backlogSeconds > 0;
            (_backlogEnd, _backlogSeconds) = (completed + pending, 0);
        }
        else if (++_backlogSeconds == StarvedSeconds && !_isStarved)
        {
            _isStarved = true;
            Log(
                Severity.Warning,
                $"the thread pool of this process is starved: {pending} work items are waiting, some for {StarvedSeconds} s. Replication "
                    + "continues, but HTTP requests, backups and the application's own calls are delayed. Look for code that blocks its threads"
            );
        }
    }

    private void Log(Severity level, string text) => eventLog.Log(LogEvent.HostResources, level, text);
}
