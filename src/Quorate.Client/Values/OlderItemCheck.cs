namespace Quorate.Client;

/// <summary>
/// Warns if a set or multimap has items that no lookup can find, because their type has changed. It samples one page in the background,
/// once per primitive, because an exact answer would need a scan for every missing item.
/// </summary>
internal static class OlderItemCheck
{
    private const int SampleRows = 100;

    /// <summary>Starts the check. The faults of a test must not depend on its timing, so a client with injected faults omits it.</summary>
    public static void StartOnce<T>(ItemFormat<T> items, DataRows rows, KeyRange range, byte[] key)
    {
        var client = rows.Client;
        if (!rows.Values.IsLossless || client.Interceptor is not null)
            return;
        if (!client.Log.Mistakes.IsFirst(Mistake.OlderItems, client.Group.Name, rows.Name))
            return;

        // The read has neither the caller's fence nor its execution context, in which it would count as a call inside a transaction.
        var view = client.Group.RowsOf(rows.Kind, rows.Name).ForKey(range.First.Length > 0 ? range.First : key);
        ThreadPool.UnsafeQueueUserWorkItem(state => _ = RunAsync(items, view, range), null);
    }

    private static async Task RunAsync<T>(ItemFormat<T> items, DataRows view, KeyRange range)
    {
        var stored = new List<byte[]>();
        try
        {
            await RowPages
                .ReadPageAsync(view, range, withValues: false, SampleRows, "scan", ItemOf, stored, CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is QuorateException or ObjectDisposedException)
        {
            view.Client.Log.Log(
                LogEvent.ClientWork,
                Severity.Debug,
                $"Cannot check the encoding of the items of {view}: {failure.Message}"
            );
        }
        if (stored.Exists(item => items.HasChangedShape(item)))
            view.Client.Log.Mistakes.Warn(
                $"Some items of {view} were stored with other properties than {typeof(T)} has in this process. Items are compared by "
                    + "their bytes, so ContainsAsync does not find them, and AddAsync adds them a second time. To convert them, list "
                    + "the items with the newest version of the type, and call Remove and then Add for each in a transaction."
            );

        byte[] ItemOf(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value) => key[range.First.Length..].ToArray();
    }
}
