using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>Runs an action on a thread of its own, with pauses of a second, until a task has completed.</summary>
internal static class Ticker
{
    private const int IntervalMillis = 1000;

    /// <summary>Returns a task that completes after the last run. A failed run is logged, and does not prevent the next one.</summary>
    public static Task Start(string name, Action tick, Task until, IEventLog eventLog, bool waitsFirst = false)
    {
        var exited = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        OutOfMemory.StartThread(name, () =>
        {
            until.Wait(waitsFirst ? IntervalMillis : 0);
            for (bool isFailing = false; !until.IsCompleted; until.Wait(IntervalMillis))
            {
                try
                {
                    tick();
                    isFailing = false;
                }
                catch (Exception failure) when (failure is not OutOfMemoryException)
                {
                    if (!isFailing)
                        eventLog.Log(
                            LogEvent.HostResources,
                            Severity.Error,
                            $"the periodic work of {name} failed, and is repeated: {failure}"
                        );
                    isFailing = true;
                }
            }
            exited.TrySetResult();
        });
        return exited.Task;
    }
}
