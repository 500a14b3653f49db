using System.Buffers.Text;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>
/// The HTTP API that searches a map, and describes the entries of any primitive (docs/reference/http.md). Unlike <see cref="MapApi"/>, it reads only the
/// first bytes of each listed value, so that it can be polled.
/// </summary>
internal sealed class EntryApi(MemberClient member)
{
    public Task HandleAsync(HttpContext context) => HttpMethods.IsPut(context.Request.Method) ? SetTtlAsync(context) : ReadAsync(context);

    /// <summary>Sets or removes the time to live of a map's entry, which keeps its value and its version.</summary>
    private async Task SetTtlAsync(HttpContext context)
    {
        var (path, query) = (DataPath.Of(context), context.Request.Query);
        if (path.Key is not { } key || query["kind"].ToString() is not ("" or "map"))
            throw new FormatException("only an entry of a map has a time to live: /api/entries/NAME/KEY");
        if (context.Request.ContentLength > 0)
            throw new FormatException("this request changes only the time to live, and has no body; send a value to /api/maps/NAME/KEY");
        long ttl = TtlText.Parse("ttl", query["ttl"].ToString());
        var condition = EntryCondition.ForChange(context.Request);
        var map = await MapApi.OpenAsync(context, member, path.Name, key).ConfigureAwait(false);
        bool isChanged = await new EntryChange(map.All, key, condition).SetTtlAsync(ttl).ConfigureAwait(false);
        await MapApi.ReplyToChangeAsync(context, condition, isChanged).ConfigureAwait(false);
    }

    private async Task ReadAsync(HttpContext context)
    {
        var path = DataPath.Of(context);
        if (context.Request.Query["kind"].ToString() is { Length: > 0 } kind and not "map")
        {
            await ListOtherAsync(context, KindNames.Parse(kind), DataPath.NameOf(context, "this listing")).ConfigureAwait(false);
            return;
        }
        var map = member.GroupOf(context).RowsOf(PrimitiveKind.Map, path.Name);
        try
        {
            await (path.Key is { } key ? DescribeAsync(context, map, key) : ListAsync(context, map)).ConfigureAwait(false);
        }
        catch (GossipGroupException) when (path.Key is null)
        {
            var group = new ConnectedGossip(member.Open(context), member.GroupOf(context).Name);
            await GossipEntries.ListAsync(context, new GossipRows(group, PrimitiveKind.Map, path.Name)).ConfigureAwait(false);
        }
    }

    private async Task ListOtherAsync(HttpContext context, QuoratePrimitiveKind kind, string name)
    {
        var (client, group) = (member.Open(context), member.GroupOf(context));
        var row = await new ConnectedGroups(client, ReadConsistency.Session).GetAsync(group.Name, default).ConfigureAwait(false);
        bool isGossip = row?.Protocol == GroupRow.Gossip;
        if (KindNames.CodeOf(kind, isGossip) is not { } code || !PrimitiveContents.Supports(code))
            throw new FormatException($"kind: the entries of a {KindNames.Of(kind)} in this group cannot be listed here");
        await (
            isGossip
                ? GossipEntries.ListAsync(context, new GossipRows(new ConnectedGossip(client, group.Name), code, name))
                : new PrimitiveContents(context, client, group.RowsOf(code, name).WithReads(ReadConsistency.Session)).SendAsync()
        ).ConfigureAwait(false);
    }

    /// <summary>Gets the keys that the parameters <c>prefix</c> and <c>from</c> select.</summary>
    public static KeyRange RangeOf(IQueryCollection query)
    {
        string from = query["from"].ToString();
        return KeyRange
            .WithPrefix(Encoding.UTF8.GetBytes(query["prefix"].ToString()))
            .From(Base64Url.IsValid(from) ? Base64Url.DecodeFromChars(from) : throw JsonPage.InvalidPosition());
    }

