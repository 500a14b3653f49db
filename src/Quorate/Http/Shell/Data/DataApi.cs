using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quorate.Runtime.Memory;

namespace Quorate.Http.Data;

/// <summary>
/// What the client for .NET has, for everybody else (docs/http.md). Data are no business of whoever may look at the cluster: to read them
/// takes the same right as to change them.
/// </summary>
internal sealed class DataApi
{
    /// <summary>With the largest bodies some hundred MB; usual ones have a few hundred bytes.</summary>
    private const int MostAtOnce = 64;

    private const int MostLockWaits = 128;

    private static readonly string[] s_mapMethods = [HttpMethods.Get, HttpMethods.Head, HttpMethods.Put, HttpMethods.Delete];
    private static readonly string[] s_counterMethods = [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post];

    private static readonly string[] s_lockMethods =
        [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post, HttpMethods.Put, HttpMethods.Delete];

    public DataApi(MemberClient member, ChangeGuard guard, MemoryLimits memory)
    {
        var answers = new DataAnswers(MostAtOnce);
        var maps = new MapApi(member, answers, new MapWatch(member, new DataAnswers(memory.HttpStreams)));
        var mapAnswer = new Uploads(memory.HttpBodies).Before(maps.AnswerAsync, MapApi.MostBodyBytes);
        var locks = new LockApi(member, answers, new DataAnswers(MostLockWaits));
        Routes =
        [
            new("/api/maps/" + HttpRoute.CatchAll, s_mapMethods, guard.Data(mapAnswer)) { Named = "/api/maps/NAME/KEY" },
            new("/api/counters/" + HttpRoute.CatchAll, s_counterMethods, guard.Data(answers.Of(context => CountAsync(context, member))))
            {
                Named = "/api/counters/NAME",
            },
            new("/api/locks/" + HttpRoute.CatchAll, s_lockMethods, guard.Data(locks.AnswerAsync)) { Named = "/api/locks/NAME" },
            new("/api/groups", HttpRoute.Reads, answers.Of(context => ListGroupsAsync(context, member))), // no data: as the status is
            new(OpenApi.Path, HttpRoute.Reads, OpenApi.AnswerAsync),
        ];
    }

    public IReadOnlyList<HttpRoute> Routes { get; }

    private static async Task CountAsync(HttpContext context, MemberClient member)
    {
        var path = DataPath.Of(context);
        if (path.Key is not null) throw new FormatException("a counter has no entries; a slash in its name is written %2F");
        var counter = member.GroupOf(context).GetCounter(path.Name);
        long value = await (HttpMethods.IsPost(context.Request.Method) ? counter.AddAsync(AmountIn(context.Request.Query["add"].ToString()))
            : counter.GetAsync()).ConfigureAwait(false);
        await MapApi.SendAsync(context, json =>
        {
            json.WriteNumber("value", value);
            // JavaScript rounds numbers from 2^53 on.
            if (value is >= 1L << 53 or <= -(1L << 53)) json.WriteString("exact", value.ToString(CultureInfo.InvariantCulture));
        }).ConfigureAwait(false);
    }

    private static async Task ListGroupsAsync(HttpContext context, MemberClient member)
    {
        var listed = await member.Open().Groups.ListAsync().ConfigureAwait(false);
        var groups = await GroupViews.WithHealthAsync(member.Member, listed).ConfigureAwait(false);
        await MapApi.SendAsync(context, json => GroupJson.Write(json, groups)).ConfigureAwait(false);
    }

    private static long AmountIn(string text)
    {
        if (text.Length == 0) return 1;
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long amount) ? amount
            : throw new FormatException($"add: '{text}' is not allowed; it must be a whole number");
    }
}
