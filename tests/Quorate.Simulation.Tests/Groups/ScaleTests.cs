using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests clusters with many members and partitions.</summary>
[Trait("Tier", "Slow")]
public class ScaleTests
{
    [Theory, InlineData(8, 12), InlineData(12, 24), InlineData(50, 1_000), Trait("Tier", "Full")]
    public void A_cluster_grows_rebalances_and_shrinks_under_faults(int members, int partitions)
    {
        var outcome = SeededRun.AssertPasses(
            1,
            new SimOptions
            {
                World = WorldKind.Scale,
                Members = members,
                Partitions = partitions,
            }
        );
        Assert.True(outcome.Faults > 0 && outcome.Operations > 3 * partitions);
    }

    /// <summary>The small journal of the simulation holds about 60 logs.</summary>
    [Theory, InlineData(GroupRow.Disk), InlineData(GroupRow.Mapped), InlineData(GroupRow.Memory)]
    public void Deleted_groups_leave_no_logs_in_the_journal(string storage)
    {
        var cluster = new GroupCluster(1);
        cluster.Start();
        var member = cluster.Members[0];
        for (int round = 0; round < 5; round++)
        {
            cluster.Operator.Create($"g{round}", "raft", 25, storage: storage);
            cluster.Until(() => member.Member.Groups!.All.Count(static p => p.Sessions.Serving) == 25, "all partitions serve");
            cluster.Operator.Delete($"g{round}");
            cluster.Until(
                () => member.Member.Groups!.All.Count == 0 && member.Store!.Journal.PartitionNumbers.Count() == 1,
                "all partitions are removed"
            );
        }
        member.LosePower();
        member.Start();
        cluster.Until(() => member.Member.Serving, "the member serves again");
        Assert.Equal([0], member.Store!.Journal.PartitionNumbers);
    }

    [Fact]
    public void The_partitions_of_a_forced_deletion_do_not_wait_one_after_the_other()
    {
        var cluster = new GroupCluster(3);
        cluster.Start();
        cluster.Operator.Create("shop", "raft", 54, replicas: 2);
        cluster.Until(() => cluster.Group is { State: GroupState.Listed }, "the group is listed");
        cluster.Members[2].Kill();
        long start = cluster.Schedule.NowMicros;
        cluster.Until(
            () => cluster.Members.All(static m => !m.Alive || m.Member.Groups!.StuckDeletions.ValidateForcedDelete("shop") is null),
            "the members have noticed that force is needed"
        );
        cluster.Operator.ForceDelete("shop");
        cluster.Until(
            () => cluster.Group is { State: GroupState.Leaving } g && g.Partitions.All(static p => p.HasEnded),
            "all partitions have ended"
        );
        Assert.InRange(cluster.Schedule.NowMicros - start, 2_000_000, 6_000_000); // simulated time
    }

    [Fact]
    public void The_lost_partitions_of_a_group_in_memory_restart_together()
    {
        var cluster = new GroupCluster(1);
        cluster.Start();
        cluster.Operator.Create("shop", "raft", 50, storage: GroupRow.Memory);
        cluster.Until(() => cluster.Group is { State: GroupState.Listed }, "the group is listed");
        cluster.Members[0].Kill();
        cluster.Members[0].Start();
        cluster.Until(() => Renewed() > 0, "one partition has restarted");
        cluster.Run(5_000_000);
        Assert.Equal(50, Renewed());

        int Renewed() => cluster.Members[0].Member.Groups!.All.Count(static p => p.Number > 50);
    }

    [Fact]
    public void The_largest_admitted_catalog_fits_its_limit_after_every_partition_has_moved()
    {
        var root = new ClusterConfiguration(
            Enumerable.Range(1, 3).Select(static i => new ConfiguredMember(new ReplicaId((byte)i), 1, true, $"{i}:1".PadLeft(100, 'h')))
        );
        var moved = new GroupPartition(1, root, [1, 2, 3]) { PresentAt = 1, LastEpoch = 1 };
        var groups = new List<GroupRow>();
        for (int size = GroupRow.MaxPartitions; size > 0; size /= 2)
            while (CatalogSize.Validate(Wanted(size), groups, root) is null)
                groups.Add(Wanted(size) with { Partitions = [.. Enumerable.Repeat(moved, size)] });
        Assert.InRange(groups.Sum(static g => g.Encode().Length), CatalogSize.MaxBytes / 10 * 9, CatalogSize.MaxBytes);
        Assert.Contains("would exceed 2 MiB", CatalogSize.ValidateResize(groups[0], 4, groups, root), StringComparison.Ordinal);
        Assert.Null(CatalogSize.ValidateResize(groups[0], 2, [.. groups, Wanted(256)], root));

        GroupRow Wanted(int partitions) =>
            new()
            {
                Name = $"g{groups.Count}",
                State = GroupState.Wanted,
                Protocol = "raft",
                PartitionCount = partitions,
                Replicas = 0,
                Epoch = 1,
            };
    }
}
