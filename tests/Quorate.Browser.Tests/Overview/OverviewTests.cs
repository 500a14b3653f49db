using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quorate.TestKit.Jute;
using static Quorate.Browser.Tests.Overview.OverviewPage;

namespace Quorate.Browser.Tests.Overview;

/// <summary>Tests the overview's headline, charts and backups with real members.</summary>
public sealed class OverviewTests
{
    [NeedsFact(Needs.Chromium)]
    public async Task Unavailable_partitions_lead_the_headline_and_explain_why_a_view_waits()
    {
        using var cluster = new TestCluster(3);
        await cluster.StartAsync("groups=carts=3:raft:replicas=1", "memoryBudget=67108864");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await Matches(tab.Row("carts"), "Serving");
        await Matches(tab.Field("Data in this member"), "of the 64 MiB budget");
        cluster.Kill(2);
        const string outage = "of 3 partitions of group carts (is|are) unavailable";
        await Matches(Health(tab, "error"), $@"^\d {outage}\. Follow the steps below\.$");
        await Matches(tab.Page.GetByRole(AriaRole.Banner), "Partly unavailable");
        await tab.CheckAppearanceAsync("overview-outage");
        await tab.Page.GotoAsync(cluster.Url() + "#/maps?group=carts");
        await Matches(tab.Main, outage + @"\. Waiting for the data");
        await Matches(tab.Main, "This list lacks");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_full_disk_explains_the_fault_tolerance_and_is_shown_with_the_groups()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        var status = await cluster.GetAsync("api/status");
        (status["mayFail"], status["members"]![0]!["lowSpace"]) = (1, true);
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await tab.Page.RouteAsync("**/api/status*", route => route.FulfillAsync(new() { Body = status.ToJsonString() }));
        await Matches(tab.Field("Fault tolerance"), "a member with a full disk does not count");
        await Matches(tab.Main, "Rollback.*Not possible: the cluster uses the rules of release");
        await tab.Link("Groups").ClickAsync();
        await Matches(tab.Main, "The disk of member 1 is full.*All groups");
    }

    [NeedsFact(Needs.Chromium)]
    public async Task The_charts_show_earlier_load_and_a_gap_while_the_member_was_down()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync("groups=orders=2");
        await cluster.WaitUntilAsync(
            async () => (await cluster.GetAsync("api/status"))["groups"]!.AsArray().Any(group => (string?)group!["condition"] == "serving"),
            "the group serves"
        );
        await LoadAsync(cluster, async () =>
        {
            using var response = await cluster.Http.PutAsync(cluster.Url() + "api/maps/m/k?group=orders", new StringContent("1"));
            response.EnsureSuccessStatusCode();
        });
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await tab.Field("Chart range").SelectOptionAsync("5");
        await Expect(tab.Page).ToHaveURLAsync(cluster.Url() + "#/overview?minutes=5");
        var charts = tab.Main.GetByRole(AriaRole.Img);
        await Expect(charts.First).ToHaveAccessibleNameAsync(new Regex("Requests per second, last 5 min.*peak [0.]*[1-9]"));
        await Expect(charts.Last).ToHaveAccessibleNameAsync(new Regex("p99: .*Median: .*peak [0.]*[1-9]"));
        await Matches(tab.Field("Last backup"), "No schedule");
        await tab.CheckAppearanceAsync("overview");

