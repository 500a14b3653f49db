using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Records the start and the end of each attempt of a job, and runs it in between.</summary>
internal abstract class AttemptRunner(JobDefinition job, JobInstance instance, TimeProvider time)
{
    private const long WarningIntervalMillis = 60_000;

    /// <summary>An attempt that runs alone may hang, or may wait for a job that it keeps out.</summary>
    private static readonly TimeSpan s_maxAlone = TimeSpan.FromMinutes(5);

    private long _nextWarning;

    private enum Start
    {
        Started,
        Gone,
        Exhausted,
        NeedsIsolation,
    }

    /// <param name="waiting">Gives up an attempt that has not started.</param>
    /// <param name="held">Interrupts the attempt.</param>
    /// <returns>The outcome, or null if the item has had its last attempt.</returns>
    /// <exception cref="OperationCanceledException">The attempt was interrupted.</exception>
    public async Task<AttemptOutcome?> RunAsync(WorkItem<byte[]> item, CancellationToken waiting, CancellationToken held)
    {
        if (JobJson.TryRead<Occurrence>(item.Value) is not { } occurrence || !Accepts(occurrence))
            return new(item.Attempt, new QuorateException(DescribeForeign(item)));
        using var attempt = new Attempt(item, occurrence, instance.Store.AttemptsOf(job, item.Id, occurrence), job.Options.MaxAttempts);
        Func<QuorateTransaction, CancellationToken, Task> end = attempt.RefundAsync;
        try
        {
            if (await StartAsync(attempt, waiting, held).ConfigureAwait(false) is not Start.Started and var start)
                return start == Start.Gone ? new(item.Attempt, null) : null;
            var failure = await RunAdmittedAsync(attempt, held).ConfigureAwait(false);
            end = failure is null ? (transaction, token) => FinishAsync(transaction, attempt, token) : attempt.FailAsync;
            return new(attempt.Number, failure);
        }
        catch (OperationCanceledException interrupted) when (interrupted is not JobDeferredException && !item.IsHeld)
        {
            end = attempt.AbandonAsync;
            throw;
        }
        finally
        {
            if (attempt.Mark is not null)
                await RecordAsync(attempt, end).ConfigureAwait(false);
        }
    }

    protected abstract bool Accepts(Occurrence occurrence);

    protected abstract string DescribeForeign(WorkItem<byte[]> item);

    protected abstract Task<byte[]> CreateMarkAsync(CancellationToken cancellationToken);

    /// <returns><see langword="false"/> if the job was canceled or has finished.</returns>
    protected abstract Task<bool> ExistsAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken);

    /// <returns>The failure of the attempt, or null if the item is done.</returns>
    protected abstract Task<Exception?> RunStartedAsync(Attempt attempt, CancellationToken held);

    protected abstract Task FinishAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken);

    protected void Warn(string what, Attempt attempt, Exception cause)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _nextWarning))
            return;
        Volatile.Write(ref _nextWarning, Environment.TickCount64 + WarningIntervalMillis);
        object id = attempt.Occurrence.JobId ?? (object)attempt.Item.Id;
        instance.Logger.LogWarning("The job {Job} with the id {JobId} {What}. {Reason}", job.Name, id, what, cause.Message);
    }

    private async Task<Start> StartAsync(Attempt attempt, CancellationToken waiting, CancellationToken held)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(waiting, held);
        try
        {
            var start = Start.NeedsIsolation;
            while (start == Start.NeedsIsolation)
            {
                await attempt.EnterAsync(instance.Gate, either.Token).ConfigureAwait(false);
                byte[] mark = await CreateMarkAsync(held).ConfigureAwait(false);
                start = await instance
                    .Store.Client.TransactAsync((transaction, token) => TryStartAsync(transaction, attempt, mark, token), held)
                    .ConfigureAwait(false);
            }
            return start;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new JobDeferredException(_ => Task.FromException(failure));
        }
    }

    private async Task<Start> TryStartAsync(QuorateTransaction transaction, Attempt attempt, byte[] mark, CancellationToken token)
    {
        var (exists, hasAttempts) = (ExistsAsync(transaction, attempt, token), attempt.ReadEarlierAsync(transaction, token));
        await Task.WhenAll(exists, hasAttempts).ConfigureAwait(false);
        if (!await exists.ConfigureAwait(false))
            return Start.Gone;
        if (!await hasAttempts.ConfigureAwait(false))
            return Start.Exhausted;
        if (attempt.Isolation > attempt.Admission!.Isolation)
            return Start.NeedsIsolation;
        attempt.Start(transaction, mark);
        return Start.Started;
    }

    private async Task<Exception?> RunAdmittedAsync(Attempt attempt, CancellationToken held)
    {
        using var ended = new CancellationTokenSource();
        var sharing = ShareAsync(attempt, attempt.Admission!, ended.Token);
        try
        {
            return await RunStartedAsync(attempt, held).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await sharing.ConfigureAwait(false);
        }
    }

    /// <summary>Lets other attempts start. A last attempt that is alone by chance first corrects its record.</summary>
    private async Task ShareAsync(Attempt attempt, AttemptGate.Admission admission, CancellationToken ended)
    {
        if (admission.Isolation == Isolation.Alone)
            await TimeLimit.WaitAsync(new TaskCompletionSource().Task, s_maxAlone, ended, time).ConfigureAwait(false);
        else if (admission.IsAlone && attempt.IsLast)
        {
            await TimeLimit.WaitAsync(admission.Wanted.Task, Timeout.InfiniteTimeSpan, ended).ConfigureAwait(false);
            if (!ended.IsCancellationRequested)
                await RecordAsync(attempt, attempt.ShareAsync).ConfigureAwait(false);
        }
        if (!ended.IsCancellationRequested)
            admission.Share();
    }

    /// <summary>A failure does not change the attempt's outcome. The sweeper ends a completed job, and the next attempt replaces the mark.</summary>
    private async Task RecordAsync(Attempt attempt, Func<QuorateTransaction, CancellationToken, Task> change)
    {
        using var deadline = new TimeLimit(JobStore.CallTimeout, CancellationToken.None);
        try
        {
            await instance.Store.Client.TransactAsync(change, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is QuorateException or OperationCanceledException)
        {
            Warn("may count as running for a while, because the record of its attempt was not updated", attempt, failure);
        }
    }
}
