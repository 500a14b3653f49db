using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Holds one transaction's place in the members' queues: its ticket and the rows reserved under it (transactions.md §6).</summary>
internal sealed class Reservation(ReservationGate gate, TimeProvider time)
{
    /// <summary>The wait after which a reservation is renewed before the callback runs. It is a quarter of its time to live.</summary>
    internal const long RenewAfterMicros = 500_000;

    /// <summary>The wait after which a transaction checks that new tickets still come after its own.</summary>
    internal const long CompareTicketsMicros = 4_000_000;

    /// <summary>
    /// The attempts after which a transaction goes to the end of the queue. One that keeps failing, such as against writes outside
    /// transactions, must not block the others for good.
    /// </summary>
    private const int AttemptsPerTicket = 3;

    /// <summary>
    /// The number of waits after which a transaction assumes that later ones overtake it. In an orderly queue, a wait ends only when the
    /// turn has come, or when the reservation just ahead has expired or been given up.
    /// </summary>
    private const int MaxWaits = 16;

    private static readonly TimeSpan s_cancellationDelay = TimeSpan.FromSeconds(5);

    private readonly ReservedRows _rows = new();
    private IReadOnlyList<TransactionShare> _reserved = [];
    private Task? _reserving;
    private int _ticketAttempts;
    private int _waits;
    private long? _followedAt;

    /// <summary>Gets the position in the queue, or 0 if nothing is reserved.</summary>
    public long Ticket { get; private set; }

    public bool IsRefused { get; private set; }

    /// <summary>Gets whether the transaction has its turn among all clients.</summary>
    public bool IsHeld => _reserving is { IsCompletedSuccessfully: true } && Ticket != 0;

    /// <summary>Gets whether another reservation was ahead of the one that was made before the first attempt.</summary>
    public bool HasFollowed => _followedAt is not null;

    /// <summary>Gets whether the reservation has followed another one, and is far from expiring.</summary>
    public bool IsFresh => _followedAt is { } at && time.GetElapsedTime(at).TotalMicroseconds < RenewAfterMicros;

    /// <summary>Gets a request that is still running although its caller has stopped waiting.</summary>
    public Task? Abandoned => _reserving is { IsCompleted: false } running ? running : null;

