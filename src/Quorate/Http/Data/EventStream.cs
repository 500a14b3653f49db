using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>Sends a stream of server-sent events.</summary>
internal static class EventStream
{
    public const string ContentType = "text/event-stream";

    /// <summary>The header that stops nginx from buffering a stream.</summary>
    public const string ProxyBuffering = "X-Accel-Buffering";

    /// <summary>The keep-alive interval. Without it, a silently broken connection would never be detected.</summary>
    private static readonly TimeSpan s_keepAliveInterval = TimeSpan.FromSeconds(15);

    /// <summary>The size from which events are sent although more are ready.</summary>
    private const int SendBytes = 64 * 1024;

    /// <summary>Encodes an event. An EventSource sends the last id when it reconnects.</summary>
    public static byte[] Encode(string? id, string name, ResponseJson data) =>
        [.. Encoding.UTF8.GetBytes($"{(id is null ? "" : $"id: {id}\n")}event: {name}\ndata: "), .. JsonLine.Of(data), .. "\n\n"u8];

    /// <summary>Encodes an event of a watch with positions.</summary>
    public static byte[] Encode<T>(WatchEvent<T> next, Func<T, (string Name, ResponseJson Data)> describe)
        where T : class
    {
        var (name, data) = next.Change is { } change
            ? describe(change)
            : (WatchStateJson.NameOf(next.Kind), WatchStateJson.Of(next.GapReason));
        return Encode(next.Position.ToString(), name, data);
    }

    /// <summary>Gets the position to resume after. An EventSource that reconnects keeps its URL, so its header takes precedence.</summary>
    public static WatchPosition? PositionOf(HttpRequest request)
    {
        string text = request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last ? last : request.Query["after"].ToString();
        return text.Length == 0 ? null
            : WatchPosition.TryParse(text, out var after) ? after
            : throw new FormatException("after or Last-Event-ID is not a position; send the complete id of an event");
    }

    /// <summary>An EventSource gives up for good after any status but 200. After a stream that ends it connects again.</summary>
    public static Task SendRetryAsync(HttpContext context, string reason)
    {
        context.Response.Headers.CacheControl = "no-store";
        byte[] body = [.. "retry: 1000\n"u8, .. Encode(null, "unavailable", new StreamErrorJson(reason))];
        return Reply.BytesAsync(context, 200, body, ContentType);
    }

    /// <summary>Sends encoded events until the caller disconnects or the application stops.</summary>
    public static async Task SendAsync(HttpContext context, IAsyncEnumerable<byte[]> events)
    {
        context.Response.ContentType = ContentType;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers[ProxyBuffering] = "no";
        await context.Response.Body.FlushAsync(context.RequestAborted).ConfigureAwait(false);
        await LongRequest.StreamAsync(context, ended => SendAsync(context.Response.Body, events, ended)).ConfigureAwait(false);
    }

    /// <summary>Sends the events that are ready in one write, and a comment while there are none.</summary>
    private static async Task SendAsync(Stream body, IAsyncEnumerable<byte[]> source, CancellationToken ended)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var events = source.GetAsyncEnumerator(stop.Token);
        var next = events.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                using var ready = new MemoryStream();
                await ((Task)next).WaitAsync(s_keepAliveInterval, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.Token.ThrowIfCancellationRequested();
                if (!next.IsCompleted)
                    ready.Write(":\n\n"u8);
                else if (!next.IsCompletedSuccessfully)
                    await next.ConfigureAwait(false);
                for (; next.IsCompletedSuccessfully && ready.Length < SendBytes; next = events.MoveNextAsync().AsTask())
                    ready.Write(events.Current);
                await body.WriteAsync(ready.GetBuffer().AsMemory(0, (int)ready.Length), stop.Token).ConfigureAwait(false);
                await body.FlushAsync(stop.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false); // an enumerator cannot be disposed during a call
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await events.DisposeAsync().ConfigureAwait(false);
        }
    }
}
