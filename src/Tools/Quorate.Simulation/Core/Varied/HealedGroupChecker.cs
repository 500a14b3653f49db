using Quorate.Protocols.Quorums;

namespace Quorate.Simulation.Core;

/// <summary>Checks that a group is stable after healing, and decides whether its damage permits any progress.</summary>
internal sealed class HealedGroupChecker(CoreWorld world)
{
    /// <summary>
    /// Whether every configuration that may be in effect has both quorums among the intact members. A lost directory never votes again, and
    /// damaged entries may be the ones that the other members lack.
    /// </summary>
    public bool HasIntactQuorums =>
        world.Nodes.Where(node => node.Alive).SelectMany(world.Protocol.ConfigurationsOf).All(c => c.VoterCount == 0 || HasQuorums(c));

    /// <summary>Runs more requests, and checks that the leader stays, everything is decided and every reachable member may serve.</summary>
    public void Check(Action runRequests)
    {
        var leader = Leader();
        ulong term = leader.Status.Term;
        runRequests();
        Invariant.That(
            !world.Protocol.KeepsLeader || (Leader() == leader && leader.Status.Term == term),
            "StableLeader",
            $"{leader.Self} lost term {term} although nothing failed"
        );
        leader = Leader();
        Invariant.That(leader.Status.Commit == leader.Log.Map.Last, "Progress", $"{leader.Self} has undecided entries");
        foreach (var member in leader.Core.Configuration.Members)
            if (world.NodeAt(member.Id.Value) is { Alive: true } node && node.Directory == member.Directory && world.Reaches(leader, node))
                CheckMember(leader, node, member.Voter);
    }

    private CoreNode Leader() => world.Leader() ?? throw new BreachException("Progress", "the healed group has no leader");

    private void CheckMember(CoreNode leader, CoreNode node, bool votes)
    {
        Invariant.That(node.Applied == leader.Applied, "Progress", $"{node.Self} applied {node.Applied} of {leader.Applied} entries");
        if (leader.Core.Configuration.VoterCount > 1 && (votes || world.Protocol.LearnersServe))
            Invariant.That(node.Status.MayServeUntilMicros > node.Now.Micros, "Progress", $"{node.Self} has no permission to serve");
    }

    // If only the links of a hub work, the intact members may be unable to reach each other.
    private bool HasQuorums(ClusterConfiguration configuration) =>
        world.Nodes.Any(leader =>
            leader.IsUnmarked
            && QuorumSystem.Reached(configuration, QuorumPhase.Election, new Intact(world, leader)) >= 1
            && QuorumSystem.Reached(configuration, QuorumPhase.Write, new Intact(world, leader)) >= 1
        );

    private readonly struct Intact(CoreWorld world, CoreNode leader) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            world.NodeAt(voter.Id.Value) is { IsUnmarked: true } node && node.Directory == voter.Directory && world.Reaches(leader, node)
                ? 1
                : 0;
    }
}