        cluster.Kill(1);
        var outage = Task.Delay(3500); // the shortest outage that is drawn as a gap
        await Matches(tab.Main, "No response from member 1.*Last reported by member 1");
        await outage;
        cluster.Start(1);
        await Expect(tab.Main.GetByText("Member 1 started")).ToHaveCountAsync(2);
        await Expect(charts.First.Locator(".overview-line").Nth(1)).ToBeAttachedAsync();
        await Expect(tab.Main).Not.ToContainTextAsync("No response");
        await cluster.WaitUntilReadyAsync(1);
        using var session = new RawSession(cluster.ClientPort());
        await LoadAsync(cluster, () => Task.Run(() => session.CallOrThrow(Op.Exists, new JuteWriter().String("/").Bool(false).ToArray())));
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_long_range_is_drawn_with_few_points_and_keeps_its_peak()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        var report = await cluster.GetAsync("api/overview");
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var samples = Enumerable.Range(0, 900).Select(i => new JsonObject { ["time"] = now - ((899 - i) * 1000), ["rate"] = i % 2 * 80 });
        report["samples"] = new JsonArray([.. samples]);
        await using var tab = await ConsoleTab.OpenAsync("about:blank");
        await tab.Page.RouteAsync("**/api/overview*", route =>
        {
            string body = report.ToJsonString();
            report["samples"] = new JsonArray();
            return route.FulfillAsync(new() { Body = body });
        });
        await tab.Page.GotoAsync(cluster.Url() + "#/overview?minutes=15");
        var chart = tab.Main.GetByRole(AriaRole.Img).First;
        await Expect(chart).ToHaveAccessibleNameAsync(new Regex("last 15 min.*peak 80"));
        Assert.InRange((await chart.Locator(".overview-line").GetAttributeAsync("d"))!.Split('L').Length, 60, 61);
    }

    [NeedsFact(Needs.Chromium)]
    public async Task A_visitor_sees_the_backup_of_another_member_and_a_failure_as_text()
    {
        const string hostile = "<img src=x onerror=alert(1)>";
        using var cluster = new TestCluster(2);
        cluster.AddUser("reader", "read=*");
        await File.WriteAllTextAsync(cluster.PathOf(hostile + 2), "a file in place of the directory");
        await cluster.StartAsync($"backupDirectory={cluster.PathOf(hostile)}{{id}}");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url(2));
        var backup = tab.Field("Last backup");
        await Matches(backup, @"\d s agoMember 1 backs up the cluster every 60 min");
        await Matches(tab.Main, $"backup of member 2 failedThe reason: .*{Regex.Escape(hostile)}2 is a file, not a directory");
        await Expect(tab.Main.Locator("img")).ToHaveCountAsync(0);

        cluster.Kill(1);
        await Matches(tab.Field("Fault tolerance"), "No quorum");
        await Matches(backup, "agoMember 1");
        cluster.Kill(2);
        cluster.Start(2);
        await Matches(backup, "UnknownNo report from members 1, 2");
        cluster.Start(1);
        await Matches(backup, "agoMember 1");
        Assert.Single(Directory.GetFiles(cluster.PathOf(hostile + 1)));
    }

    [Fact]
    public async Task The_history_is_incremental_and_the_cached_status_has_every_field()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        var first = await cluster.GetAsync("api/overview");
        Assert.DoesNotContain("started", (await cluster.GetAsync($"api/overview?after={first["next"]}"))["events"]!.ToJsonString());
        Assert.Contains("started", (await cluster.GetAsync("api/overview?after=other-99-99"))["events"]!.ToJsonString());
        using var malformed = await cluster.Http.GetAsync(cluster.Url() + "api/overview?after=a--1");
        Assert.Equal(HttpStatusCode.BadRequest, malformed.StatusCode);

        async Task<string[]> FieldsAsync(string path) =>
            [.. (await cluster.GetAsync(path)).AsObject().Where(pair => pair.Value is not null).Select(pair => pair.Key)];
        Assert.Equal(await FieldsAsync("api/status"), await FieldsAsync("api/status?cached=true"));
    }

    /// <summary>Repeats a request until the history has a latency.</summary>
    private static Task LoadAsync(TestCluster cluster, Func<Task> request) =>
        cluster.WaitUntilAsync(
            async () =>
            {
                await request();
                return (await cluster.GetAsync("api/overview"))["samples"]!.AsArray().Any(sample => sample!["p99"] is not null);
            },
            "a request was timed"
        );
}
