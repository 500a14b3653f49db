using Quorate.Wire;

namespace Quorate.Client;

// The parts of each primitive that transactions use.

internal sealed partial class ConnectedMap<TKey, TValue>
{
    public DataRows Rows => rows;

    /// <summary>Replaces an entry if it has this version, and sets its time to live.</summary>
    public Task<long?> TryUpdateAsync(TKey key, TValue value, long version, TimeSpan timeToLive) =>
        TrySetAsync(key, value, DataCondition.HasVersion, version, TimesToLive.Millis(timeToLive), "update", CancellationToken.None);

    /// <summary>Encodes a key, or returns null if it is outside this view's range.</summary>
    public byte[]? FindKey(TKey key) => KeyOf(key) is var bytes && range.Contains(bytes) ? bytes : null;
}

internal sealed partial class ConnectedVariable<T>
{
    public QuorateMap<string, T> Map => map;
}

internal sealed partial class ConnectedCounter
{
    public DataRows Rows => rows;
}

internal sealed partial class ConnectedSet<T>
{
    public DataRows Rows => rows;

    public ItemFormat<T> Items => _items;

    public byte[] KeyOf(T item)
    {
        ArgumentNullException.ThrowIfNull(item);
        return _items.BytesOf(item);
    }
}

internal sealed partial class ConnectedWorkQueue<T>
{
    public DataRows Rows => part == QueuePart.Items ? rows
        : throw new InvalidOperationException($"A transaction cannot add to the dead letters of {rows}.");
}
