using Quorate.Runtime.Fencing;
using Quorate.Simulation.Tests.Health;

namespace Quorate.Simulation.Tests.Fencing;

/// <summary>Tests the reads with which a member answers another member's lookup of a lock (primitives.md §4).</summary>
public class PartitionReadsTests
{
    [Fact]
    public void A_follower_reads_only_after_its_leader_has_answered()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        var follower = cluster.Members.First(member => member != cluster.Leader);
        cluster.Leader.PausedUntil = cluster.Schedule.NowMicros + 20_000;
        bool hasRead = false;

        Assert.True(new PartitionReads().TryBegin(follower.Member.Now, follower.Member.FindPartition(0), _ => hasRead = true));
        follower.WakeAfter(1);

        cluster.Run(15_000);
        Assert.False(hasRead);
        cluster.Until(() => hasRead, "the follower has read");
    }
}
