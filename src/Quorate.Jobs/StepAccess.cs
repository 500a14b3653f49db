namespace Quorate.Jobs;

/// <summary>
/// Gives a scheduler's step access to the entries of one job. Without a transaction, the step is a trial that only notes whether it would
/// write. Most steps write nothing, but a transaction with several reads would still need a log command to validate them.
/// </summary>
internal sealed class StepAccess(string job, QuorateTransaction? transaction)
{
    public bool HasWrites { get; private set; }

    public async Task<byte[]?> ReadAsync(QuorateMap<string, byte[]> map, CancellationToken cancellationToken) =>
        transaction is null
            ? (await map.WithReads(ReadConsistency.Linearizable).GetAsync(job, cancellationToken).ConfigureAwait(false))?.Value
            : (await transaction.GetAsync(map, job, cancellationToken).ConfigureAwait(false))?.Value;

    public void Set(QuorateMap<string, byte[]> map, ScheduleRecord record) => Write()?.Set(map, job, JobJson.Write(record));

    public void Remove(QuorateMap<string, byte[]> map) => Write()?.Remove(map, job);

    public void Add(JobStore store, Occurrence occurrence)
    {
        if (Write() is { } changes)
            store.Enqueue(changes, job, occurrence);
    }

    private QuorateTransaction? Write()
    {
        HasWrites = true;
        return transaction;
    }
}
