namespace Quorate.Storage;

/// <summary>
/// Background reads of old entries. They are submitted and completed like writes, so the event loop never waits (DESIGN §4).
/// </summary>
internal sealed partial class Journal
{
    private readonly List<Segment> _leaving = []; // freed segments to delete once their reads finish
    private int _readsUnderWay;

    internal long BytesUnderRead { get; private set; }

    internal void Submit(ReadEntriesWork work)
    {
        BytesUnderRead += work.Length;
        _readsUnderWay++;
        _recent.OnMiss(work.Length);
        foreach (ref readonly var piece in work.Pieces)
            piece.Segment.Reads++;
        _disk.Submit(DiskQueue.Reads, work);
    }

    internal void LogDamage(string text) => _eventLog.Log(LogEvent.Damage, 3, text);

    private void CompleteRead(ReadEntriesWork work)
    {
        _readsUnderWay--;
        BytesUnderRead -= work.Length;
        foreach (ref readonly var piece in work.Pieces)
        {
            if (--piece.Segment.Reads > 0 || !_leaving.Remove(piece.Segment))
                continue;
            _disk.Submit(DiskQueue.Background, new RemoveFileWork(piece.Segment.Path, piece.Segment.File));
        }
        if (work.Failure is { } failure)
            LogDamage($"log entries could not be read from the journal: {failure.Message}");
        work.Owner.Arrived();
    }
}
