namespace Quorate.Client;

/// <summary>Reads and writes many keys of a map. Reads are pipelined, and a batch of writes is one transaction.</summary>
internal static class MapBatches
{
    /// <summary>The number of writes in a batch. It stays well within the members' row budget (primitives.md §2).</summary>
    private const int MaxWrites = 5_000;

    /// <summary>The number of reads that are sent together. Even with the longest keys, a member lets all of them wait.</summary>
    private const int ConcurrentReads = 128;

    public static async Task<IReadOnlyList<T>> ReadAsync<TKey, T>(IEnumerable<TKey> keys, Func<TKey, Task<T>> read)
    {
        ArgumentNullException.ThrowIfNull(keys);
        TKey[] all = [.. keys]; // the caller may modify its collection during the reads
        var results = new List<T>(all.Length);
        foreach (var some in all.Chunk(ConcurrentReads))
            results.AddRange(await Task.WhenAll(some.Select(read)).ConfigureAwait(false));
        return results;
    }

    public static Task SetAsync<TKey, TValue>(
        ConnectedMap<TKey, TValue> map,
        IEnumerable<KeyValuePair<TKey, TValue>> entries,
        CancellationToken cancellationToken
    )
        where TKey : notnull =>
        WriteAsync(map.Rows, entries, nameof(entries), (batch, entry) => batch.Set(map, entry.Key, entry.Value), cancellationToken);

    public static Task RemoveAsync<TKey, TValue>(
        ConnectedMap<TKey, TValue> map,
        IEnumerable<TKey> keys,
        CancellationToken cancellationToken
    )
        where TKey : notnull => WriteAsync(map.Rows, keys, nameof(keys), (batch, key) => batch.Remove(map, key), cancellationToken);

    private static async Task WriteAsync<T>(
        DataRows rows,
        IEnumerable<T> items,
        string parameter,
        Action<QuorateTransaction, T> write,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(items, parameter);
        T[] all = [.. items.Take(MaxWrites + 1)];
        if (all.Length > MaxWrites)
            throw new ArgumentException($"A batch for {rows} can have at most {MaxWrites} {parameter}. Split the batch.", parameter);
        CallbackScope.Current?.OnWrite(rows);
        await rows
            .Client.Group.RunTransactionAsync(
                (transaction, _) =>
                {
                    foreach (var item in all)
                        write(transaction, item);
                    return Task.FromResult(true);
                },
                cancellationToken
            )
            .ConfigureAwait(false);
    }
}
