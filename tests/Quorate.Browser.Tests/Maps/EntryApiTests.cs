using System.Text.Json.Nodes;
using Quorate.Http.Data;
using Quorate.Http.Responses;
using Quorate.Wire;

namespace Quorate.Browser.Tests.Maps;

/// <summary>Tests the routes that the Maps view reads.</summary>
public sealed class EntryApiTests(MapCluster cluster) : IClassFixture<MapCluster>
{
    [Fact]
    public async Task A_poll_carries_no_large_value()
    {
        var map = cluster.Client.GetMap<string, byte[]>("large");
        await map.SetAsync("a", new byte[EntryDetailsJson.MaxPreviewBytes]);
        await map.SetAsync("b", new byte[EntryDetailsJson.MaxPreviewBytes + 1]);
        long version = await map.SetAsync("c", new byte[MapApi.MaxBodyBytes]);
        var entries = (await GetAsync("entries/large"))["entries"]!.AsArray();
        Assert.Equal([128, 129, MapApi.MaxBodyBytes], entries.Select(entry => (int)entry!["size"]!));
        Assert.All(entries, entry => Assert.Equal(128, Convert.FromBase64String((string)entry!["preview"]!).Length));
        Assert.Null((await GetAsync($"entries/large/c?known={version}"))["base64"]);
        var changed = await GetAsync($"entries/large/c?known={version - 1}");
        Assert.Equal(MapApi.MaxBodyBytes, Convert.FromBase64String((string)changed["base64"]!).Length);
    }

    [Fact]
    public async Task A_search_of_keys_stops_at_its_limit_and_continues()
    {
        const int Work = 4096,
            Examined = BrowseQuery.MaxWork / Work;
        await MapCluster.FillAsync(
            cluster.Client,
            "long",
            Enumerable.Range(1, Examined + 1).Select(i => $"{i:000}".PadRight(Work - BrowseQuery.RowWork, '-'))
        );
        Assert.Equal([1, 0], (await ReadPagesAsync($"entries/long?contains={Examined}")).Select(page => page.Length));
        Assert.Equal([0, 1], (await ReadPagesAsync($"entries/long?contains={Examined + 1}")).Select(page => page.Length));
        var pages = await ReadPagesAsync("entries/long?limit=1000");
        Assert.Equal((Examined + 1, 64), (pages.Sum(page => page.Length), pages[0].Length)); // 256 KiB
    }

    [Fact]
    public async Task A_search_of_names_stops_at_its_limit_and_continues()
    {
        await cluster.Client.Groups.CreateAsync("names", new QuorateGroupOptions { Partitions = 4 });
        foreach (int[] batch in Enumerable.Range(1, JsonPage.MaxExamined + 1).Chunk(200))
            await Task.WhenAll(batch.Select(i => cluster.Client.GetGroup("names").GetMap<int, int>($"m{i:0000}").SetAsync(1, 1)));
        Assert.Equal([1, 0], await CountAsync($"contains={JsonPage.MaxExamined}"));
        Assert.Equal([0, 1], await CountAsync($"contains={JsonPage.MaxExamined + 1}"));
        Assert.Equal([40, 40, 20], await CountAsync("prefix=m01&limit=40"));

        async Task<IEnumerable<int>> CountAsync(string query) =>
            (await ReadPagesAsync("primitives?group=names&" + query, "primitives", "name")).Select(page => page.Length);
    }

    [Fact]
    public async Task Pages_have_no_gaps_if_one_partition_has_most_keys()
    {
        await cluster.Client.Groups.CreateAsync("keyed", new QuorateGroupOptions { Partitions = 8, PartitionBy = QuoratePartitionBy.Key });
        string[] keys =
        [
            .. Enumerable
                .Range(0, 1000)
                .Select(i => $"{i:000}")
                .Where((key, i) => i % 25 == 0 || GroupRow.PartitionOf(KeySlots.Of(System.Text.Encoding.UTF8.GetBytes(key)), 8) == 0),
        ];
        await MapCluster.FillAsync(cluster.Client.GetGroup("keyed"), "m", keys);
        foreach (int limit in (int[])[3, 50])
            Assert.Equal(keys, (await ReadPagesAsync($"entries/m?group=keyed&limit={limit}")).SelectMany(page => page));
        Assert.Equal(
            keys.Where(key => key.Contains('5', StringComparison.Ordinal)),
            (await ReadPagesAsync("entries/m?group=keyed&contains=5&limit=20")).SelectMany(page => page)
        );
        foreach (string key in keys[..20])
            Assert.Equal(key, (string?)(await GetAsync($"entries/m/{key}?group=keyed"))["key"]);
    }

    [Fact]
    public async Task Invalid_requests_are_refused()
    {
        await cluster.Client.GetMap<int, int>("integers").SetAsync(1, 1);
        string longest = new('x', BrowseQuery.MaxContainsBytes);
        (string Path, int Status)[] cases =
        [
            ($"entries/none?contains={longest}", 200),
            ($"entries/none?contains={longest}x", 400),
            ("entries/none?limit=1000", 200),
            ("entries/none?limit=1001", 400),
            ("entries/none?from=*", 400),
            ("entries/none?group=none", 404),
            ("entries/none/key", 404),
            ("entries/", 400),
            ("entries/?name=a&name=b", 400),
            ("entries/?name=a%00", 400),
            ("maps/?name=a&key=b&key=c", 400),
            ("entries/integers?prefix=1", 400),
            ("entries/integers?start=x", 400),
            ("maps/integers/1?name=other&key=2", 200),
            ("counters/?name=..", 200),
            ("locks/?name=..&key=requests", 200),
            ("primitives/?name=map&key=integers", 200),
        ];
        foreach (var (path, status) in cases)
        {
            using var response = await cluster.Members.Http.GetAsync($"{cluster.Members.Url()}api/{path}");
            Assert.Equal((path, status), (path, (int)response.StatusCode));
        }
    }

    private Task<JsonNode> GetAsync(string path) => cluster.Members.GetAsync("api/" + path);

    private async Task<List<string[]>> ReadPagesAsync(string path, string rows = "entries", string name = "key")
    {
        List<string[]> pages = [];
        for (string? from = ""; from is not null; )
        {
            var page = await GetAsync($"{path}&from={from}");
            pages.Add([.. page[rows]!.AsArray().Select(row => (string)row![name]!)]);
            from = (string?)page["next"];
        }
        return pages;
    }
}
