using System.Net;
using System.Text.Json.Nodes;

namespace Quorate.Browser.Tests.Maps;

/// <summary>Tests the history of a map in the console and in the HTTP API.</summary>
public sealed class HistoryViewTests(MapCluster cluster) : IClassFixture<MapCluster>
{
    [NeedsFact(Needs.Chromium)]
    public async Task A_history_is_enabled_and_restores_a_value_and_a_deleted_key()
    {
        var map = cluster.Client.GetMap<string, byte[]>("settings");
        byte[] exact = """{ "rate": 0.190, "id": 9007199254740993 }"""u8.ToArray();
        await map.SetManyAsync([new("Billing", exact), new("Color", "\"blue\""u8.ToArray())]);
        await using var tab = await cluster.OpenAsync("name=settings");
        await tab.Button("History").ClickAsync();
        await tab.Button("Enable").ClickAsync();
        await tab.Field("Changes per key").FillAsync("0");
        await tab.ChooseAsync("Enable");
        await Expect(tab.Dialog).ToContainTextAsync("1 to 1,000 changes");
        await tab.Field("Changes per key").FillAsync("5");
        await tab.ChooseAsync("Enable");
        await Expect(tab.Main).ToContainTextAsync("Keeps 5 changes per key for 30 days.");

        long typo = await map.SetAsync("Billing", "\"0,2x\""u8.ToArray());
        await map.RemoveAsync("Color");
        await Expect(tab.Row("0,2x")).ToContainTextAsync("9007199254740993");
        await Expect(tab.Row("Removed")).ToContainTextAsync($"process {Environment.ProcessId}");
        await tab.CheckAppearanceAsync("history");
        await tab.Row("Removed").GetByRole(AriaRole.Button).ClickAsync();
        await tab.ChooseAsync("Restore");
        await tab.Button($"Undo change {typo} of Billing").ClickAsync();
        await tab.CheckAppearanceAsync("history-undo");
        await tab.ChooseAsync("Restore");
        await Expect(tab.Row("0,2x")).ToHaveCountAsync(2);
        Assert.Equal([exact, "\"blue\""u8.ToArray()], await map.ReadAllAsync().Select(static entry => entry.Value).ToListAsync());

        await tab.Button("Purge").ClickAsync();
        await tab.ChooseAsync("Purge");
        await Expect(tab.Main).ToContainTextAsync("No recorded changes");
        await tab.Button("Disable").ClickAsync();
        await tab.ChooseAsync("Disable");
        await Expect(tab.Main).ToContainTextAsync("This map has no history");
    }

    [Fact]
    public async Task The_API_pages_through_the_changes_of_all_partitions_once()
    {
        await cluster.Client.Groups.CreateAsync("keyed", new QuorateGroupOptions { Partitions = 4, PartitionBy = QuoratePartitionBy.Key });
        var map = cluster.Client.GetGroup("keyed").GetMap<int, int>("m");
        Assert.Equal(HttpStatusCode.NoContent, await SendAsync(HttpMethod.Put, "m?group=keyed&changes=2&age=1h"));
        for (int value = 0; value < 3; value++)
            await map.SetManyAsync(Enumerable.Range(0, 40).Select(key => KeyValuePair.Create(key, value)));

        var changes = new List<JsonNode>();
        for (string? from = ""; from is not null; )
        {
            var page = await cluster.Members.GetAsync($"api/history/m?group=keyed&limit=7&from={from}");
            changes.AddRange(page["changes"]!.AsArray().OfType<JsonNode>());
            from = (string?)page["next"];
        }

        var expected = await map.History.ReadAllAsync().Select(static change => $"{change.Key} {change.After!.Value}").ToListAsync();
        Assert.Equal(80, expected.Count);
        Assert.Equal(expected, changes.Select(static change => $"{change["key"]} {change["after"]!["value"]}"));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Post, "m/39?group=keyed"));
        Assert.Equal(1, await map.GetValueOrDefaultAsync(39));
    }

    [Theory]
    [InlineData("POST", "none/k", HttpStatusCode.NotFound)]
    [InlineData("POST", "none", HttpStatusCode.BadRequest)]
    [InlineData("POST", "none/k?change=5", HttpStatusCode.BadRequest)]
    [InlineData("POST", "none/k?version=", HttpStatusCode.BadRequest)]
    [InlineData("PUT", "none/k", HttpStatusCode.BadRequest)]
    [InlineData("PUT", "none?changes=4294967297", HttpStatusCode.BadRequest)]
    [InlineData("GET", "none?from=ff", HttpStatusCode.BadRequest)]
    public async Task A_mistaken_request_is_refused(string method, string path, HttpStatusCode status) =>
        Assert.Equal(status, await SendAsync(new HttpMethod(method), path));

    private async Task<HttpStatusCode> SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, $"{cluster.Members.Url()}api/history/{path}");
        using var response = await cluster.Members.Http.SendAsync(request);
        return response.StatusCode;
    }
}
