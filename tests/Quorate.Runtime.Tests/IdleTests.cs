using Quorate.Runtime.Tests.Support;
using Quorate.Transport;

namespace Quorate.Runtime.Tests;

/// <summary>Tests the traffic and the latency of members that are idle or lightly loaded (partitions.md §2).</summary>
public class IdleTests
{
    [Theory]
    [InlineData("raft")]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    public void An_idle_leader_sends_three_heartbeats_per_election_timeout_and_all_members_keep_serving(string protocol)
    {
        var cluster = Idle(protocol, Limits.ServeWithoutLeaderMicros);
        var (leader, follower) = (cluster.Leader, cluster.Nodes.First(r => !r.Member.Sessions.Leading));
        ulong term = leader.Member.Status.Term;
        long before = follower.Member.Mesh.FramesReceived;

        cluster.Network.Run(3000);

        // The frames are heartbeats of the core and of the sessions, and pings.
        Assert.InRange(follower.Member.Mesh.FramesReceived - before, 3 * 2 * 18, 3 * 2 * 26);
        Assert.Equal(term, leader.Member.Status.Term);
        Assert.All(cluster.Nodes, r => Assert.True(r.Member.Sessions.Serving));
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    public void With_very_short_sessions_an_idle_leader_does_not_slow_its_heartbeats(string protocol)
    {
        var cluster = Idle(protocol, serveMicros: 99_000); // for sessions of 200 ms

        for (int i = 0; i < 1000; i++)
        {
            cluster.Network.Run(1);
            Assert.All(cluster.Nodes, r => Assert.True(r.Member.Sessions.Serving));
        }
    }

    [Fact]
    public void The_proof_of_a_member_is_two_heartbeats_old_when_it_arrives()
    {
        var cluster = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var follower = cluster.Nodes.First(r => !r.Member.Sessions.Leading);

        for (int i = 0; i < 200; i++)
        {
            cluster.Network.Run(1);
            long left = follower.Member.Status.MayServeUntilMicros - cluster.Network.Micros;
            Assert.InRange(left, Limits.ServeWithoutLeaderMicros - 160_000, Limits.ServeWithoutLeaderMicros - 100_000);
        }
    }

    [Fact]
    public void An_idle_leader_proposes_a_forwarded_write_in_the_same_turn()
    {
        var cluster = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var client = cluster.OpenSession(cluster.Nodes.First(r => !r.Member.Sessions.Leading));

        for (int i = 0; i < 60; i++) // at each point between two heartbeats
        {
            cluster.Network.Run(50 + 1);
            int received = client.Received.Count;
            client.Write("w" + i);
            cluster.Network.Run(6); // one step each: to the leader, to the followers, back, and to the client's member
            Assert.Equal("applied w" + i, client.Received[^1]);
            Assert.Equal(received + 2, client.Received.Count);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    public void The_writes_of_one_turn_cost_six_frames_and_one_sync_per_member(int writes)
    {
        const int Turns = 100,
            MillisPerTurn = 6,
            HeartbeatFrames = 2 * 4 * ((Turns * MillisPerTurn / 25) + 2);
        var cluster = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var client = cluster.OpenSession(cluster.Leader);
        cluster.Network.Run(500);
        long Frames() => cluster.Nodes.Sum(r => r.Member.Mesh.FramesReceived);
        long Syncs() => cluster.Nodes.Sum(r => r.Member.Store.Journal.BatchesWritten);
        var (frames, syncs) = (Frames(), Syncs());

        for (int turn = 0; turn < Turns; turn++)
        {
            for (int i = 0; i < writes; i++)
                client.Write("w" + turn);
            cluster.Network.Run(MillisPerTurn);
            Assert.Equal("applied w" + turn, client.Received[^1]);
        }

        // Each half of the smallest window costs a ping and a pong (links.md §2). That is less than one frame per turn.
        int bytesPerFollower = Turns * (256 + (48 * writes));
        int probeFrames = 2 * 2 * bytesPerFollower / (LinkLimits.MinWindowBytes / 2);
        Assert.InRange(Frames() - frames, 4 * Turns, (6 * Turns) + HeartbeatFrames + probeFrames);
        Assert.Equal(3 * Turns, Syncs() - syncs);
    }

    [Fact]
    public void A_write_after_the_turn_of_its_partition_wakes_the_member_immediately()
    {
        var cluster = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var leader = cluster.Leader;
        var client = cluster.OpenSession(leader);
        cluster.Network.Until(() => leader.Wake > cluster.Network.Micros + 10_000);

        leader.OnNextPoll = () => client.Write("late");
        cluster.Network.Run(1);

        Assert.InRange(leader.Wake, 0, cluster.Network.Micros);
    }

    /// <summary>Starts a cluster in which all members serve and nothing has happened for a while.</summary>
    private static MemberCluster Idle(string protocol, long serveMicros)
    {
        var options = new AgreementOptions { MaxEntryBytes = MemberNode.EntryBytes, ServeWithoutLeaderMicros = serveMicros };
        var cluster = new MemberCluster(3) { Protocol = GroupProtocol.Find(protocol, options)!, ServeMicros = serveMicros };
        cluster.StartAll(1, 2, 3);
        cluster.RunUntilServing();
        cluster.Network.Run(500);
        return cluster;
    }
}
