using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>The HTTP API that inspects work queues and manages their dead letters (docs/managing.md).</summary>
internal sealed class QueueApi(MemberClient member)
{
    public Task HandleAsync(HttpContext context)
    {
        var path = DataPath.Of(context);
        var queue = member.GroupOf(context).GetWorkQueue<byte[]>(path.Name);
        return (context.Request.Method, path.Key?.Split('/')) switch
        {
            ("GET" or "HEAD", null) => SendDepthAsync(context, queue),
            ("GET" or "HEAD", ["items"]) => ListAsync(context, queue),
            ("GET" or "HEAD", ["dead"]) => ListAsync(context, queue.DeadLetters),
            ("POST", ["dead", "retry"]) => RetryAllAsync(context, queue),
            ("POST", ["dead", var id, "retry"]) =>
                ReportAsync(context, queue.RetryDeadLetterAsync(IdOf(id)), "there is no such dead letter, or a worker has taken it"),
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

    private static async Task ReportAsync(HttpContext context, Task<bool> change, string failure)
    {
        if (await change.ConfigureAwait(false)) context.Response.StatusCode = StatusCodes.Status204NoContent;
        else await Reply.ErrorAsync(context, 404, failure).ConfigureAwait(false);
    }

    private static long IdOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long id) ? id
        : throw new FormatException($"'{text}' is not the id of a dead letter");
}
