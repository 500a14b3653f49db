namespace Quorate.Browser.Tests.Groups;

/// <summary>Tests pages, the filter, moves and invalid requests.</summary>
public sealed class GroupPageTests
{
    [NeedsFact(Needs.Chromium), Trait("Tier", "Full")]
    public async Task The_largest_group_loads_by_pages_and_the_filter_shows_its_moves()
    {
        using var cluster = new TestCluster(3);
        await cluster.StartAsync("groups=orders=256:replicas=1:storage=memory");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url() + "#/groups");
        await tab.Link("orders").ClickAsync();
        var (numbers, seen) = (tab.Main.GetByRole(AriaRole.Rowheader), new List<string>());
        for (int page = 0; page < 4; page++)
        {
            await Expect(numbers).ToHaveCountAsync(64);
            seen.AddRange(await numbers.AllTextContentsAsync());
            if (page == 3)
                break;
            await tab.Button("Next").PressAsync("Enter");
            await Expect(numbers.Last).Not.ToHaveTextAsync(seen[^1]);
            await Expect(tab.Button("Next")).ToBeFocusedAsync();
        }
        Assert.Equal(256, seen.Distinct().Count());
        await Expect(tab.Button("Next")).ToBeDisabledAsync();
        await tab.Page.ReloadAsync();
        await Expect(numbers.Last).ToHaveTextAsync(seen[^1]);
        await tab.Field("Show").SelectOptionAsync("problems");
        await Expect(tab.Page).ToHaveURLAsync(cluster.Url() + "#/groups?group=orders&show=problems");
        await Expect(tab.Main).ToContainTextAsync("All partitions are healthy");
        int[] before = await ReplicasAsync(cluster);
        Assert.Equal(256, before.Sum());

        using var drain = TestedCommand.Start("members", "remove", "3", "--timeout", "600", "--http", cluster.HttpAddress());
        await cluster.WaitUntilAsync(
            async () =>
            {
                await tab.Page.EvaluateAsync("document.dispatchEvent(new Event('visibilitychange'))"); // one move is shorter than a poll
                return await tab.Row("Joining").Locator("td:nth-of-type(3)").GetByText("Leaving").CountAsync() > 0;
            },
            "a replica moves off member 3"
        );
        await Expect(tab.Row("Draining")).ToBeVisibleAsync();
        await Expect(tab.Row("Healthy")).ToHaveCountAsync(0);
        await cluster.WaitUntilAsync(async () => (await ReplicasAsync(cluster)).ElementAtOrDefault(2) < before[2], "a move completes");
        await tab.CheckAppearanceAsync("groups-moves");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_view_needs_no_permission_and_explains_invalid_requests()
    {
        using var cluster = new TestCluster(1);
        cluster.AddUser("ann", "read=*");
        await cluster.StartAsync("groups=a=2,B=1");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url() + "#/groups");
        await Expect(tab.Row("Serving")).ToHaveCountAsync(3);
        await tab.Link("default").ClickAsync();
        await Expect(tab.Row("Leader")).ToContainTextAsync("Healthy");
        const string hostile = "<img src=x onerror=alert(1)>&group=a";
        await tab.Page.GotoAsync(cluster.Url() + "#/groups?group=" + Uri.EscapeDataString(hostile));
        await Expect(tab.Main.GetByRole(AriaRole.Alert)).ToContainTextAsync($"no group named '{hostile}'");

        string? from = "";
        foreach (string name in (string[])["default", "a", "B"])
        {
            var page = await cluster.GetAsync("api/topology?limit=1&from=" + from);
            Assert.Equal(name, (string?)Assert.Single(page["groups"]!.AsArray())!["name"]);
            from = (string?)page["next"];
        }
        Assert.Null(from);
        (string, int)[] requests =
        [
            ("group=b", 200),
            ("limit=1000", 200),
            ("limit=1001", 400),
            ("limit=0", 400),
            ("from=-1", 400),
            ("problems=x", 400),
        ];
        foreach (var (query, code) in requests)
        {
            using var response = await cluster.Http.GetAsync(cluster.Url() + "api/topology/partitions?" + query);
            Assert.Equal((query, code), (query, (int)response.StatusCode));
        }
    }

    private static async Task<int[]> ReplicasAsync(TestCluster cluster) =>
        [
            .. (await cluster.GetAsync("api/topology/partitions?group=orders&limit=1"))["members"]!
                .AsArray()
                .Select(m => (int)m!["replicas"]!),
        ];
}
