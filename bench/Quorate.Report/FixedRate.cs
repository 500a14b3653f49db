using System.Diagnostics;

namespace Quorate.Report;

/// <summary>Starts calls on a schedule, whether or not earlier ones have completed, so that a stall counts for every call that it delays.</summary>
internal static class FixedRate
{
    /// <summary>Returns the latencies, each from the time at which its call was due.</summary>
    public static async Task<LatencyTable> RunAsync(Func<int, Task> call, int perSecond, double seconds, CancellationToken cancelled)
    {
        var calls = await Task.Factory.StartNew(
            () => StartAll(call, perSecond, seconds, cancelled),
            cancelled,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        var latencies = new LatencyTable();
        foreach (long nanos in await Task.WhenAll(calls))
            latencies.Add(nanos);
        return latencies;
    }

    private static List<Task<long>> StartAll(Func<int, Task> call, int perSecond, double seconds, CancellationToken cancelled)
    {
        var calls = new List<Task<long>>();
        long began = Stopwatch.GetTimestamp();
        for (int i = 0; i < perSecond * seconds && !cancelled.IsCancellationRequested; i++)
        {
            long due = began + (i * Stopwatch.Frequency / perSecond);
            while (Stopwatch.GetTimestamp() < due)
                Thread.Sleep(1);
            calls.Add(TimeAsync(call(i), due));
        }
        return calls;
    }

    private static async Task<long> TimeAsync(Task call, long due)
    {
        await call;
        return LatencyTable.Nanos(Stopwatch.GetTimestamp() - due);
    }
}
