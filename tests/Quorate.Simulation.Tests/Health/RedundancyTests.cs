using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Health.ReadinessTests;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Every member knows the redundancy of every partition, including those that it does not hold (partitions.md §9.2).</summary>
[Trait("Tier", "Slow")]
public class RedundancyTests
{
    [Theory]
    [InlineData("raft", 1, 0), InlineData("raft", 2, 0), InlineData("raft", 3, 1), InlineData("raft", 5, 2)]
    [InlineData(GroupRow.PrimaryBackup, 1, 0), InlineData(GroupRow.PrimaryBackup, 2, 1)]
    public void The_weakest_partition_determines_how_many_members_may_fail_and_which_are_safe_to_stop(
        string protocol,
        int replicas,
        int mayFail
    )
    {
        var cluster = Formed(5, protocol, GroupRow.Disk, replicas);
        Assert.All(cluster.Members, m =>
            Assert.Equal((mayFail, mayFail > 0 || !Holds(m)), (HealthAt(m).MayFail, HealthAt(m).IsSafeToStop))
        );
    }

    [Theory, InlineData(1, "partition 1 has a single copy"), InlineData(2, "partition 1 has fewer than 3 replicas")]
    public void Too_few_replicas_are_reported_unless_they_were_requested(int replicas, string trouble)
    {
        var cluster = Formed(3, "raft", GroupRow.Disk, replicas);
        var byDefault = cluster.Group! with { Replicas = 0 };
        Assert.All(cluster.Members, m => Assert.Equal(("", trouble), (TroubleAt(m), GroupHealth.Of(m.Member, byDefault).Trouble)));
        Assert.Equal(GroupProblems.FewCopies, GroupHealth.Of(cluster.Members[0].Member, byDefault).Problems);
    }

    [Fact]
    public void With_one_holder_down_all_members_warn_and_the_other_holders_must_stay()
    {
        var cluster = Formed(5, "raft", GroupRow.Disk);
        var down = cluster.Members.First(Holds);
        down.Kill();
        var rest = cluster.Members.Where(static m => m.Alive).ToList();
        cluster.Until(() => rest.TrueForAll(m => TroubleAt(m) == $"member {down.Number} is missing from partition 1"), "all members warn");
        Assert.All(rest, m => Assert.Equal((0, !Holds(m)), (HealthAt(m).MayFail, HealthAt(m).IsSafeToStop)));
    }

    [Fact]
    public void A_partition_whose_voters_lost_their_disks_is_reported_by_all_members_and_in_the_catalog()
    {
        var cluster = Formed(5, "raft", GroupRow.Disk);
        var holders = cluster.Members.Where(Holds).ToArray();
        foreach (var wiped in holders[..2])
            wiped.Kill();
        foreach (var wiped in holders[..2])
            wiped.Disk = new SimDisk((ulong)wiped.Number);
        foreach (var wiped in holders[..2])
            wiped.Start();
        string lost = $"partition 1 cannot elect a leader, because the data of members {holders[0].Number}, {holders[1].Number} is lost";
        cluster.Until(
            () => cluster.Members.All(m => MaintenanceSimulation.IsReady(m) && TroubleAt(m).Contains(lost, StringComparison.Ordinal)),
            "all members report the loss"
        );
        cluster.Until(() => cluster.Group!.Trouble.Contains(lost, StringComparison.Ordinal), "the catalog reports the loss");
        Assert.Equal(GroupProblems.NoLeader | GroupProblems.LostQuorum, HealthAt(holders[2]).Groups[0].Problems);
        Assert.All(cluster.Members, static m => Assert.Distinct(TroubleAt(m).Split("; ")));
        Assert.All(cluster.Members, static m => Assert.Equal(-1, HealthAt(m).MayFail));
        Assert.False(HealthAt(holders[2]).IsSafeToStop); // this member has the last copy
        cluster.Until(
            () =>
                cluster.LogLines.Exists(static line =>
                    line.Contains("disconnected: partition 1 is not serving at this member", StringComparison.Ordinal)
                ),
            "the log reports the loss"
        );

        cluster.Operator.Delete(cluster.Group!.Name);
        cluster.Until(
            () => cluster.Group is { State: GroupState.Leaving } group && group.Trouble.Contains("--force", StringComparison.Ordinal),
            "the deleted group reports how to free its name"
        );
    }

    [Fact]
    public void An_emptied_partition_is_counted_once_and_stays_a_warning_after_it_serves_again()
    {
        var cluster = Formed(3, "raft", GroupRow.Memory);
        foreach (var member in cluster.Members)
            member.Kill();
        foreach (var member in cluster.Members)
            member.Start();
        cluster.Until(
            () => cluster.Members.All(static m => m.Member.Groups!.All is [{ Number: > 1, Sessions.Serving: true }]),
            "the new partition serves"
        );
        cluster.Run(1_000_000);
        Assert.All(cluster.Members, static m =>
            Assert.Equal((1, "partition 1 was emptied, because too many members restarted"), (m.Member.Health.Emptied.Count, TroubleAt(m)))
        );

        var (witness, group) = (cluster.Members[0], cluster.Group!);
        var emptied = witness.Member.Health.Emptied;
        emptied.Observe(witness.Now with { Micros = witness.Now.Micros + EmptiedPartitions.WarningMicros }, [group]);
        Assert.Equal((1, ""), (emptied.Count, TroubleAt(witness)));
    }

    private static bool Holds(SimMember member) => member.Member.Groups!.All.Count > 0;

    private static ClusterHealth HealthAt(SimMember member) => ClusterHealth.Of(member.Member);

    private static string TroubleAt(SimMember member) => HealthAt(member).Groups is [var group] ? group.Trouble : "";
}
