using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Takes the occurrences in one job's queue. A turn has one attempt, so the instances share the load and the retries.</summary>
/// <param name="aborted">Interrupts a running attempt. The token of a step only ends the wait for one.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class JobWorker(
    JobDefinition job,
    JobInstance instance,
    JobFailures failures,
    AttemptRunner runner,
    JobMonitor monitor,
    ThreadPoolWatch pool,
    CancellationToken aborted
)
{
    private const int MaxOverlapping = 8;

    // The end of a session returns an item, so an attempt may take as long as it needs.
    private readonly QuorateWorkQueue<byte[]> _queue = instance.Store.QueueOf(
        job,
        new WorkQueueOptions
        {
            MaxAttempts = job.Options.MaxAttempts,
            RetryDelay = job.Options.RetryDelay,
            MaxDuration = Timeout.InfiniteTimeSpan,
        }
    );

    /// <summary>Lets one step at a time wait for an item, so that this instance has only one place among the queue's workers.</summary>
    private readonly SemaphoreSlim _taking = new(1);

    /// <summary>Gets the number of steps that should run at once.</summary>
    public int Parallelism => job.OneOff?.Parallelism ?? (job.Options.Overlap == JobOverlap.Allow ? MaxOverlapping : 1);

    public async Task StepAsync(CancellationToken stopping)
    {
        var turn = new Turn();
        await _taking.WaitAsync(stopping).ConfigureAwait(false);
        try
        {
            await instance.WaitUntilMayRunAsync(job, stopping).ConfigureAwait(false);
            await failures.WaitForTurnAsync(job.Name, stopping).ConfigureAwait(false);
            await instance.Problems.RecoverDuringAsync(this, TakeTurnAsync(turn, stopping)).ConfigureAwait(false);
        }
        finally
        {
            if (turn.Attempt == 0)
                _taking.Release();
        }
        if (turn.Failure is { } failure) // only now, so that a logger that blocks holds neither the lock nor the item
        {
            monitor.Refresh();
            LogFailure(turn, failure);
        }
        if (turn.Attempt > 0 && !turn.IsReturned)
            await failures.RecordAsync(job, turn.Attempt, turn.Failure is not null, stopping).ConfigureAwait(false);
    }

    private void LogFailure(Turn turn, Exception failure)
    {
        var (attempt, max) = (turn.Attempt, job.Options.MaxAttempts);
        var level = attempt < max ? LogLevel.Warning : LogLevel.Error;
        if (JobJson.TryRead<Occurrence>(turn.Item)?.JobId is { } id)
            instance.Logger.Log(
                level,
                failure,
                "The job {Job} with the id {JobId} failed in attempt {Attempt} of {MaxAttempts}.",
                job.Name,
                id,
                attempt,
                max
            );
        else
            instance.Logger.Log(level, failure, "The job {Job} failed in attempt {Attempt} of {MaxAttempts}.", job.Name, attempt, max);
    }

    private async Task TakeTurnAsync(Turn turn, CancellationToken stopping)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stopping, pool.Stalled);
        try
        {
            if (job.Options.Overlap == JobOverlap.Allow)
            {
                await TakeOneAsync(turn, null, waiting.Token).ConfigureAwait(false);
                return;
            }
            var grant = await instance.Store.LockOf(job.Name).AcquireAsync(waiting.Token).ConfigureAwait(false);
            await using var released = grant.ConfigureAwait(false);
            await TakeOneAsync(turn, grant, waiting.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (turn.Deferral is { } deferral)
        {
            await deferral.WaitAsync(stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return; // every turn ends with a cancellation
        }
    }

    /// <summary>Only linked sources lie between a Lost token and the job's token, so a loss reaches the job without the thread pool.</summary>
    /// <param name="waiting">Gives up the turn unless its attempt has begun. That does not need the thread pool either.</param>
    private async Task TakeOneAsync(Turn turn, Grant? grant, CancellationToken waiting)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(grant?.Lost ?? default, aborted);
        using var whileIdle = waiting.Register(GiveUp);
        await _queue.RunAsync(1, RunAndEndTurnAsync, ended.Token).ConfigureAwait(false);

        void GiveUp()
        {
            ended.Cancel();
            _ = grant?.DisposeAsync().AsTask();
        }

        async Task RunAndEndTurnAsync(WorkItem<byte[]> item, CancellationToken held)
        {
            try
            {
                if (turn.Attempt == 0) // after a failed allocation, the queue may call again
                    _taking.Release();
                turn.Attempt = item.Attempt;
                turn.Item = item.Value;
                await whileIdle.DisposeAsync().ConfigureAwait(false);
                waiting.ThrowIfCancellationRequested();
                await RunAsync(turn, item, waiting, held).ConfigureAwait(false);
            }
            catch (JobDeferredException deferral)
            {
                turn.Deferral = deferral;
                throw;
            }
            finally
            {
                await ended.CancelAsync().ConfigureAwait(false);
            }
            if (turn.Failure is not null)
                held.ThrowIfCancellationRequested(); // the queue would otherwise warn of an item that was left unfinished
        }
    }

    private async Task RunAsync(Turn turn, WorkItem<byte[]> item, CancellationToken waiting, CancellationToken held)
    {
        if (!instance.MayRun(job))
            throw new JobDeferredException(static _ => Task.CompletedTask);
        try
        {
            (turn.Attempt, turn.Failure) = await runner.RunAsync(item, waiting, held).ConfigureAwait(false);
        }
        catch (ItemReturnedException returned)
        {
            turn.IsReturned = true;
            await item.RetryAsync(returned.Delay, held).ConfigureAwait(false);
            return;
        }
        await (turn.Failure is null ? item.CompleteAsync(CancellationToken.None) : FailAsync(item, turn.Failure, held)).ConfigureAwait(
            false
        );
    }

    /// <summary>Omits the error of a one-off job when memory is short, because errors can double the size of a backlog.</summary>
    private async Task FailAsync(WorkItem<byte[]> item, Exception failure, CancellationToken held)
    {
        await using var failed = item.ConfigureAwait(false);
        if (job.OneOff is null || await instance.Store.OneOff(job.Name).HasHeadroomAsync(held).ConfigureAwait(false))
            await item.ReportErrorAsync(JobRunner.Describe(failure), held).ConfigureAwait(false);
    }

    private sealed class Turn
    {
        /// <summary>Gets or sets the number of the attempt, which is 0 until an item is taken.</summary>
        public int Attempt { get; set; }

        public byte[]? Item { get; set; }

        public Exception? Failure { get; set; }

        public bool IsReturned { get; set; }

        public JobDeferredException? Deferral { get; set; }
    }
}
