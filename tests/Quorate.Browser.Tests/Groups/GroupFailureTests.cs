using System.Text.Json;
using Quorate.Http.Topology;

namespace Quorate.Browser.Tests.Groups;

/// <summary>Watches failures from member 4, which holds no partition of any group and so depends on the others' reports.</summary>
public sealed class GroupFailureTests : IDisposable
{
    private const int Observer = 4;
    private static readonly string[] s_protocols = ["raft", "zab", "multi-paxos", "primary-backup"];
    private readonly TestCluster _cluster = new(4);

    public void Dispose() => _cluster.Dispose();

    [NeedsFact(Needs.Chromium), Trait("Tier", "Full")]
    public async Task A_member_without_replicas_shows_leaders_lag_and_outages_of_every_protocol()
    {
        var groups = s_protocols.Select(static p => $"{p}=1:{p}:replicas=3:label=n=1:label=n=2:label=n=3").Append("hints=1:gossip");
        await _cluster.StartAsync("labels=n={id}", "groups=" + string.Join(',', groups));
        await _cluster.WaitUntilAsync(
            async () => (await _cluster.GetAsync("api/topology", Observer))["groups"]!.AsArray().Count == 6,
            "all groups exist"
        );
        await WaitUntilHealthyAsync();
        await using var tab = await ConsoleTab.OpenAsync(_cluster.Url(Observer) + "#/groups?group=hints");
        await Expect(tab.Row("All data").GetByText("Peer")).ToHaveCountAsync(4);
        await tab.Page.GotoAsync(_cluster.Url(Observer) + "#/groups?group=primary-backup");
        await Expect(tab.Row("Primary").GetByText("Backup")).ToHaveCountAsync(2);
        await tab.Page.GotoAsync(_cluster.Url(Observer) + "#/groups?group=raft");
        await Expect(tab.Row("Leader").GetByRole(AriaRole.Cell).Nth(Observer - 1)).ToHaveTextAsync("No replica");

        await PauseAsync(tab, await LeaderAsync());
        int leader = await LeaderAsync();
        _cluster.Kill(leader);
        await Expect(tab.Row("Leader").GetByRole(AriaRole.Cell).Nth(leader - 1)).ToContainTextAsync("Missing");
        await Expect(tab.Main).ToContainTextAsync($"Start member {leader}.");
        await WaitForAsync("raft", static g => g.Group is { Condition: "serving", Level: "warning" });
        await WaitForAsync("hints", g => CellOf(g, leader).Role == "missing");
        await LoseQuorumAsync(tab);
    }

    private async Task PauseAsync(ConsoleTab tab, int paused)
    {
        await using var client = QuorateClient.Create(_cluster[paused % 3 + 1].Address);
        string[] names = [.. s_protocols, "default"];
        var maps = names.Select(name => client.GetGroup(name).GetMap<int, int>("numbers")).ToArray();
        await Task.WhenAll(maps.Select(static map => map.SetAsync(0, 0)));
        _cluster[paused].Pause();
        await Task.WhenAll(
            maps.Select(static async map =>
            {
                for (int i = 0; i < 10; i++)
                    await map.SetAsync(i, i);
            })
        );
        foreach (string name in names)
            await WaitForAsync(name, g =>
                CellOf(g, paused) is { Role: "missing", Lag: >= 10 }
                && g.Members[paused - 1] is { Lag: >= 10, Leads: null }
                && g.Partitions[0].Leader is { } leader
                && CellOf(g, leader).Lag == 0
            );
        await Expect(tab.Row("Leader").GetByRole(AriaRole.Cell).Nth(paused - 1)).ToContainTextAsync("behind");
        await tab.Main.GetByText("Legend").ClickAsync();
        await tab.CheckAppearanceAsync("groups-paused");
        _cluster[paused].Resume();
        await WaitUntilHealthyAsync();
    }

    private async Task LoseQuorumAsync(ConsoleTab tab)
    {
        _cluster.Kill(await LeaderAsync());
        await Expect(tab.Row("Unavailable")).ToContainTextAsync("No known leader");
        foreach (string name in (string[])["default", "raft", "zab", "multi-paxos"])
            await WaitForAsync(name, static g => g is { Serving: false, Group.Condition: "unavailable", Partitions: [{ Leader: null }] });
        Assert.Matches(@"raft\W+unavailable", TestedCommand.Run("status", "--http", _cluster.HttpAddress(Observer)).Output);
        await tab.Main.GetByRole(AriaRole.Link, new() { Name = "Groups" }).ClickAsync();
        await Expect(tab.Row("default")).ToContainTextAsync("Unavailable");
        await Expect(tab.Row("hints")).ToContainTextAsync("Serving");
        await Expect(tab.Main).ToContainTextAsync("Repair the default group first");
        await tab.CheckAppearanceAsync("groups-outage");
        await tab.Link("Maps").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("This member has no quorum. Waiting for the data");
    }

    private async Task WaitUntilHealthyAsync()
    {
        foreach (string name in s_protocols)
        {
            var grid = await WaitForAsync(name, static g => g.Partitions is [{ State: "healthy" } p] && p.Replicas.All(r => r.Lag == 0));
            Assert.Equal([1, 1, 1, 0], grid.Members.Select(static m => m.Replicas));
            Assert.Equal(["follower", "follower", "leader"], grid.Partitions[0].Replicas.Select(static r => r.Role).Order());
        }
    }

    private async Task<int> LeaderAsync() =>
        (await WaitForAsync("raft", static g => g.Partitions[0].Leader is not null)).Partitions[0].Leader!.Value;

    private static ReplicaCell CellOf(GroupGrid grid, int member) => grid.Partitions[0].Replicas.Single(r => r.Member == member);

    private async Task<GroupGrid> WaitForAsync(string group, Func<GroupGrid, bool> condition)
    {
        GroupGrid? grid = null;
        await _cluster.WaitUntilAsync(
            async () =>
            {
                var json = await _cluster.GetAsync("api/topology/partitions?group=" + group, Observer);
                grid = json.Deserialize(TopologyJson.Default.GroupGrid);
                return condition(grid!);
            },
            $"group {group} has the expected state"
        );
        return grid!;
    }
}
