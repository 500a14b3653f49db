using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Scenarios;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests what a member gives up when its disk falls behind the others (sessions.md §6.2). All times are simulated.</summary>
[Trait("Tier", "Slow")]
public class StalledDiskTests
{
    private const long Second = 1_000_000;

    [Theory, InlineData("raft"), FullData("multi-paxos"), FullData("zab")]
    public void A_member_whose_disk_stalls_stops_leading_and_serving_and_then_returns(string protocol)
    {
        var cluster = Form(protocol);
        var stalled = cluster.Members.Single(static member => member.Member.Status.Role == Role.Leader);
        cluster.NewWriter(0);

        stalled.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + (9 * Second));
        cluster.Run(7 * Second);

        Assert.NotEqual(Role.Leader, stalled.Member.Status.Role);
        Assert.All(stalled.Member.Groups!.All, static p => Assert.Equal((false, false), (p.Sessions.Leading, p.Sessions.Serving)));
        cluster.Until(() => stalled.Member.Groups!.All.All(static p => p.Sessions.Serving), "the member serves again");
        cluster.AwaitWrites(20);
    }

    [Theory, InlineData("raft", true), FullData("raft", false), FullData("multi-paxos", true), FullData("zab", true)]
    public void A_member_whose_disk_stalls_counts_as_a_copy_of_no_partition(string protocol, bool writesToRoot)
    {
        var cluster = Form(protocol);
        var healthy = cluster.Members.Single(static member => member.Member.Status.Role == Role.Leader);
        var stalled = cluster.Members.First(member => member != healthy);
        cluster.CreateGroup("idle");
        if (writesToRoot)
            cluster.NewWriter(0, healthy);
        cluster.Until(() => ClusterHealth.Of(healthy.Member).IsSafeToStop, "all replicas are current");

        stalled.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + (4 * Second));
        cluster.Run(3 * Second);

        var health = ClusterHealth.Of(healthy.Member);
        Assert.StartsWith("the other voters are not a quorum", health.UnsafeToStopReason, StringComparison.Ordinal);
        Assert.All(health.Groups, static group => Assert.InRange(group.MayFail, -1, 0));
        cluster.Until(() => ClusterHealth.Of(healthy.Member) is { IsSafeToStop: true, MayFail: 1 }, "the member counts again");
    }

    [Theory, InlineData(Limits.MaxDiskLagMicros - 1, true), InlineData(Limits.MaxDiskLagMicros, false)]
    public void A_member_is_not_safe_to_stop_while_the_others_report_stalled_syncs(long syncMicros, bool isSafe)
    {
        var cluster = Form();
        var healthy = cluster.Members[0].Member;
        const string reason = "the other voters are not a quorum: the disk of member 2 is stalled; the disk of member 3 is stalled";

        Assert.Equal(isSafe ? "" : reason, ReasonAfterReports(syncMicros));
        var health = ClusterHealth.Of(healthy);
        Assert.All([health.MayFail, health.Groups[0].MayFail], mayFail => Assert.Equal(isSafe ? 1 : -1, mayFail));
        Assert.Equal("", ReasonAfterReports(0));

        string ReasonAfterReports(long micros)
        {
            foreach (var other in cluster.Members.Skip(1))
                ReportSyncs(other, micros);
            cluster.Run(Second / 10);
            return ClusterHealth.Of(healthy).UnsafeToStopReason;
        }
    }

    [Fact]
    public void A_preferred_leader_gets_its_partition_back_only_when_its_disk_is_no_longer_slow()
    {
        var cluster = Form();
        int partition = cluster.Clients[0].Partition;
        var preferred = cluster.LeaderOf(partition);
        ReportSyncs(preferred, Second);
        preferred.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + (3 * Second));

        cluster.Run(7 * Second);

        Assert.NotEqual(preferred.Number, cluster.LeaderOf(partition).Number);
        ReportSyncs(preferred, 0);
        cluster.Run(3 * Second);
        Assert.Equal(preferred.Number, cluster.LeaderOf(partition).Number);
    }

    [Fact]
    public void A_member_that_leads_a_partition_can_be_removed_while_all_disks_are_slow()
    {
        var cluster = Form();
        var leaving = cluster.Members.First(static member => !member.Member.Sessions.Leading);
        Assert.Contains(leaving.Member.Groups!.All, static p => p.Sessions.Leading);
        cluster.Add();
        foreach (var member in cluster.Members)
            ReportSyncs(member, Second);

        cluster.Remove(leaving);

        cluster.AwaitWrites(20);
    }

    [Theory, InlineData(1, Limits.MaxDiskLagMicros - 50_000), InlineData(3, 5 * Second)]
    public void A_short_stall_or_one_of_all_disks_changes_no_leader(int disks, long micros)
    {
        var cluster = Form();
        var leader = cluster.LeaderOf(cluster.Clients[0].Partition);
        var terms = Terms(cluster);

        foreach (var member in cluster.Members.OrderBy(member => member != leader).Take(disks))
            member.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + micros);
        cluster.Run(micros + Second);

        Assert.Equal(terms, Terms(cluster));
    }

    /// <summary>With this seed, the members of PBFT take turns as the primary, so the stalled one is asked to lead several times.</summary>
    [Theory, InlineData("totem", 3), InlineData("pbft", 4)]
    public void Writes_continue_while_a_disk_stalls_in_a_protocol_that_cannot_hand_over(string protocol, int members)
    {
        var (transcript, failure) = Scenario.Run(
            $"cluster {members} protocol={protocol} seed=1\nclient Y n2\nY create /a v0\ndisk n1 stall 15s\n"
                + "repeat 600 Y set /a *12KiB\nrun 15s\nsettle\nexpect digests equal\n"
        );

        Assert.Null(failure);
        Assert.DoesNotContain("Y lost its connection", transcript, StringComparison.Ordinal);
    }

    private static void ReportSyncs(SimMember member, long micros) =>
        member.Member.Measured(new(-1, -1, 0, "") { SlowSyncMicros = micros });

    private static ulong[] Terms(GroupCluster cluster) => [.. cluster.Members[0].Member.Groups!.All.Select(static p => p.Status.Term)];

    private static GroupCluster Form(string protocol = "raft")
    {
        var cluster = new GroupCluster(3) { Protocol = protocol };
        cluster.Form(3, protocol);
        cluster.Run(5 * Second); // the leaders move to their preferred members
        return cluster;
    }
}
