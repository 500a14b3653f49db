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
    public void The_weakest_partition_decides_how_many_may_fail_and_who_is_safe_to_stop(string protocol, int replicas, int mayFail)
    {
        var world = Formed(5, protocol, GroupRow.Disk, replicas);
        Assert.All(world.Members, m => Assert.Equal((mayFail, mayFail > 0 || !Holds(m)), (HealthAt(m).MayFail, HealthAt(m).IsSafeToStop)));
    }

    [Theory, InlineData(1, "partition 1 has a single copy"), InlineData(2, "partition 1 has fewer than 3 replicas")]
    public void Too_few_copies_are_trouble_unless_they_were_asked_for(int replicas, string trouble)
    {
        var world = Formed(3, "raft", GroupRow.Disk, replicas);
        var byDefault = world.Group! with { Replicas = 0 };
        Assert.All(world.Members, m => Assert.Equal(("", trouble), (TroubleAt(m), GroupHealth.Of(m.Member, byDefault).Trouble)));
    }

    [Fact]
    public void With_one_holder_down_all_members_warn_and_the_other_holders_must_stay()
    {
        var world = Formed(5, "raft", GroupRow.Disk);
        var down = world.Members.First(Holds);
        down.Kill();
        var rest = world.Members.Where(static m => m.Alive).ToList();
        world.Until(() => rest.TrueForAll(m => TroubleAt(m) == $"member {down.Number} is missing from partition 1"), "all warn");
        Assert.All(rest, m => Assert.Equal((0, !Holds(m)), (HealthAt(m).MayFail, HealthAt(m).IsSafeToStop)));
    }

    [Fact]
    public void A_partition_whose_voters_lost_their_disks_is_named_at_all_members_and_in_the_catalogue()
    {
        var world = Formed(5, "raft", GroupRow.Disk);
        var holders = world.Members.Where(Holds).ToArray();
        foreach (var wiped in holders[..2])
            wiped.Kill();
        foreach (var wiped in holders[..2])
            wiped.Disk = new SimDisk((ulong)wiped.Number);
        foreach (var wiped in holders[..2])
            wiped.Start();
        string lost = $"partition 1 cannot elect a leader, because the data of members {holders[0].Number}, {holders[1].Number} is lost";
        world.Until(
            () => world.Members.All(m => MaintenanceWorld.IsReady(m) && TroubleAt(m).Contains(lost, StringComparison.Ordinal)),
            "all members name it"
        );
        world.Until(() => world.Group!.Trouble.Contains(lost, StringComparison.Ordinal), "the catalogue names it");
        Assert.All(world.Members, static m => Assert.Equal(-1, HealthAt(m).MayFail));
        Assert.False(HealthAt(holders[2]).IsSafeToStop); // it has the last copy
        world.Until(
            () =>
                world.Notes.Exists(static line =>
                    line.Contains("disconnected: partition 1 is not serving at this member", StringComparison.Ordinal)
                ),
            "the log names it"
        );

        world.Operator.Delete(world.Group!.Name);
        world.Until(
            () => world.Group is { State: GroupState.Leaving } group && group.Trouble.Contains("--force", StringComparison.Ordinal),
            "the deleted group says how to free its name"
        );
    }

    [Fact]
    public void An_emptied_partition_is_counted_once_and_stays_a_warning_after_it_serves_again()
    {
        var world = Formed(3, "raft", GroupRow.Memory);
        foreach (var member in world.Members)
            member.Kill();
        foreach (var member in world.Members)
            member.Start();
        world.Until(() => world.Members.All(static m => m.Member.Groups!.All is [{ Number: > 1, Sessions.Serving: true }]), "it serves");
        world.Run(1_000_000);
        Assert.All(world.Members, static m =>
            Assert.Equal((1, "partition 1 was emptied, because too many members restarted"), (m.Member.Health.Emptied.Count, TroubleAt(m)))
        );

        var (witness, group) = (world.Members[0], world.Group!);
        var emptied = witness.Member.Health.Emptied;
        emptied.Observe(witness.Now with { Micros = witness.Now.Micros + EmptiedPartitions.WarningMicros }, [group]);
        Assert.Equal((1, ""), (emptied.Count, TroubleAt(witness)));
    }

    private static bool Holds(SimMember member) => member.Member.Groups!.All.Count > 0;

    private static ClusterHealth HealthAt(SimMember member) => ClusterHealth.Of(member.Member);

    private static string TroubleAt(SimMember member) => HealthAt(member).Groups is [var group] ? group.Trouble : "";
}
