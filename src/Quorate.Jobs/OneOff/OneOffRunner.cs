using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Records the start and the end of each attempt of a one-off job, which a <see cref="JobRunner"/> runs in between.</summary>
internal sealed class OneOffRunner(
    OneOffStore store,
    OneOffHandler handler,
    JobRunner runner,
    WorkerLease lease,
    JobClock clock,
    ILogger logger
)
{
    private const long WarningIntervalMillis = 60_000;

    private static readonly TimeSpan s_postponement = TimeSpan.FromSeconds(30);

    /// <summary>A longer wait for an instance that can read the arguments is no longer a rolling deployment.</summary>
    private static readonly TimeSpan s_maxUnreadable = TimeSpan.FromHours(1);

    private long _nextWarning;

    /// <inheritdoc cref="JobRunner.RunAsync(WorkItem{byte[]}, CancellationToken)"/>
    public async Task<Exception?> RunAsync(WorkItem<byte[]> item, CancellationToken held)
    {
        if (JobJson.TryRead<Occurrence>(item.Value) is not { JobId: { } id, Nonce: { } nonce } occurrence)
            return new QuorateException($"Item {item.Id} of the queue {item.Name} is not a job. Add jobs with QuorateJobs.EnqueueAsync.");
        var attempt = new Attempt(id, nonce);
        bool hasSucceeded = false;
        try
        {
            if (await StartAsync(attempt, held).ConfigureAwait(false) is not { } call)
                return null;
            var failure = await runner.RunAsync(item, occurrence, call, held).ConfigureAwait(false);
            hasSucceeded = failure is null;
            return failure;
        }
        finally
        {
            await EndAsync(attempt, hasSucceeded).ConfigureAwait(false);
        }
    }

    /// <returns>The call, or null if the job was canceled, has finished or is postponed.</returns>
    private async Task<JobCall?> StartAsync(Attempt attempt, CancellationToken held)
    {
        try
        {
            attempt.Mark = await lease.CreateMarkAsync(held).ConfigureAwait(false);
            return await store.Scope.Client.TransactAsync(MarkAsync, held).ConfigureAwait(false)
                ? await BindAsync(attempt, held).ConfigureAwait(false)
                : null;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new JobDeferredException(_ => Task.FromException(failure));
        }

        async Task<bool> MarkAsync(QuorateTransaction transaction, CancellationToken token)
        {
            var ticket = ReadTicketAsync(transaction, attempt, token);
            var isPaused = transaction.ContainsKeyAsync(store.Scope.Paused, store.Name, token);

            // Reading the mark keeps a worker that stalls before its commit from overwriting the mark of its successor.
            await Task.WhenAll(ticket, isPaused, transaction.ContainsKeyAsync(store.Scope.Running, attempt.Id, token))
                .ConfigureAwait(false);
            if (await ticket.ConfigureAwait(false) is null)
                return false;
            if (await isPaused.ConfigureAwait(false))
                throw new JobDeferredException(WaitUntilResumedAsync);
            transaction.Set(store.Scope.Running, attempt.Id, attempt.Mark);
            return true;
        }
    }

    /// <summary>Leaves unreadable arguments to an instance of another release for a while. After that, they fail the attempt.</summary>
    private async Task<JobCall?> BindAsync(Attempt attempt, CancellationToken held)
    {
        try
        {
            return await handler.BindAsync(store, attempt.Id, held).ConfigureAwait(false);
        }
        catch (QuorateUnreadableException unreadable)
        {
            if (!await store.Scope.Client.TransactAsync(PostponeAsync, held).ConfigureAwait(false))
                return (_, _, _) => Task.FromException(unreadable);
            Warn("is postponed, so that an instance of another release can run it", attempt, unreadable);
            return null;
        }

        async Task<bool> PostponeAsync(QuorateTransaction transaction, CancellationToken token)
        {
            var now = clock.Now;
            if (
                await ReadTicketAsync(transaction, attempt, token).ConfigureAwait(false) is not { } ticket
                || now - ticket.UnreadableSince >= s_maxUnreadable
            )
                return false;
            var postponed = ticket with { Nonce = Guid.NewGuid(), UnreadableSince = ticket.UnreadableSince ?? now };
            store.Move(transaction, attempt.Id, postponed, (now + s_postponement).UtcTicks);
            return true;
        }
    }

    /// <summary>A failure does not change the attempt's outcome. The sweeper ends a completed job, and the next attempt replaces the mark.</summary>
    private async Task EndAsync(Attempt attempt, bool hasSucceeded)
    {
        using var deadline = new TimeLimit(JobStore.CallTimeout, CancellationToken.None);
        try
        {
            await store.Scope.Client.TransactAsync(hasSucceeded ? FinishAsync : ClearMarkAsync, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is QuorateException or OperationCanceledException)
        {
            Warn("may count as running for a while, because the end of its attempt was not confirmed", attempt, failure);
        }

        async Task FinishAsync(QuorateTransaction transaction, CancellationToken token)
        {
            if (await ReadTicketAsync(transaction, attempt, token).ConfigureAwait(false) is { } ticket)
                store.End(transaction, attempt.Id, ticket);
        }

        async Task ClearMarkAsync(QuorateTransaction transaction, CancellationToken token)
        {
            if (
                await transaction.GetAsync(store.Scope.Running, attempt.Id, token).ConfigureAwait(false) is { } mark
                && mark.Value.AsSpan().SequenceEqual(attempt.Mark)
            )
                transaction.Remove(store.Scope.Running, attempt.Id);
        }
    }

    private async Task<JobTicket?> ReadTicketAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken) =>
        await store.Scope.ReadTicketAsync(transaction, attempt.Id, cancellationToken).ConfigureAwait(false) is { } ticket
        && ticket.Nonce == attempt.Nonce
            ? ticket
            : null;

    private async Task WaitUntilResumedAsync(CancellationToken stopping)
    {
        await foreach (var pause in store.Scope.Paused.FollowAsync(store.Name, stopping).ConfigureAwait(false))
            if (pause is null)
                return;
    }

    private void Warn(string what, Attempt attempt, Exception cause)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _nextWarning))
            return;
        Volatile.Write(ref _nextWarning, Environment.TickCount64 + WarningIntervalMillis);
        logger.LogWarning("The job {Job} with the id {JobId} {What}. {Reason}", store.Name, attempt.Id, what, cause.Message);
    }

    private sealed record Attempt(string Id, Guid Nonce)
    {
        public byte[] Mark { get; set; } = [];
    }
}
