namespace Quorate.Protocols.AtomicCommit;

/// <summary>Identifies the transaction of a record and whether the coordinator or the participant wrote it.</summary>
internal readonly record struct RecordOwner(bool Coordinates, TransactionId Id);

/// <summary>
/// Tracks which of a member's records are still needed. Records can only be truncated from the front
/// (<see cref="Outbox.PersistRecordsFrom"/>), so a long-lived record is rewritten at the end.
/// </summary>
internal sealed class RecordTracker
{
    private readonly SortedDictionary<long, RecordOwner> _needed = [];

    public long First { get; private set; } = 1;
    public long Next { get; private set; } = 1;
    public int Needed => _needed.Count;

    public void Begin(long first) => First = Next = first;

    /// <summary>Returns the number of a new record that supersedes its owner's previous one (0 if there is none).</summary>
    public long Put(RecordOwner owner, long former)
    {
        _needed.Remove(former);
        _needed.Add(Next, owner);
        return Next++;
    }

    /// <summary>Returns the number of a closing record. Neither it nor its owner's previous record is needed afterward.</summary>
    public long Close(long former)
    {
        _needed.Remove(former);
        return Next++;
    }

    /// <summary>Returns the owner of an old record that should be rewritten to allow truncation, or null.</summary>
    public RecordOwner? FindStale(int dead)
    {
        foreach (var (number, owner) in _needed)
            return Next - number > 4L * (dead + _needed.Count) ? owner : null;
        return null;
    }

    /// <summary>Returns the first needed record if at least <paramref name="dead"/> obsolete ones precede it, and otherwise 0.</summary>
    public long Truncate(int dead)
    {
        long needed = _needed.Count == 0 ? Next : _needed.Keys.First();
        if (needed - First < dead)
            return 0;
        return First = needed;
    }

    public RecordTracker Copy()
    {
        var copy = new RecordTracker { First = First, Next = Next };
        foreach (var (number, owner) in _needed)
            copy._needed.Add(number, owner);
        return copy;
    }
}
