using System.Globalization;
using System.Runtime.CompilerServices;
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
/// With positions, the events are those of <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>, and each id is a position.
/// </summary>
internal sealed class MapWatch(MemberClient member, DataRequestRunner answers)
{
    public const string ContentType = "text/event-stream";

    /// <summary>The header that stops nginx from buffering a stream.</summary>
    public const string ProxyBuffering = "X-Accel-Buffering";

    /// <summary>The keep-alive interval. Without it, a silently broken connection would never be detected.</summary>
    private static readonly TimeSpan s_keepAliveInterval = TimeSpan.FromSeconds(15);

    /// <summary>The size from which events are sent although more are ready.</summary>
    private const int SendBytes = 64 * 1024;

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
        var events = WantsPositions(context.Request, map.Rows, range, out var after)
            ? WithPositions(map, range, after)
            : WithVersionsAsync(map, range);
        if (map.Rows.Client.Group.Layout is not null || HttpCaller.Of(context).Kind == CallerKind.User)
            await map.Rows.CheckPartitionsAsync(default).ConfigureAwait(false);
        context.Response.ContentType = ContentType;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers[ProxyBuffering] = "no";
        await context.Response.Body.FlushAsync(context.RequestAborted).ConfigureAwait(false);

        // Without this, application shutdown would wait for the stream to end.
        var stopping = context.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        try
        {
            await SendAsync(context.Response.Body, events, either).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            await context.Response.CompleteAsync().ConfigureAwait(false);
        }
    }

    /// <summary>An EventSource that reconnects keeps its URL, so its Last-Event-ID takes precedence over the query.</summary>
    private static bool WantsPositions(HttpRequest request, DataRows rows, KeyRange range, out WatchPosition? after)
    {
        after = null;
        string positions = request.Query["positions"].ToString();
        if (positions is not ("" or "true" or "false"))
            throw new FormatException($"positions: '{positions}' is not allowed; it must be true or false");
        if (positions != "true" && !request.Query.ContainsKey("after"))
            return false;
        string text = request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last ? last : request.Query["after"].ToString();
        // A member of release 0.2.0 ignores the request for positions, and sends versions as ids. An EventSource must survive that.
        if (long.TryParse(request.Headers["Last-Event-ID"], NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            after = new WatchPosition(rows.Client.ClusterId, WatchPosition.SubjectOf(rows, range, null), cursors: []);
            return true;
        }
        return text.Length == 0 || WatchPosition.TryParse(text, out after)
            ? true
            : throw new FormatException("after or Last-Event-ID is not a position; send the complete id of an event");
    }

    /// <summary>Sends the events that are ready in one write, and a comment while there are none.</summary>
    private static async Task SendAsync(Stream body, IAsyncEnumerable<byte[]> source, CancellationTokenSource stop)
    {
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

    private static async IAsyncEnumerable<byte[]> WithVersionsAsync(
        TextMap map,
        KeyRange range,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        using var rows = await map.Rows.FollowAsync(range, cancellationToken).ConfigureAwait(false);
        while (true)
            yield return EventsOf(map, await rows.TakeAsync(cancellationToken).ConfigureAwait(false));
    }

    private static IAsyncEnumerable<byte[]> WithPositions(TextMap map, KeyRange range, WatchPosition? after) =>
        RowWatchRun<EncodedChange>
            .WatchAsync(map.Rows, range, after, (in change) => new(NameOf(change.Kind), DataOf(map, change)), CancellationToken.None)
            .Select(static next =>
                Encode(
                    next.Position.ToString(),
                    next.Change?.Name ?? EntryJson.NameOf(next.Kind),
                    next.Change?.Data ?? EntryJson.Line(json => EntryJson.Write(json, next.GapReason))
                )
            );

    private static byte[] Encode(string id, string name, byte[] data) =>
        [.. Encoding.UTF8.GetBytes($"id: {id}\nevent: {name}\ndata: "), .. data, .. "\n\n"u8];

    private static byte[] EventsOf(TextMap map, ByteWriter changed)
    {
        using var events = new MemoryStream();
        for (var r = new ByteReader(changed.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            events.Write(Encode(EntryJson.VersionOf(one.Version), NameOf(one.Kind), DataOf(map, one)));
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

    private static byte[] DataOf(TextMap map, in RowEvent changed)
    {
        string version = EntryJson.VersionOf(changed.Version);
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

    /// <summary>The name and the data of the event for a change.</summary>
    private sealed record EncodedChange(string Name, byte[] Data);
}
