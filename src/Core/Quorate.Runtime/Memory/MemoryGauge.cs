namespace Quorate.Runtime.Memory;

/// <summary>Computes a member's memory usage and level from measurements of its data (sessions.md §4.5).</summary>
internal sealed class MemoryGauge(MemoryLimits limits)
{
    /// <summary>Bytes that count against the budget.</summary>
    public long Used { get; private set; }

    public MemoryLevel Level { get; private set; }

    /// <summary>Takes a new measurement. Returns true if the level changed.</summary>
    public bool Update(in MemoryUse use)
    {
        Used = Math.Max(use.Live, use.Held - limits.Slack);
        // Data alone never exhausts the reserve: a member that starts with more data than its budget still grants locks.
        bool isExhausted =
            Reaches(Used, limits.Data + limits.Reserve, MemoryLevel.Exhausted)
            && Reaches(use.Coordination, limits.Reserve, MemoryLevel.Exhausted);
        var level =
            isExhausted ? MemoryLevel.Exhausted
            : Reaches(Used, limits.Data, MemoryLevel.Full) ? MemoryLevel.Full
            : Reaches(Used, limits.Warning, MemoryLevel.High) ? MemoryLevel.High
            : MemoryLevel.Normal;
        if (level == Level)
            return false;
        Level = level;
        return true;
    }

    /// <summary>A level ends 1/64 below the threshold at which it begins, so that it does not change with every write.</summary>
    public static bool Reaches(long bytes, long threshold, bool hasReached) =>
        bytes >= (hasReached ? threshold - threshold / 64 : threshold);

    private bool Reaches(long bytes, long threshold, MemoryLevel level) => Reaches(bytes, threshold, Level >= level);
}
