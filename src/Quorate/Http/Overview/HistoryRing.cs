namespace Quorate.Http.Overview;

/// <summary>Keeps the newest items of a sequence. It has one writer, which never waits for the readers on other threads.</summary>
internal sealed class HistoryRing<T>(int capacity)
{
    private readonly Slot?[] _slots = new Slot?[capacity];
    private long _count;

    private sealed record Slot(long Position, T Item);

    public void Add(T item)
    {
        Volatile.Write(ref _slots[_count % capacity], new Slot(_count, item));
        Volatile.Write(ref _count, _count + 1);
    }

    /// <summary>Returns the items from a position on that are still kept, and the position after them.</summary>
    public (List<T> Items, long Next) Read(long from)
    {
        long count = Volatile.Read(ref _count);
        var items = new List<T>();
        for (long position = Math.Max(from, count - capacity); position < count; position++)
            if (Volatile.Read(ref _slots[position % capacity]) is { } slot && slot.Position == position)
                items.Add(slot.Item);
        return (items, count);
    }
}
