using System.Net;
using System.Text.Json;

namespace Quorate.Contract.Tests.Primitives;

/// <summary>docs/build/primitives/watches.md: events and positions, in the client, over HTTP and on the command line.</summary>
public sealed class WatchEventsTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(AllGroups))]
    public async Task Another_client_resumes_after_each_event(string group)
    {
        var map = Connect(group).GetMap<string, int>(Name);
        await map.SetAsync("a", 1, Stop);
        var listed = await map.WatchEventsAsync(null, Stop).Take(2).ToListAsync(Stop);
        Assert.Equal((true, WatchEventKind.Synchronized), (listed[0].Change!.Existing, listed[1].Kind));
        await map.SetAsync("a", 2, Stop);
        await map.RemoveAsync("a", Stop);
        await map.SetAsync("a", 3, Stop);

        var resumed = Connect(group).GetMap<string, int>(Name);
        var position = listed[1].Position;
        foreach (int? value in new int?[] { 2, null, 3 })
        {
            var next = await resumed.WatchEventsAsync(position, Stop).FirstAsync(static e => e.Kind != WatchEventKind.Progress, Stop);
            Assert.Equal((value, false), (next.Change!.Entry?.Value, next.Change.Existing));
            position = JsonSerializer.Deserialize<WatchPosition>(JsonSerializer.Serialize(next.Position))!;
            Assert.Equal(next.Position, position);
        }
        var afterPartialListing = resumed.WatchEventsAsync(listed[0].Position, Stop);
        Assert.Equal("HistoryUnavailable 3 Synchronized", await afterPartialListing.DescribeAsync(3, change => change.Entry!.Value));
        Assert.Throws<ArgumentException>(() => resumed.From("b").WatchEventsAsync(position, Stop));
        Assert.Equal(position, WatchPosition.Parse($"\uFEFF{position}\r\n"));
        Assert.Throws<FormatException>(() => WatchPosition.Parse(position.ToString()[..^2]));
    }

    [Fact]
    public async Task Every_kind_of_watchable_data_resumes()
    {
        var group = Connect(SharedCluster.KeyedGroup);
        var (set, pairs, tree) = (group.GetSet<int>(Name), group.GetMultimap<int, int>(Name), group.GetTree<int>(Name));
        var (variable, topic) = (group.GetVariable<int>(Name), group.GetTopic<int>(Name));
        await topic.PublishAsync(1, Stop);
        var at = await Task.WhenAll(
            set.WatchEventsAsync(null, Stop).SynchronizeAsync(),
            pairs.WatchEventsAsync(null, Stop).SynchronizeAsync(),
            pairs.WatchKeyEventsAsync(1, null, Stop).SynchronizeAsync(),
            tree.WatchEventsAsync("/eu", null, Stop).SynchronizeAsync(),
            variable.WatchEventsAsync(null, Stop).SynchronizeAsync(),
            topic.WatchEventsAsync(null, Stop).SynchronizeAsync()
        );
        await Task.WhenAll(set.AddAsync(7, Stop), pairs.AddAsync(1, 7, Stop), tree.SetAsync("/eu/a", 7, Stop), variable.SetAsync(7, Stop));
        await Task.WhenAll(set.RemoveAsync(7, Stop), variable.DeleteAsync(Stop), topic.PublishAsync(7, Stop));

        Assert.Equal("True False", await set.WatchEventsAsync(at[0], Stop).DescribeAsync(2, change => change.Added));
        Assert.Equal("7", await pairs.WatchEventsAsync(at[1], Stop).DescribeAsync(1, change => change.Value));
        Assert.Equal("7", await pairs.WatchKeyEventsAsync(1, at[2], Stop).DescribeAsync(1, change => change.Value));
        Assert.Equal("/eu/a", await tree.WatchEventsAsync("/eu", at[3], Stop).DescribeAsync(1, change => change.Key));
        Assert.Equal("7 ", await variable.WatchEventsAsync(at[4], Stop).DescribeAsync(2, change => change?.Value));
        Assert.Equal("7", await topic.WatchEventsAsync(at[5], Stop).DescribeAsync(1, message => message.Value));
    }

    [Fact]
    public async Task A_log_resumes_after_trimmed_records_and_reports_those_that_were_unread()
    {
        var log = Connect().GetLog<int>(Name);
        for (int i = 1; i <= 3; i++)
            await log.AppendAsync(i, Stop);
        var position = (await log.WatchEventsAsync(null, Stop).FirstAsync(Stop)).Position;
        await log.TrimAsync(2, Stop);
        Assert.Equal("2 3", await log.WatchEventsAsync(position, Stop).DescribeAsync(2, record => record.Value));
        await log.TrimAsync(3, Stop);
        Assert.Equal("HistoryUnavailable 3", await log.WatchEventsAsync(position, Stop).DescribeAsync(2, record => record.Value));
        Assert.Equal("3", await log.WatchEventsAsync(null, Stop).DescribeAsync(1, record => record.Value));

        await log.DeleteAsync(Stop);
        var gap = await log.WatchEventsAsync(position, Stop).FirstAsync(Stop); // although no record follows
        Assert.Equal(WatchGapReason.HistoryUnavailable, gap.GapReason);
        await log.AppendAsync(4, Stop);
        Assert.Equal("4", await log.WatchEventsAsync(gap.Position, Stop).DescribeAsync(1, record => record.Value));
    }

    [Fact]
    public async Task HTTP_and_the_command_line_resume_from_each_others_positions()
    {
        var map = Connect().GetMap<string, int>(Name);
        using var http = Cluster[0].CreateHttpClient();
        string[] first = await ReadEventAsync(http, "positions=true", null);
        Assert.Equal(["event: synchronized", "data: {}"], first[1..]);
        await map.SetAsync("a", 1, Stop);
        await map.RemoveAsync("a", Stop);

        string position = first[0]["id: ".Length..];
        using var command = TestedCommand.Start("map", "watch", Name, "--after", position, "--servers", Cluster.Servers);
        await command.WaitForOutputAsync("\tremove\ta\n");
        string[] put = command.Output.Split('\n')[0].Split('\t');
        Assert.Equal(["put", "a", "1"], put[1..]);
        Assert.Equal("event: put", (await ReadEventAsync(http, $"after={position}", null))[1]);
        Assert.Equal("event: remove", (await ReadEventAsync(http, $"after={position}", put[0]))[1]);

        await map.SetAsync("b", 2, Stop);
        string partial = (await ReadEventAsync(http, "positions=true", null))[0]["id: ".Length..];
        Assert.Equal(
            ["event: gap", """data: {"reason":"historyUnavailable"}"""],
            (await ReadEventAsync(http, "positions=true", partial))[1..]
        );
        Assert.Equal("event: gap", (await ReadEventAsync(http, "positions=true", "12"))[1]); // an id from a member of release 0.2.0
        using var json = TestedCommand.Start("map", "watch", Name, "--json", "--after", partial, "--servers", Cluster.Servers);
        await json.WaitForOutputAsync("\"event\":\"gap\",\"reason\":\"historyUnavailable\"}");

        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => ReadEventAsync(http, "after=12", null));
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains("--after: the value is not a position", Cluster.Run("map", "watch", Name, "--after", "12").Error);
    }

    private async Task<string[]> ReadEventAsync(HttpClient http, string query, string? lastEventId)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/api/maps/{Name}?{query}");
        request.Headers.Add("Accept", "text/event-stream");
        if (lastEventId is not null)
            request.Headers.Add("Last-Event-ID", lastEventId);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);
        using var lines = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(Stop));
        return [(await lines.ReadLineAsync(Stop))!, (await lines.ReadLineAsync(Stop))!, (await lines.ReadLineAsync(Stop))!];
    }
}