    private async Task ListAsync(HttpContext context, DataRows map)
    {
        var query = context.Request.Query;
        byte[] part = Encoding.UTF8.GetBytes(query["contains"].ToString());
        if (part.Length > BrowseQuery.MaxContainsBytes)
            throw new FormatException($"contains: the text has {part.Length} bytes; the limit is {BrowseQuery.MaxContainsBytes}");
        var range = RangeOf(query);
        if (query["start"].ToString() is { Length: > 0 } start)
            range = range.From(await EncodeAsync(context, map, start).ConfigureAwait(false));
        int limit = MapApi.LimitOf(query["limit"].ToString());
        var partial = PartialReads.Of(context);
        var browse = new BrowseQuery(range.First, range.End, part, limit, BrowseQuery.MaxWork, EntryDetailsJson.MaxPreviewBytes);
        var page = await BrowsedPage.ReadAsync(member.Open(context), map, browse, partial).ConfigureAwait(false);
        if (query["prefix"].ToString().Length + part.Length > 0 && page.Family.IsKnown && page.Family != KeyFamily.String)
            throw new FormatException($"cannot search for text: the keys of {map} are of type {page.Family}; start at a key instead");
        await Reply.JsonAsync(context, Describe(map, page) with { Unavailable = partial?.Unavailable }).ConfigureAwait(false);
    }

    /// <summary>Sends one entry. Its value is neither read nor sent if it still has the version that the caller knows.</summary>
    private async Task DescribeAsync(HttpContext context, DataRows map, string text)
    {
        byte[] key = await EncodeAsync(context, map, text).ConfigureAwait(false);
        string known = context.Request.Query["known"].ToString();
        var page = await BrowsedPage.ReadOneAsync(map, key, known.Length > 0 ? 0 : int.MaxValue).ConfigureAwait(false);
        if (page.Rows is [var found] && found.Value.Length < found.Size && JsonLine.VersionOf(found.Version) != known)
            page = await BrowsedPage.ReadOneAsync(map, key, int.MaxValue).ConfigureAwait(false);
        if (page.Rows is not [var row])
        {
            await MapApi.NotFoundAsync(context).ConfigureAwait(false);
            return;
        }
        var entry = Describe(map, KeysOf(page), row);
        await Reply
            .JsonAsync(context, entry with { KeyBase64 = row.Key, Base64 = entry.Version != known ? row.Value : null })
            .ConfigureAwait(false);
    }

    /// <summary>Encodes a key. A named key type spares the query for the recorded one, which may reach every partition.</summary>
    private async Task<byte[]> EncodeAsync(HttpContext context, DataRows map, string key)
    {
        var keys = context.Request.Query["keyType"].ToString() is { Length: > 0 } type
            ? TextKeys.Of(type)
            : (await MapApi.OpenAsync(context, member, map.Name, key).ConfigureAwait(false)).Keys;
        return keys.BytesOf(key);
    }

    private static KeyFormat<string> KeysOf(BrowsedPage page) => TextKeys.Of(page.Family.IsKnown ? page.Family : KeyFamily.String);

    /// <summary>Gives the key as text only if that text encodes to the same bytes, so that it never addresses another entry.</summary>
    public static EntryDetailsJson DescribeKey(DataRows map, KeyFormat<string> keys, byte[] key) =>
        map.ReadKey(keys, key).TryGet(out string? text) && keys.BytesOf(text).AsSpan().SequenceEqual(key)
            ? new(
                text,
                keys is PathKeys ? "string"
                    : keys.Family.IsKnown ? keys.Family.ToString()
                    : "bytes"
            )
            : new(Convert.ToHexString(key), "bytes");

    private static EntryPageJson Describe(DataRows map, BrowsedPage page)
    {
        var keys = KeysOf(page);
        return new(
            page.Family.IsKnown ? page.Family.ToString() : null,
            page.Partitions,
            BytesRead: null,
            [.. page.Rows.Select(row => Describe(map, keys, row) with { Preview = EntryDetailsJson.PreviewOf(row.Value) })],
            page.Next is { } next ? Base64Url.EncodeToString(next) : null
        );
    }

    private static EntryDetailsJson Describe(DataRows map, KeyFormat<string> keys, BrowsedRow row) =>
        DescribeKey(map, keys, row.Key) with
        {
            Version = JsonLine.VersionOf(row.Version),
            Ephemeral = JsonLine.IfTrue(row.IsOwned),
            TtlMs = row.TtlMillis == 0 ? null : row.TtlMillis,
            RemainingMs = row.TtlMillis == 0 ? null : row.RemainingMillis,
            Size = row.Size,
        };
}
