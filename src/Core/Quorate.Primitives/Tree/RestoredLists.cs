namespace Quorate.Primitives.Tree;

/// <summary>
/// Reads the access lists of a snapshot, and keeps them until its rows are restored. They get new numbers, so that gaps need no memory.
/// </summary>
internal sealed class RestoredLists(AccessLists lists, int count, TurnMeter meter)
{
    private const int ReleasedPerSlice = 4_096;

    private readonly Dictionary<int, int> _numbers = new(count);
    private readonly Stack<int> _held = new(count);

    public bool IsComplete => _numbers.Count == count;

    /// <summary>Reads the next list. Returns false if it is malformed.</summary>
    public bool Read(ref ByteReader r)
    {
        int number = r.Int32();
        var bytes = r.Sized();
        if (!r.Ok || number <= 0)
            return false;
        meter.Spend(Work.Change);
        _held.Push(lists.Intern(bytes));
        return _numbers.TryAdd(number, _held.Peek());
    }

    /// <summary>Returns the list that has a number in the snapshot, or 0 if there is none.</summary>
    public int Find(int number) => _numbers.GetValueOrDefault(number);

    /// <summary>Releases the next lists, which frees those that no row uses. Returns true if more remain.</summary>
    public bool ReleaseSome()
    {
        for (int left = ReleasedPerSlice; left > 0 && _held.TryPop(out int list); left--)
        {
            meter.Spend(Work.Lookup);
            lists.Release(list);
        }
        return _held.Count > 0;
    }
}
