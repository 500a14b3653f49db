using Quorate.Wire;

namespace Quorate.Client;

/// <summary>A response to <see cref="HistoryOperation.ReadHistory"/>.</summary>
internal sealed record HistoryPage(HistoryHead Head, IReadOnlyList<ListedChange> Changes, bool HasMore);

/// <summary>Sends each <see cref="HistoryOperation"/> to the partitions that hold a view of a map.</summary>
internal sealed class HistoryCalls(DataRows map)
{
    public Task EnableAsync(HistoryHead limits, CancellationToken cancellationToken) =>
        RepeatAsync(
            HistoryOperation.EnableHistory,
            "enable_history",
            w =>
            {
                w.Int32(limits.ChangesPerKey);
                w.Int64(limits.MaxAgeMillis);
            },
            cancellationToken
        );

    /// <returns>The number of changes that were removed. Disabling an enabled history counts as one more.</returns>
    public Task<long> PurgeAsync(PurgeScope scope, byte[] key, CancellationToken cancellationToken) =>
        RepeatAsync(
            HistoryOperation.PurgeHistory,
            "purge_history",
            w =>
            {
                w.Byte((byte)scope);
                w.Sized(key);
            },
            cancellationToken
        );

    /// <summary>Reads the limits of every partition.</summary>
    public async Task<HistoryHead[]> ReadHeadsAsync(CancellationToken cancellationToken)
    {
        var parts = await map.SplitAsync(cancellationToken).ConfigureAwait(false);
        var pages = parts.Select(part => ReadAsync(part, new HistoryQuery(null, Max: 0), cancellationToken));
        return Array.ConvertAll(await Task.WhenAll(pages).ConfigureAwait(false), static page => page.Head);
    }

    /// <summary>Reads a page from a view that is in one partition.</summary>
    public static async Task<HistoryPage> ReadAsync(DataRows part, HistoryQuery query, CancellationToken cancellationToken)
    {
        var call = part.Begin();
        query.Write(call.Arguments);
        await part.RunAsync(call, (DataOperation)HistoryOperation.ReadHistory, "history", cancellationToken).ConfigureAwait(false);
        var r = new ByteReader(call.Bytes.Written);
        var head = HistoryHead.Read(ref r);
        var changes = new ListedChange[r.Count(ListedChange.FixedBytes)];
        for (int i = 0; i < changes.Length; i++)
            changes[i] = ListedChange.Read(ref r);
        var page = new HistoryPage(head, changes, r.Bool());
        call.Recycle();
        return r.Ok ? page : throw part.Unreadable();
    }

    /// <summary>Repeats a command in each partition until its cursor is empty, and returns the number of removed changes.</summary>
    private async Task<long> RepeatAsync(
        HistoryOperation operation,
        string verb,
        Action<ByteWriter> arguments,
        CancellationToken cancellationToken
    )
    {
        var parts = await map.InThisCluster().SplitAsync(cancellationToken).ConfigureAwait(false);
        return (await Task.WhenAll(parts.Select(RepeatInAsync)).ConfigureAwait(false)).Sum();

        async Task<long> RepeatInAsync(DataRows part)
        {
            long removed = 0;
            byte[] cursor = [];
            do
            {
                var call = part.Begin();
                arguments(call.Arguments);
                call.Arguments.Sized(cursor);
                await part.RunAsync(call, (DataOperation)operation, verb, cancellationToken).ConfigureAwait(false);
                var r = new ByteReader(call.Bytes.Written);
                removed += r.Int64();
                cursor = r.Sized().ToArray();
                call.Recycle();
            } while (cursor.Length > 0);
            return removed;
        }
    }
}
