using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Logs the running time, and expires rows by it (time.md §2).</summary>
internal sealed partial class RowStore
{
    /// <summary>The interval at which a leader logs the time while only interests can expire. No client waits for those.</summary>
    private const long InterestStepMillis = 30_000;

    /// <summary>The maximum number of rows that expire in one transaction.</summary>
    private const int MaxEnded = 1_000;

    private const int EndedBytes = 16;

    private readonly TimeReports _timeReports = new();
    private readonly RunningClock _clock;
    private long _timeTaken; // the sequence number of the pending transaction that logs the time, or 0

    internal bool HasExpiringRows => _rows.ExpiringRows > 0;

    /// <summary>Gets whether any row other than an interest can expire.</summary>
    internal bool HasExpiringData => _rows.ExpiringRows > History.Interests;

    internal long WrittenRunning => _clock.Written;

    /// <inheritdoc cref="ISweepingMachine.CountTime"/>
    internal void CountTime(long clockMillis, bool isServing) => _clock.Follow(clockMillis, isServing);

    /// <summary>Gets the rows, for <see cref="OfflineRows"/> to read.</summary>
    internal RowTable Stored => _rows;

    /// <summary>Lets a row's time to live begin again at a running time. No member may be running this state.</summary>
    internal void RestartTtl(int row, long running)
    {
        _digest -= FingerprintOf(row);
        _rows.SetExpiry(row, new RowExpiry(running + RunningClock.MaxStepMillis + _rows[row].Ttl, _rows[row].Ttl));
        _digest += FingerprintOf(row);
    }

    /// <summary>Returns the running time from which a time to live set by this request counts.</summary>
    private long TtlStart(in PrepareContext context)
    {
        _clock.HasLeader = context.ClockMillis != 0;
        long begin = _clock.HasLeader ? _clock.Advance(context.ClockMillis) : WrittenRunning + RunningClock.MaxStepMillis;
        Mutants.Swap(Mutant.LifeByWallClock, ref begin, context.TimeMillis);
        return begin;
    }

    /// <summary>Adds the leader's running time to a transaction that starts a time to live. Returns whether it did.</summary>
    private bool TryLogTtlStart(long version)
    {
        bool logs = _view.HasLeader && !_clock.IsFreshlyLogged && _pending.WritesExpiringRow() && _view.Level >= Since.ContinuedTime;
        Mutants.Swap(Mutant.TtlStartUnlogged, ref logs, false);
        if (logs)
            _timeReports.WriteTime(_pending, _clock.Now, hasAdvanced: true, version);
        return logs;
    }

    /// <summary>The delay before expiry is retried for a row that a prepared transaction has locked.</summary>
    private const long LockedMillis = 50;

    private readonly ByteWriter _resumeKey = new(64);
    private long _endsAgainAt;
    private long _resumeEnds;

    private bool IsTimeDue(long running) =>
        _timeTaken == 0
        && running >= _endsAgainAt
        && _rows.AtExpiring(_rows.FirstExpiring) is not 0 and var first
        && (_rows[first].ExpiresAt <= running || running - WrittenRunning >= LoggingInterval())
        && _clock.MayAsk;

    private long LoggingInterval()
    {
        bool isAwaited = HasExpiringData;
        Mutants.Swap(Mutant.TimeLoggedRarely, ref isAwaited, false);
        return _clock.IsManual ? 1
            : isAwaited || !_clock.HasLeader ? RunningClock.StepMillis
            : InterestStepMillis;
    }

    private byte[] TimeRequest()
    {
        _clock.OnAsked();
        var w = new ByteWriter(32);
        w.Int32(PrimitiveRequest.Marker);
        w.Sized(RowKeys.RunningTime);
        w.Int64(_clock.Now);
        w.Int64(WrittenRunning);
        return w.Written.ToArray();
    }

