using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests the creation of groups (partitions.md §4.2). All times are simulated.</summary>
[Trait("Tier", "Slow")]
public class CreationTests
{
    /// <summary>The small journal segments of the simulation cannot hold 64 partitions.</summary>
    private const int Partitions = 60;

    [Theory, InlineData("raft"), FullData("multi-paxos"), FullData("zab"), InlineData(GroupRow.PrimaryBackup)]
    public void A_large_group_serves_within_five_seconds_from_its_first_offer(string protocol)
    {
        var cluster = new GroupCluster(3);
        cluster.Start();
        cluster.Operator.Create("shop", protocol, Partitions);
        cluster.Until(
            () => cluster.Members.All(static m => m.Member.Groups!.All.Count(static p => p.Sessions.Serving) == Partitions),
            "all partitions serve"
        );
        Assert.InRange(cluster.Schedule.NowMicros, 0, 5_000_000);
        Assert.Equal(1, cluster.Group!.Partitions[0].Number);
    }

    /// <summary>One group per check of the planner would take ten seconds, each time.</summary>
    [Fact]
    public void Many_groups_are_created_and_freed_without_a_pause_between_them()
    {
        string[] names = [.. Enumerable.Range(0, 40).Select(static i => $"shop{i}")];
        var cluster = new GroupCluster(1);
        cluster.Start();
        int Count(GroupState state) => cluster.Members[0].Member.Groups!.Catalog.Groups.Count(g => g.State == state);

        Array.ForEach(names, name => cluster.Operator.Create(name, "raft", 1));
        Assert.InRange(MicrosFromFirstToAll(() => Count(GroupState.Listed), "listed"), 0, 2_000_000);

        Array.ForEach(names, cluster.Operator.Delete);
        cluster.Until(() => Count(GroupState.Leaving) == names.Length, "all groups are deleted");
        Assert.InRange(MicrosFromFirstToAll(() => names.Length - Count(GroupState.Leaving), "freed"), 0, 2_000_000);

        long MicrosFromFirstToAll(Func<int> count, string what)
        {
            cluster.Until(() => count() > 0, "one group is " + what);
            long first = cluster.Schedule.NowMicros;
            cluster.Until(() => count() == names.Length, "all groups are " + what);
            return cluster.Schedule.NowMicros - first;
        }
    }

    [Fact]
    public void A_slow_disk_does_not_restart_the_creation()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1);
        cluster.Members[1].Disk.Stall(DiskQueue.Reads, cluster.Schedule.NowMicros + 7_000_000);
        cluster.Clients[0].Concurrency = 0;
        Assert.Equal(2, cluster.CreateGroup("bank").Partitions[0].Number);
    }
}
