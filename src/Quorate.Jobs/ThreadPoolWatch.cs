using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>
/// Notices a blocked thread pool. The instance's session stays alive meanwhile, so its workers would keep a job's lock and an occurrence
/// without ever starting it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer and no wait handle.")]
internal sealed class ThreadPoolWatch(JobProblems problems)
{
    private const int IntervalMillis = 1_000;
    private const int MinStallMillis = 4_000;
    private const int MaxStallMillis = 600_000;

    private volatile CancellationTokenSource _stalled = new();
    private int _limit = MinStallMillis;

    /// <summary>Gets a token that the next stall cancels, on the thread of this watch.</summary>
    public CancellationToken Stalled => _stalled.Token;

    public Task RunAsync(CancellationToken stopping) =>
        Task.Factory.StartNew(() => Watch(stopping), stopping, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Watch(CancellationToken stopping)
    {
        problems.Recovered(this);
        while (!stopping.WaitHandle.WaitOne(IntervalMillis))
        {
            try
            {
                Probe(stopping);
            }
            catch (Exception failure) when (failure is OutOfMemoryException or TaskSchedulerException)
            {
                continue; // failing this task would need memory too
            }
        }
    }

    /// <summary>The limit doubles during a stall, so that jobs still run if the pools of all instances are merely slow.</summary>
    private void Probe(CancellationToken stopping)
    {
        long queuedAt = Environment.TickCount64;
        var probe = Task.Run(static () => { }, CancellationToken.None);
        for (; !probe.Wait(_limit, stopping); _limit = Math.Min(2 * _limit, MaxStallMillis))
        {
            Interlocked.Exchange(ref _stalled, new()).Cancel();
            problems.Logger.LogWarning("The thread pool is blocked, so this instance leaves its jobs to the others.");
        }
        if (Environment.TickCount64 - queuedAt < IntervalMillis)
            _limit = MinStallMillis;
    }
}
