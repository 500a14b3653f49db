using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>The HTTP API that inspects work queues and manages their dead letters (docs/managing.md).</summary>
internal sealed class QueueApi(MemberClient member)
{
    private const int MaxCounted = 100_000;

    public Task HandleAsync(HttpContext context)
    {
        var path = DataPath.Of(context);
        var queue = member.GroupOf(context).GetWorkQueue<byte[]>(path.Name);
        return (context.Request.Method, path.Key?.Split('/')) switch
        {
            ("GET" or "HEAD", null) => SendDepthAsync(context, queue),
            ("GET" or "HEAD", ["items"]) => ListAsync(context, queue),
            ("GET" or "HEAD", ["items", var id]) => SendValueAsync(context, queue, IdOf(id)),
            ("GET" or "HEAD", ["dead", var id]) => SendValueAsync(context, queue.DeadLetters, IdOf(id)),
            ("GET" or "HEAD", ["dead"]) => ListAsync(context, queue.DeadLetters),
            ("POST", ["dead", "retry"]) => RetryAllAsync(context, queue),
            ("POST", ["dead", var id, "retry"]) =>
                ReportAsync(context, queue.RetryDeadLetterAsync(IdOf(id)), "there is no such dead letter, or a worker has taken it"),
            ("DELETE", ["dead"]) when context.Request.Query.ContainsKey("count") => RemoveCountedAsync(context, queue),
            ("DELETE", ["dead"]) => RemoveAllAsync(context, queue),
            ("DELETE", ["dead", var id]) => ReportAsync(context, queue.DeadLetters.RemoveAsync(IdOf(id)), "there is no such dead letter"),
            _ => throw new FormatException("a work queue has no such route (see /api/openapi.json); encode a slash in its name as %2F"),
        };
    }

    private static async Task SendDepthAsync(HttpContext context, QuorateWorkQueue<byte[]> queue)
    {
        long[] counts = await Task.WhenAll(queue.CountAsync(), queue.DeadLetters.CountAsync()).ConfigureAwait(false);
        await MapApi.SendAsync(context, json => InventoryJson.WriteDepth(json, counts[0], counts[1])).ConfigureAwait(false);
    }

    private static Task ListAsync(HttpContext context, QuorateWorkQueue<byte[]> part) => JsonPage.SendAsync(context, "items",
        ((ConnectedWorkQueue<byte[]>)part).ReadFromAsync(JsonPage.NumberFrom(context), CancellationToken.None),
        static item => EntryJson.VersionOf(item.Id), InventoryJson.Write);

    /// <summary>Sends the exact bytes of an item. A JSON parser would round the large numbers of a value in a listing.</summary>
    private static async Task SendValueAsync(HttpContext context, QuorateWorkQueue<byte[]> part, long id)
    {
        var items = ((ConnectedWorkQueue<byte[]>)part).ReadFromAsync(id, CancellationToken.None);
        if (await items.Take(1).ToListAsync().ConfigureAwait(false) is [var item] && item.Id == id)
            await MapApi.SendAsync(context, json => json.WriteBase64String("base64", item.Value)).ConfigureAwait(false);
        else await Reply.ErrorAsync(context, 404, "the item has been completed, moved or removed").ConfigureAwait(false);
    }

    private static async Task RetryAllAsync(HttpContext context, QuorateWorkQueue<byte[]> queue)
    {
        long count = await queue.RetryAllDeadLettersAsync().ConfigureAwait(false);
        await MapApi.SendAsync(context, json => json.WriteNumber("count", count)).ConfigureAwait(false);
    }

    private static async Task RemoveAllAsync(HttpContext context, QuorateWorkQueue<byte[]> queue)
    {
        long count = await ((ConnectedWorkQueue<byte[]>)queue.DeadLetters).ClearAsync(CancellationToken.None).ConfigureAwait(false);
        await MapApi.SendAsync(context, json => json.WriteNumber("count", count)).ConfigureAwait(false);
    }

    /// <summary>Removes the dead letters only if there are as many as the caller expects, and spares those that arrive later.</summary>
    private static async Task RemoveCountedAsync(HttpContext context, QuorateWorkQueue<byte[]> queue)
    {
        string text = context.Request.Query["count"].ToString();
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int expected) || expected > MaxCounted)
            throw new FormatException($"count: '{text}' is not a number from 0 to {MaxCounted}; for more, use 'quorate queue dead'");
        var ids = await queue.DeadLetters.ReadAllAsync().Select(static item => item.Id).Take(expected + 1).ToListAsync()
            .ConfigureAwait(false);
        if (ids.Count != expected)
        {
            await Reply.ErrorAsync(context, 412, $"the number of dead letters is no longer {expected}, so nothing was changed")
                .ConfigureAwait(false);
            return;
        }
        long count = await Batches.CountAsync(ids.ToAsyncEnumerable(), static id => id, id => queue.DeadLetters.RemoveAsync(id))
            .ConfigureAwait(false);
        await MapApi.SendAsync(context, json => json.WriteNumber("count", count)).ConfigureAwait(false);
    }

    private static async Task ReportAsync(HttpContext context, Task<bool> change, string failure)
    {
        if (await change.ConfigureAwait(false)) context.Response.StatusCode = StatusCodes.Status204NoContent;
        else await Reply.ErrorAsync(context, 404, failure).ConfigureAwait(false);
    }

    private static long IdOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long id) ? id
        : throw new FormatException($"'{text}' is not the id of an item or a dead letter");
}
