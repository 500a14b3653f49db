namespace Quorate.Client;

/// <summary>Sends one write for each item of a listing, with a bounded number in flight.</summary>
internal static class Batches
{
    private const int Size = 128;

    /// <returns>The number of writes that returned <see langword="true"/>.</returns>
    public static async Task<long> CountAsync<TItem, TKey>(
        IAsyncEnumerable<TItem> items,
        Func<TItem, TKey> keyOf,
        Func<TKey, Task<bool>> write
    )
    {
        long count = 0;
        var keys = new List<TKey>(Size);
        await foreach (var item in items.ConfigureAwait(false))
        {
            keys.Add(keyOf(item));
            if (keys.Count == Size)
                await FlushAsync().ConfigureAwait(false);
        }
        await FlushAsync().ConfigureAwait(false);
        return count;

        async Task FlushAsync()
        {
            count += (await Task.WhenAll(keys.Select(write)).ConfigureAwait(false)).Count(static isDone => isDone);
            keys.Clear();
        }
    }
}
