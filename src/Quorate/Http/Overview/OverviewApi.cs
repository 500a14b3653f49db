using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Wire.Platform;

namespace Quorate.Http.Overview;

/// <summary>The response of /api/overview.</summary>
/// <param name="Time">The member's clock, in Unix milliseconds.</param>
/// <param name="Next">The cursor for the next request.</param>
/// <param name="MayFail">How many more members may fail; -1 if something is unavailable, and null if no quorum applies.</param>
/// <param name="LastBackup">The start of the newest known backup, whether manual or scheduled.</param>
internal sealed record OverviewPage(
    long Time,
    string Next,
    int? MayFail,
    bool? HasQuorum,
    IReadOnlyList<MemberDetails> Members,
    IReadOnlyList<Advice> Advice,
    IReadOnlyList<LoadSample> Samples,
    IReadOnlyList<ClusterEvent> Events,
    long? LastBackup,
    Headline? Headline
);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(OverviewPage))]
internal sealed partial class OverviewJson : JsonSerializerContext;

/// <summary>Serves what consoles poll from the <see cref="MemberHistory"/>, without work for the event loop.</summary>
internal sealed class OverviewApi(IServed member)
{
    /// <summary>An idle member may take a snapshot only every two seconds. An older one means that the event loop is stalled.</summary>
    private const long MaxAgeMicros = 3_000_000;

    private readonly MemberHistory _history = MemberRunner.Of(member).History;

    private StatusSnapshot? Recent =>
        member.IsLive && _history.Latest is { } latest && BootClock.Micros() - latest.At.Micros < MaxAgeMicros ? latest : null;

    /// <summary>Handles /api/status. A stalled or stopped member is always queried, so that it cannot appear to be healthy.</summary>
    public Task StatusAsync(HttpContext context) =>
        context.Request.Query["cached"] == "true" && Recent is { } snapshot
            ? Reply.BytesAsync(context, 200, snapshot.Json, "application/json")
            : MemberHttp.StatusAsync(context, member);

    public Task OverviewAsync(HttpContext context) => Reply.HandleAsync(context, 503, () =>
        {
            var (firstSample, firstEvent) = ParseCursor(context.Request.Query["after"].ToString());
            if (Recent is not { } snapshot)
                return Reply.ErrorAsync(context, 503, "the member is starting, stalled or stopped");
            var samples = _history.Samples.Read(firstSample);
            var events = _history.Events.Read(firstEvent);
            int? spare = snapshot.SpareVoters;
            var (advice, headline) = AdviceTable.Of(snapshot);
            var page = new OverviewPage(
                BootClock.Now().WallMillis,
                $"{_history.Run}-{samples.Next}-{events.Next}",
                snapshot.Status.ClusterMayFail ?? spare,
                spare is null ? null : spare >= 0,
                snapshot.Members,
                MemberRunner.Of(member).OpenPortsAdvice is { } open ? [.. advice, open] : advice,
                samples.Items,
                events.Items,
                snapshot.BackupMillis > 0 ? snapshot.BackupMillis : null,
                headline
            );
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(page, OverviewJson.Default.OverviewPage);
            return Reply.BytesAsync(context, 200, json, "application/json");
        });

    private (long Sample, long Event) ParseCursor(string cursor)
    {
        static long? Position(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long n) ? n : null;
        if (cursor.Length == 0)
            return (0, 0);
        if (cursor.Split('-') is [var run, var samples, var events] && (Position(samples), Position(events)) is ({ } first, { } second))
            return run == _history.Run ? (first, second) : (0, 0);
        throw new FormatException("after: pass the field 'next' of the previous response");
    }
}
