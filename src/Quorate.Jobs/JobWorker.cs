using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Runs the occurrences in one job's queue, and records the attempts. The queue retries those that fail.</summary>
internal sealed class JobWorker(JobDefinition job, QuorateJobs jobs, IServiceScopeFactory scopes, ILogger logger)
{
    private const int MaxOverlapping = 8;
    private const int MaxErrorLength = 1024;

    /// <summary>The history is only informative, so it delays a job for no longer than this.</summary>
    private static readonly TimeSpan s_recordTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a job may take to stop after its timeout.</summary>
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    // The end of a session returns an item, so an attempt may take as long as it needs.
    private readonly QuorateWorkQueue<byte[]> _queue = jobs.Store.QueueOf(
        job.Name,
        new WorkQueueOptions
        {
            MaxAttempts = job.Options.MaxAttempts,
            RetryDelay = job.Options.RetryDelay,
            MaxDuration = Timeout.InfiniteTimeSpan,
        }
    );

    public JobDefinition Job => job;

    public Task StepAsync(CancellationToken stopping) =>
        job.Options.Overlap == JobOverlap.Allow
            ? _queue.RunAsync(MaxOverlapping, RunAsync, stopping)
            : jobs.Store.LockOf(job.Name).RunAsync((_, held) => TakeTurnAsync(held), stopping);

    /// <summary>Works until one occurrence has succeeded. The next instance then gets the lock, so the instances share the load.</summary>
    private async Task TakeTurnAsync(CancellationToken held)
    {
        using var turn = CancellationTokenSource.CreateLinkedTokenSource(held);
        try
        {
            await _queue.RunAsync(1, RunAndEndTurnAsync, turn.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!held.IsCancellationRequested)
        {
            return;
        }

        async Task RunAndEndTurnAsync(WorkItem<byte[]> item, CancellationToken cancellationToken)
        {
            await RunAsync(item, cancellationToken).ConfigureAwait(false);
            await turn.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task RunAsync(WorkItem<byte[]> item, CancellationToken cancellationToken)
    {
        var (scheduledAt, isManual) = JobJson.Read<Occurrence>(item.Value);
        var context = new QuorateJobContext(job.Name, scheduledAt)
        {
            Id = item.Id,
            Attempt = item.Attempt,
            IsManual = isManual,
        };
        var run = new QuorateJobRun(scheduledAt, jobs.Time.GetUtcNow(), item.Attempt, Environment.MachineName);
        await RecordAsync(run).ConfigureAwait(false);
        try
        {
            await RunWithTimeoutAsync(context, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            await RecordAsync(run with { FinishedAt = jobs.Time.GetUtcNow(), Error = Describe(failure) }).ConfigureAwait(false);
            throw;
        }
        await RecordAsync(run with { FinishedAt = jobs.Time.GetUtcNow() }).ConfigureAwait(false);
        await item.CompleteAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>A job that ignores its timeout is left behind, so that it cannot block the later occurrences.</summary>
    private async Task RunWithTimeoutAsync(QuorateJobContext context, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(job.Options.Timeout, jobs.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        using var patience = new CancellationTokenSource();
        using var registration = timeout.Token.Register(() => patience.CancelAfter(s_stopTimeout));
        var token = either.Token;
        var attempt = Task.Run(() => RunInScopeAsync(context, token), CancellationToken.None);
        try
        {
            await attempt.WaitAsync(patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled) when (timeout.IsCancellationRequested)
        {
            string ignored = attempt.IsCompleted ? "" : " It ignores its cancellation token, and is still running.";
            throw new TimeoutException(
                $"The job {job.Name} did not finish within its timeout of {job.Options.Timeout}.{ignored}",
                canceled
            );
        }
    }

    /// <summary>A job that returns after its token was canceled may have stopped early, so it does not count as finished.</summary>
    private async Task RunInScopeAsync(QuorateJobContext context, CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposed = scope.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        await ((IQuorateJob)scope.ServiceProvider.GetRequiredService(job.Type)).RunAsync(context, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task RecordAsync(QuorateJobRun run)
    {
        try
        {
            await jobs.Store.Runs.WithTimeout(s_recordTimeout).UpdateAsync(job.Name, Add).ConfigureAwait(false);
        }
        catch (QuorateException failure)
        {
            logger.LogWarning("Cannot record the last run of the job {Job}. {Reason}", job.Name, failure.Message);
        }

        byte[] Add(Entry<string, byte[]>? stored) =>
            JobJson.Write(
                new RunRecord(
                    run,
                    run.Error is not null ? run
                        : stored is null ? null
                        : JobJson.Read<RunRecord>(stored.Value).LastFailure
                )
            );
    }

    private static string Describe(Exception failure) =>
        $"{failure.GetType()}: {failure.Message}" is var text && text.Length > MaxErrorLength ? text[..MaxErrorLength] : text;
}
