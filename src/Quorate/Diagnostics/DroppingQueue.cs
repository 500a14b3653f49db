namespace Quorate.Hosting;

/// <summary>A bounded queue for one reading thread. Writers never wait: when it is full, new items are dropped and counted.</summary>
/// <param name="capacity">The limit in items.</param>
/// <param name="maxChars">The limit for the text of all items together.</param>
/// <param name="charsOf">Returns the length of an item's text.</param>
internal class DroppingQueue<T>(int capacity, int maxChars, Func<T, int> charsOf)
    where T : struct
{
    private readonly Queue<T> _items = new();
    private int _chars;
    private long _dropped;
    private volatile bool _hasEnded;

    public bool HasEnded => _hasEnded;

    /// <summary>Returns the number of items that were dropped since the last call.</summary>
    public long TakeDropped() => Interlocked.Exchange(ref _dropped, 0);

    public void Add(in T item)
    {
        if (!TryAdd(item) && !_hasEnded)
            Interlocked.Increment(ref _dropped);
    }

    /// <summary>Blocks until there is an item. Returns false if the queue is empty and has ended.</summary>
    public bool WaitForItem()
    {
        lock (_items)
        {
            while (_items.Count == 0 && !_hasEnded)
                Monitor.Wait(_items);
            return _items.Count > 0;
        }
    }

    public bool TryTake(out T item)
    {
        lock (_items)
        {
            if (!_items.TryDequeue(out item))
                return false;
            _chars -= charsOf(item);
            return true;
        }
    }

    public void End()
    {
        lock (_items)
        {
            _hasEnded = true;
            Monitor.Pulse(_items);
        }
    }

    protected bool TryAdd(in T item)
    {
        int chars = charsOf(item);
        lock (_items)
        {
            if (_hasEnded || _items.Count == capacity || chars > maxChars - _chars)
                return false;
            _items.Enqueue(item);
            _chars += chars;
            Monitor.Pulse(_items);
            return true;
        }
    }
}
