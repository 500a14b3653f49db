using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>The HTTP API for the history of a map, /api/history/NAME, and of one key, /api/history/NAME/KEY.</summary>
internal sealed class HistoryApi(MemberClient member)
{
    public async Task HandleAsync(HttpContext context)
    {
        var (name, key) = DataPath.Of(context);
        var map = await MapApi.OpenAsync(context, member, name, key ?? "").ConfigureAwait(false);
        map = await map.WithKeysOfHistoryAsync(CancellationToken.None).ConfigureAwait(false);
        await (
            (context.Request.Method, key) switch
            {
                ("PUT", null) => EnableAsync(context, map),
                ("PUT", _) => throw new FormatException("a history is enabled for a whole map: remove the key"),
                ("POST", null) => throw new FormatException("the key is missing: /api/history/NAME/KEY"),
                ("POST", _) => UndoAsync(context, map, key),
                ("DELETE", _) => PurgeAsync(context, map, key),
                _ => ListAsync(context, map, key),
            }
        ).ConfigureAwait(false);
    }

    private static async Task ListAsync(HttpContext context, TextMap map, string? key)
    {
        var history = map.History;
        var status = await map.GetHistoryStatusAsync(key, CancellationToken.None).ConfigureAwait(false);
        var listed = HistoryPages.ReadAsync(map.Rows, key is null ? null : map.Keys.BytesOf(key), JsonPage.BytesFrom(context), default);
        int unreadable = 0;
        var (changes, next) = await JsonPage
            .ReadAsync(
                context,
                listed,
                static one => Convert.ToHexStringLower(one.Position),
                one =>
                {
                    bool isReadable = history.Decode(one.Change).TryGet(out var change);
                    unreadable += isReadable ? 0 : 1;
                    return isReadable ? RecordedChangeJson.Of(change!, isBase64: context.Request.Query["base64"] == "true") : null;
                }
            )
            .ConfigureAwait(false);
        var page = new HistoryPageJson(status is null ? null : HistoryStatusJson.Of(status), changes, next, JsonLine.IfAny(unreadable));
        await Reply.JsonAsync(context, page).ConfigureAwait(false);
    }

    private static async Task EnableAsync(HttpContext context, TextMap map)
    {
        DataPath.AllowParameters(context, "changes", "age", "keyType");
        var limits = new MapHistoryLimits();
        if (NumberIn(context, "changes") is { } changes)
            limits = limits with { ChangesPerKey = int.CreateSaturating(changes) };
        if (context.Request.Query.TryGetValue("age", out var age))
            limits = limits with { MaxAge = QueryDurations.Parse("age", age.ToString()) };
        await map.History.EnableAsync(limits).ConfigureAwait(false);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task UndoAsync(HttpContext context, TextMap map, string key)
    {
        DataPath.AllowParameters(context, "version", "keyType");
        var undoing = NumberIn(context, "version") is { } version ? map.History.UndoAsync(key, version) : map.History.UndoAsync(key);
        await (
            await undoing.ConfigureAwait(false) is { } undone
                ? Reply.JsonAsync(context, RecordedChangeJson.Of(undone))
                : Reply.ErrorAsync(context, 404, "the history of this key has no such change")
        ).ConfigureAwait(false);
    }

    private static async Task PurgeAsync(HttpContext context, TextMap map, string? key)
    {
        DataPath.AllowParameters(context, "keyType");
        long count = await (key is null ? map.History.PurgeAllAsync() : map.History.PurgeAsync(key)).ConfigureAwait(false);
        await Reply.JsonAsync(context, new CountJson(count)).ConfigureAwait(false);
    }

    private static long? NumberIn(HttpContext context, string name) =>
        !context.Request.Query.TryGetValue(name, out var text) ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number
        : throw new FormatException($"{name}: '{text}' is not allowed; it must be a whole number");
}
