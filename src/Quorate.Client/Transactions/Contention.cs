using Quorate.Client.Core;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// Decides what one call of TransactAsync does between its attempts (transactions.md §6). It first waits for the
/// transactions of its own client. After repeated conflicts it reserves the rows that it has used and waits for its turn among all clients,
/// so that younger transactions cannot invalidate its next run. For a hot row, it does so before the first attempt.
/// </summary>
internal sealed class Contention(ReservationGate gate, LocalTurns turns)
{
    internal const int MaxPauseMillis = 128;

    /// <summary>The longest time for which a callback may hold up writers before it is known to write the row itself.</summary>
    internal static readonly TimeSpan MaxTrial = TimeSpan.FromMilliseconds(10);

    private readonly Lock _turnGate = new();
    private LocalTurn? _turn;
    private bool _hasEnded;
    private bool _hasWritten;
    private bool _locksRows;
    private long _commitBegan;
    private CommittedRow? _committed;
    private Reservation? _reservation;
    private HotTurn? _hot;
    private ITimer? _trial;
    private long? _readAt;
    private bool _isSlow;
    private PrepareOrder? _order;

    public PrepareOrder Order => _order ??= new PrepareOrder();

    /// <summary>Gets whether this is a call of UpdateAsync. It never only reads, so it passes its turn on even if it fails.</summary>
    public bool IsUpdate { get; init; }

    public bool CannotReserve => _reservation is { IsRefused: true };

    public int Conflicts { get; private set; }

    public SlowCommit Renewals => field ??= new();

    /// <summary>Gets the transaction's position in the queue, or 0 if it has reserved nothing.</summary>
    public long Ticket => _reservation?.Ticket ?? 0;

    private Reservation Reservation => _reservation ??= new(gate, turns.Time);

    /// <summary>Gets whether the first attempt has its turn among all clients.</summary>
    private bool HoldsHotRow => Conflicts == 0 && _reservation is { IsHeld: true };

    private bool KeepsTicket => HoldsHotRow && _hot is { ExpectsAnother: true } && Reservation.IsFresh;

    /// <summary>Gets the longest pause, in milliseconds, after this number of conflicts.</summary>
    internal static int PauseLimit(int conflicts) => Math.Min(1 << Math.Min(conflicts, 30), MaxPauseMillis);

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
    public void JoinOrOpen(RowName row) => _turn = turns.JoinOrOpen([row], LocalTurns.UnknownMicros, isEager: true);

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

    /// <summary>Reserves a row that is about to be read, if it is hot. Returns true if that took a command, which was answered.</summary>
    public ValueTask<bool> TryReserveHotAsync(DataRows view, byte[] key, RowName name, CancellationToken cancellationToken)
    {
        if (turns.Hot.IsEmpty)
            return new(false);
        lock (_turnGate)
        {
            if (Conflicts > 0 || _hasEnded || _hot is not null || (_hot = turns.Hot.TryTake(name)) is null)
                return new(false);
            _turn ??= turns.JoinOrOpen([name], LocalTurns.UnknownMicros, isEager: true);
            if (!_turn.Task.IsCompleted || _hot.TryClaim() is not { } kept)
                return WaitForHotAsync(view, key, name, cancellationToken);
            Reservation.Adopt(kept);
            return new(false);
        }
    }

    /// <summary>Records that a transaction's callback continues after a read. A turn that it has on trial now begins to run out.</summary>
    public void OnRead()
    {
        lock (_turnGate)
        {
            _readAt = Ticket == 0 ? null : turns.Time.GetTimestamp();
            if (_commitBegan != 0 || _hasEnded || !(HoldsHotRow || _turn is { HasLeft: false, Queue.IsEager: true }))
                return;
            _trial ??= turns.Time.CreateTimer(
                static self => ((Contention)self!).OnTrialOverdue(),
                this,
                MaxTrial,
                Timeout.InfiniteTimeSpan
            );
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
    public void OnCommitting(long? at = null)
    {
        lock (_turnGate)
        {
            _commitBegan = at ?? BootClock.Micros();
            _isSlow = _readAt is { } readAt && turns.Time.GetElapsedTime(readAt) >= MaxTrial;
            TryEndTrial();
        }
    }

    /// <summary>Sends the release of a hot row directly behind a commit in one partition, so that both share a round.</summary>
    public void OnCommitSent()
    {
        if (HoldsHotRow && !KeepsTicket)
            Reservation.SendRelease();
    }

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
        if (_reservation?.Abandoned is { } abandoned)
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
        await Reservation.ReserveForRetryAsync(rows, isBusy, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Lets the next transactions run, however the call has ended.</summary>
    public void End()
    {
        lock (_turnGate)
        {
            _hasEnded = true;
            TryEndTrial();
        }
        _reservation?.End();
        if (_hot is not null && !_hasWritten && !IsUpdate)
            turns.Hot.Exclude(_hot.Row);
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
        long commitMicros = BootClock.Micros() - _commitBegan;
        lock (_turnGate)
        {
            // After one slow callback has closed their queue, updates form a new one instead of all reserving the row.
            bool mayJoin = _turn is null || ((IsUpdate || _turn.HasLeft) && Ticket == 0 && _turn.Queue.Current is null);
            return mayJoin && changed.Length > 0 ? (_turn = turns.JoinOrOpen(changed, commitMicros, isEager: IsUpdate)).Task : null;
        }
    }

    /// <summary>Gives up the first attempt's turns. If the callback does write the row, it queues again after its conflict.</summary>
    private void OnTrialOverdue()
    {
        lock (_turnGate)
        {
            if (!TryEndTrial())
                return;
            if (HoldsHotRow)
                Reservation.Release();
            if (_hot is not null)
                turns.Hot.Exclude(_hot.Row);
            turns.Leave(_turn!, hasWritten: false);
        }
    }

    private bool TryEndTrial()
    {
        using var trial = _trial;
        _trial = null;
        return trial is not null;
    }

    private async ValueTask<bool> WaitForHotAsync(DataRows view, byte[] key, RowName name, CancellationToken cancellationToken)
    {
        return await TryWaitAsync(view, ReserveAsync, cancellationToken).ConfigureAwait(false) && HoldsHotRow;

        Task ReserveAsync(CancellationToken token) => Reservation.ReserveFirstAsync(_turn!, view, key, name, token);
    }

    /// <summary>Marks the only row that a quick transaction has read, if it needed a reservation to write that row.</summary>
    private void MarkIfHot(Dictionary<RowName, TransactedRow> rows)
    {
        if (Ticket == 0 || _isSlow || (_hot is not null && !Reservation.HasFollowed))
            return;
        if (rows.Where(static row => row.Value.WasRead).Take(2).ToArray() is [{ Value.WrittenBy: not null } only])
            turns.Hot.Add(only.Key, _hot?.AfterCommit(KeepsTicket ? Reservation.TryKeep() : null) ?? default);
    }
}
