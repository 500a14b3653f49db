namespace Quorate.Runtime.Membership;

/// <summary>Keeps the start time of the newest complete backup that this member knows of, for status output only (backup.md §7).</summary>
internal sealed class NewestBackup(long startMillis)
{
    /// <summary>How far a time may be ahead of this member's clock. A later one would hide that backups have stopped.</summary>
    public const long MaxSkewMillis = 60_000;

    private long _limit = startMillis + MaxSkewMillis;

    /// <summary>Gets the Unix time in milliseconds, or 0 if no backup is known.</summary>
    public long Millis { get; private set; }

    /// <summary>Records a time that this member has measured. Forgets the previous one if the clock has been set back before it.</summary>
    public void Record(long millis, long nowMillis)
    {
        _limit = nowMillis + MaxSkewMillis;
        if (Millis > _limit)
            Millis = 0;
        Merge(millis);
    }

    /// <summary>Adopts a time if it is newer and not in the future.</summary>
    public void Merge(long millis)
    {
        if (millis > Millis && millis <= _limit)
            Millis = millis;
    }
}
