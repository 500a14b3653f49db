using System.Runtime.CompilerServices;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Lists recorded changes, the newest first. The versions of different partitions are unrelated, so their pages are merged by time. A
/// position consists of one cursor for each partition, each after a byte with its length.
/// </summary>
internal static class HistoryPages
{
    /// <summary>The number of changes that a listing requests from all partitions together, and at least from each.</summary>
    private const int Buffered = HistoryQuery.MaxPage;
    private const int MinPage = 8;

    /// <summary>Lists the changes, each with the position from which another listing begins with that change.</summary>
    /// <param name="key">The only key, or <see langword="null"/> for all keys.</param>
    /// <exception cref="FormatException">The position is not one of this listing.</exception>
    public static async IAsyncEnumerable<(byte[] Position, ListedChange Change)> ReadAsync(
        DataRows map,
        byte[]? key,
        byte[] from,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var parts = await (key is null ? map : map.ForKey(key)).InThisCluster().SplitAsync(cancellationToken).ConfigureAwait(false);
        var query = new HistoryQuery(key, Math.Max(Buffered / parts.Length, MinPage));
        var cursors = parts.Zip(Split(from, parts.Length), (part, after) => new Cursor(part, query with { After = after })).ToArray();
        await Task.WhenAll(cursors.Select(cursor => cursor.FillAsync(cancellationToken))).ConfigureAwait(false);
        while (cursors.Where(static cursor => cursor.Next is not null).MaxBy(static cursor => cursor.TimeMillis) is { } newest)
        {
            yield return ([.. cursors.SelectMany(static cursor => cursor.Position)], newest.Next!);
            await newest.AdvanceAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static byte[][] Split(byte[] position, int partitions)
    {
        var r = new ByteReader(position);
        byte[][] cursors = new byte[partitions][];
        for (int i = 0; i < partitions; i++)
            cursors[i] = position.Length == 0 ? [] : r.Bytes(r.Byte()).ToArray();
        return r.Ok && r.AtEnd ? cursors : throw new FormatException("from: it must be the field 'next' of the previous page");
    }

    /// <summary>The unread changes of one partition.</summary>
    private sealed class Cursor(DataRows part, HistoryQuery query)
    {
        private readonly Queue<ListedChange> _page = new();
        private byte[] _after = query.After;
        private bool _hasMore = true;

        public ListedChange? Next => _page.TryPeek(out var next) ? next : null;

        public long TimeMillis => _page.Peek().Change.TimeMillis;

        public byte[] Position => [(byte)_after.Length, .. _after];

        public async Task AdvanceAsync(CancellationToken cancellationToken)
        {
            var read = _page.Dequeue();
            _after = read.Cursor;
            await FillAsync(cancellationToken).ConfigureAwait(false);

            // This keeps the position of many partitions short enough for a URL.
            if (query.Key is null && Next?.Version != read.Version)
                _after = _after[..HistoryQuery.VersionCursorBytes];
        }

        public async Task FillAsync(CancellationToken cancellationToken)
        {
            if (_page.Count > 0 || !_hasMore)
                return;
            var page = await HistoryCalls.ReadAsync(part, query with { After = _after }, cancellationToken).ConfigureAwait(false);
            _hasMore = page.HasMore;
            foreach (var change in page.Changes)
                _page.Enqueue(change);
        }
    }
}
