using System.Buffers.Binary;
using Quorate.Primitives.Transactions;

namespace Quorate.Primitives;

/// <summary>Continues the logged running time with this member's monotonic clock (time.md §2). Nothing in it is replicated.</summary>
internal sealed class RunningClock(RowTable rows)
{
    /// <summary>The interval at which the time is logged.</summary>
    public const long StepMillis = 1_000;

    /// <summary>
    /// The largest step without a leader. A new time to live is extended by this much, because the logged value may be that old.
    /// </summary>
    public const long MaxStepMillis = 2_000;

    /// <summary>
    /// How long a leader's logged value covers new times to live. It is shorter than what a pause adds to the leader's clock, because
    /// the followers count all of that pause.
    /// </summary>
    private const long FreshMillis = Limits.MaxCountedGapMicros / Instant.MicrosPerMilli / 2;

    private (long Running, long Clock, long Ahead) _base; // a logged value, and the count beyond it at that clock (0 after a reset)
    private (long Running, long Clock) _asked; // this member's last request
    private (long Running, long Clock) _now;
    private (long Version, long Clock, long Elapsed) _followed; // the count since the logged value with this version was applied
    private long _askedBefore = -1; // the logged value at the time of the last request
    private long? _loggedByLeader; // the last value that this member has logged in its current term
    private bool _hasLogged;

    /// <summary>Gets or sets whether only the leader prepares requests. A member learns this from the first one that it prepares.</summary>
    public bool HasLeader { get; set; } = true;

    /// <summary>Gets whether a test sets the time. It then advances only on request, so nothing may wait for it.</summary>
    public bool IsManual => rows.TestClock?.RunningMillis is not null;

    /// <summary>Gets the last result of <see cref="Advance"/>.</summary>
    public long Now => _now.Running;

    public long Written => rows.RunningTimeRow is not 0 and var row ? BinaryPrimitives.ReadInt64LittleEndian(rows.Value(row)) : 0;

    /// <summary>Gets whether the other replicas will count from a value that this leader has just logged.</summary>
    public bool IsFreshlyLogged => Now - _loggedByLeader < FreshMillis;

    /// <summary>
    /// Gets whether another request may be sent. Without a leader, the last one may be in flight or have had no effect, and repeating it
    /// in every turn would fill the log.
    /// </summary>
    public bool MayAsk => HasLeader || Written != _askedBefore || Now - _asked.Running >= StepMillis;

    private long WrittenVersion => rows.RunningTimeRow is not 0 and var row ? rows[row].Version : 0;

    /// <inheritdoc cref="ISweepingMachine.CountTime"/>
    public void Follow(long clockMillis, bool isServing)
    {
        bool counts = Rows.LevelIn(rows) >= Since.ContinuedTime;
        Mutants.Swap(Mutant.FollowersDoNotCount, ref counts, false);
        Mutants.Swap(Mutant.FollowersCountUnderOldRules, ref counts, true);
        long version = counts ? WrittenVersion : 0;
        long passed = isServing ? clockMillis - _followed.Clock : 0;
        _followed = (version, clockMillis, version != 0 && version == _followed.Version ? _followed.Elapsed + passed : 0);
    }

    /// <summary>Returns the running time at a reading of the local clock.</summary>
    public long Advance(long clockMillis)
    {
        long written = Written;
        Mutants.Swap(Mutant.LifeSetBackByLeader, ref written, 0);
        if (_base.Clock == 0)
            _base = (written, clockMillis, CountedSince(written));
        else if (written != _base.Running && !_hasLogged)
            _base = (written, clockMillis, CountedAhead(written, clockMillis));
        _now = (rows.TestClock?.RunningMillis ?? _base.Running + _base.Ahead + clockMillis - _base.Clock, clockMillis);
        return Now;
    }

    /// <summary>Notes that this member requests to log <see cref="Now"/>.</summary>
    public void OnAsked() => (_asked, _askedBefore) = (_now, Written);

    /// <summary>Notes that this leader has prepared an entry with its count. Only it changes the logged value from now on.</summary>
    public void OnLogged() => (_loggedByLeader, _hasLogged) = (Now, true);

    /// <summary>Notes that an entry, which may have had the count, was skipped.</summary>
    public void OnSkipped() => _loggedByLeader = null;

    /// <summary>Discards a leader's count when the member stops leading.</summary>
    public void Reset()
    {
        (_base, _asked, _askedBefore) = (default, default, -1);
        (_loggedByLeader, _hasLogged) = (null, false);
    }

    /// <summary>Returns how far earlier leaders have certainly counted beyond the logged value.</summary>
    private long CountedSince(long written) =>
        Math.Max(_followed.Version == WrittenVersion ? _followed.Elapsed : 0, Reservations.LastMadeAt(rows) - written);

    /// <summary>
    /// Returns how far the local count is ahead of a new logged value, which another member may have requested. The count continues,
    /// but never further ahead than a time to live that began meanwhile allows.
    /// </summary>
    private long CountedAhead(long written, long clockMillis)
    {
        long counted = _asked.Running + clockMillis - _asked.Clock;
        bool continues = _asked.Clock != 0 && written > _askedBefore && written <= counted && counted - _askedBefore <= MaxStepMillis;
        return continues ? counted - written : 0;
    }
}
