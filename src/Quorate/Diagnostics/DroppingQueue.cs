namespace Quorate.Hosting;

/// <summary>A bounded queue for one reading thread. Writers never wait: when it is full, new items are dropped and counted.</summary>
internal class DroppingQueue<T>(int capacity)
    where T : struct
{
    private readonly Queue<T> _items = new();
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
            return _items.TryDequeue(out item);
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
        lock (_items)
        {
            if (_hasEnded || _items.Count == capacity)
                return false;
            _items.Enqueue(item);
            Monitor.Pulse(_items);
            return true;
        }
    }
}
