using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Client.Core;
using Quorate.Http.Responses;

namespace Quorate.Http.Data;

/// <summary>
/// Streams a map's changes as server-sent events: "put" and "remove" for entries, and "whole" whenever the events so far form a consistent
/// snapshot. Existing entries come first, so a client that reconnects can tell at the first "whole" which entries were removed.
/// With positions, the events are those of <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>, and each id is a position.
/// </summary>
internal sealed class MapWatch(MemberClient member, DataRequestRunner answers)
{
    public Task HandleAsync(HttpContext context) => answers.RunAsync(context, StreamAsync, EventStream.SendRetryAsync);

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
        await EventStream.SendAsync(context, events).ConfigureAwait(false);
    }

    private static bool WantsPositions(HttpRequest request, DataRows rows, KeyRange range, out WatchPosition? after)
    {
        after = null;
        string positions = request.Query["positions"].ToString();
        if (positions is not ("" or "true" or "false"))
            throw new FormatException($"positions: '{positions}' is not allowed; it must be true or false");
        if (positions != "true" && !request.Query.ContainsKey("after"))
            return false;
        // A member of release 0.2.0 ignores the request for positions, and sends versions as ids. An EventSource must survive that.
        after = long.TryParse(request.Headers["Last-Event-ID"], NumberStyles.None, CultureInfo.InvariantCulture, out _)
            ? new WatchPosition(rows.Client.ClusterId, WatchPosition.SubjectOf(rows, range, null), cursors: [])
            : EventStream.PositionOf(request);
        return true;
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
            .Select(static next => EventStream.Encode(next, static change => (change.Name, change.Data)));

    private static byte[] EventsOf(TextMap map, ByteWriter changed)
    {
        using var events = new MemoryStream();
        for (var r = new ByteReader(changed.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            events.Write(EventStream.Encode(JsonLine.VersionOf(one.Version), NameOf(one.Kind), DataOf(map, one)));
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

    private static MapEventJson DataOf(TextMap map, in RowEvent changed)
    {
        var data = new MapEventJson(changed.Version, changed.Kind == RowEventKind.Present ? changed.Value.ToArray() : null);
        return changed.Kind is not (RowEventKind.Present or RowEventKind.Removed) ? data
            : map.Rows.ReadKey(map.Keys, changed.Key).TryGet(out string? key) ? data with { Key = key }
            : data with { KeyBytes = Convert.ToHexString(changed.Key) };
    }

    /// <summary>The name and the data of the event for a change.</summary>
    private sealed record EncodedChange(string Name, MapEventJson Data);
}
