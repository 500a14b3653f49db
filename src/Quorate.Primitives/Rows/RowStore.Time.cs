using System.Buffers.Binary;
using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Expires rows by running time (primitives.md §2): a replicated counter that advances with the leader's monotonic clock, never with a wall
/// clock, which may jump. While any row can expire, the leader logs the counter periodically and its successor continues from there, so a
/// change of leader lengthens a time to live but never shortens it. Without a leader, members use only the logged value, which the member
/// that runs background tasks advances in small steps each second. With Byzantine members, each reports its count, and the value advances
/// only as far as at least one correct member has counted.
/// </summary>
internal sealed partial class RowStore
{
    private const long WriteMillis = 30_000;
    private const long StepMillis = 1_000;

    /// <summary>
    /// The largest step without a leader. A new time to live is extended by this much, because the logged value may be that old.
    /// </summary>
    private const long MaxStepMillis = 2_000;

    /// <summary>The maximum number of rows that expire in one transaction.</summary>
    private const int MaxEnded = 1_000;

    private const int EndedBytes = 16;

    private readonly TimeReports _timeReports = new();
    private (long Running, long Clock) _seen; // the logged value, and the local clock at that time; the clock is 0 after a reset
    private (long Running, long Clock) _asked; // this member's last request
    private (long Running, long Clock) _now;
    private long _askedBefore = -1; // the logged value at the time of that request
    private long _timeTaken; // the sequence number of the pending transaction that logs the time, or 0
    private bool _hasLeader = true;

    internal bool HasExpiringRows => _rows.AtExpiring(_rows.FirstExpiring) != 0;

    internal long WrittenRunning =>
        _rows.RunningTimeRow is not 0 and var row ? BinaryPrimitives.ReadInt64LittleEndian(_rows.Value(row)) : 0;

    /// <summary>
    /// Returns the logged running time plus the time since this member first saw that value. No interval is therefore counted by two
    /// members, and none continues from a value that was never logged.
    /// </summary>
    private long RunningAt(long clockMillis)
    {
        long written = WrittenRunning;
        Mutants.Swap(Mutant.LifeSetBackByLeader, ref written, 0);
        if (_seen.Clock == 0)
            _seen = (written, BeganAt(written, clockMillis) - Math.Max(0, Reservations.LastMadeAt(_rows) - written));
        else if (written != _seen.Running)
            _seen = (written, BeganAt(written, clockMillis));
        _now = (written + clockMillis - _seen.Clock, clockMillis);
        return _now.Running;
    }

    /// <summary>Gets the rows, for <see cref="OfflineRows"/> to read.</summary>
    internal RowTable Stored => _rows;

    /// <summary>Lets a row's time to live begin again at a running time. No member may be running this state.</summary>
    internal void RestartTtl(int row, long running)
    {
        _digest -= FingerprintOf(row);
        _rows.SetExpiry(row, new RowExpiry(running + MaxStepMillis + _rows[row].Ttl, _rows[row].Ttl));
        _digest += FingerprintOf(row);
    }

    /// <summary>
    /// Returns the local clock reading that corresponds to the logged running time. Without a leader, another member may have logged it;
    /// the local count then continues, but never further ahead than a time to live that began meanwhile allows.
    /// </summary>
    private long BeganAt(long written, long clockMillis)
    {
        if (_asked.Clock == 0)
            return clockMillis;
        if (_hasLeader)
            return written == _asked.Running ? _asked.Clock : clockMillis;
        long counted = _asked.Running + clockMillis - _asked.Clock;
        bool goesOn = written > _askedBefore && written <= counted && counted - _askedBefore <= MaxStepMillis;
        return goesOn ? clockMillis - (counted - written) : clockMillis;
    }

    /// <summary>Returns the running time from which a time to live set by this request counts.</summary>
    private long TtlStart(in PrepareContext context)
    {
        _hasLeader = context.ClockMillis != 0;
        long begin = _hasLeader ? RunningAt(context.ClockMillis) : WrittenRunning + MaxStepMillis;
        Mutants.Swap(Mutant.LifeByWallClock, ref begin, context.TimeMillis);
        return begin;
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
        && (_rows[first].ExpiresAt <= running || running - WrittenRunning >= (_hasLeader ? WriteMillis : StepMillis))
        && MayAsk(running);

    /// <summary>
    /// Limits the rate of time requests without a leader. A request may be in flight or have no effect, because batch time pauses while
    /// clocks that were set back catch up. Repeating it every turn would fill the log.
    /// </summary>
    private bool MayAsk(long running) => _hasLeader || WrittenRunning != _askedBefore || running - _asked.Running >= StepMillis;

    private byte[] TimeRequest()
    {
        (_asked, _askedBefore) = (_now, WrittenRunning);
        var w = new ByteWriter(32);
        w.Int32(PrimitiveRequest.Marker);
        w.Sized(RowKeys.RunningTime);
        w.Int64(_now.Running);
        w.Int64(WrittenRunning);
        return w.Written.ToArray();
    }

    /// <summary>Logs the running time, and deletes some of the expired rows.</summary>
    /// <param name="asked">The running time of the requester: the leader, or without one the member that runs background tasks.</param>
    /// <param name="before">The logged value at the time of the request. An interval that several members report counts once.</param>
    private void PrepareTime(in PrepareContext context, long asked, long before)
    {
        _hasLeader = context.ClockMillis != 0;
        long written = WrittenRunning;
        long now = asked;
        if (!_hasLeader && before != written)
            now = written;
        else if (!_hasLeader)
            now = Math.Clamp(_timeReports.Witnessed(_rows, context, asked), written, written + MaxStepMillis);
        Mutants.Swap(Mutant.LifeByWallClock, ref now, context.TimeMillis);
        _timeTaken = context.Sequence;
        if (_hasLeader || before == written)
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
        if (metLock)
            _endsAgainAt = now + LockedMillis;
    }

    /// <summary>
    /// If the row is the outcome of a transaction, records in the same entry that it is dropped. The due list does that only in a later
    /// entry, and until then the missing outcome would mean that the transaction was aborted (transactions.md §5).
    /// </summary>
    private void ForgetOutcome(in PrepareContext context, int row)
    {
        bool isEnabled = _hasLeader || _view.Level >= Since.CheckedDecisions;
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
        _seen = _asked = default;
        _askedBefore = -1;
    }

    private void ReleaseTime(long sequence)
    {
        if (_timeTaken <= sequence)
            _timeTaken = 0;
    }
}
