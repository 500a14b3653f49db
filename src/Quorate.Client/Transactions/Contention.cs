using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Decides what one call of TransactAsync does between its attempts (transactions.md §6). It first waits for the
/// transactions of its own client. After repeated conflicts it reserves the rows that it has used and waits for its turn among all clients,
/// so that younger transactions cannot invalidate its next run.
/// </summary>
internal sealed partial class Contention(ReservationGate gate, LocalTurns turns)
{
    internal const int MaxPauseMillis = 128;

    /// <summary>The wait after which a transaction checks that new tickets still come after its own.</summary>
    internal const long CompareTicketsMicros = 4_000_000;

    /// <summary>
    /// The attempts after which a transaction goes to the end of the queue. One that keeps failing, such as against writes outside
    /// transactions, must not block the others for good.
    /// </summary>
    private const int AttemptsPerTicket = 3;

    private static readonly TimeSpan s_cancellationDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _turnGate = new();
    private LocalTurn? _turn;
    private bool _hasEnded;
    private bool _hasWritten;
    private bool _locksRows;
    private long _commitBegan;
    private CommittedRow? _committed;
    private ReservedRows? _rows;
    private IReadOnlyList<TransactionShare> _reserved = [];
    private Task? _reserving;
    private PrepareOrder? _order;
    private int _ticketAttempts;

    public PrepareOrder Order => _order ??= new PrepareOrder();

    /// <summary>Gets whether this is a call of UpdateAsync. It never only reads, so it passes its turn on even if it fails.</summary>
    public bool IsUpdate { get; init; }

    public bool CannotReserve { get; private set; }

    public int Conflicts { get; private set; }

    public SlowCommit Renewals => field ??= new();

    /// <summary>Gets the transaction's position in the queue, or 0 if it has reserved nothing.</summary>
    public long Ticket { get; private set; }

    /// <summary>Gets the longest pause, in milliseconds, after this number of conflicts.</summary>
    internal static int PauseLimit(int conflicts) => Math.Min(1 << Math.Min(conflicts, 30), MaxPauseMillis);

    /// <summary>
    /// Waits before a read, if other transactions of the client queue for the row. A transaction waits only in its first attempt and only
    /// once, so it never waits while others wait for it.
    /// </summary>
    public Task BeforeReadAsync(RowName row, CancellationToken cancellationToken) => JoinQueueAsync([row], cancellationToken);

    /// <summary>Waits in the same way before a commit across partitions, whose locks conflict even for rows that were not read.</summary>
    public Task BeforeLockingAsync(ReadOnlySpan<RowName> written, CancellationToken cancellationToken)
    {
        _locksRows = true;
        return JoinQueueAsync(written, cancellationToken);
    }

    /// <summary>Queues for a row that another call of this client is known to use, before anything else is done.</summary>
    public void JoinOrOpen(RowName row) => _turn = turns.JoinOrOpen([row], LocalTurns.UnknownMicros);

    private Task JoinQueueAsync(ReadOnlySpan<RowName> rows, CancellationToken cancellationToken)
    {
        lock (_turnGate)
        {
            if (Conflicts > 0 || _hasEnded)
                return Task.CompletedTask;
            foreach (var row in rows)
                _turn ??= turns.TryJoin(row);
            return _turn?.Task.WaitAsync(cancellationToken) ?? Task.CompletedTask;
        }
    }

    /// <summary>Returns the row as the previous turn has committed it, at most once. It is as old as that commit.</summary>
    public CommittedRow? TakeCarried(RowName row)
    {
        lock (_turnGate)
        {
            if (_turn is not { Task.IsCompleted: true, Carried: { } carried } || carried.Name != row)
                return null;
            _turn.Carried = null;
            return Ticket == 0 ? carried : null; // otherwise other clients have had their turns since
        }
    }

    /// <summary>Records that the callback has returned and its commit begins.</summary>
    public void OnCommitting(long? at = null) => _commitBegan = at ?? ClientClock.Micros();

    /// <summary>Records which rows the transaction has committed. Their version is positive if it is known.</summary>
    public void OnCommitted(Dictionary<RowName, TransactedRow> rows, long version, int generation)
    {
        MarkIfHot(rows);
        if (_turn is not { Row: var name } || rows.GetValueOrDefault(name) is not { WrittenBy: not null } row)
            return;
        _hasWritten = true;
        _committed = version > 0 && row.SetValue is { } value ? new(name, value, version, generation) : null;
    }

