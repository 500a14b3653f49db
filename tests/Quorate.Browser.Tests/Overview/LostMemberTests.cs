using System.Text.RegularExpressions;
using static Quorate.Browser.Tests.Overview.OverviewPage;

namespace Quorate.Browser.Tests.Overview;

/// <summary>Tests the overview of real members while they fail and return.</summary>
public sealed class LostMemberTests
{
    [NeedsFact(Needs.Chromium)]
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
        await Matches(Health(tab, "warning"), $"^Member {leader} is down. One more failure stops the cluster. Start it again.$");
        await Matches(Member(tab, leader), "Missingsince .*UTCconnection refused");
        await Matches(tab.Field("Recent events"), $"Member [{own}{other}] was elected leader");
        await Matches(tab.Main, $"What to do.*Member {leader} at [^ ]+ the process is not running");

        cluster.Kill(other);
        await Matches(Health(tab, "error"), "^No quorum: this member reaches 1 of 3 voters. Bring back the missing members.$");
        await Matches(tab.Main.Locator(".overview-health details"), "No leader: 2 of 3 voters must be running; .*missing since");
        await tab.Page.ReloadAsync();
        await Matches(tab.Main, "No quorum: this member reaches 1 of 3 voters");
        var recovery = tab.Main.GetByText("quorate recover --data DIR");
        await Expect(recovery).ToBeHiddenAsync();
        await tab.Main.GetByText("If a machine or its data is permanently lost").PressAsync("Enter");
        await Expect(recovery).ToBeVisibleAsync();
        await Matches(tab.Field("Recent events"), $"Quorum lost.*Lost contact with member {leader}");
        await tab.CheckAppearanceAsync("overview-no-quorum", bothThemes: true);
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

    [NeedsTheory(Needs.Chromium)]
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
}
