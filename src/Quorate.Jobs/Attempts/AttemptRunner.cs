using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Records the start and the end of each attempt of a job, and runs it in between.</summary>
internal abstract class AttemptRunner(JobDefinition job, JobInstance instance, TimeProvider time)
{
    private const long WarningIntervalMillis = 60_000;

    private long _nextWarning;

    private enum Start
    {
        Started,
        Gone,
        NeedsIsolation,
    }

    /// <param name="waiting">Gives up an attempt that has not started.</param>
    /// <param name="held">Interrupts the attempt.</param>
    /// <exception cref="OperationCanceledException">The attempt was interrupted.</exception>
    public async Task<AttemptOutcome> RunAsync(WorkItem<byte[]> item, CancellationToken waiting, CancellationToken held)
    {
        if (JobJson.TryRead<Occurrence>(item.Value) is not { } occurrence || !Accepts(occurrence))
            return new(item.Attempt, new QuorateException(DescribeForeign(item)));
        using var attempt = new Attempt(
            item,
            occurrence,
            instance.Store.AttemptsOf(job, item.Id, occurrence),
            job.Options.MaxAttempts,
            !instance.HasUnrecordedAttempts(job),
            instance.Gate
        );
        Func<QuorateTransaction, CancellationToken, Task> end = attempt.RefundAsync;
        try
        {
            if (await StartAsync(attempt, waiting, held).ConfigureAwait(false) == Start.Gone)
                return new(item.Attempt, null);
            var failure = await RunAdmittedAsync(attempt, held).ConfigureAwait(false);
            end = failure is null ? (transaction, token) => FinishAsync(transaction, attempt, token) : attempt.FailAsync;
            return new(attempt.Number, failure);
        }
        catch (OperationCanceledException interrupted)
            when (interrupted is not (JobDeferredException or ItemReturnedException) && !item.IsHeld)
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

    protected void Warn(string what, Attempt attempt, string reason)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _nextWarning))
            return;
        Volatile.Write(ref _nextWarning, Environment.TickCount64 + WarningIntervalMillis);
        instance.Logger.LogWarning("The job {Job} with the id {JobId} {What}. {Reason}", job.Name, LoggedIdOf(attempt), what, reason);
    }

    private static object LoggedIdOf(Attempt attempt) => attempt.Occurrence.JobId ?? (object)attempt.Item.Id;

    private static async Task WaitForEitherAsync(CancellationToken first, CancellationToken second)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(first, second);
        await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<Start> StartAsync(Attempt attempt, CancellationToken waiting, CancellationToken held)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(waiting, held);
        try
        {
            await attempt.Admission.EnterAsync(either.Token).ConfigureAwait(false);
            if (await TryStartAsync(attempt, held).ConfigureAwait(false) is not Start.NeedsIsolation and var start)
                return start;
            await (attempt.IsLast ? IsolateAsync(attempt, either.Token) : TakeTurnAsync(attempt, either.Token)).ConfigureAwait(false);
            return await TryStartAsync(attempt, held).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new JobDeferredException(_ => Task.FromException(failure));
        }
    }

    /// <summary>Suspects take turns, so that they do not interrupt each other again.</summary>
    /// <remarks>The wait counts toward the limit, so any number of long jobs resume within it.</remarks>
    private async Task TakeTurnAsync(Attempt attempt, CancellationToken token)
    {
        attempt.Admission.StartLimit(attempt.Closure, time);
        await attempt.Admission.TakeTurnAsync(token).ConfigureAwait(false);
        await attempt.Admission.EnterAsync(token).ConfigureAwait(false);
    }

    /// <summary>The last attempt of a suspect gets a full turn, and tries to run alone.</summary>
    private async Task IsolateAsync(Attempt attempt, CancellationToken token)
    {
        await attempt.Admission.TakeTurnAsync(token).ConfigureAwait(false);
        await attempt.Admission.CloseAsync(token).ConfigureAwait(false);
        attempt.Admission.StartLimit(attempt.Closure, time);
        instance.Logger.LogWarning(
            "The job {Job} with the id {JobId} holds back the other jobs of this instance for up to {Seconds} s. "
                + "Crashes have interrupted it repeatedly, so its last attempt should run alone.",
            job.Name,
            LoggedIdOf(attempt),
            attempt.Closure.TotalSeconds
        );
        await attempt.Admission.EnterClosedAsync(token).ConfigureAwait(false);
    }

    private async Task<Start> TryStartAsync(Attempt attempt, CancellationToken held)
    {
        byte[] mark = await CreateMarkAsync(held).ConfigureAwait(false);
        return await instance
            .Store.Client.TransactAsync((transaction, token) => TryStartAsync(transaction, attempt, mark, token), held)
            .ConfigureAwait(false);
    }

    private async Task<Start> TryStartAsync(QuorateTransaction transaction, Attempt attempt, byte[] mark, CancellationToken token)
    {
        var (exists, hasAttempts) = (ExistsAsync(transaction, attempt, token), attempt.ReadEarlierAsync(transaction, token));
        await Task.WhenAll(exists, hasAttempts).ConfigureAwait(false);
        if (!await exists.ConfigureAwait(false))
            return Start.Gone;
        if (!await hasAttempts.ConfigureAwait(false))
            throw new ItemReturnedException(TimeSpan.Zero); // the queue's count began again after a review, and must catch up
        if (attempt.IsSuspect && !attempt.Admission.HasTurn)
            return Start.NeedsIsolation;
        attempt.Start(transaction, mark);
        return Start.Started;
    }

    private async Task<Exception?> RunAdmittedAsync(Attempt attempt, CancellationToken held)
    {
        using var ended = new CancellationTokenSource();
        var sharing = ShareAsync(attempt, ended.Token);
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

    /// <summary>Lets other attempts start at the end of the limit. The record first shows that a crash no longer points to this one.</summary>
    private async Task ShareAsync(Attempt attempt, CancellationToken ended)
    {
        if (attempt.Admission.Limit is not { } limit)
            return;
        if (attempt.IsFinal)
            await KeepBlameAsync(attempt, limit, ended).ConfigureAwait(false);
        else
            await WaitForEitherAsync(limit, ended).ConfigureAwait(false);
        if (ended.IsCancellationRequested)
            return;
        if (attempt.IsLast)
            await RecordAsync(attempt, attempt.AcquitAsync).ConfigureAwait(false);
        attempt.Admission.Open();
        attempt.Admission.PassTurn();
    }

    /// <summary>A final attempt keeps its turn for the length of a closure from its start, and then until another suspect needs it.</summary>
    private async Task KeepBlameAsync(Attempt attempt, CancellationToken limit, CancellationToken ended)
    {
        using var turn = new TimeLimit(attempt.Closure, time, CancellationToken.None);
        await WaitForEitherAsync(limit, ended).ConfigureAwait(false);
        if (ended.IsCancellationRequested)
            return;
        attempt.Admission.Open();
        await WaitForEitherAsync(turn.Token, ended).ConfigureAwait(false);
        await TimeLimit.WaitAsync(attempt.Admission.WhenTurnIsWanted(), Timeout.InfiniteTimeSpan, ended).ConfigureAwait(false);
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
            Warn("may count as running for a while, because the record of its attempt was not updated", attempt, failure.Message);
        }
    }
}
