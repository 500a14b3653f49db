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
    private const int MinStallSeconds = 3;
    private const int MaxStallSeconds = 600;

    private readonly PoolBacklog _backlog = new();
    private volatile CancellationTokenSource _stalled = new();
    private int _limit = MinStallSeconds;
    private int _reportedAt;

    /// <summary>Gets a token that the next stall cancels, on the thread of this watch.</summary>
    public CancellationToken Stalled => _stalled.Token;

    public Task RunAsync(CancellationToken stopping) =>
        Task.Factory.StartNew(() => Watch(stopping), stopping, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Watch(CancellationToken stopping)
    {
        problems.Recovered(this);
        while (!stopping.WaitHandle.WaitOne(TimeSpan.FromSeconds(1)))
        {
            try
            {
                Check();
            }
            catch (OutOfMemoryException)
            {
                continue; // failing this task would need memory too
            }
        }
    }

    /// <summary>The limit doubles during a stall, so that jobs still run if the pools of all instances are merely slow.</summary>
    private void Check()
    {
        _backlog.Check();
        if (_backlog.IsPrompt)
            _limit = MinStallSeconds;
        _reportedAt = Math.Min(_reportedAt, _backlog.Seconds);
        if (_backlog.Seconds - _reportedAt < _limit)
            return;
        (_reportedAt, _limit) = (_backlog.Seconds, Math.Min(2 * _limit, MaxStallSeconds));
        Interlocked.Exchange(ref _stalled, new()).Cancel();
        problems.Logger.LogWarning("The thread pool is blocked, so this instance leaves its jobs to the others.");
    }
}
