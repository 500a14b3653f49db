using System.Buffers.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Primitives.Convergent;

namespace Quorate.Http.Data;

/// <summary>Lists a page of a gossip map for <see cref="EntryApi"/>, with one request whose response has a bounded size.</summary>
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
        await MapApi
            .SendAsync(context, json =>
            {
                json.WriteNumber("bytesRead", rows.Sum(static row => row.Key.Length + row.Siblings.Length));
                json.WriteStartArray("entries");
                foreach (var (key, siblings) in rows.TakeWhile(row => range.Contains(row.Key)))
                {
                    json.WriteStartObject();
                    EntryApi.WriteKey(json, map.Primitive, keys, key);
                    WriteNewest(json, siblings);
                    json.WriteEndObject();
                }
                json.WriteEndArray();
                if (hasMore && range.Contains(rows[^1].Key))
                    json.WriteString("next", Base64Url.EncodeToString(range.After(rows[^1].Key).First));
            })
            .ConfigureAwait(false);
    }

    /// <summary>Writes the number of concurrent values, and a preview of the one that <see cref="Seen{T}.Newest"/> returns.</summary>
    private static void WriteNewest(Utf8JsonWriter json, byte[] siblings)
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
        var value = siblings.AsSpan(newest);
        json.WriteNumber("siblings", count);
        ValuePreview.Write(json, value, value.Length);
    }
}
