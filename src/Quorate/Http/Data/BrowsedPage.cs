using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>All matching entries of a map from a query's first key up to <paramref name="Next"/>, in key order.</summary>
/// <param name="Family">The map's key family, which is unknown if the map is empty or has not recorded one.</param>
/// <param name="Next">The key at which to continue, or null at the end.</param>
/// <param name="Partitions">The number of partitions that were read.</param>
internal sealed record BrowsedPage(KeyFamily Family, IReadOnlyList<BrowsedRow> Rows, byte[]? Next, int Partitions = 1)
{
    /// <summary>The least work that justifies a request to a partition.</summary>
    private const int MinWork = 16 * 1024;

    private static readonly Comparer<byte[]> s_order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>
    /// Reads a page with one request to each partition. The page ends at the first key that some partition has not examined, so it may
    /// be short, but has no gaps.
    /// </summary>
    public static async Task<BrowsedPage> ReadAsync(ConnectedClient client, DataRows map, BrowseQuery query, PartialReads? partial)
    {
        var parts = await map.SplitAsync(CancellationToken.None).ConfigureAwait(false);
        var share = query with
        {
            MaxRows = PrimitivePages.ShareOf(query.MaxRows, parts.Length),
            Work = Math.Max(query.Work / parts.Length, MinWork),
        };
        var tryRead = await PartialReads.ForPartsAsync<BrowsedPage>(partial, client, parts).ConfigureAwait(false);
        var reads = parts.Select((part, index) => tryRead(index, token => ReadPartAsync(part, share, token)));
        BrowsedPage[] pages = [.. (await Task.WhenAll(reads).ConfigureAwait(false)).OfType<BrowsedPage>()];
        byte[]? next = pages.Select(static page => page.Next).OfType<byte[]>().Min(s_order);
        var rows = pages
            .SelectMany(static page => page.Rows)
            .Where(row => next is null || s_order.Compare(row.Key, next) < 0)
            .OrderBy(static row => row.Key, s_order)
            .ToList();
        var family = pages.Select(static page => page.Family).FirstOrDefault(static recorded => recorded.IsKnown);
        if (rows.Count > query.MaxRows)
            (rows, next) = (rows[..query.MaxRows], rows[query.MaxRows].Key);
        return new(family, rows, next, parts.Length);
    }

    /// <summary>Reads at most the entry with this key, from its partition alone.</summary>
    public static Task<BrowsedPage> ReadOneAsync(DataRows map, byte[] key, int valueBytes) =>
        ReadPartAsync(map.ForKey(key), new BrowseQuery(key, [.. key, 0], [], MaxRows: 1, MinWork, valueBytes), CancellationToken.None);

    private static async Task<BrowsedPage> ReadPartAsync(DataRows part, BrowseQuery query, CancellationToken cancellationToken)
    {
        var call = part.Begin();
        query.Write(call.Arguments);
        await part.RunAsync(call, DataOperation.Browse, "browse", cancellationToken).ConfigureAwait(false);
        var page = Parse(call.Bytes.Written);
        call.Recycle();
        return page ?? throw part.Unreadable();
    }

    private static BrowsedPage? Parse(ReadOnlySpan<byte> answer)
    {
        var r = new ByteReader(answer);
        var family = KeyFamily.From(r.Int64());
        r.Bool(); // whether the first key is text; each key is checked when it is written
        var rows = new BrowsedRow[r.Count(BrowsedRow.FixedBytes)];
        for (int i = 0; i < rows.Length; i++)
            rows[i] = BrowsedRow.Read(ref r);
        var next = r.Sized();
        return r.Ok ? new(family, rows, next.IsEmpty ? null : next.ToArray()) : null;
    }
}
