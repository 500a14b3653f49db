using System.Collections.Concurrent;
using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Keeps the objects of ended calls for reuse, up to the number of calls that one session has in flight. Thread-safe.</summary>
internal sealed class Pool<T>
    where T : class
{
    private readonly ConcurrentQueue<T> _others = new();
    private int _count;

    /// <summary>A caller that starts its next call when the last one ends needs only this slot.</summary>
    private T? _last;

    public T? TryTake()
    {
        if (_last is { } last && Interlocked.CompareExchange(ref _last, null, last) == last)
            return last;
        if (!_others.TryDequeue(out var other))
            return null;
        Interlocked.Decrement(ref _count);
        return other;
    }

    public void Return(T item)
    {
        if (_last is null && Interlocked.CompareExchange(ref _last, item, null) is null)
            return;
        if (Interlocked.Increment(ref _count) < ClientLimits.MaxOpenCommands)
            _others.Enqueue(item);
        else
            Interlocked.Decrement(ref _count);
    }
}
