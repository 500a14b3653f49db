namespace Quorate.Storage;

/// <summary>
/// Runs the background reads of old entries. They are submitted and completed like writes, so the event loop never waits (DESIGN §4).
/// </summary>
internal sealed class JournalReads(IDisk disk, IEventLog eventLog, SegmentRing ring, BatchCache cache)
{
    private int _inProgress;

    public bool IsIdle => _inProgress == 0;

    /// <summary>Gets the total size of the reads in progress.</summary>
    public long Bytes { get; private set; }

    public void Submit(ReadEntriesWork work)
    {
        Bytes += work.Length;
        _inProgress++;
        cache.OnMiss(work.Length);
        foreach (ref readonly var piece in work.Pieces)
            piece.Segment.Reads++;
        disk.Submit(DiskQueue.Reads, work);
    }

    public void Complete(ReadEntriesWork work)
    {
        _inProgress--;
        Bytes -= work.Length;
        foreach (ref readonly var piece in work.Pieces)
            ring.EndRead(piece.Segment);
        if (work.Failure is { } failure)
            LogDamage($"log entries could not be read from the journal: {failure.Message}");
        work.Owner.Arrived();
    }

    public void LogDamage(string text) => eventLog.Log(LogEvent.Damage, Severity.Error, text);
}