    /// <summary>Logs the running time, and deletes some of the expired rows.</summary>
    /// <param name="asked">The running time of the requester: the leader, or without one the member that runs background tasks.</param>
    /// <param name="before">The logged value at the time of the request. An interval that several members report counts once.</param>
    private void PrepareTime(in PrepareContext context, long asked, long before)
    {
        _clock.HasLeader = context.ClockMillis != 0;
        long written = WrittenRunning;
        long now = asked;
        if (_clock.HasLeader)
            _clock.OnLogged();
        else if (before != written)
            now = written;
        else
            now = Math.Clamp(_timeReports.Witnessed(_rows, context, asked), written, written + RunningClock.MaxStepMillis);
        Mutants.Swap(Mutant.LifeByWallClock, ref now, context.TimeMillis);
        _timeTaken = context.Sequence;
        if (_clock.HasLeader || before == written)
            _timeReports.WriteTime(_pending, now, now > written, context.Zxid); // otherwise, the time since that write is lost
        ExpireRows(context, now);
    }

    /// <summary>
    /// Deletes some of the expired rows. Locked rows stay at the head of the order, so after meeting one the next call resumes
    /// where this one stopped. Otherwise, enough locked rows would keep all other rows from expiring.
    /// </summary>
    private void ExpireRows(in PrepareContext context, long now)
    {
        int bytes = context.MaxBytes / 2;
        bool metLock = _resumeEnds != 0;
        var cursor = metLock ? _rows.SeekExpiring(_resumeEnds, _resumeKey.Written) : _rows.FirstExpiring;
        _resumeEnds = 0;
        for (
            int max = MaxEnded;
            _rows.AtExpiring(cursor) is not 0 and var row && _rows[row].ExpiresAt <= now;
            cursor = _rows.NextExpiring(cursor)
        )
        {
            if (max-- == 0 || bytes < 0)
            {
                if (metLock)
                    ResumeAt(row);
                return;
            }
            if (!IsExpired(row, now))
                continue;
            bool stays = _locks.IsHeld(_view, _rows.Key(row));
            Mutants.Swap(Mutant.LockedLifeEnds, ref stays, false);
            metLock |= stays;
            if (stays)
                continue;
            bytes -= _rows[row].KeyLength + EndedBytes;
            ForgetOutcome(context, row);
            _pending.Delete(_rows.Key(row), isTold: true);
        }
        if (metLock && !_clock.IsManual)
            _endsAgainAt = now + LockedMillis;
    }

    /// <summary>
    /// If the row is the outcome of a transaction, records in the same entry that it is dropped. The due list does that only in a later
    /// entry, and until then the missing outcome would mean that the transaction was aborted (transactions.md §5).
    /// </summary>
    private void ForgetOutcome(in PrepareContext context, int row)
    {
        bool isEnabled = _clock.HasLeader || _view.Level >= Since.CheckedDecisions;
        Mutants.Swap(Mutant.OutcomeForgottenLate, ref isEnabled, false);
        if (!isEnabled || !RowKeys.TrySplit(_rows.Key(row), out var kind, out var name, out var key))
            return;
        if (kind != PrimitiveKind.Transaction || (_rows[row].Flags & RowFlags.NotifiesOnEnd) == 0)
            return;
        _view.BeginCommand(context, kind, name, 0, 0);
        Decisions.Forget(new Row { Key = key, Created = _rows[row].Created }, _view);
        _view.BeginCommand(context, default, default, 0, 0);
    }

    private void ResumeAt(int row)
    {
        _resumeEnds = _rows[row].ExpiresAt;
        _resumeKey.Clear();
        _resumeKey.Bytes(_rows.Key(row));
    }

    /// <summary>Checks whether a row has expired, given that a pending change may have renewed or deleted it.</summary>
    private bool IsExpired(int row, long now)
    {
        int above = _pending.Rows.Find(_rows.Key(row));
        ref var last = ref above != 0 ? ref _pending.Rows[above] : ref _rows[row];
        return _pending.Exists(last) && last.ExpiresAt != 0 && last.ExpiresAt <= now;
    }

    /// <summary>Discards the local count when the member stops leading.</summary>
    private void ResetTime()
    {
        _timeTaken = _endsAgainAt = _resumeEnds = 0;
        _clock.Reset();
    }

    private void ReleaseTime(long sequence)
    {
        if (_timeTaken <= sequence)
            _timeTaken = 0;
    }
}
