using System.Net;
using System.Text.RegularExpressions;
using Quorate.TestKit.Jute;

namespace Quorate.Browser.Tests.Overview;

/// <summary>Tests the overview of real members while they fail and return.</summary>
public sealed class OverviewTests
{
    [BrowserFact]
    public async Task The_page_follows_lost_members_an_election_and_a_lost_quorum()
    {
        using var cluster = new TestCluster(3);
        await cluster.StartAsync("groups=orders=2", "labels=zone=z{id}");
        int leader = 0;
        await cluster.WaitUntilAsync(async () => (leader = (int)(await cluster.GetAsync("api/status"))["leader"]!) != 0, "a leader exists");
        int own = (leader % 3) + 1,
            other = (own % 3) + 1;
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url(own));
        await Matches(Health(tab, "ok"), @"^All 3 members are up to date\.$");
        await Matches(tab.Field("Fault tolerance"), "1 member may fail");
        await Matches(Member(tab, other), $@"zone=z{other}(Follower|Leader)\d+\.\d+.*applied \d.*B.*of .*B.*of ");
        await Expect(tab.Field("Members").GetByText("Leader")).ToHaveCountAsync(1);
        await Expect(tab.Link($"Member {other}")).ToHaveAttributeAsync("href", cluster.Url(other));
        await Matches(tab.Row("orders"), "^ordersraftServing22");

        cluster.Kill(leader);
        await Matches(Health(tab, "warning"), $"Member {leader} .*is missing since .*; no further failure can be tolerated");
        await Matches(Member(tab, leader), "Missingsince .*UTCconnection refused");
        await Matches(tab.Field("Recent events"), $"Member [{own}{other}] was elected leader");
        await Matches(tab.Main, $"What to do.*Member {leader} at [^ ]+ the process is not running");

        cluster.Kill(other);
        await Matches(Health(tab, "error"), "No leader: 2 of 3 voters must be running; .*missing since");
        await tab.Page.ReloadAsync();
        await Matches(tab.Main, "No quorum: this member reaches 1 of 3 voters");
        var recovery = tab.Main.GetByText("quorate recover --data DIR");
        await Expect(recovery).ToBeHiddenAsync();
        await tab.Main.Locator("summary").PressAsync("Enter");
        await Expect(recovery).ToBeVisibleAsync();
        await Matches(tab.Field("Recent events"), $"Quorum lost.*Lost contact with member {leader}");
        await tab.CheckAppearanceAsync("overview-no-quorum");
        foreach (
            string[] command in (string[][])
                [
                    ["members", "remove", $"{other}"],
                    ["transfer-leadership"],
                ]
        )
        {
            var (code, _, error) = TestedCommand.Run([.. command, "--http", cluster.HttpAddress(own)]);
            Assert.Equal(1, code);
            Assert.Matches(@"there is no leader: 1 of 3 is reachable.*member \d .*member \d ", error);
        }

        cluster.Start(leader);
        cluster.Start(other);
        await Matches(tab.Field("Recent events"), "Quorum regained");
        await Expect(Health(tab, "ok")).ToBeVisibleAsync();
        await Expect(tab.Main).Not.ToContainTextAsync("What to do");

        int follower = (int)(await cluster.GetAsync("api/status", own))["leader"]! == other ? leader : other;
        cluster.Kill(follower);
        await Matches(tab.Main, $"What to doMember {follower} is missing.*None may fail");
    }

    [BrowserFact]
    public async Task Unavailable_partitions_lead_the_headline_and_explain_why_a_view_waits()
    {
        using var cluster = new TestCluster(3);
        await cluster.StartAsync("groups=carts=3:raft:replicas=1", "memoryBudget=67108864");
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await Matches(tab.Row("carts"), "Serving");
        await Matches(tab.Field("Memory of this member"), "of the 64 MiB budget");
        cluster.Kill(2);
        const string outage = "of 3 partitions of group carts (is|are) unavailable";
        await Matches(Health(tab, "error"), $@"^\d {outage}\. Member 2");
        await Matches(tab.Page.GetByRole(AriaRole.Banner), "Partly unavailable");
        await tab.CheckAppearanceAsync("overview-outage");
        await tab.Page.GotoAsync(cluster.Url() + "#/maps?group=carts");
        await Matches(tab.Main, outage + @"\. Waiting for the data");
        await Matches(tab.Main, @"No member served partition \d+ of the group");
    }

    [BrowserFact]
    public async Task A_full_disk_explains_the_fault_tolerance_and_is_shown_with_the_groups()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAsync();
        var status = await cluster.GetAsync("api/status");
        (status["mayFail"], status["members"]![0]!["lowSpace"]) = (1, true);
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await tab.Page.RouteAsync("**/api/status*", route => route.FulfillAsync(new() { Body = status.ToJsonString() }));
        await Matches(tab.Field("Fault tolerance"), "a member with a full disk does not count");
        await tab.Link("Groups").ClickAsync();
        await Matches(tab.Main, "The disk of member 1 is full.*All groups");
    }

    [BrowserFact]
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
        await LoadAsync(cluster, () => Task.Run(() => session.Must(Op.Exists, new JuteWriter().String("/").Bool(false).ToArray())));
    }

    [BrowserFact]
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

    [BrowserTheory]
    [InlineData("protocol=caspaxos", "Register operations per second", "No quorum")]
    [InlineData("protocol=totem totem=agreed storage=memory", "Messages delivered per second", "On the ring1 of 2")]
    [InlineData("protocol=totem", "Latency at this member", "No quorum")]
    public async Task Other_protocols_show_a_lost_member(string settings, string chart, string afterLoss)
    {
        using var cluster = new TestCluster(2);
        await cluster.StartAsync(settings.Split(' '));
        await using var tab = await ConsoleTab.OpenAsync(cluster.Url());
        await Matches(Health(tab, "ok"), "All 2 members");
        await Matches(tab.Main, chart);
        await Expect(tab.Main).Not.ToContainTextAsync(new Regex("Leader|undefined|NaN"));
        cluster.Kill(2);
        await Matches(tab.Main, $"What to do.*Member 2 at .*{afterLoss}.*Lost contact with member 2");
        await Matches(Member(tab, 2), "Missingsince");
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

    private static ILocator Health(ConsoleTab tab, string level) => tab.Main.Locator($".overview-health.{level} p");

    private static ILocator Member(ConsoleTab tab, int id) => tab.Field("Members").GetByRole(AriaRole.Row).Nth(id);

    private static Task Matches(ILocator element, string pattern) => Expect(element).ToContainTextAsync(new Regex(pattern));
}
