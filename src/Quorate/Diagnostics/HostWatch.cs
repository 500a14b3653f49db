using Quorate.Client;
using Quorate.Wire.Platform;

namespace Quorate.Hosting;

/// <summary>Logs when the process starves its thread pool or runs out of file descriptors. Call it once per second.</summary>
internal sealed class HostWatch(IEventLog eventLog)
{
    private const int StarvedSeconds = 3;

    private readonly Jobs.PoolBacklog _backlog = new();
    private bool _isStarved;
    private bool _lacksDescriptors;

    public void Check()
    {
        CheckDescriptors();
        CheckPool();
    }

    private void CheckDescriptors()
    {
        RuntimeWorkarounds.OnWakeup(BootClock.Micros());
        if ((RuntimeWorkarounds.IsNearDescriptorLimit || Shortage.LacksDescriptors()) == _lacksDescriptors)
            return;
        _lacksDescriptors = !_lacksDescriptors;
        if (_lacksDescriptors)
            Log(Severity.Warning, "new connections and files may have to wait, because " + ClientShortage.FewDescriptors);
        else
            Log(Severity.Info, "the process has free file descriptors again");
    }

    private void CheckPool()
    {
        _backlog.Check();
        if (_isStarved && _backlog.IsPrompt)
        {
            _isStarved = false;
            Log(Severity.Info, "the thread pool is no longer starved");
        }
        else if (_backlog.Seconds == StarvedSeconds && !_isStarved)
        {
            _isStarved = true;
            Log(
                Severity.Warning,
                $"the thread pool of this process is starved: {ThreadPool.PendingWorkItemCount} work items are waiting, some for {StarvedSeconds} s. Replication "
                    + "continues, but HTTP requests, backups and the application's own calls are delayed. Look for code that blocks its threads"
            );
        }
    }

    private void Log(Severity level, string text) => eventLog.Log(LogEvent.HostResources, level, text);
}
