namespace Quorate.Storage;

/// <summary>
/// Keeps the heap that the logs of one journal need within its limits, whatever the number of partitions (storage.md §3.4). It only sets
/// <see cref="PartitionLog.WantedFirst"/>; the host of each partition then takes a snapshot and shortens its log.
/// </summary>
internal sealed class LogLimit(Journal journal)
{
    /// <summary>The logs are checked at this interval, and whenever a sixteenth of a limit may have been written.</summary>
    private const long CheckMicros = 100_000;

    /// <summary>The fewest bytes that an entry takes in the journal.</summary>
    private const int MinEntryBytes = 32;

    private long _checkAt,
        _checkAtBytes;

    /// <summary>Gets the limit at level memory. It grows with the states, so that snapshots take a bounded share of the work.</summary>
    public long Bytes => journal.Options.MemoryLogBytes + (journal.Snapshots?.StateBytes ?? 0);

    public void Poll(Instant now)
    {
        if (now.Micros < _checkAt && journal.BytesWritten < _checkAtBytes)
            return;
        _checkAt = now.Micros + CheckMicros;
        _checkAtBytes = journal.BytesWritten + Math.Min(Bytes / 16, journal.Options.MaxEntries / 16 * MinEntryBytes);
        LimitEntries();
        bool limitsBytes = journal.IsInMemory;
        Mutants.Swap(Mutant.LogsInMemoryUnlimited, ref limitsBytes, false);
        if (limitsBytes)
            LimitBytes();
    }

    /// <summary>
    /// Returns the lowest index after which a log may be kept for a member that is catching up (links.md §6). A longer log would cost more
    /// than another snapshot, or exceed what the other logs leave of the memory limits.
    /// </summary>
    public long HoldAfter(PartitionLog log, long snapshotIndex, long snapshotBytes)
    {
        long freeBytes = journal.IsInMemory ? Bytes : long.MaxValue,
            freeEntries = journal.Options.MaxEntries;
        foreach (var other in journal.Partitions)
        {
            if (other == log)
                continue;
            freeBytes -= other.LiveBytes;
            freeEntries -= EntriesOf(other);
        }
        long bytes = Math.Clamp(freeBytes, 0, Limits.CatchUpBytes + 3 * snapshotBytes);
        return Math.Max(log.Map.TrailingBegin(Math.Min(snapshotIndex, log.Map.Last), bytes), log.Map.Last - freeEntries);
    }

    /// <summary>Shortens each log that has more than half of an even share, to a quarter of that share.</summary>
    private void LimitEntries()
    {
        var logs = journal.Partitions;
        long total = 0,
            max = journal.Options.MaxEntries;
        for (int i = 0; i < logs.Count; i++)
            total += EntriesOf(logs[i]);
        if (total <= max)
            return;
        long share = max / logs.Count;
        foreach (var log in logs)
            if (!log.HoldsRecords && EntriesOf(log) > share / 2)
                Shorten(log, log.Map.Last + 1 - share / 4);
    }

    /// <summary>Memory is released from the oldest batch on, so each log that reaches far back is shortened, however small it is.</summary>
    private void LimitBytes()
    {
        long limit = Bytes,
            stuckBytes = 0;
        if (journal.BytesSince(journal.Table.First) <= limit / 4 * 3)
            return;
        foreach (var log in journal.Partitions)
        {
            long age = journal.BytesSince(log.OldestBatch());
            if (age > limit / 4 * 3 && !log.HoldsRecords)
                Shorten(log, Math.Max(log.WantedFirst, log.FirstWithin(limit / 4)));
            if (age > limit)
                stuckBytes += log.LiveBytes + EntriesOf(log) * MinEntryBytes;
        }
        if (stuckBytes == 0)
            return;
        // A log without a quorum cannot be shortened. It is copied to the head when that releases more than it takes.
        foreach (var log in journal.Partitions)
            if (journal.BytesSince(log.OldestBatch()) > limit + 2 * stuckBytes)
                log.Move(journal.DurableNumber);
    }

    private static void Shorten(PartitionLog log, long first)
    {
        log.WantedFirst = first;
        log.Signal.Raise();
    }

    private static long EntriesOf(PartitionLog log) => log.Map.Last - log.Map.BeginIndex;
}
