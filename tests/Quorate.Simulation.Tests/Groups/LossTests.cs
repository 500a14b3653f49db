using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests in-memory partitions and members that are permanently lost (partitions.md §4.6).</summary>
public class LossTests
{
    /// <summary>
    /// 1. Two members hold a partition. 2. One is lost permanently, and the other restarts. 3. An operator removes the lost one.
    /// </summary>
    [Theory, InlineData("raft"), InlineData("primary-backup"), Trait("Tier", "Slow")]
    public void An_in_memory_partition_restarts_when_the_last_member_that_may_have_its_data_is_removed(string protocol)
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1, protocol, replicas: 2, storage: GroupRow.Memory);
        var former = cluster.Group!.Partitions[0];
        var holders = former.Present.Members.Select(m => cluster.Members[m.Id.Value - 1]).ToArray();
        var (gone, restarts) = (holders[0], holders[1]);
        gone.Kill();
        restarts.Kill();
        restarts.Start();
        cluster.Until(
            () => cluster.Group!.Trouble.Contains($"member {gone.Number}", StringComparison.Ordinal),
            "the group reports the missing member"
        );
        Assert.Equal(former.Number, cluster.Group!.Partitions[0].Number);
        cluster.Remove(gone);
        cluster.Until(
            () => cluster.Group is { Partitions: [{ State: GroupState.Listed } next] } && next.Number > former.Number,
            "a new partition is listed"
        );
        cluster.Until(
            () => cluster.Members.Count(static m => m.Alive && m.Member.Groups!.All is [{ Sessions.Serving: true }]) == 2,
            "the new partition serves"
        );
    }

    /// <summary>
    /// 1. A member restarts and becomes a learner. 2. The other follower dies. 3. The leader proposes to restore the learner's vote, which
    /// the two previous voters can no longer decide. 4. The dead member returns empty.
    /// </summary>
    [Theory, InlineData("raft"), FullData("multi-paxos"), FullData("zab")]
    [Trait("Tier", "Slow")]
    public void A_partition_in_memory_serves_again_when_it_loses_a_voter_during_a_promotion(string protocol)
    {
        int undecided = 0;
        for (long delay = 0; delay <= 300_000; delay += 30_000)
        {
            var cluster = new GroupCluster(3);
            cluster.Form(1, protocol, replicas: 3, storage: GroupRow.Memory);
            int number = cluster.Group!.Partitions[0].Number;
            var followers = cluster.Members.Where(m => m != cluster.LeaderOf(number)).ToArray();
            followers[0].Kill();
            followers[0].Start();
            cluster.Until(() => followers[0].Member.Groups?.Find(number) is { Sessions.Serving: true }, "the learner has caught up");
            cluster.Run(delay);
            followers[1].Kill();
            cluster.Run(2_000_000);
            if (cluster.LogLines.Exists(static note => note.Contains("configuration change did not complete", StringComparison.Ordinal)))
                undecided++;
            followers[1].Start();
            cluster.Until(
                () => cluster.Members.All(static m => m.Member.Groups?.All is [{ Sessions.Serving: true }]),
                "a partition serves"
            );
        }
        Assert.Equal(protocol != "raft", undecided > 0); // with Raft, the promoted member's vote already counts
    }
}
