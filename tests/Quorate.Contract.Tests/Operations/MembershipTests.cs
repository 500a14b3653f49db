namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/operations.md, "Change members", and docs/groups.md on replicas, labels and drains. That a member is replaced after ten minutes is
/// shown by MovesTests in Quorate.Runtime.Tests, and placement over racks and hosts by SitesTests.
/// </summary>
public sealed class MembershipTests
{
    [Fact]
    public async Task A_group_with_the_default_count_grows_to_three_with_the_cluster_and_an_explicit_count_stays()
    {
        using var cluster = Procedures.StartCluster(1);
        var first = cluster[0];
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 2 });
        await client.Groups.CreateAsync("single", new QuorateGroupOptions { Partitions = 1, Replicas = 1 });
        await client.GetGroup("orders").FillAsync();
        first.Command($"members add 2 127.0.0.1:{Ports.Free()}").Expect(1, "start it again with --members 1=HOST:PORT");
        first.Terminate();
        first.Arguments = ["--members", $"1=127.0.0.1:{first.PeerPort}"];
        await first.StartUntilReadyAsync();

        using var second = await cluster.AddLearnerAsync();
        await second.UntilLogAsync("ready: "); // a learner does not wait for a vote
        await second.UntilStatusAsync(status => status.GetProperty("role").GetString() == "learner");
        await second.UntilLevelAsync("warning", "group orders: partitions 1, 2 have a single copy");
        await second.PromoteAsync();
        await second.UntilHoldsAsync("orders", count => count == 2);
        using var third = await cluster.AddLearnerAsync();
        await third.UntilLogAsync("ready: ");
        await third.PromoteAsync();
        await third.UntilHoldsAsync("orders", count => count == 2);
        await third.UntilLevelAsync("ok");
        Assert.Equal((3, 1), ((await client.GroupAsync("orders")).Replicas, (await client.GroupAsync("single")).Replicas));
        await first.RepeatAsync("status --safe-to-stop", "of group single would have too few replicas left");

        first.Kill();
        await client.GetGroup("orders").AssertFilledAsync(); // it was given only the first address, and connected before the others joined
        await third.UntilLevelAsync("warning", "partition 3 has no leader");
    }

    [Fact]
    public async Task A_cluster_grows_from_three_members_to_five_and_shrinks_again_without_emptying_a_directory()
    {
        using var cluster = Procedures.StartCluster(3);
        await using var client = cluster.Connect();
        string[] groups = ["raft", "multi-paxos", "zab", "primary-backup"];
        await Task.WhenAll(
            groups.Select(name => client.Groups.CreateAsync(name, new QuorateGroupOptions { Protocol = name, Partitions = 2 }))
        );
        await Task.WhenAll(groups.Select(name => client.GetGroup(name).FillAsync()));
        using var fourth = await cluster.AddLearnerAsync();
        using var fifth = await cluster.AddLearnerAsync();
        await fourth.PromoteAsync();
        await fifth.PromoteAsync();

        cluster.Command("groups balance --timeout 60").Expect(0);
        foreach (var member in cluster.Members.Append(fourth).Append(fifth)) // 24 replicas on five members
        {
            await member.UntilStatusAsync(status =>
                status.GetProperty("groups").EnumerateArray().Sum(group => group.GetProperty("held").GetInt32()) is 4 or 5
            );
        }
        await fifth.UntilLevelAsync("ok");
        await fifth.UntilMetricAsync("quorate_cluster_may_fail", 1); // the root could lose two, but a partition only one
        await cluster.RepeatAsync("groups set raft --replicas 5 --timeout 60", "the group raft has 5 replicas");
        Assert.Equal([1, 2, 3, 4, 5], (await client.GroupAsync("raft")).Members);
        await fifth.RepeatAsync("members remove 5", "nothing was changed");
        await cluster.RepeatAsync("groups set raft --replicas 3 --timeout 60", "the group raft has 3 replicas");

        await fifth.RepeatAsync("transfer-leadership --to 5", "done");
        await cluster[0].RepeatAsync("members remove 5 --timeout 60", "done", "member 5 is not in the configuration");
        await cluster[0].RepeatAsync("members remove 4 --timeout 60", "done", "member 4 is not in the configuration");
        await fourth.UntilLevelAsync("error"); // a removed member keeps running
        fourth.Terminate();
        fifth.Terminate();
        foreach (var member in cluster.Members)
        foreach (string group in groups)
            await member.UntilHoldsAsync(group, count => count == 2);
        await cluster.UntilOkAsync();
        await Task.WhenAll(groups.Select(name => client.GetGroup(name).AssertFilledAsync()));
    }

    [Fact]
    public async Task A_member_is_removed_only_after_another_has_its_gossip_data()
    {
        const int Entries = 150;
        using var cluster = Procedures.StartCluster(1);
        var first = cluster[0];
        first.Terminate();
        first.Arguments = ["--members", $"1=127.0.0.1:{first.PeerPort}"];
        await first.StartUntilReadyAsync();
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("notes", new QuorateGroupOptions { Protocol = "gossip" });
        var written = client.GetGossip("notes").GetMap<string, byte[]>("large");
        for (int i = 0; i < Entries; i++)
            await written.PutAsync($"k{i}", new byte[1_000_000]);
        (await first.SendAsync("GET /api/maps/large?group=notes")).Expect(400, "uses the gossip protocol");

        using var second = await cluster.AddLearnerAsync();
        await second.PromoteAsync();
        await first.RepeatAsync("members remove 1 --timeout 60", "done", "was removed from the cluster");
        first.Kill();
        await second.UntilLogAsync("ready: ");
        await using var reader = cluster.Connect(options => options.ConnectionString = second.Address);
        Assert.Equal(Entries, await reader.GetGossip("notes").GetMap<string, byte[]>("large").SeeAllAsync().CountAsync());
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
        Assert.All(answers, answer => Assert.Matches("is being drained|nothing was changed|is not the leader", answer.Body));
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
