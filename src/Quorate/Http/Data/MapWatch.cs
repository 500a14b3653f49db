using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Client.Core;

namespace Quorate.Http.Data;

/// <summary>
/// Streams a map's changes as server-sent events: "put" and "remove" for entries, and "whole" whenever the events so far form a consistent
/// snapshot. Existing entries come first, so a client that reconnects can tell at the first "whole" which entries were removed.
/// </summary>
internal sealed class MapWatch(MemberClient member, DataRequestRunner answers)
{
    public const string ContentType = "text/event-stream";

    /// <summary>The header that stops nginx from buffering a stream.</summary>
    public const string ProxyBuffering = "X-Accel-Buffering";

    /// <summary>The keep-alive interval. Without it, a silently broken connection would never be detected.</summary>
    private static readonly TimeSpan s_keepAliveInterval = TimeSpan.FromSeconds(15);

    public Task HandleAsync(HttpContext context) => answers.RunAsync(context, StreamAsync, SendRetryAsync);

    /// <summary>An EventSource gives up for good after any status but 200. After a stream that ends it connects again.</summary>
    private static Task SendRetryAsync(HttpContext context, string reason)
    {
        context.Response.Headers.CacheControl = "no-store";
        string error = Encoding.UTF8.GetString(EntryJson.Line(json => json.WriteString("error", reason)));
        return Reply.TextAsync(context, 200, $"retry: 1000\nevent: unavailable\ndata: {error}\n\n", ContentType);
    }

    private async Task StreamAsync(HttpContext context)
    {
        var path = DataPath.Of(context);
        string prefix = context.Request.Query["prefix"].ToString();
        if (path.Key is not null)
            throw new FormatException("a single entry cannot be watched: use /api/maps/NAME?prefix=KEY");

        // An outage or a missing permission is reported now. Once the watch has started, it continues through outages of any length.
        var map = await MapApi.OpenAsync(context, member, path.Name).ConfigureAwait(false);
        var range = map.RangeOf(prefix);
        if (map.Rows.Client.Group.Layout is not null || HttpCaller.Of(context).Kind == CallerKind.User)
            await map.Rows.CheckPartitionsAsync(default).ConfigureAwait(false);
        context.Response.ContentType = ContentType;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers[ProxyBuffering] = "no";
        await context.Response.Body.FlushAsync(context.RequestAborted).ConfigureAwait(false);

        // Without this, application shutdown would wait for the stream to end.
        var stopping = context.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        using var rows = await map.Rows.FollowAsync(range, either.Token).ConfigureAwait(false);
        try
        {
            await StreamAsync(context, map, rows, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            await context.Response.CompleteAsync().ConfigureAwait(false);
        }
    }

    private static async Task StreamAsync(HttpContext context, TextMap map, IRowFollow rows, CancellationToken stop)
    {
        var next = rows.TakeAsync(stop).AsTask();
        while (true)
        {
            byte[] events = ":\n\n"u8.ToArray(); // a comment
            try
            {
                events = EventsOf(map, await next.WaitAsync(s_keepAliveInterval, stop).ConfigureAwait(false));
                next = rows.TakeAsync(stop).AsTask();
            }
            catch (TimeoutException)
            {
                stop.ThrowIfCancellationRequested(); // nothing has happened meanwhile: the comment is sent
            }
            await context.Response.Body.WriteAsync(events, stop).ConfigureAwait(false);
            await context.Response.Body.FlushAsync(stop).ConfigureAwait(false);
        }
    }

    private static byte[] EventsOf(TextMap map, ByteWriter changed)
    {
        using var events = new MemoryStream();
        for (var r = new ByteReader(changed.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            string version = EntryJson.VersionOf(one.Version);
            events.Write(Encoding.UTF8.GetBytes($"id: {version}\nevent: {NameOf(one.Kind)}\ndata: "));
            events.Write(DataOf(map, one, version));
            events.Write("\n\n"u8);
        }
        return events.ToArray();
    }

    private static string NameOf(RowEventKind kind) =>
        kind switch
        {
            RowEventKind.Present => "put",
            RowEventKind.Removed => "remove",
            _ => "whole",
        };

    private static byte[] DataOf(TextMap map, in RowEvent changed, string version)
    {
        string? key = null;
        string? field = "key";
        if (changed.Kind is RowEventKind.Present or RowEventKind.Removed && !map.Rows.ReadKey(map.Keys, changed.Key).TryGet(out key))
        {
            field = "keyBytes";
            key = Convert.ToHexString(changed.Key);
        }
        byte[]? value = changed.Kind == RowEventKind.Present ? changed.Value.ToArray() : null;
        return EntryJson.Line(json =>
        {
            if (key is not null)
                json.WriteString(field, key);
            json.WriteString("version", version);
            if (value is not null)
                JsonText.WriteValue(json, value);
        });
    }
}
