namespace Quorate.Jobs;

/// <summary>Reads the status of one job.</summary>
internal static class OneOffStatus
{
    public static async Task<QuorateJobStatus?> ReadAsync(JobStore store, string id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(id);
        if (!JobDefinition.IsName(id))
            return null;

        // The mark ends with the ticket. In this order, a job that finishes between the reads does not appear to be waiting.
        byte[]? stored = await store.Running.GetValueOrDefaultAsync(id, cancellationToken).ConfigureAwait(false);
        bool isRunning = await WorkerLease.IsAliveAsync(store, stored, cancellationToken).ConfigureAwait(false);
        if (
            JobJson.TryRead<JobTicket>(await store.Tickets.GetValueOrDefaultAsync(id, cancellationToken).ConfigureAwait(false))
            is not { } ticket
        )
            return null;
        if (ticket.Position != JobTicket.Queued)
            return new(id, ticket.Name, QuorateJobState.Delayed, new(ticket.Position, TimeSpan.Zero)) { LastError = ticket.Problem };
        var record = AttemptRecord.TryRead(stored);
        var status = new QuorateJobStatus(
            id,
            ticket.Name,
            isRunning ? QuorateJobState.Running : QuorateJobState.Queued,
            ticket.ScheduledAt
        );
        if (record is not null && record.Started == (isRunning ? 1 : 0)) // no attempt has failed, so its item has no error
            return status with { Attempts = record.Started };

        var queue = store.OneOff(ticket.Name).Queue;
        var dead = await FindAsync(queue.DeadLetters, ticket, cancellationToken).ConfigureAwait(false);
        var item = dead ?? await FindAsync(queue, ticket, cancellationToken).ConfigureAwait(false);
        return status with
        {
            State = dead is not null && record is not { IsExhausted: false } ? QuorateJobState.DeadLetter : status.State,
            Attempts = record?.Started ?? item?.Attempts ?? 0,
            LastError = item?.LastError,
        };
    }

    private static async Task<WorkItemInfo<byte[]>?> FindAsync(QuorateWorkQueue<byte[]> queue, JobTicket ticket, CancellationToken token)
    {
        await foreach (var item in queue.ReadAllAsync(token).ConfigureAwait(false))
            if (JobJson.TryRead<Occurrence>(item.Value)?.Nonce == ticket.Nonce)
                return item;
        return null;
    }
}
