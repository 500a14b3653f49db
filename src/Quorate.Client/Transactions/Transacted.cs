using Quorate.Wire;

namespace Quorate.Client;

// What a transaction needs to know of each primitive that can take part.

internal sealed partial class ConnectedMap<TKey, TValue>
{
    public DataRows Rows => rows;

    /// <summary>As <see cref="TryUpdateAsync(TKey, TValue, long, CancellationToken)"/>, with a time to live.</summary>
    public Task<long?> TryUpdateAsync(TKey key, TValue value, long version, TimeSpan timeToLive) =>
        TrySetAsync(key, value, DataCondition.HasVersion, version, Lives.Millis(timeToLive), "update", CancellationToken.None);

    /// <summary>Null: this view has no such entry.</summary>
    public byte[]? FindKey(TKey key) => KeyOf(key) is var bytes && range.Has(bytes) ? bytes : null;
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
        : throw new InvalidOperationException($"a transaction adds nothing to the dead letters of {rows}");
}
