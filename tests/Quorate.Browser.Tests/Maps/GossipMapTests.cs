using System.Net;
using Quorate.Primitives.Convergent;

namespace Quorate.Browser.Tests.Maps;

/// <summary>Tests the read-only list of a gossip map's entries.</summary>
public sealed class GossipMapTests(MapCluster cluster) : IClassFixture<MapCluster>
{
    [NeedsFact(Needs.Chromium)]
    public async Task A_user_pages_and_searches_only_the_maps_that_it_may_read()
    {
        const string hostile = "<img src=x>/../";
        using var secured = new TestCluster(1);
        secured.AddUser("admin", "read=* write=*");
        secured.AddUser("ann", "read=loads,numbers");
        await secured.StartAsync("groups=hints=1:gossip");
        await secured.WaitUntilAsync(
            async () =>
                (await secured.GetAsync("api/status?cached=true"))["groups"]!
                    .AsArray()
                    .Any(group => (string?)group!["name"] == "hints" && (string?)group["condition"] == "serving"),
            "the group exists"
        );
        await using var admin = QuorateClient.Create($"{secured.Servers};user=admin;password={TestCluster.PasswordOf("admin")}");
        var map = admin.GetGossip("hints").GetMap<string, string>("loads");
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => $"k{i:00}").Append(hostile).Select(key => map.PutAsync(key, "first")));
        var first = await map.SeeAsync(hostile);
        await map.PutAsync(hostile, "second", first);
        await map.PutAsync(hostile, "third", first);
        await admin.GetGossip("hints").GetMap<int, int>("numbers").PutAsync(-4711, 1);

        string url = secured.Url() + "#/maps?group=hints&name=";
        await using var tab = await ConsoleTab.OpenAsync(url + "loads");
        await tab.SignInAsync("ann");
        var keys = tab.Main.Locator(".map-key");
        await Expect(tab.Row(hostile)).ToContainTextAsync("2 concurrent values\"third\"");
        await Expect(tab.Button("New entry")).ToHaveCountAsync(0);
        await tab.CheckAppearanceAsync("maps-gossip");
        await tab.Button("Next").ClickAsync();
        await Expect(keys).ToHaveTextAsync(["k49"]);
        await tab.Field("Find keys").FillAsync("k1");
        await tab.Button("Search").ClickAsync();
        await Expect(keys).ToHaveCountAsync(10);
        await tab.Field("Match").SelectOptionAsync("start");
        await Expect(keys).ToHaveCountAsync(40);
        await tab.Page.GotoAsync(url + "numbers");
        await Expect(keys).ToHaveCountAsync(1);
        await tab.Field("Key type").SelectOptionAsync("integer");
        await Expect(keys).ToHaveTextAsync(["-4711"]);
        await tab.Page.GotoAsync(url + "secret");
        await Expect(tab.Main).ToContainTextAsync("Permission denied");
    }

    [Fact]
    public async Task A_page_ends_at_its_size_limit_and_invalid_searches_are_refused()
    {
        const string path = "api/entries/large?group=rumors";
        await cluster.Client.Groups.CreateAsync("rumors", new QuorateGroupOptions { Protocol = "gossip" });
        var map = cluster.Client.GetGossip("rumors").GetMap<string, byte[]>("large");
        foreach (string key in (string[])["a", "b", "c"])
            await map.PutAsync(key, new byte[GossipLimits.Default.AnswerBytes / 2]);
        var page = await cluster.Members.GetAsync(path);
        Assert.Equal([128, 128], page["entries"]!.AsArray().Select(entry => Convert.FromBase64String((string)entry!["preview"]!).Length));
        page = await cluster.Members.GetAsync($"{path}&from={page["next"]}");
        Assert.Equal(("c", null), ((string?)Assert.Single(page["entries"]!.AsArray())!["key"], (string?)page["next"]));
        Assert.Null((await cluster.Members.GetAsync(path + "&prefix=a"))["next"]);
        foreach (string type in (string[])["guid", "date", "time", "bytes"])
            Assert.Equal("bytes", (string?)(await cluster.Members.GetAsync($"{path}&keyType={type}"))["entries"]![0]!["keyType"]);
        string tooLong = "prefix=" + new string('x', ConvergentState.MaxKeyBytes + 1);
        foreach (string query in (string[])["contains=a", "from=!", "limit=0", "keyType=integer&start=x", tooLong])
        {
            using var response = await cluster.Members.Http.GetAsync($"{cluster.Members.Url()}{path}&{query}");
            Assert.Equal((query, HttpStatusCode.BadRequest), (query, response.StatusCode));
        }
    }
}
