using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Links;

/// <summary>Tests elections that need disks whose syncs take about as long as the election timeout, or longer.</summary>
[Trait("Tier", "Slow")]
public class SlowElectionTests
{
    /// <summary>The simulated time for an election, a new session and a write, in syncs.</summary>
    private const int MaxSyncs = 40;

    [Theory]
    [InlineData("raft", 3, 200), InlineData("raft", 3, 1_500), InlineData("raft", 5, 700)]
    [InlineData("multi-paxos", 3, 200), InlineData("multi-paxos", 3, 1_500), InlineData("multi-paxos", 5, 700)]
    [InlineData("zab", 3, 200), InlineData("zab", 3, 1_500), InlineData("zab", 5, 700)]
    [InlineData(GroupRow.PrimaryBackup, 3, 700), InlineData("totem", 3, 700), InlineData("pbft", 4, 700)]
    public void The_survivors_replace_their_leader(string protocol, int members, int syncMillis)
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 10); seed++)
        {
            foreach (int slowDisks in new[] { (members - 1) / 2, members - 1 })
            {
                var cluster = Form(protocol, members, seed);
                long began = cluster.Now;

                var survivor = KillLeader(cluster, slowDisks, syncMillis);
                cluster.Await(cluster.Put(cluster.Connect(survivor), 0, 10));

                Assert.InRange((cluster.Now - began) / 1000, syncMillis, MaxSyncs * syncMillis);
            }
        }
    }

    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab")]
    public void A_leader_is_elected_with_the_longest_supported_syncs_and_the_next_election_is_fast_again(string protocol)
    {
        var cluster = Form(protocol, 5, seed: 1);
        var healthy = cluster.Leader.Disk.JournalMicros;
        KillLeader(cluster, slowDisks: 4, syncMillis: 3_000);
        cluster.Until(HasLeader);
        foreach (var member in cluster.Members)
            member.Disk.JournalMicros = healthy;
        cluster.Schedule.RunFor(5 * LinkCluster.Second);

        cluster.Leader.LosePower();

        cluster.Until(HasLeader, LinkCluster.Second);

        bool HasLeader() => cluster.Leader is { Alive: true, Member.Sessions.Leading: true };
    }

    private static LinkCluster Form(string protocol, int members, ulong seed) =>
        new(protocol, entryBytes: 56 * 1024, seed: seed, serveMicros: Limits.ServeWithoutLeaderMicros, members: members);

    /// <summary>Slows the disks of some other members, kills the leader, and returns a survivor.</summary>
    private static SimMember KillLeader(LinkCluster cluster, int slowDisks, int syncMillis)
    {
        var leader = cluster.Leader;
        var survivors = cluster.Members.FindAll(member => member != leader);
        foreach (var member in survivors.Take(slowDisks))
            member.Disk.JournalMicros = (syncMillis * 900L, syncMillis * 1000L);
        leader.Kill();
        return survivors[^1];
    }
}
