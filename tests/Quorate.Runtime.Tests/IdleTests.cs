using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>What members do while nobody asks them anything, and when somebody does (partitions.md §2).</summary>
public class IdleTests
{
    [Theory]
    [InlineData("raft")]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    public void An_idle_leader_beats_three_times_in_the_shortest_election_time_out_and_its_members_go_on_serving(string protocol)
    {
        var stage = Idle(protocol, Limits.ServeWithoutLeaderMicros);
        var (leader, follower) = (stage.Leader, stage.Residents.First(r => !r.Member.Sessions.Leading));
        ulong term = leader.Member.Status.Term;
        long before = follower.Member.Mesh.FramesReceived;

        stage.Network.Run(3000);

        Assert.InRange(follower.Member.Mesh.FramesReceived - before, 3 * 2 * 18, 3 * 2 * 26); // the core's beats, the sessions', and pings
        Assert.Equal(term, leader.Member.Status.Term);
        Assert.All(stage.Residents, r => Assert.True(r.Member.Sessions.Serving));
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    public void Where_sessions_are_so_short_that_a_proof_of_three_slow_heartbeats_is_too_old_an_idle_leader_beats_as_ever(string protocol)
    {
        var stage = Idle(protocol, serveMicros: 99_000); // of sessions of 200 ms

        for (int i = 0; i < 1000; i++)
        {
            stage.Network.Run(1);
            Assert.All(stage.Residents, r => Assert.True(r.Member.Sessions.Serving));
        }
    }

    [Fact]
    public void A_member_reports_and_then_acknowledges_so_its_proof_is_two_heartbeats_old_when_it_comes()
    {
        var stage = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var follower = stage.Residents.First(r => !r.Member.Sessions.Leading);

        for (int i = 0; i < 200; i++)
        {
            stage.Network.Run(1);
            long left = follower.Member.Status.MayServeUntilMicros - stage.Network.Micros;
            Assert.InRange(left, Limits.ServeWithoutLeaderMicros - 160_000, Limits.ServeWithoutLeaderMicros - 100_000);
        }
    }

    [Fact]
    public void A_leader_at_rest_takes_up_in_the_same_turn_what_a_member_forwards()
    {
        var stage = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var client = stage.Welcome(stage.Residents.First(r => !r.Member.Sessions.Leading));

        for (int i = 0; i < 60; i++) // at each point between two heartbeats
        {
            stage.Network.Run(50 + 1);
            int heard = client.Heard.Count;
            client.Write("w" + i);
            stage.Network.Run(6); // there, to the others, back, and to the first one: each takes a step
            Assert.Equal("applied w" + i, client.Heard[^1]);
            Assert.Equal(heard + 2, client.Heard.Count);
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
        var stage = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var client = stage.Welcome(stage.Leader);
        stage.Network.Run(500);
        long Frames() => stage.Residents.Sum(r => r.Member.Mesh.FramesReceived);
        long Syncs() => stage.Residents.Sum(r => r.Member.Store.Journal.BatchesWritten);
        var (frames, syncs) = (Frames(), Syncs());

        for (int turn = 0; turn < Turns; turn++)
        {
            for (int i = 0; i < writes; i++)
                client.Write("w" + turn);
            stage.Network.Run(MillisPerTurn);
            Assert.Equal("applied w" + turn, client.Heard[^1]);
        }

        Assert.InRange(Frames() - frames, 4 * Turns, (6 * Turns) + HeartbeatFrames);
        Assert.Equal(3 * Turns, Syncs() - syncs);
    }

    [Fact]
    public void What_a_client_asks_behind_the_turn_of_its_partition_wakes_the_member_at_once()
    {
        var stage = Idle("raft", Limits.ServeWithoutLeaderMicros);
        var leader = stage.Leader;
        var client = stage.Welcome(leader);
        stage.Network.Until(() => leader.Wake > stage.Network.Micros + 10_000);

        leader.Asks = () => client.Write("late");
        stage.Network.Run(1);

        Assert.InRange(leader.Wake, 0, stage.Network.Micros);
    }

    /// <summary>Everybody serves, and nothing has happened for a while.</summary>
    private static MemberStage Idle(string protocol, long serveMicros)
    {
        var options = new AgreementOptions { MaxEntryBytes = Resident.EntryBytes, ServeWithoutLeaderMicros = serveMicros };
        var stage = new MemberStage(3) { Protocol = GroupProtocol.Find(protocol, options)!, ServeMicros = serveMicros };
        stage.StartAll(1, 2, 3);
        stage.Network.Until(() => stage.HasLeader && stage.Residents.TrueForAll(r => r.Member.Sessions.Serving));
        stage.Network.Run(500);
        return stage;
    }
}
