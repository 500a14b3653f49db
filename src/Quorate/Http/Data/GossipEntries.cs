using System.Buffers.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;
using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>Lists a page of a gossip primitive for <see cref="EntryApi"/>, with one request whose response has a bounded size.</summary>
internal static class GossipEntries
{
    public static async Task ListAsync(HttpContext context, GossipRows map)
    {
        var query = context.Request.Query;
        if (query["contains"].ToString().Length > 0)
            throw new FormatException("contains: a gossip map does not support this search; use prefix or start");
        var keys = TextKeys.Of(query["keyType"].ToString() is { Length: > 0 } type ? type : "string");
        var range = EntryApi.RangeOf(query);
        if (query["start"].ToString() is { Length: > 0 } start)
            range = range.From(keys.BytesOf(start));
        var (rows, hasMore) = await map.ListPageAsync(range.First, MapApi.LimitOf(query["limit"].ToString()), context.RequestAborted)
            .ConfigureAwait(false);
        var entries = rows.TakeWhile(row => range.Contains(row.Key)).Select(row => Describe(map.Primitive, keys, row.Key, row.Siblings));
        string? next = hasMore && range.Contains(rows[^1].Key) ? Base64Url.EncodeToString(range.After(rows[^1].Key).First) : null;
        int bytesRead = rows.Sum(static row => row.Key.Length + row.Siblings.Length);
        await Reply.JsonAsync(context, new EntryPageJson(null, null, bytesRead, [.. entries], next)).ConfigureAwait(false);
    }

    private static EntryDetailsJson Describe(DataRows primitive, KeyFormat<string> keys, byte[] key, byte[] siblings) =>
        primitive.Kind switch
        {
            PrimitiveKind.Counter => PrimitiveContents.WithValue(
                new("", "string"),
                PrimitiveContents.TextOf(GossipCounters.Value(siblings))
            ),
            PrimitiveKind.Set => PrimitiveContents.WithItem(new("", "string"), key),
            _ => WithNewest(EntryApi.DescribeKey(primitive, keys, key), siblings, isOnly: primitive.Kind == PrimitiveKind.Variable),
        };

    /// <summary>Adds the number of concurrent values, and a preview of the one that <see cref="Seen{T}.Newest"/> returns.</summary>
    private static EntryDetailsJson WithNewest(EntryDetailsJson entry, byte[] siblings, bool isOnly)
    {
        int count = 0;
        long stamp = 0;
        Range newest = default;
        for (var r = new ByteReader(siblings); !r.AtEnd && r.Ok; count++)
        {
            var sibling = Sibling.Read(ref r);
            if (count == 0 || sibling.Stamp > stamp)
            {
                stamp = sibling.Stamp;
                newest = (r.Position - sibling.Value.Length)..r.Position;
            }
        }
        return PrimitiveContents.WithValue(entry with { Siblings = count }, siblings.AsSpan(newest), isOnly);
    }
}
