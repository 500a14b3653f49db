using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Runs the attempts of a one-off job.</summary>
internal sealed class OneOffRunner(JobMonitor monitor, JobInstance instance, JobRunner runner, WorkerLease lease, JobClock clock)
    : AttemptRunner(monitor.Job, instance, clock.Local)
{
    private const int MaxWarnings = 100;

    /// <summary>A postponement is a quarter of the time that the job has waited so far, within these limits.</summary>
    private static readonly TimeSpan s_minPostponement = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_maxPostponement = TimeSpan.FromMinutes(5);

    /// <summary>A longer wait for an instance that can read the arguments is no longer a rolling deployment.</summary>
    private static readonly TimeSpan s_maxUnreadable = TimeSpan.FromHours(1);

    /// <summary>A shorter attempt ends before it could be stopped, so it needs no watch.</summary>
    private static readonly TimeSpan s_watchDelay = TimeSpan.FromMilliseconds(250);

    private readonly OneOffStore _store = instance.Store.OneOff(monitor.Job.Name);
    private readonly ILogger _logger = instance.Logger;
    private readonly ConcurrentDictionary<string, bool> _warnings = new();

    protected override bool Accepts(Occurrence occurrence) => occurrence is { JobId: not null, Nonce: not null };

    protected override string DescribeForeign(WorkItem<byte[]> item) =>
        $"Item {item.Id} of the queue {item.Name} is not a job. Add jobs with QuorateJobs.EnqueueAsync.";

    protected override Task<byte[]> CreateMarkAsync(CancellationToken cancellationToken) => lease.CreateMarkAsync(cancellationToken);

    protected override async Task<bool> ExistsAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken)
    {
        var ticket = ReadTicketAsync(transaction, attempt, cancellationToken);
        var isPaused = transaction.ContainsKeyAsync(_store.Scope.Paused, _store.Name, cancellationToken);
        var arguments = transaction.GetValueOrDefaultAsync(_store.Arguments, IdOf(attempt), cancellationToken);
        await Task.WhenAll(ticket, isPaused, arguments).ConfigureAwait(false);
        attempt.Arguments = await arguments.ConfigureAwait(false);
        if ((attempt.Ticket = await ticket.ConfigureAwait(false)) is null)
            return false;
        return await isPaused.ConfigureAwait(false) ? throw new JobDeferredException(WaitUntilResumedAsync) : true;
    }

    /// <summary>A stopped attempt counts as interrupted. Its item returns to the queue, and is then discarded for lack of a ticket.</summary>
    protected override async Task<Exception?> RunStartedAsync(Attempt attempt, CancellationToken held)
    {
        if (await BindOrDeferAsync(attempt, held).ConfigureAwait(false) is not { } call)
            return null;
        using var stopped = CancellationTokenSource.CreateLinkedTokenSource(held);
        using var ended = new CancellationTokenSource();
        var watching = WatchAsync(attempt, stopped, ended.Token);
        try
        {
            return await runner.RunAsync(attempt, call, stopped.Token).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await watching.ConfigureAwait(false);
        }
    }

    protected override async Task FinishAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken)
    {
        if (await ReadTicketAsync(transaction, attempt, cancellationToken).ConfigureAwait(false) is { } ticket)
            _store.End(transaction, IdOf(attempt), ticket);
    }

    private static string IdOf(Attempt attempt) => attempt.Occurrence.JobId!;

    private async Task WatchAsync(Attempt attempt, CancellationTokenSource stopped, CancellationToken ended)
    {
        await Task.Delay(s_watchDelay, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await RetryLoop
            .RunAsync(FollowAsync, failure => Warn("may not notice a request to stop", attempt, failure.Message), ended)
            .ConfigureAwait(false);

        async Task FollowAsync(CancellationToken token)
        {
            await foreach (var entry in _store.Scope.Tickets.FollowAsync(IdOf(attempt), token).ConfigureAwait(false))
                if (JobJson.TryRead<JobTicket>(entry?.Value)?.Nonce != attempt.Occurrence.Nonce)
                    await stopped.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <returns>The call, or null if the job is postponed.</returns>
    private async Task<JobCall?> BindOrDeferAsync(Attempt attempt, CancellationToken held)
    {
        try
        {
            return await BindAsync(attempt, held).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new JobDeferredException(_ => Task.FromException(failure));
        }
    }

    /// <summary>Leaves unreadable arguments to an instance of another release for a while. After that, they fail the attempt.</summary>
    private async Task<JobCall?> BindAsync(Attempt attempt, CancellationToken held)
    {
        if (attempt.Arguments is not { } bytes)
            return (_, _, _) =>
                throw new QuorateException($"The arguments of the job {IdOf(attempt)} were removed from the map {_store.Arguments.Name}.");
        try
        {
            var (call, change) = monitor.Job.OneOff!.Bind(_store.Scope.Arguments, bytes, attempt.Ticket!);
            return change is null || await AllowsAsync(attempt, change, held).ConfigureAwait(false) ? call : null;
        }
        catch (QuorateUnreadableException unreadable)
        {
            if (clock.Now - attempt.Ticket!.UnreadableSince >= s_maxUnreadable)
                return (_, _, _) => Task.FromException(unreadable);
            Warn("is postponed, so that an instance of another release can run it", attempt, unreadable.Message);
            await PostponeAsync(attempt, unreadable.Message, held).ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>Reports a change of the arguments' meaning, and postpones the job if it must not run with them.</summary>
    private async Task<bool> AllowsAsync(Attempt attempt, ArgumentChange change, CancellationToken held)
    {
        if (!change.IsRename && !_store.Scope.IsStrict)
        {
            if (_warnings.Count < MaxWarnings && _warnings.TryAdd(change.Text, true))
                _logger.LogWarning(
                    "Jobs named {Job} run with arguments that have changed their meaning. {Reason}",
                    _store.Name,
                    change.Text
                );
            return true;
        }
        monitor.ReportWaiting(
            $"Jobs named {_store.Name} are postponed, because their arguments have changed their meaning. {change.Text} "
                + "Deploy that correction, or correct each job with 'quorate jobs replace'.",
            2 * s_maxPostponement
        );
        await PostponeAsync(attempt, change.Text, held).ConfigureAwait(false);
        return false;
    }

    /// <summary>A full memory budget refuses the move. The item then waits in its queue, so that it does not block the items behind it.</summary>
    private async Task PostponeAsync(Attempt attempt, string reason, CancellationToken held)
    {
        try
        {
            await MoveToIndexAsync(attempt, reason, held).ConfigureAwait(false);
        }
        catch (QuorateUnavailableException refusal) when (refusal.IsFull)
        {
            throw new ItemReturnedException(s_minPostponement);
        }
    }

    private Task MoveToIndexAsync(Attempt attempt, string reason, CancellationToken held) =>
        _store.Scope.Client.TransactAsync(
            async (transaction, token) =>
            {
                if (await ReadTicketAsync(transaction, attempt, token).ConfigureAwait(false) is not { } ticket)
                    return;
                var (now, since) = (clock.Now, ticket.UnreadableSince ?? clock.Now);
                long delay = Math.Clamp((now - since).Ticks / 4, s_minPostponement.Ticks, s_maxPostponement.Ticks);
                var postponed = ticket with { Nonce = Guid.NewGuid(), UnreadableSince = since, Problem = JobTicket.Shorten(reason) };
                _store.Move(transaction, IdOf(attempt), postponed, now.UtcTicks + delay);
            },
            held
        );

    private async Task<JobTicket?> ReadTicketAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken) =>
        await _store.Scope.ReadTicketAsync(transaction, IdOf(attempt), cancellationToken).ConfigureAwait(false) is { } ticket
        && ticket.Nonce == attempt.Occurrence.Nonce
            ? ticket
            : null;

    private async Task WaitUntilResumedAsync(CancellationToken stopping)
    {
        await foreach (var pause in _store.Scope.Paused.FollowAsync(_store.Name, stopping).ConfigureAwait(false))
            if (pause is null)
                return;
    }
}
