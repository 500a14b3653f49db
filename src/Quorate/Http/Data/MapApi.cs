using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>
/// The HTTP API for maps (docs/reference/http.md). /api/maps/NAME returns a page of entries, or a change stream for Accept:
/// text/event-stream. /api/maps/NAME/KEY is an entry, whose version is its ETag.
/// </summary>
internal sealed class MapApi(MemberClient member, DataRequestRunner answers, MapWatch watch)
{
    public const int MaxBodyBytes = 1024 * 1024;
    public const int PageBytes = 1024 * 1024;
    private const int DefaultPageSize = 100;
    private const int MaxEntries = 1000;
    private const string Bytes = "application/octet-stream";
    private const string Json = "application/json";

    public Task HandleAsync(HttpContext context)
    {
        // Watches are long-lived, so they have a separate concurrency limit.
        bool watches = context.Request.Headers.Accept.ToString().Contains(EventStream.ContentType, StringComparison.OrdinalIgnoreCase);
        return watches && HttpMethods.IsGet(context.Request.Method)
            ? watch.HandleAsync(context)
            : answers.RunAsync(context, HandleImmediateAsync);
    }

    /// <summary>Opens the map that a request names. Without the request's token, this fails when no member answers.</summary>
    public static Task<TextMap> OpenAsync(HttpContext context, MemberClient member, string name, string key = "") =>
        TextMap.OpenAsync(
            member.GroupOf(context),
            name,
            context.Request.Query["keyType"].ToString(),
            "keyType",
            CancellationToken.None,
            key
        );

    private async Task HandleImmediateAsync(HttpContext context)
    {
        var path = DataPath.Of(context);
        bool reads = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
        if (path.Key is null && !reads)
            throw new FormatException("the key is missing: /api/maps/NAME/KEY");
        var map = await OpenAsync(context, member, path.Name, path.Key ?? "").ConfigureAwait(false);

        // The request's token is not passed: a call then fails when no member responds, and a broken connection does not cancel a change.
        await (
            path.Key is not { } key ? PageAsync(context, map)
            : reads ? GetAsync(context, map.All, key)
            : HttpMethods.IsPut(context.Request.Method) ? PutAsync(context, map.All, key)
            : DeleteAsync(context, map.All, key)
        ).ConfigureAwait(false);
    }

    // ---- An entry

    private static async Task GetAsync(HttpContext context, QuorateMap<string, byte[]> map, string key)
    {
        if (await map.GetAsync(key).ConfigureAwait(false) is not { } entry)
        {
            await NotFoundAsync(context).ConfigureAwait(false);
            return;
        }
        string tag = EntryCondition.TagOf(entry.Version);
        context.Response.Headers.ETag = tag;
        context.Response.Headers.CacheControl = "no-cache";
        var condition = EntryCondition.ForRead(context.Request);
        if (!condition.MatchHolds(entry.Version))
            await Reply.ErrorAsync(context, 412, Changed).ConfigureAwait(false);
        else if (!condition.NoneMatchHolds(entry.Version))
            context.Response.StatusCode = StatusCodes.Status304NotModified;
        else
            await Reply.BytesAsync(context, 200, entry.Value, JsonText.IsJson(entry.Value) ? Json : Bytes).ConfigureAwait(false);
    }

    private static async Task PutAsync(HttpContext context, ConnectedMap<string, byte[]> map, string key)
    {
        var condition = EntryCondition.ForChange(context.Request);
        byte[] value = await ReadValueAsync(context).ConfigureAwait(false);
        string text = context.Request.Query["ttl"].ToString();
        long ttl = TtlText.Parse("ttl", text.Length > 0 ? text : TtlText.Keep);
        if (text.Length == 0)
            map = map.KeepingTimeToLive(() => context.Response.Headers["Quorate-Warning"] = TtlText.DescribeKept("ttl="));
        long? version = await new EntryChange(map, key, condition).SetAsync(value, ttl).ConfigureAwait(false);
        if (version is { } made)
        {
            context.Response.Headers.ETag = EntryCondition.TagOf(made);
            await Reply.JsonAsync(context, new VersionJson(JsonLine.VersionOf(made))).ConfigureAwait(false);
        }
        else
            await Reply.ErrorAsync(context, 412, condition.IsAbsent ? "the entry already exists" : Changed).ConfigureAwait(false);
    }

    /// <summary>Reads the value in a request's body, which must be JSON unless it is declared as bytes.</summary>
    public static async Task<byte[]> ReadValueAsync(HttpContext context, int max = MaxBodyBytes)
    {
        byte[] value = await RequestBody.ReadAsync(context, max).ConfigureAwait(false);
        return context.Request.ContentType?.StartsWith(Bytes, StringComparison.OrdinalIgnoreCase) == true ? value : JsonIn(value);
    }

    /// <summary>Returns the body without a byte order mark. Throws <see cref="FormatException"/> if it is not JSON.</summary>
    private static byte[] JsonIn(byte[] body)
    {
        byte[] value = body is [0xEF, 0xBB, 0xBF, ..] ? body[3..] : body;
        if (JsonText.IsJson(value))
            return value;
        string reason = JsonText.IsJson(value, int.MaxValue)
            ? $"the value is nested deeper than {JsonText.MaxDepth} levels"
            : "the value is not valid JSON (strings need quotes)";
        throw new FormatException($"{reason}; send raw bytes with Content-Type: {Bytes}");
    }

    private static async Task DeleteAsync(HttpContext context, ConnectedMap<string, byte[]> map, string key)
    {
        var condition = EntryCondition.ForChange(context.Request);
        if (condition.IsAbsent)
            throw new FormatException("If-None-Match: * cannot be used with DELETE");
        bool removed = await new EntryChange(map, key, condition).RemoveAsync().ConfigureAwait(false);
        await ReplyToChangeAsync(context, condition, removed).ConfigureAwait(false);
    }

    /// <summary>Answers a request that changes an existing entry, and has no result.</summary>
    public static async Task ReplyToChangeAsync(HttpContext context, EntryCondition condition, bool isChanged)
    {
        if (isChanged)
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        else if (condition.IsNone)
            await NotFoundAsync(context).ConfigureAwait(false);
        else
            await Reply.ErrorAsync(context, 412, Changed).ConfigureAwait(false);
    }

    private const string Changed = "the entry was changed or removed: read it again";

    public static Task NotFoundAsync(HttpContext context) => Reply.ErrorAsync(context, 404, "there is no such entry");

    // ---- Many entries

    private static async Task PageAsync(HttpContext context, TextMap map)
    {
        var query = context.Request.Query;
        var part = map.Part(query["prefix"].ToString(), query["from"].ToString());
        int unreadable = 0;
        var readable = part.ReadDecodedAsync(CancellationToken.None)
            .Select(read =>
            {
                unreadable += read.Error is null ? 0 : 1;
                return read.TryGet(out var entry) ? entry : null;
            })
            .OfType<Entry<string, byte[]>>();
        var (entries, next) = await JsonPage
            .ReadAsync(context, readable, static entry => entry.Key, static entry => new EntryJson(entry))
            .ConfigureAwait(false);
        await Reply.JsonAsync(context, new PageJson(entries, next, unreadable > 0 ? unreadable : null)).ConfigureAwait(false);
    }

    public static int LimitOf(string text)
    {
        if (text.Length == 0)
            return DefaultPageSize;
        bool isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int max);
        return isNumber && max is > 0 and <= MaxEntries
            ? max
            : throw new FormatException($"limit: '{text}' is not allowed; it must be a number from 1 to {MaxEntries}");
    }
}
