namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/run/operations.md, "Change members", and docs/build/groups.md on labels and drains.</summary>
public sealed class MemberRemovalTests
{
    [Fact]
    public async Task A_member_is_removed_only_after_another_has_its_gossip_data()
    {
        int entries = (int)Amounts.Of(60, 150);
        using var cluster = Procedures.StartCluster(1);
        var first = cluster[0];
        first.Terminate();
        first.Arguments = ["--members", $"1=127.0.0.1:{first.PeerPort}"];
        await first.StartUntilReadyAsync();
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("notes", new QuorateGroupOptions { Protocol = "gossip" });
        var written = client.GetGossip("notes").GetMap<string, byte[]>("large");
        for (int i = 0; i < entries; i++)
            await written.PutAsync($"k{i}", new byte[1_000_000]);
        (await first.SendAsync("GET /api/maps/large?group=notes")).Expect(400, "uses the gossip protocol");

        using var second = await cluster.AddLearnerAsync();
        await second.PromoteAsync();
        await first.RepeatAsync("members remove 1 --timeout 60", "done", "was removed from the cluster");
        first.Kill();
        await second.UntilLogAsync("ready: ");
        await using var reader = cluster.Connect(options => options.ConnectionString = second.Address);
        Assert.Equal(entries, await reader.GetGossip("notes").GetMap<string, byte[]>("large").SeeAllAsync().CountAsync());
    }

    [Fact]
    public async Task Of_two_simultaneous_removals_that_fit_only_one_at_a_time_one_is_refused()
    {
        using var cluster = Procedures.StartCluster(4);
        cluster.Command("groups create orders --partitions 4 --replicas 3 --timeout 60").Expect(0);
        await cluster[0].RepeatAsync("transfer-leadership --to 1", "done", "already");
        await cluster.UntilOkAsync();
        var answers = await Task.WhenAll(
            cluster[0].SendAsync("POST /api/members/remove?id=3"),
            cluster[0].SendAsync("POST /api/members/remove?id=4")
        );
        Assert.True(answers.Count(answer => answer.Body.Contains("is being drained")) < 2, string.Join('\n', answers));
        Assert.All(answers, answer =>
            Assert.Matches("is being drained|nothing was changed|is not the leader|there is no leader", answer.Body)
        );
        Assert.All(answers, answer =>
            Assert.Matches("(?s)drained.*: \"Draining|was changed.*: \"Refused|leader.*: \"NotLeader", answer.Body)
        );
    }

    [Fact]
    public async Task A_drained_member_gets_no_replicas_until_the_drain_is_cancelled_and_labels_decide_where_they_go()
    {
        using var cluster = Procedures.StartCluster(4, "labels=zone=a");
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 4 });
        await cluster[3].UntilHoldsAsync("orders", count => count > 0);
        await cluster[0].RepeatAsync("members remove 4", "cancel the drain with: quorate members keep 4");
        await cluster[3].UntilHoldsAsync("orders", count => count == 0);
        cluster.Command("groups create wide --partitions 1 --replicas 4").Expect(1, "Member 4 is being drained");
        await cluster[0].RepeatAsync("members keep 4", "done");
        cluster.Command("groups create wide --partitions 1 --replicas 4 --timeout 60").Expect(0, "created group wide");
        Assert.Equal([1, 2, 3], (await client.GroupAsync("orders")).Members); // replicas that have moved stay

        cluster[3].Terminate();
        cluster[3].Arguments = ["--label", "Zone=B", "--label", "disk=ssd"];
        await cluster[3].StartUntilReadyAsync();
        await cluster.UntilOkAsync();
        cluster.Command("groups balance --timeout 60").Expect(0);
        await cluster[3].UntilHoldsAsync("orders", count => count == 4); // the only member of its zone
        cluster.Command("groups create films --label disk=ssd --replicas 2").Expect(1, "2 members with the label disk=ssd");
        cluster.Command("groups create films --label DISK=ssd --label zone=a,b --replicas 1 --partitions 2 --timeout 60").Expect(0);
        Assert.Equal([4], (await client.GroupAsync("films")).Members);
        await cluster[0].RepeatAsync("members remove 4", "nothing was changed");
    }
}