    /// <summary>
    /// Waits until the next attempt may begin, given the rows that the failed one used. <paramref name="isBusy"/> means that it met another
    /// transaction. Otherwise a row had changed since it was read.
    /// </summary>
    public async Task WaitAsync(KeyValuePair<RowName, TransactedRow>[] rows, bool isBusy, CancellationToken cancellationToken)
    {
        if (_reserving is { IsCompleted: false } abandoned)
            await Task.WhenAny(abandoned).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (++Conflicts == 1 && TakeTurn(rows, isBusy && _locksRows) is { IsCompleted: false } turn)
        {
            await turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            return;
        }
        if (isBusy && (Ticket != 0 || CannotReserve))
            await Task.Delay(Random.Shared.Next(PauseLimit(Conflicts)) + 1, cancellationToken).ConfigureAwait(false);
        if (CannotReserve || (Conflicts == 1 && !isBusy && Ticket == 0))
            return;
        _rows ??= new();
        _rows.AreWritesExclusive |= isBusy && Ticket != 0;
        if (_ticketAttempts == AttemptsPerTicket)
            Release();
        _ticketAttempts++;
        foreach (var (name, row) in rows)
            _rows.Add(name, row);
        await ReserveOrGiveUpAsync(PassGateAsync(_rows, cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A transaction that has a ticket must not wait at the gate for a younger one, which waits for its reservations.</summary>
    private Task PassGateAsync(ReservedRows rows, CancellationToken cancellationToken) =>
        gate.PassAsync(Ticket == 0 ? rows.Names : [], () => ReserveAsync(rows.ToShares(), cancellationToken), cancellationToken);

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
            CannotReserve = true;
            Release();
        }
    }

    /// <summary>Lets the next transactions run, however the call has ended.</summary>
    public void End()
    {
        lock (_turnGate)
            _hasEnded = true;
        if (_reserving is { IsCompleted: false } canceled)
            CrossPartitionTransactions.Observe(ReleaseAfterAsync(canceled));
        else
            Release();
        if (_hotRow is { } unwritten && !_hasWritten && !IsUpdate)
            turns.Hot.Exclude(unwritten);
        if (_turn is not null)
            turns.Leave(_turn, _hasWritten || IsUpdate, _committed);
    }

    /// <summary>Queues for the rows that the failed attempt has read and written, unless the transaction has had a turn.</summary>
    /// <param name="includesUnread">Whether rows that it has written without reading them count too.</param>
    private Task? TakeTurn(KeyValuePair<RowName, TransactedRow>[] rows, bool includesUnread)
    {
        RowName[] changed =
        [
            .. rows.Where(row => row.Value.WrittenBy is not null && (includesUnread || row.Value.ReadBy is not null))
                .Select(static row => row.Key),
        ];
        long commitMicros = ClientClock.Micros() - _commitBegan;
        lock (_turnGate)
        {
            // After one slow callback has closed their queue, updates form a new one instead of all reserving the row.
            bool mayJoin = _turn is null || (IsUpdate && Ticket == 0 && _turn.Queue.Current is null);
            return mayJoin && changed.Length > 0 ? (_turn = turns.JoinOrOpen(changed, commitMicros)).Task : null;
        }
    }

    /// <summary>Gives up the reservations without waiting. They expire if this fails.</summary>
    private void Release()
    {
        SendRelease();
        Ticket = 0;
        _ticketAttempts = 0;
        _rows?.Clear();
    }

    private void SendRelease()
    {
        if (Ticket != 0)
            foreach (var share in _reserved)
                SendRelease(share, Ticket);
        _reserved = [];
    }

    private static void SendRelease(TransactionShare share, long ticket) =>
        CrossPartitionTransactions.Observe(SendAsync(share, TransactionOperation.Release, ticket, default));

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
        if (!isFirst && Conflicts == 0 && await TryFollowAsync(cancellationToken).ConfigureAwait(false))
            return;
        for (var waiting = _reserved.Skip(isFirst ? 1 : 0); ; waiting = _reserved)
        {
            bool[] areFirst = await Task.WhenAll(waiting.Select(s => TryWaitForTurnAsync(s, cancellationToken))).ConfigureAwait(false);
            if (Array.TrueForAll(areFirst, static one => one))
                return;
            foreach (var issuer in _reserved) // the clocks of their leaders may differ
                await TakeLowerTicketAsync(issuer, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The first command queues the transaction, and the second one waits at the member. Returns false after a long wait.</summary>
    private async Task<bool> TryWaitForTurnAsync(TransactionShare share, CancellationToken token)
    {
        long began = turns.Time.GetTimestamp();
        while (!(await SendAsync(share, TransactionOperation.Reserve, Ticket, token, endsAfterWait: true).ConfigureAwait(false)).IsDone)
            if (turns.Time.GetElapsedTime(began).TotalMicroseconds >= CompareTicketsMicros)
                return false;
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
