using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Queues for a hot row before the first attempt, so that other clients wait for only one read and one commit per transaction. If that
/// attempt fails, the transaction keeps its ticket and reserves its rows like any other (transactions.md §6).
/// </summary>
internal sealed partial class Contention
{
    /// <summary>The wait after which a reservation is renewed before the callback runs. It is a quarter of its time to live.</summary>
    internal const long RenewAfterMicros = 500_000;

    private RowName? _hotRow;
    private bool _hasQueued;
    private bool _isPrompt;
    private int _earlierCommits;
    private long _reservedAt;

    private bool IsFresh => turns.Time.GetElapsedTime(_reservedAt).TotalMicroseconds < RenewAfterMicros;

    /// <summary>Gets whether the client's next transaction is expected at once, and may use the same ticket.</summary>
    private bool MayKeepTicket => _isPrompt && _hasQueued && _earlierCommits + 1 < KeptReservation.MaxCommits && IsFresh;

    /// <summary>Gets whether the first attempt has its turn among all clients.</summary>
    private bool HoldsHotRow => Conflicts == 0 && _reserving is { IsCompletedSuccessfully: true } && Ticket != 0;

    /// <summary>
    /// Runs a wait, but not beyond the timeout or the fence of a view. Returns false if one of them has ended it. The caller's next request
    /// then reports the outage or the lost fence, if there is one.
    /// </summary>
    public static async ValueTask<bool> TryWaitAsync(DataRows view, Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        using var deadline = Deadline.After(view.Timeout);
        using var any =
            deadline is null && !view.IsFenced
                ? null
                : CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, view.FenceEnded, deadline?.Token ?? default);
        if (deadline is null && !cancellationToken.CanBeCanceled)
            any?.CancelAfter(view.Client.Group.Owner.SessionTimeout); // a request with a token would outlast any outage
        try
        {
            await wait(any?.Token ?? cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (any is { IsCancellationRequested: true })
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // a fence ends on the client's own thread
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>Reserves a row that is about to be read, if it is hot. Returns true if that took a command, which was answered.</summary>
    public ValueTask<bool> TryReserveHotAsync(DataRows view, byte[] key, RowName name, CancellationToken cancellationToken)
    {
        if (turns.Hot.IsEmpty)
            return new(false);
        lock (_turnGate)
        {
            if (Conflicts > 0 || _hasEnded || _hotRow is not null || !turns.Hot.TryTake(name, out _isPrompt, out var kept))
                return new(false);
            _hotRow = name;
            _turn ??= turns.JoinOrOpen([name], LocalTurns.UnknownMicros);
            if (!_turn.Task.IsCompleted || kept is null || !kept.TryClaim())
                return WaitForHotAsync(view, key, name, cancellationToken);
            (Ticket, _earlierCommits, _reservedAt) = (kept.Ticket, kept.Commits, kept.ReservedAt);
            _reserved = [kept.Share];
            _reserving = Task.CompletedTask;
            _hasQueued = true;
            return new(false);
        }
    }

    /// <summary>Sends the release of a hot row directly behind a commit in one partition, so that both share a round.</summary>
    public void OnCommitSent()
    {
        if (HoldsHotRow && !MayKeepTicket)
            SendRelease();
    }

    private async ValueTask<bool> WaitForHotAsync(DataRows view, byte[] key, RowName name, CancellationToken cancellationToken)
    {
        return await TryWaitAsync(view, WaitAsync, cancellationToken).ConfigureAwait(false) && HoldsHotRow;

        Task WaitAsync(CancellationToken token) => ReserveOrGiveUpAsync(ReserveHotAsync(view, key, name, token), token);
    }

    private async Task ReserveHotAsync(DataRows view, byte[] key, RowName name, CancellationToken cancellationToken)
    {
        await _turn!.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        _rows = new();
        _rows.Add(name, TransactedRow.Updated(await view.PlaceAsync(key, cancellationToken).ConfigureAwait(false), key));
        await PassGateAsync(_rows, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until the reservation just ahead has gone, and returns whether this one is still fresh. An older one may remain, if the
    /// transaction ahead has given up. The commit is then refused.
    /// </summary>
    private async Task<bool> TryFollowAsync(CancellationToken cancellationToken)
    {
        _hasQueued = true;
        _reservedAt = turns.Time.GetTimestamp();
        await SendAsync(_reserved[0], TransactionOperation.Reserve, Ticket, cancellationToken, endsAfterWait: true).ConfigureAwait(false);
        return IsFresh;
    }

    /// <summary>Marks the only row that a committed transaction has read, if it needed a reservation to write that row.</summary>
    private void MarkIfHot(Dictionary<RowName, TransactedRow> rows)
    {
        if (Ticket == 0 || (_hotRow is not null && !_hasQueued))
            return;
        if (rows.Where(static row => row.Value.WasRead).Take(2).ToArray() is [{ Value.WrittenBy: not null } only])
            turns.Hot.Add(only.Key, TryKeep());
    }

    private KeptReservation? TryKeep()
    {
        if (!HoldsHotRow || !MayKeepTicket || _reserved is not [var share])
            return null;
        var kept = new KeptReservation(share, Ticket, _earlierCommits + 1, _reservedAt);
        kept.ReleaseUnlessClaimed(turns.Time, SendRelease);
        _reserved = [];
        return kept;
    }
}
