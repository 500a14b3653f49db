using Quorate.Simulation.Groups;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests what a member gives up when its disk falls behind the others (sessions.md §6.2). All times are simulated.</summary>
[Trait("Tier", "Slow")]
public class StalledDiskTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void A_member_whose_disk_stalls_stops_leading_and_serving_and_then_returns()
    {
        var cluster = Form();
        var stalled = cluster.Members.Single(static member => member.Member.Status.Role == Role.Leader);
        cluster.NewWriter(0);

        stalled.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + (9 * Second));
        cluster.Run(7 * Second);

        Assert.NotEqual(Role.Leader, stalled.Member.Status.Role);
        Assert.All(stalled.Member.Groups!.All, static p => Assert.Equal((false, false), (p.Sessions.Leading, p.Sessions.Serving)));
        cluster.Until(() => stalled.Member.Groups!.All.All(static p => p.Sessions.Serving), "the member serves again");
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

    private static ulong[] Terms(GroupCluster cluster) => [.. cluster.Members[0].Member.Groups!.All.Select(static p => p.Status.Term)];

    private static GroupCluster Form()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(3);
        cluster.Run(5 * Second); // the leaders move to their preferred members
        return cluster;
    }
}
