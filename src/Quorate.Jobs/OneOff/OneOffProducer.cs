using System.Runtime.CompilerServices;

namespace Quorate.Jobs;

/// <summary>Enqueues, replaces and cancels the one-off jobs of a scope in a transaction.</summary>
internal sealed class OneOffProducer(JobStore store, TimeProvider time)
{
    /// <summary>A caller that repeats its call within this time finds its id taken, even if the job has already finished.</summary>
    private static readonly TimeSpan s_idRetention = TimeSpan.FromMinutes(10);

    private static readonly ConditionalWeakTable<QuorateTransaction, SemaphoreSlim> s_turns = [];

    private readonly JobClock _clock = new(store, time, instance: null);

    public async Task<string> AddAsync<T>(
        QuorateTransaction transaction,
        T arguments,
        QuorateJobTime due,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var ticket = await CreateTicketAsync(NameOf(arguments), due, cancellationToken).ConfigureAwait(false);
        string id = ticket.Nonce.ToString("N");
        store.OneOff(ticket.Name).Add(transaction, id, ticket, store.Arguments.Write(arguments));
        return id;
    }

    public async Task<bool> TryAddAsync<T>(
        QuorateTransaction transaction,
        string id,
        T arguments,
        QuorateJobTime due,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(transaction);
        CheckId(id);
        var ticket = await CreateTicketAsync(NameOf(arguments), due, cancellationToken).ConfigureAwait(false);
        return await InTurnAsync(transaction, AddIfFreeAsync).ConfigureAwait(false);

        async Task<bool> AddIfFreeAsync()
        {
            if (
                await transaction.ContainsKeyAsync(store.RecentIds, id, cancellationToken).ConfigureAwait(false)
                || await transaction.ContainsKeyAsync(store.Tickets, id, cancellationToken).ConfigureAwait(false)
            )
                return false;
            store.OneOff(ticket.Name).Add(transaction, id, ticket, store.Arguments.Write(arguments));
            transaction.Set(store.RecentIds, id, [], s_idRetention);
            return true;
        }
    }

    public async Task<bool> ReplaceAsync<T>(
        QuorateTransaction transaction,
        string id,
        T arguments,
        QuorateJobTime due,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(transaction);
        CheckId(id);
        var ticket = await CreateTicketAsync(NameOf(arguments), due, cancellationToken).ConfigureAwait(false);
        var stored = store.Arguments.Write(arguments);
        return await InTurnAsync(transaction, ReplaceAnyAsync).ConfigureAwait(false);

        async Task<bool> ReplaceAnyAsync()
        {
            var old = await store.ReadTicketAsync(transaction, id, cancellationToken).ConfigureAwait(false);
            Replace(transaction, id, old, ticket, stored);
            return old is not null;
        }
    }

    /// <summary>Replaces a job with one of the same name. It keeps the arguments or the time that the operator does not specify.</summary>
    public async Task<bool> EditAsync(
        QuorateTransaction transaction,
        string id,
        byte[]? arguments,
        TimeSpan? delay,
        CancellationToken token
    )
    {
        if (!JobDefinition.IsName(id) || await store.ReadTicketAsync(transaction, id, token).ConfigureAwait(false) is not { } old)
            return false;
        QuorateJobTime due =
            delay is { } time ? time
            : old.Position == JobTicket.Queued ? default(QuorateJobTime)
            : old.ScheduledAt;
        var map = store.OneOff(old.Name).Arguments;
        StoredArguments stored = arguments is not null
            ? new(arguments)
            : new(await transaction.GetValueOrDefaultAsync(map, id, token).ConfigureAwait(false) ?? [], old.Shape, old.Loss);
        Replace(transaction, id, old, await CreateTicketAsync(old.Name, due, token).ConfigureAwait(false), stored);
        return true;
    }

    /// <param name="stops">Whether a running job is canceled too. Its worker notices that the ticket is gone.</param>
    public async Task<bool> CancelAsync(QuorateTransaction transaction, string id, bool stops, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(id);
        return JobDefinition.IsName(id) && await InTurnAsync(transaction, CancelIfAllowedAsync).ConfigureAwait(false);

        async Task<bool> CancelIfAllowedAsync()
        {
            if (await store.ReadTicketAsync(transaction, id, cancellationToken).ConfigureAwait(false) is not { } ticket)
                return false;
            if (!stops && await IsRunningAsync(transaction, id, cancellationToken).ConfigureAwait(false))
                return false;
            store.OneOff(ticket.Name).Cancel(transaction, id, ticket);
            store.Audit(transaction, stops ? "stop" : "cancel", ticket.Name);
            return true;
        }
    }

    private static void CheckId(string id)
    {
        if (!JobDefinition.IsName(id))
            throw new ArgumentException($"The id of a job {JobDefinition.NameRule}.", nameof(id));
    }

    private async Task<bool> IsRunningAsync(QuorateTransaction transaction, string id, CancellationToken cancellationToken)
    {
        var mark = await transaction.GetAsync(store.Running, id, cancellationToken).ConfigureAwait(false);
        return await WorkerLease.IsAliveAsync(store, mark?.Value, cancellationToken).ConfigureAwait(false);
    }

    private void Replace(QuorateTransaction transaction, string id, JobTicket? old, JobTicket ticket, StoredArguments arguments)
    {
        if (old is not null)
            store.OneOff(old.Name).Cancel(transaction, id, old);
        store.OneOff(ticket.Name).Add(transaction, id, ticket, arguments);
        transaction.Set(store.RecentIds, id, [], s_idRetention);
        store.Audit(transaction, "replace", ticket.Name);
    }

    /// <summary>Concurrent calls in one transaction do not conflict with each other, so two with the same id would both succeed.</summary>
    private static async Task<bool> InTurnAsync(QuorateTransaction transaction, Func<Task<bool>> change)
    {
        var turn = s_turns.GetValue(transaction, static _ => new(1));
        await turn.WaitAsync().ConfigureAwait(false);
        try
        {
            return await change().ConfigureAwait(false);
        }
        finally
        {
            turn.Release();
        }
    }

    private static string NameOf<T>(T arguments) =>
        arguments is null ? throw new ArgumentNullException(nameof(arguments))
        : arguments.GetType() == typeof(T) ? OneOffHandler.NameOf(typeof(T))
        : throw new ArgumentException(
            $"Cannot enqueue a {arguments.GetType()} as a {typeof(T)}, because the type selects the job. Cast it to its own type.",
            nameof(arguments)
        );

    private async Task<JobTicket> CreateTicketAsync(string name, QuorateJobTime due, CancellationToken cancellationToken)
    {
        if (due.Delay == Timeout.InfiniteTimeSpan || due.Delay > DateTimeOffset.MaxValue - _clock.Now)
            throw new ArgumentOutOfRangeException(nameof(due), due.Delay, "The delay of a job must end before the year 10000.");
        if (due is { Time: null, Delay.Ticks: <= 0 })
            return new(name, Guid.NewGuid(), _clock.Now, JobTicket.Queued);
        var now = (await _clock.ReadAsync(isInDoubt: false, cancellationToken).ConfigureAwait(false)).Now;
        var at = due.Time ?? now + due.Delay;
        return new(name, Guid.NewGuid(), at > now ? at : now, at.UtcTicks); // the dispatcher's clock decides whether the time has passed
    }
}
