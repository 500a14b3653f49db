using Quorate.Browser.Tests.Coordination;

namespace Quorate.Browser.Tests.AllData;

/// <summary>Tests the list of everything that is stored, the page of each kind, and the list of clients.</summary>
public sealed class DataViewTests(CoordinationCluster cluster) : IClassFixture<CoordinationCluster>
{
    [NeedsFact(Needs.Chromium)]
    public async Task Every_kind_of_every_group_is_listed_and_has_a_page()
    {
        await using var client = cluster.Connect("writer");
        await WriteEveryKindAsync(client);
        (string Name, string Shown)[] pages =
        [
            ("k-variable", "blue"),
            ("k-counter", "42"),
            ("k-counters", "berlin7"),
            ("k-countdown", "Remaining3"),
            ("k-ids", "Highest reserved id"),
            ("k-set", "nut"),
            ("k-multimap", "bolt8"),
            ("k-tree", "/eu/berlin1"),
            ("k-list", "1\"second\""),
            ("k-log", "1\"started\""),
            ("k-topic", "current subscribers"),
            ("k-map", "order-1"),
            ("k-queue", "Ready"),
            ("k-seen", "Itemitem"),
            ("k-visits", "Value5"),
        ];
        await using var tab = await cluster.OpenAsync("data?q=k-");
        await Expect(tab.Row("k-")).ToHaveCountAsync(pages.Length);
        await Expect(tab.Row("k-set")).ToContainTextAsync("Setshop2");
        await Expect(tab.Main).ToContainTextAsync("Other records");
        await tab.CheckAppearanceAsync("data");
        foreach (var (name, shown) in pages)
        {
            await tab.Link(name).ClickAsync();
            await Expect(tab.Main).ToContainTextAsync(shown);
            if (name is "k-counter" or "k-multimap")
                await tab.CheckAppearanceAsync("data-" + name);
            await tab.Page.GoBackAsync();
        }
        await tab.Link("k-set").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("bolt");
        await tab.Button("Delete").ClickAsync();
        await tab.ChooseAsync("Delete");
        await Expect(tab.Link("k-map")).ToBeVisibleAsync();
        Assert.Equal(0, await client.GetGroup("shop").GetSet<string>("k-set").CountAsync());
    }

    [Theory]
    [InlineData("primitives?group=*&prefix=p-", "primitives", 60)]
    [InlineData("entries/items?kind=set&group=shop&partial=true", "entries", 30)]
    [InlineData("entries/items?kind=list", "entries", 30)]
    public async Task Pages_have_each_item_once(string route, string field, int count)
    {
        await using var client = cluster.Connect("pager");
        await client.GetList<int>("items").DeleteAsync();
        for (int i = 0; i < 30; i++)
        {
            await Task.WhenAll(client.GetCounter($"p-{i}").AddAsync(1), client.GetGroup("shop").GetCounter($"p-{i}").AddAsync(1));
            await Task.WhenAll(client.GetGroup("shop").GetSet<int>("items").AddAsync(i), client.GetList<int>("items").AddAsync(i));
        }
        var items = new List<string>();
        for (string? from = ""; from is not null; )
        {
            var page = await cluster.Members.GetAsync($"api/{route}&limit=7&from={from}");
            items.AddRange(page[field]!.AsArray().Select(static item => item!.ToJsonString()));
            from = (string?)page["next"];
        }
        Assert.Equal((count, count), (items.Count, items.Distinct().Count()));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_client_has_one_row_with_its_process_and_what_all_its_sessions_hold()
    {
        await using QuorateClient first = cluster.Connect("web"),
            second = cluster.Connect("web");
        await first.GetGroup("shop").GetMap<int, int>("all").CountAsync();
        await using var inRoot = await first.GetLock("in-root").AcquireAsync();
        await using var inShop = await first.GetGroup("shop").GetLock("in-shop").AcquireAsync();
        await second.ConnectAsync();

        await using var tab = await cluster.OpenAsync("clients?search=web");
        await Expect(tab.Row($"{AppDomain.CurrentDomain.FriendlyName}, process {Environment.ProcessId}")).ToHaveCountAsync(2);
        await Expect(tab.Row("in-root")).ToContainTextAsync("in-shop");
        await tab.Main.GetByText("5 sessions").ClickAsync();
        await Expect(tab.Row("in-root").GetByRole(AriaRole.Link, new() { Name = "shop, partition" })).ToHaveCountAsync(4);
        await tab.CheckAppearanceAsync("clients-expanded");
        await tab.Link("in-shop").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync($"process {Environment.ProcessId}");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_dead_letter_shows_when_it_failed()
    {
        await using var client = cluster.Connect("worker");
        var queue = client.GetWorkQueue<int>("failing", new WorkQueueOptions { MaxAttempts = 1 });
        await queue.AddAsync(1);
        await using (var item = await queue.TakeAsync())
            await item.RetryAsync(TimeSpan.Zero);

        var letter = (await cluster.ReadAsync("queue?name=failing&show=dead"))["items"]![0]!;
        Assert.Equal(DateTimeOffset.UtcNow, (DateTimeOffset)letter["failed"]!, TimeSpan.FromMinutes(10));
        await using var tab = await cluster.OpenAsync("queues?kind=work-queue&name=failing&show=dead");
        await Expect(tab.Row(" UTC")).ToHaveCountAsync(1);
        await queue.RetryAllDeadLettersAsync();
        Assert.Null((await cluster.ReadAsync("queue?name=failing"))["items"]![0]!["failed"]);
    }

    private static async Task WriteEveryKindAsync(QuorateClient client)
    {
        await client.Groups.CreateAsync("hints", new QuorateGroupOptions { Protocol = "gossip" });
        var shop = client.GetGroup("shop");
        await client.GetVariable<string>("k-variable").SetAsync("blue");
        await client.GetCounter("k-counter").AddAsync(42);
        await client.GetCounterMap<string>("k-counters").AddAsync("berlin", 7);
        await client.GetCountdown("k-countdown", 4).SignalAsync();
        await client.GetIdGenerator("k-ids").NextAsync();
        await Task.WhenAll(shop.GetSet<string>("k-set").AddAsync("nut"), shop.GetSet<string>("k-set").AddAsync("bolt"));
        await client.GetMultimap<string, int>("k-multimap").AddAsync("bolt", 8);
        await client.GetTree<int>("k-tree").SetAsync("/eu/berlin", 1);
        await client.GetList<string>("k-list").AddAsync("first");
        await client.GetList<string>("k-list").AddAsync("second");
        await client.GetLog<string>("k-log").AppendAsync("started");
        await client.GetTopic<int>("k-topic").PublishAsync(1);
        await shop.GetMap<string, int>("k-map").SetAsync("order-1", 1);
        await client.GetWorkQueue<int>("k-queue").AddAsync(1);
        await client.GetGossip("hints").GetSet<string>("k-seen").AddAsync("item");
        await client.GetGossip("hints").GetCounter("k-visits").AddAsync(5);
    }
}
