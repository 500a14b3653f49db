namespace Quorate.Storage;

/// <summary>Times a partition's routine snapshot: later during a replay, and earlier when quiet (storage.md §3.2).</summary>
internal sealed class SnapshotTiming
{
    /// <summary>The number of entries above which a replay counts as long.</summary>
    public const int ShortReplay = 32 * 1024;

    /// <summary>The most entries that a quiet partition applies in one period.</summary>
    public const int QuietEntries = 100;

    private const long PeriodMicros = 1_000_000;

    private long _replayEnd,
        _periodStart,
        _appliedAtStart,
        _appliedWhenQuiet;

    /// <summary>Determines whether a routine snapshot should begin now.</summary>
    public bool IsDue(PartitionLog log, Journal journal, Instant now, long stateBytes, long applied, long committed)
    {
        long snapshot = log.NewestSnapshot.Index;
        bool isQuiet = EndsQuietPeriod(now, applied) && committed - applied <= QuietEntries;
        if (isQuiet)
        {
            journal.Ring.ReleasesSurplus |= applied - _appliedWhenQuiet > ShortReplay; // a burst has ended
            _appliedWhenQuiet = applied;
        }
        if (!log.SnapshotDue(stateBytes, isEarly: isQuiet && applied - snapshot > ShortReplay))
            return false;
        return log.LowSpace || HasReplayed(snapshot, applied, committed);
    }

    /// <summary>Waits for a long replay. Its end is fixed once per snapshot, so a replica that always lags still takes snapshots.</summary>
    internal bool HasReplayed(long snapshot, long applied, long committed)
    {
        if (_replayEnd <= snapshot && committed - applied > ShortReplay)
            _replayEnd = committed;
        return applied >= Math.Min(_replayEnd, committed);
    }

    private bool EndsQuietPeriod(Instant now, long applied)
    {
        bool isQuiet = applied - _appliedAtStart <= QuietEntries;
        if (isQuiet && now.Micros - _periodStart < PeriodMicros)
            return false;
        _periodStart = now.Micros;
        _appliedAtStart = applied;
        return isQuiet;
    }
}
