using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Decodes a row.</summary>
internal delegate T RowReader<T>(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value);

/// <summary>Reads many rows, a page at a time.</summary>
internal static class RowPages
{
    /// <summary>Pages start small and grow, so that reading only the first entry is cheap.</summary>
    private const int FirstRows = 32, MaxRows = 2048;

    public static async IAsyncEnumerable<T> ReadAsync<T>(
        DataRows rows, KeyRange range, bool withValues, string verb, RowReader<T> read,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var items = new List<T>();
        var rest = range;
        rows = rows.InThisCluster();
        for (int max = FirstRows; rest is not null; max = Math.Min(max * 4, MaxRows))
        {
            items.Clear();
            rest = await ReadPageAsync(rows, rest, withValues, max, verb, read, items, cancellationToken).ConfigureAwait(false);
            foreach (var item in items) yield return item;
        }
    }

    /// <summary>Reads one page, and returns the remaining range or null.</summary>
    public static async Task<KeyRange?> ReadPageAsync<T>(
        DataRows rows, KeyRange range, bool withValues, int max, string verb, RowReader<T> read, List<T> into,
        CancellationToken cancellationToken)
    {
        if (range.IsEmpty) range = KeyRange.None; // the member still checks the fence and the permissions
        var call = rows.Begin();
        WriteRequest(call.Arguments, range, withValues, max);
        await rows.RunAsync(call, DataOperation.Read, verb, cancellationToken).ConfigureAwait(false);
        if (!TryRead(call.Bytes, ref range, read, into, out bool hasMore)) throw rows.Unreadable();
        call.Recycle();
        return hasMore ? range : null;
    }

    public static async Task<long> CountAsync(DataRows rows, KeyRange range, string verb, CancellationToken cancellationToken)
    {
        if (range.IsEmpty) range = KeyRange.None;
        for (long count = 0; ;)
        {
            var call = rows.Begin();
            call.Arguments.Sized(range.First);
            call.Arguments.Sized(range.End);
            await rows.RunAsync(call, DataOperation.Count, verb, cancellationToken).ConfigureAwait(false);
            count += ReadCount(call.Bytes, out byte[] next);
            call.Recycle();
            if (next.Length == 0) return count;
            range = range with { First = next };
        }
    }

    private static void WriteRequest(ByteWriter into, KeyRange range, bool withValues, int max)
    {
        into.Sized(range.First);
        into.Sized(range.End);
        into.Bool(range.IsBackwards);
        into.Bool(withValues);
        into.Int32(max);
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
            if (r.Ok) items.Add(read(last, version, value));
        }
        hasMore = r.Bool();
        if (hasMore) range = range.After(last);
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
