using System.Runtime.CompilerServices;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Reads many rows, a page at a time.</summary>
internal static class RowPages
{
    public static async IAsyncEnumerable<T> ReadAsync<T>(
        DataRows rows,
        KeyRange range,
        bool withValues,
        string verb,
        RowReader<T> read,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var items = new List<T>();
        var parts = await rows.InThisCluster().SplitAsync(cancellationToken).ConfigureAwait(false);
        var sessions = new PartitionSession?[parts.Length];
        if (parts.Length > 1)
        {
            for (var merge = new PageMerge(parts.Length, range, withValues); merge.TakeRequests() is { Length: > 0 } requests; )
            {
                await ReadPagesAsync(parts, merge, requests, verb, cancellationToken).ConfigureAwait(false);
                foreach (var (partition, _) in requests)
                    ThrowIfEmptied(parts[partition], ref sessions[partition]);
                while (merge.TryNext(read, out var item))
                    yield return item;
            }
            yield break;
        }
        var rest = range;
        for (int max = PageRequest.FirstRows; rest is not null; max = PageRequest.NextRows(max))
        {
            items.Clear();
            rest = await ReadPageAsync(parts[0], rest, withValues, max, verb, read, items, cancellationToken).ConfigureAwait(false);
            ThrowIfEmptied(parts[0], ref sessions[0]);
            foreach (var item in items)
                yield return item;
        }
    }

    /// <summary>Ends a listing whose partition has begun again without its data, because its remaining rows are missing.</summary>
    private static void ThrowIfEmptied(DataRows part, ref PartitionSession? first)
    {
        var client = part.Client.ClientOf(part.KeySlot);
        first ??= client.Session;
        if (first != client.Session)
            throw client.Closed();
    }

    /// <summary>Reads one page, and returns the remaining range or null.</summary>
    public static async Task<KeyRange?> ReadPageAsync<T>(
        DataRows rows,
        KeyRange range,
        bool withValues,
        int max,
        string verb,
        RowReader<T> read,
        List<T> into,
        CancellationToken cancellationToken
    )
    {
        var call = rows.Begin();
        new PageRequest(range, withValues, max).Write(call.Arguments);
        await rows.RunAsync(call, DataOperation.Read, verb, cancellationToken).ConfigureAwait(false);
        if (!TryRead(call.Bytes, ref range, read, into, out bool hasMore))
            throw rows.Unreadable();
        call.Recycle();
        return hasMore ? range : null;
    }

    public static async Task<long> CountAsync(DataRows rows, KeyRange range, string verb, CancellationToken cancellationToken)
    {
        var parts = await rows.SplitAsync(cancellationToken).ConfigureAwait(false);
        return (await Task.WhenAll(parts.Select(part => CountPartAsync(part, range, verb, cancellationToken))).ConfigureAwait(false)).Sum();
    }

    private static async Task<long> CountPartAsync(DataRows rows, KeyRange range, string verb, CancellationToken cancellationToken)
    {
        if (range.IsEmpty)
            range = KeyRange.None;
        for (long count = 0; ; )
        {
            var call = rows.Begin();
            call.Arguments.Sized(range.First);
            call.Arguments.Sized(range.End);
            await rows.RunAsync(call, DataOperation.Count, verb, cancellationToken).ConfigureAwait(false);
            count += ReadCount(call.Bytes, out byte[] next);
            call.Recycle();
            if (next.Length == 0)
                return count;
            range = range with { First = next };
        }
    }

    /// <summary>Reads a page from several partitions at once, and passes them to the merge.</summary>
    private static async Task ReadPagesAsync(
        DataRows[] parts,
        PageMerge merge,
        (int Partition, PageRequest Page)[] requests,
        string verb,
        CancellationToken cancellationToken
    )
    {
        var calls = await Task.WhenAll(
                requests.Select(async request =>
                {
                    var call = parts[request.Partition].Begin();
                    request.Page.Write(call.Arguments);
                    await parts[request.Partition].RunAsync(call, DataOperation.Read, verb, cancellationToken).ConfigureAwait(false);
                    return call;
                })
            )
            .ConfigureAwait(false);
        for (int i = 0; i < calls.Length; i++)
        {
            if (!merge.TryReceive(requests[i].Partition, calls[i].Bytes.Written))
                throw parts[0].Unreadable();
            calls[i].Recycle();
        }
    }

    private static bool TryRead<T>(ByteWriter page, ref KeyRange range, RowReader<T> read, List<T> items, out bool hasMore)
    {
        var r = new ByteReader(page.Written);
        ReadOnlySpan<byte> last = default;
        for (int left = r.Count(16); left > 0; left--)
        {
            last = r.Sized();
            long version = r.Int64();
            var value = r.Sized();
            if (r.Ok)
                items.Add(read(last, version, value));
        }
        hasMore = r.Bool();
        if (hasMore)
            range = range.After(last);
        return r.Ok && (items.Count > 0 || !hasMore);
    }

    private static long ReadCount(ByteWriter answer, out byte[] next)
    {
        var r = new ByteReader(answer.Written);
        long count = r.Int64();
        next = r.Sized().ToArray();
        return count;
    }
}
