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

    /// <summary>A record takes the place of its owner's former one (0: there was none); returns its number.</summary>
    public long Put(RecordOwner owner, long former)
    {
        _needed.Remove(former);
        _needed.Add(Next, owner);
        return Next++;
    }

    /// <summary>
    /// A record that nobody needs for itself says that its owner's former one is not needed any more; returns its number.
    /// </summary>
    public long Close(long former)
    {
        _needed.Remove(former);
        return Next++;
    }

    /// <summary>Whose record is to be written anew, so that those around it can go; null: nobody's.</summary>
    public RecordOwner? FindStale(int dead)
    {
        foreach (var (number, owner) in _needed) return Next - number > 4L * (dead + _needed.Count) ? owner : null;
        return null;
    }

    /// <summary>From which on records are needed, when so many before it are not; 0: they stay.</summary>
    public long Truncate(int dead)
    {
        long needed = Next;
        foreach (var (number, _) in _needed)
        {
            needed = number;
            break;
        }
        if (needed - First < dead) return 0;
        return First = needed;
    }

    public RecordTracker Copy()
    {
        var copy = new RecordTracker { First = First, Next = Next };
        foreach (var (number, owner) in _needed) copy._needed.Add(number, owner);
        return copy;
    }
}
