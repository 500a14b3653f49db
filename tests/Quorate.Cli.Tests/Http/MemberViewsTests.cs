using Quorate.Http;
using Quorate.Simulation;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Scale;

namespace Quorate.Cli.Tests.Http;

/// <summary>Tests the list of members in the status of a simulated cluster.</summary>
public class MemberViewsTests
{
    [Fact]
    public void A_member_whose_disk_is_behind_lags_in_every_status_until_it_has_caught_up()
    {
        var cluster = new ScaleCluster(seed: 1, members: 3, partitions: 1, new Trace(null));
        cluster.Start();
        var stalled = cluster.Members.First(member => member != cluster.Leader);
        stalled.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + 4_000_000);
        new GroupOperator(cluster.Fabric, [cluster.Leader!.ClientAddress], cluster.NewClock()).Create("orders", "raft", 1);

        AssertLaggingAfter(3_000_000, [stalled.Number]);
        AssertLaggingAfter(6_000_000, []);

        void AssertLaggingAfter(long micros, int[] expected)
        {
            cluster.Schedule.RunFor(micros);
            foreach (var member in cluster.Members)
                Assert.Equal(expected, MemberViews.Of(member.Member, "").Where(static m => m.Lags == true).Select(static m => m.Id));
        }
    }
}
