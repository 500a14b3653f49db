using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Returns the dead letters that have attempts left. The queue counts every delivery whose worker's session ends as a failure.</summary>
internal sealed class DeadLetterReview(JobDefinition job, JobInstance instance)
{
    /// <summary>The pause after a review. It limits the listing to a page of 1,000 dead letters in ten seconds.</summary>
    private const int MillisPerDeadLetter = 10;

    private readonly QuorateWorkQueue<byte[]> _queue = instance.Store.QueueOf(job).WithTimeout(JobStore.CallTimeout);

    /// <summary>The dead letters that were found to be final. One that is retried and then loses its worker has another error.</summary>
    private HashSet<(long Id, int? Error)> _final = [];
    private long _nextReview;
    private bool _hadUnrecorded;

    /// <returns>Whether any dead letter was returned or removed.</returns>
    public async Task<bool> TryCorrectAsync(long deadLetters, CancellationToken stopping)
    {
        if (Environment.TickCount64 < _nextReview)
            return false;
        bool hasUnrecorded = instance.HasUnrecordedAttempts(job);
        bool trustsRecords = !hasUnrecorded && !_hadUnrecorded; // an instance that has just stopped may have left dead letters
        bool hasCorrected =
            deadLetters > 0
            && (!trustsRecords || instance.IsNewest(job))
            && await ReviewAsync(trustsRecords, stopping).ConfigureAwait(false);
        _hadUnrecorded = hasUnrecorded;
        return hasCorrected;
    }

    private async Task<bool> ReviewAsync(bool trustsRecords, CancellationToken stopping)
    {
        var final = new HashSet<(long, int?)>();
        bool hasCorrected = false;
        await foreach (var item in _queue.DeadLetters.ReadAllAsync(stopping).ConfigureAwait(false))
        {
            var key = (item.Id, item.LastError?.GetHashCode(StringComparison.Ordinal));
            if (_final.Contains(key) || !await TryCorrectAsync(item, trustsRecords, stopping).ConfigureAwait(false))
                final.Add(key);
            else
                hasCorrected = true;
        }
        (_final, _nextReview) = (final, Environment.TickCount64 + ((long)final.Count * MillisPerDeadLetter));
        return hasCorrected;
    }

    private async Task<bool> TryCorrectAsync(WorkItemInfo<byte[]> item, bool trustsRecord, CancellationToken stopping)
    {
        if (JobJson.TryRead<Occurrence>(item.Value) is not { } occurrence)
            return false;
        if (await HasEndedAsync(occurrence, stopping).ConfigureAwait(false))
        {
            await _queue.DeadLetters.RemoveAsync(item.Id, stopping).ConfigureAwait(false);
            return true;
        }
        var entry = instance.Store.AttemptsOf(job, item.Id, occurrence);
        if (AttemptRecord.TryRead(await ReadAsync(entry.Map, entry.Key, stopping).ConfigureAwait(false)) is not { IsExhausted: false })
            return false;
        if (!trustsRecord)
        {
            await entry.Map.WithTimeout(JobStore.CallTimeout).RemoveAsync(entry.Key, stopping).ConfigureAwait(false); // no later review returns it
            return false;
        }
        if (await _queue.RetryDeadLetterAsync(item.Id, stopping).ConfigureAwait(false))
            instance.Logger.LogInformation(
                "Item {Item} of the job {Job} returns to its queue, because a worker stopped before the item had used its attempts.",
                item.Id,
                job.Name
            );
        return true;
    }

    /// <summary>A worker can crash after it has ended a one-off job, and before it has completed the item.</summary>
    private async Task<bool> HasEndedAsync(Occurrence occurrence, CancellationToken stopping) =>
        job.OneOff is not null
        && occurrence is { JobId: { } id, Nonce: { } nonce }
        && JobJson.TryRead<JobTicket>(await ReadAsync(instance.Store.Tickets, id, stopping).ConfigureAwait(false))?.Nonce != nonce;

    private static Task<byte[]?> ReadAsync(QuorateMap<string, byte[]> map, string key, CancellationToken stopping) =>
        map.WithReads(ReadConsistency.Linearizable).WithTimeout(JobStore.CallTimeout).GetValueOrDefaultAsync(key, stopping);
}