    /// <summary>Reserves one row before the first attempt, as soon as the local turn has begun.</summary>
    public Task ReserveFirstAsync(LocalTurn turn, DataRows view, byte[] key, RowName name, CancellationToken cancellationToken)
    {
        return ReserveOrGiveUpAsync(InTurnAsync(), cancellationToken);

        async Task InTurnAsync()
        {
            await turn.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            _rows.Add(name, TransactedRow.Updated(await view.PlaceAsync(key, cancellationToken).ConfigureAwait(false), key));
            await PassGateAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Reserves the rows of a failed attempt, and waits for the turn.</summary>
    public Task ReserveForRetryAsync(KeyValuePair<RowName, TransactedRow>[] rows, bool isBusy, CancellationToken cancellationToken)
    {
        _rows.AreWritesExclusive |= isBusy && Ticket != 0;
        if (_ticketAttempts == AttemptsPerTicket)
            Release();
        _ticketAttempts++;
        foreach (var (name, row) in rows)
            _rows.Add(name, row);
        return ReserveOrGiveUpAsync(PassGateAsync(cancellationToken), cancellationToken);
    }

    /// <summary>Sets the reservation aside for the client's next transaction. Returns null if it has already been released.</summary>
    public KeptReservation? TryKeep()
    {
        if (_reserved is not [var share] || _followedAt is not { } at)
            return null;
        var kept = new KeptReservation(share, Ticket, at);
        kept.ReleaseUnlessClaimed(time, SendRelease);
        _reserved = [];
        return kept;
    }

    /// <summary>Takes over the reservation of the client's previous transaction.</summary>
    public void Adopt(KeptReservation kept)
    {
        (Ticket, _followedAt) = (kept.Ticket, kept.ReservedAt);
        _reserved = [kept.Share];
        _reserving = Task.CompletedTask;
    }

    /// <summary>Releases the rows, now or when a running request has been answered.</summary>
    public void End()
    {
        if (Abandoned is { } canceled)
            CrossPartitionTransactions.Observe(ReleaseAfterAsync(canceled));
        else
            Release();
    }

    /// <summary>Gives up the reservations without waiting. They expire if this fails.</summary>
    public void Release()
    {
        SendRelease();
        Ticket = 0;
        _ticketAttempts = 0;
        _rows.Clear();
    }

    /// <summary>Releases the rows, but keeps the ticket for another attempt.</summary>
    public void SendRelease()
    {
        if (Ticket != 0)
            foreach (var share in _reserved)
                SendRelease(share, Ticket);
        _reserved = [];
    }

    private static void SendRelease(TransactionShare share, long ticket) =>
        CrossPartitionTransactions.Observe(SendAsync(share, TransactionOperation.Release, ticket, default));

    /// <summary>A transaction that has a ticket must not wait at the gate for a younger one, which waits for its reservations.</summary>
    private Task PassGateAsync(CancellationToken cancellationToken) =>
        gate.PassAsync(Ticket == 0 ? _rows.Names : [], () => ReserveAsync(_rows.ToShares(), cancellationToken), cancellationToken);

    private async Task ReserveOrGiveUpAsync(Task reserving, CancellationToken cancellationToken)
    {
        try
        {
            _reserving = reserving;
            await _reserving.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is QuorateException or InvalidOperationException)
        {
            // Older members and protocols without a leader refuse reservations. The transaction is correct without them, and its next
            // attempt reports any failure that also affects it.
            IsRefused = true;
            Release();
        }
    }

    private async Task ReleaseAfterAsync(Task reserving)
    {
        await reserving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Release();
    }

    /// <summary>
    /// Queues for the rows. A request that was sent may reserve them even if it is canceled, which would block the others until it expires.
    /// Cancellation therefore takes effect only after a time, so that the answer can arrive and the release can follow it.
    /// </summary>
    private async Task ReserveAsync(List<TransactionShare> shares, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource();
        using var delaying = cancellationToken.Register(() => late.CancelAfter(s_cancellationDelay));
        await QueueAsync(shares, cancellationToken.CanBeCanceled ? late.Token : default).ConfigureAwait(false);
    }

    private async Task QueueAsync(List<TransactionShare> shares, CancellationToken cancellationToken)
    {
        _reserved = shares.Count < 2 ? shares : await TransactionShare.JoinAsync(shares, cancellationToken).ConfigureAwait(false);
        bool isFirst = false;
        if (Ticket == 0 && _reserved.Count > 0)
            (isFirst, Ticket) = await SendAsync(_reserved[0], TransactionOperation.Reserve, 0, cancellationToken).ConfigureAwait(false);
        if (!isFirst && _ticketAttempts == 0 && await TryFollowAsync(cancellationToken).ConfigureAwait(false))
            return;
        await WaitForAllAsync(_reserved.Skip(isFirst ? 1 : 0), cancellationToken).ConfigureAwait(false);
        if (HasFollowed)
            _followedAt = time.GetTimestamp(); // the last command has renewed the reservation
    }

    private async Task WaitForAllAsync(IEnumerable<TransactionShare> waiting, CancellationToken cancellationToken)
    {
        for (_waits = 0; ; waiting = _reserved)
        {
            bool[] areFirst = await Task.WhenAll(waiting.Select(s => TryWaitForTurnAsync(s, cancellationToken))).ConfigureAwait(false);
            if (Array.TrueForAll(areFirst, static one => one))
                return;
            long ticket = Ticket;
            foreach (var issuer in _reserved) // the clocks of their leaders may differ
                await TakeLowerTicketAsync(issuer, cancellationToken).ConfigureAwait(false);
            if (Ticket == ticket && _waits >= MaxWaits * _reserved.Count)
                MoveToFront();
        }
    }

    /// <summary>
    /// Waits until the reservation just ahead has gone, and returns whether this one is still fresh. An older one may remain, if the
    /// transaction ahead has given up. The commit is then refused.
    /// </summary>
    private async Task<bool> TryFollowAsync(CancellationToken cancellationToken)
    {
        _followedAt = time.GetTimestamp();
        await SendAsync(_reserved[0], TransactionOperation.Reserve, Ticket, cancellationToken, endsAfterWait: true).ConfigureAwait(false);
        return IsFresh;
    }

    /// <summary>The first command queues the transaction, and the second waits at the member. Returns false after a long wait.</summary>
    private async Task<bool> TryWaitForTurnAsync(TransactionShare share, CancellationToken token)
    {
        long began = time.GetTimestamp();
        while (!(await SendAsync(share, TransactionOperation.Reserve, Ticket, token, endsAfterWait: true).ConfigureAwait(false)).IsDone)
        {
            Interlocked.Increment(ref _waits);
            if (time.GetElapsedTime(began).TotalMicroseconds >= CompareTicketsMicros)
                return false;
        }
        return true;
    }

    /// <summary>Takes a new ticket and keeps the lower one. If the leader's clock has gone back, all new tickets precede the old.</summary>
    private async Task TakeLowerTicketAsync(TransactionShare issuer, CancellationToken cancellationToken)
    {
        var (_, fresh) = await SendAsync(issuer, TransactionOperation.Reserve, 0, cancellationToken).ConfigureAwait(false);
        foreach (var share in _reserved.Where(one => one == issuer || fresh < Ticket))
            SendRelease(share, Math.Max(Ticket, fresh));
        Ticket = Math.Min(Ticket, fresh);
    }

    /// <summary>
    /// Gets ahead of transactions whose tickets come from another partition, where the leader's clock is behind. Half of a ticket precedes
    /// all that a clock issues, and keeps its order among those that were halved too.
    /// </summary>
    private void MoveToFront()
    {
        foreach (var share in _reserved)
            SendRelease(share, Ticket);
        Ticket = Math.Max(Ticket / 2, 1);
        _waits = 0;
    }

    private static async Task<(bool IsDone, long Ticket)> SendAsync(
        TransactionShare share,
        TransactionOperation operation,
        long ticket,
        CancellationToken cancellationToken,
        bool endsAfterWait = false
    )
    {
        var call = share.Begin();
        call.EndsAfterWait = endsAfterWait;
        share.WriteParts(call.Arguments);
        call.Arguments.Int64(ticket);
        string verb = operation == TransactionOperation.Reserve ? "reserve" : "release";
        bool isDone = await call.Start((DataOperation)operation, verb, cancellationToken).ConfigureAwait(false);
        return (isDone, call.EndWithNumber());
    }
}
