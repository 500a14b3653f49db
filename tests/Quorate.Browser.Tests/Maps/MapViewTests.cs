using Quorate.Http.Data;

namespace Quorate.Browser.Tests.Maps;

/// <summary>Tests the lists of maps and entries, and their actions.</summary>
public sealed class MapViewTests(MapCluster cluster) : IClassFixture<MapCluster>
{
    [NeedsFact(Needs.Chromium)]
    public async Task Entries_are_created_found_and_deleted()
    {
        await using var tab = await cluster.OpenAsync("");
        await tab.Button("New map").ClickAsync();
        await tab.Field("Name").FillAsync("prices");
        await tab.Field("Key").FillAsync("apple");
        await tab.Field("Time to live").FillAsync("12h");
        await tab.Field("Value").FillAsync("""{"Cents":120}""");
        await tab.CheckAppearanceAsync("maps-create");
        await tab.ChooseAsync("Create");
        await Expect(tab.Row("apple")).ToContainTextAsync("expires in");
        await tab.Button("New entry").ClickAsync();
        await tab.Field("Key").FillAsync("apple");
        await tab.ChooseAsync("Create");
        await Expect(tab.Dialog).ToContainTextAsync("already exists");
        Assert.Equal(new Price(120), (await cluster.Client.GetMap<string, Price>("prices").GetAsync("apple"))!.Value);
        await MapCluster.FillAsync(cluster.Client, "prices", Enumerable.Range(0, 60).Select(i => $"item-{i:00}"));
        await tab.Field("Key").FillAsync("pear");
        await tab.ChooseAsync("Create");
        await tab.Button("Next").ClickAsync();
        await Expect(Keys(tab)).ToHaveCountAsync(12);
        await SearchAsync(tab, "Find keys", "prefix", "p");
        await Expect(Keys(tab)).ToHaveTextAsync(["pear"]);
        await SearchAsync(tab, "Find keys", "contains", "p");
        await Expect(Keys(tab)).ToHaveTextAsync(["apple", "pear"]);
        await tab.Button("Delete pear").ClickAsync();
        await tab.ChooseAsync("Delete");
        await Expect(Keys(tab)).ToHaveTextAsync(["apple"]);
        await cluster.Client.GetMap<string, int>("prices").SetAsync("plum", 1);
        await Expect(Keys(tab)).ToHaveTextAsync(["apple", "plum"]);
        await cluster.GoAsync(tab, "");
        await SearchAsync(tab, "Map name", "contains", "rice");
        await Expect(Keys(tab)).ToHaveTextAsync(["prices"]);
        await tab.CheckAppearanceAsync("maps");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Hostile_names_stay_text_and_address_their_own_entries()
    {
        string[] keys = ["", "\0", " a ", "%2F", "..", "<img src=x onerror=alert(1)>", "?#&+", "a\nb", new('\u00e9', 2048), "\u202eabc"];
        string name = "../<img src=x>%2F?#&+\n\u202e".PadRight(510, 'n');
        var map = cluster.Client.GetMap<string, int>(name);
        foreach (var (index, key) in keys.Index())
            await map.SetAsync(key, index);
        await using var tab = await cluster.OpenAsync("q=..");
        await Keys(tab).ClickAsync();
        await Expect(Keys(tab).Last).ToHaveTextAsync("U+202Eabc");
        await Expect(tab.Main.Locator("img")).ToHaveCountAsync(0);
        await tab.CheckAppearanceAsync("maps-hostile");
        foreach (var (index, key) in keys.Index())
        {
            await Keys(tab).First.ClickAsync();
            await Expect(tab.Field("Value")).ToHaveValueAsync($"{index}");
            await tab.Button("Delete").ClickAsync();
            await tab.ChooseAsync("Delete");
            await Expect(tab.Button("New entry")).ToBeVisibleAsync();
            Assert.False(await map.ContainsKeyAsync(key));
        }
        await Expect(tab.Main).ToContainTextAsync("This map has no entries");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task An_exported_page_loads_with_the_same_bytes()
    {
        var map = cluster.Client.GetMap<string, byte[]>("source");
        var raw = (await TextMap.OpenAsync(cluster.Client, "source", "bytes", "", default)).All;
        await map.SetAsync("json", "{\"id\": 9007199254740993}"u8.ToArray(), TimeSpan.FromHours(1));
        await map.SetAsync("text", "\ufeffone\r\ntwo"u8.ToArray());
        await map.SetAsync("", []);
        await raw.SetAsync("FF00", new byte[5000]);
        await using (await map.RegisterAsync("worker", "\"10.0.0.7\""u8.ToArray()))
        {
            await using var tab = await cluster.OpenAsync("name=source");
            var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Export page").ClickAsync());
            await Expect(tab.Page.GetByText("Exported 4 entries. Skipped as ephemeral or deleted: 1.")).ToBeVisibleAsync();
            await tab.CheckAppearanceAsync("maps-entries");
            var (code, _, error) = TestedCommand.Run(
                "load",
                await download.PathAsync(),
                "--map",
                "copy",
                "--servers",
                cluster.Members.Servers
            );
            Assert.True(code == 0, error);
        }
        var copy = (await TextMap.OpenAsync(cluster.Client, "copy", "bytes", "", default)).All;
        await foreach (var entry in raw.ReadAllAsync())
            Assert.Equal(entry.Value, (await copy.GetAsync(entry.Key))!.Value);
        Assert.Equal(4, await copy.CountAsync());
        Assert.Equal(3_600_000, (int)(await cluster.Members.GetAsync("api/entries/copy/json"))["ttlMs"]!);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Other_groups_and_key_types_are_browsed()
    {
        await cluster.Client.Groups.CreateAsync("shop", new QuorateGroupOptions { Partitions = 4, PartitionBy = QuoratePartitionBy.Key });
        await cluster.Client.Groups.CreateAsync("hints", new QuorateGroupOptions { Protocol = "gossip" });
        await cluster.Client.GetGossip("hints").GetMap<string, int>("loads").PutAsync("a", 1);
        var map = cluster.Client.GetGroup("shop").GetMap<(string, int), int>("shelves");
        await map.SetAsync(("north", 4), 1);
        await using var tab = await cluster.OpenAsync("");
        await tab.Field("Group").SelectOptionAsync("hints");
        await tab.Link("loads").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("1 entry shown");
        await cluster.GoAsync(tab, "group=shop&name=shelves");
        await Expect(Keys(tab)).ToHaveCountAsync(1);
        await tab.Button("New entry").ClickAsync();
        await tab.Field("Key").FillAsync("[\"north\",10]");
        await tab.Field("Value").FillAsync("7");
        await tab.ChooseAsync("Create");
        await Expect(Keys(tab)).ToHaveCountAsync(2);
        await SearchAsync(tab, "Find keys", "start", "[\"north\",5]");
        await Expect(Keys(tab)).ToHaveTextAsync(["[\"north\",10]"]);
        await Keys(tab).ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("7");
        Assert.Equal(7, (await map.GetAsync(("north", 10)))!.Value);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_costly_search_pauses_until_the_user_continues_it()
    {
        await MapCluster.FillAsync(cluster.Client, "paused", ["ax", "bx"]);
        await using var tab = await cluster.OpenAsync("");
        await tab.Page.RouteAsync(
            url => url.Contains("contains=x&limit", StringComparison.Ordinal),
            route =>
                route.FulfillAsync(new() { Body = """{"entries":[],"partitions":512,"next":"Yg"}""", ContentType = "application/json" })
        );
        await cluster.GoAsync(tab, "name=paused&match=contains&q=x");
        await tab.Button("Continue search").ClickAsync();
        await Expect(Keys(tab)).ToHaveTextAsync(["bx"]);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task Permissions_apply_and_changes_are_audited()
    {
        using var secured = new TestCluster(1);
        secured.AddUser("admin", "read=* write=*");
        secured.AddUser("ann", "read=own,shared write=own");
        await secured.StartAsync("auditLog=" + secured.PathOf("audit"));
        await using var admin = QuorateClient.Create($"{secured.Servers};user=admin;password={TestCluster.PasswordOf("admin")}");
        foreach (string name in (string[])["own", "secret", "shared"])
            await MapCluster.FillAsync(admin, name, ["k"]);
        await using var tab = await ConsoleTab.OpenAsync(secured.Url() + "#/maps");
        await tab.SignInAsync("ann");
        await Expect(Keys(tab)).ToHaveTextAsync(["own", "shared"]);
        await tab.Page.GotoAsync(secured.Url() + "#/maps?name=secret");
        await Expect(tab.Main).ToContainTextAsync("Permission denied");
        tab.Page.Dialog += static async (_, question) => await question.AcceptAsync(); // agrees to discard the refused edit
        foreach (var (name, message, value) in new[] { ("shared", "Permission denied", 1), ("own", "Saved.", 2) })
        {
            await tab.Page.GotoAsync(secured.Url() + $"#/maps?name={name}&key=k");
            await Expect(tab.Field("Value")).ToHaveValueAsync("1");
            await tab.Field("Value").FillAsync("2");
            await tab.Button("Save").ClickAsync();
            await Expect(tab.Page.GetByText(message)).ToBeVisibleAsync();
            await Expect(tab.Field("Value")).ToHaveValueAsync("2");
            Assert.Equal(value, (await admin.GetMap<string, int>(name).GetAsync("k"))!.Value);
        }
        string[] parts = ["\"who\":\"ann\"", "http put", "name=own", "key=k", "\"outcome\":\"done\""];
        await secured.WaitUntilAsync(
            async () =>
                (await File.ReadAllLinesAsync(secured.PathOf("audit"))).Any(line =>
                    parts.All(part => line.Contains(part, StringComparison.Ordinal))
                ),
            "the change is audited"
        );
    }

    private static ILocator Keys(ConsoleTab tab) => tab.Main.Locator("tbody a");

    private static async Task SearchAsync(ConsoleTab tab, string field, string match, string text)
    {
        await tab.Field(field).FillAsync(text);
        await tab.Field("Match").SelectOptionAsync(match);
        await tab.Button("Search").ClickAsync();
    }

    private sealed record Price(int Cents);
}
