namespace Quorate.Contract.Tests.Operations;

/// <summary>
/// docs/run/operations.md, "Change members", and docs/build/groups.md on replicas. That a member is replaced after ten minutes is shown by
/// MovesTests in Quorate.Runtime.Tests, and placement over racks and hosts by SitesTests.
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

    [Fact, Trait("Tier", "Full")]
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
}
