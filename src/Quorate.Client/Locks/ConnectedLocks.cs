using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements a lock over a wait queue.</summary>
internal sealed class ConnectedLock(WaitQueueClient queue) : QuorateLock
{
    public override string Name => queue.Name;

    public override Task<ExclusiveGrant> AcquireAsync(CancellationToken cancellationToken = default) =>
        queue.EnterAsync<ExclusiveGrant>(cancellationToken);

    public override Task<ExclusiveGrant?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        queue.TryEnterAsync<ExclusiveGrant>(timeout, cancellationToken);

    public override async Task<Holder?> GetHolderAsync(CancellationToken cancellationToken = default) =>
        await queue.GetHoldersAsync(cancellationToken).ConfigureAwait(false) is [var first, ..] ? first : null;
}

/// <summary>Implements a reader-writer lock over a wait queue.</summary>
internal sealed class ConnectedReaderWriterLock(WaitQueueClient queue) : QuorateReaderWriterLock
{
    public override string Name => queue.Name;

    public override Task<Grant> AcquireReadLockAsync(CancellationToken cancellationToken = default) =>
        queue.EnterAsync<Grant>(cancellationToken, isShared: true);

    public override Task<Grant?> TryAcquireReadLockAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        queue.TryEnterAsync<Grant>(timeout, cancellationToken, isShared: true);

    public override Task<ExclusiveGrant> AcquireWriteLockAsync(CancellationToken cancellationToken = default) =>
        queue.EnterAsync<ExclusiveGrant>(cancellationToken);

    public override Task<ExclusiveGrant?> TryAcquireWriteLockAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        queue.TryEnterAsync<ExclusiveGrant>(timeout, cancellationToken);

    public override Task<Grant> DowngradeAsync(ExclusiveGrant writeLock, CancellationToken cancellationToken = default) =>
        queue.DowngradeAsync(writeLock, cancellationToken);
}

/// <summary>Implements a semaphore over a wait queue.</summary>
internal sealed class ConnectedSemaphore(WaitQueueClient queue) : QuorateSemaphore
{
    public override string Name => queue.Name;

    public override Task<Grant> AcquireAsync(CancellationToken cancellationToken = default) => queue.EnterAsync<Grant>(cancellationToken);

    public override Task<Grant?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        queue.TryEnterAsync<Grant>(timeout, cancellationToken);

    public override async Task<int> GetAvailableAsync(CancellationToken cancellationToken = default)
    {
        var holders = await queue.GetHoldersAsync(cancellationToken).ConfigureAwait(false);
        return Math.Max(0, queue.Capacity - holders.Count); // fewer permits than holders: the number was lowered
    }
}

/// <summary>Implements an election over a wait queue, whose holder is the leader.</summary>
internal sealed partial class ConnectedElection(PartitionClient client, WaitQueueClient queue) : QuorateElection
{
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(10);

    public override string Name => queue.Name;

    public override Task<Leadership> CampaignAsync(CancellationToken cancellationToken = default) =>
        queue.EnterAsync<Leadership>(cancellationToken);

    public override async Task<Holder?> GetLeaderAsync(CancellationToken cancellationToken = default) =>
        await queue.GetHoldersAsync(cancellationToken).ConfigureAwait(false) is [var first, ..] ? first : null;

    public override async Task<IReadOnlyList<ElectionCandidate>> GetCandidatesAsync(CancellationToken cancellationToken = default)
    {
        var rows = new DataRows(client, PrimitiveKind.Election, Name).WithReads(ReadConsistency.Linearizable);
        var call = client.Calls.Begin(rows);
        await call.Start((DataOperation)WaitQueueOperation.Candidates, "get_candidates", cancellationToken).ConfigureAwait(false);
        var candidates = ReadCandidates(call.Bytes) ?? throw rows.Unreadable();
        call.Recycle();
        return candidates;
    }

    public override Task<bool> TransferLeadershipAsync(string candidate, CancellationToken cancellationToken = default) =>
        SendAsync(WaitQueueOperation.Transfer, candidate, "transfer", cancellationToken);

    public override Task<bool> EvictAsync(string candidate, CancellationToken cancellationToken = default) =>
        SendAsync(WaitQueueOperation.Evict, candidate, "evict", cancellationToken);

    private async Task<bool> SendAsync(WaitQueueOperation operation, string candidate, string verb, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(candidate);
        var call = client.Calls.Begin(new DataRows(client, PrimitiveKind.Election, Name));
        call.Arguments.Text(candidate);
        bool isFound = await call.Start((DataOperation)operation, verb, cancellationToken).ConfigureAwait(false);
        call.Recycle();
        return isFound;
    }

    private static List<ElectionCandidate>? ReadCandidates(ByteWriter answer)
    {
        var r = new ByteReader(answer.Written);
        var candidates = new List<ElectionCandidate>();
        for (int left = r.Count(1); left > 0; left--)
            candidates.Add(new(IsLeader: r.Bool(), Name: r.Text()));
        return r.Ok ? candidates : null;
    }

    public override async Task RunAsync(Func<Leadership, CancellationToken, Task> lead, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lead);
        await ClientShortage.RunAsync(client, () => LeadAsync(lead, cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    private async Task LeadAsync(Func<Leadership, CancellationToken, Task> lead, CancellationToken cancellationToken)
    {
        for (int failures = 0; ; failures++)
        {
            // Back off, so that work that always fails does not rotate the leadership in a tight loop.
            var pause = TimeSpan.FromMilliseconds(failures == 0 ? 0 : 100 << Math.Min(failures, 7));
            await Task.Delay(pause < s_maxPause ? pause : s_maxPause, cancellationToken).ConfigureAwait(false);
            if (await EnterAsync(cancellationToken).ConfigureAwait(false) is not { } term)
                continue;
            await using var given = term.ConfigureAwait(false);
            NestedAcquisitions.Record(queue, term.Fence.Waiter!);
            using var run = new GrantWork(term, term.Fence.Waiter, cancellationToken);
            if (!term.IsHeld)
                continue; // it was lost while this method waited for the thread pool
            try
            {
                var outcome = await run.WaitAsync(lead(term, run.Token)).ConfigureAwait(false);
                await outcome.ConfigureAwait(false);
                if (!term.Fence.Waiter!.IsLost || cancellationToken.IsCancellationRequested)
                    return;
                failures = -1; // it may have returned only because of the loss
            }
            catch (OperationCanceledException) when (term.Lost.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                failures = -1; // not the work's fault
            }
            catch (Exception failed) when (!cancellationToken.IsCancellationRequested)
            {
                client.LogWorkFailed(queue.Name, failed);
            }
        }
    }

    /// <summary>Campaigns once. Returns null if the cluster cannot accept a candidate at the moment.</summary>
    private async Task<Leadership?> EnterAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await queue.EnterAsync<Leadership>(cancellationToken, isPatient: true).ConfigureAwait(false);
        }
        catch (QuorateUnavailableException full)
        {
            client.LogWorkDelayed($"this client cannot campaign in the election \"{queue.Name}\" at the moment", full);
            return null;
        }
    }
}
