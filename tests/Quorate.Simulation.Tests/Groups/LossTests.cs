using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Partitions that lie in memory, and members that are gone for good (partitions.md §4.6).</summary>
public class LossTests
{
    /// <summary>1 Two members hold a partition. 2 One dies for good, and the other restarts. 3 An operator removes the dead one.</summary>
    [Theory, InlineData("raft"), InlineData("primary-backup")]
    public void A_partition_in_memory_begins_again_when_who_may_have_it_is_removed(string protocol)
    {
        var world = new NeighborWorld(3);
        world.Form(1, protocol, replicas: 2, storage: GroupRow.Memory);
        var former = world.Group!.Partitions[0];
        var holders = former.Present.Members.Select(m => world.Members[m.Id.Value - 1]).ToArray();
        var (gone, restarts) = (holders[0], holders[1]);
        gone.Kill();
        restarts.Kill();
        restarts.Start();
        world.Until(() => world.Group!.Trouble.Contains($"member {gone.Number}", StringComparison.Ordinal), "who may have it is named");
        Assert.Equal(former.Number, world.Group!.Partitions[0].Number);
        world.Remove(gone);
        world.Until(() => world.Group is { Partitions: [{ State: GroupState.Listed } next] } && next.Number > former.Number, "it is there");
        world.Until(
            () => world.Members.Count(static m => m.Alive && m.Member.Groups!.All is [{ Sessions.Serving: true }]) == 2,
            "it serves"
        );
    }

    /// <summary>
    /// 1 A member restarts and becomes a learner. 2 The other follower dies. 3 The leader proposes to restore the learner's vote, which the
    /// two previous voters cannot decide anymore. 4 The dead member returns empty.
    /// </summary>
    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab")]
    public void A_partition_in_memory_serves_again_when_it_loses_a_voter_during_a_promotion(string protocol)
    {
        int undecided = 0;
        for (long delay = 0; delay <= 300_000; delay += 30_000)
        {
            var world = new NeighborWorld(3);
            world.Form(1, protocol, replicas: 3, storage: GroupRow.Memory);
            int number = world.Group!.Partitions[0].Number;
            var followers = world.Members.Where(m => m != world.LeaderOf(number)).ToArray();
            followers[0].Kill();
            followers[0].Start();
            world.Until(() => followers[0].Member.Groups?.Find(number) is { Sessions.Serving: true }, "the learner has caught up");
            world.Run(delay);
            followers[1].Kill();
            world.Run(2_000_000);
            if (world.Notes.Exists(static note => note.Contains("configuration change did not complete", StringComparison.Ordinal)))
                undecided++;
            followers[1].Start();
            world.Until(() => world.Members.All(static m => m.Member.Groups?.All is [{ Sessions.Serving: true }]), "a partition serves");
        }
        Assert.Equal(protocol != "raft", undecided > 0); // with Raft, the promoted member's vote already counts
    }
}
