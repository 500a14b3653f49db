using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>
/// Tests the guarantees of zab.md §3.0 for each election and transport: progress, agreement, the most recent history wins, and a late
/// member disturbs no other.
/// </summary>
public class ElectionTests
{
    private const int Seeds = 150;

    public static TheoryData<object, bool> Cases
    {
        get
        {
            var data = new TheoryData<object, bool>();
            foreach (var kind in Enum.GetValues<ElectionKind>())
            {
                data.Add(kind, false);
                data.Add(kind, true);
            }
            return data;
        }
    }

    private static ElectionPlan PlanFor(ElectionKind kind, bool lossy, ulong seed) =>
        new()
        {
            Kind = kind,
            Transport = lossy ? Transport.Lossy : Transport.LatestWins,
            Members = seed % 3 == 0 ? 5 : 3,
        };

    [Theory, MemberData(nameof(Cases))]
    public void Connected_voters_agree_on_one_leader(object kind, bool lossy)
    {
        for (ulong seed = 0; seed < Seeds; seed++)
        {
            var plan = PlanFor((ElectionKind)kind, lossy, seed);
            var simulation = new ElectionSimulation(
                seed,
                plan with
                {
                    Absent = seed % 2 == 0 ? plan.Members / 2 : 0,
                    FaultMicros = seed % 4 < 2 ? 300_000 : 0,
                }
            );
            simulation.Run(seed % 4 < 2 ? 400_000 : 0);
            Assert.True(simulation.RunToAgreement(2_000_000) >= 0, $"seed {seed}: no leader was elected");
            var leader = simulation.Agreed;
            simulation.Run(simulation.Now + 500_000);
            Assert.True(simulation.Agreed == leader, $"seed {seed}: the leader changed, and nothing failed");
        }
    }

    /// <summary>When all members start together, the most recent history wins, and the highest ID breaks ties.</summary>
    [Theory, MemberData(nameof(Cases))]
    public void The_most_recent_history_wins(object kind, bool lossy)
    {
        int worseWinners = 0;
        for (ulong seed = 0; seed < Seeds; seed++)
        {
            var simulation = new ElectionSimulation(
                seed,
                PlanFor((ElectionKind)kind, lossy, seed) with
                {
                    Spread = 0,
                    Options = new ElectionOptions { WaitMicros = 20_000 },
                }
            );
            Assert.True(simulation.RunToAgreement(2_000_000) >= 0, $"seed {seed}: no leader was elected");
            var best = simulation.Members.MaxBy(m => (m.End.Epoch, m.End.Index, m.Id))!;
            if (simulation.Agreed != best)
                worseWinners++;
        }
        Assert.True(worseWinners <= (lossy ? Seeds / 10 : 0), $"{worseWinners} of {Seeds} elections had a worse winner"); // with message loss, the best vote may arrive too late
    }

    [Theory, MemberData(nameof(Cases))]
    public void A_late_member_joins_without_disturbing_the_others(object kind, bool lossy)
    {
        for (ulong seed = 0; seed < Seeds; seed++)
        {
            var simulation = new ElectionSimulation(seed, PlanFor((ElectionKind)kind, lossy, seed) with { Absent = 1 });
            Assert.True(simulation.RunToAgreement(2_000_000) >= 0, $"seed {seed}: no leader was elected");
            var leader = simulation.Agreed!;
            int[] elections = [.. simulation.Members.Select(m => m.Elections)];
            var late = simulation.Members[^1];
            late.End = new LogEnd(9, 9); // even with the most recent history
            simulation.Start(late);
            Assert.True(
                simulation.RunToAgreement(2_000_000) >= 0 && simulation.Agreed == leader,
                $"seed {seed}: the late member did not join"
            );
            Assert.Equal(elections[..^1], simulation.Members.SkipLast(1).Select(m => m.Elections));
        }
    }

    /// <summary>
    /// zab.md §1.12, 1 and 2: five empty members that start one by one elect the third. A member with a transaction from an earlier run
    /// wins over higher IDs.
    /// </summary>
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public void Five_members_that_start_one_by_one_elect_the_expected_leader(bool firstHasHistory, int expected)
    {
        var simulation = new ElectionSimulation(1, new ElectionPlan { Members = 5, Absent = 5 });
        foreach (var m in simulation.Members)
            m.End = default;
        if (firstHasHistory)
            simulation.Members[0].End = new LogEnd(1, 2);
        foreach (var m in simulation.Members)
        {
            simulation.Start(m);
            simulation.Run(simulation.Now + 100_000);
        }
        Assert.Equal(expected, simulation.Agreed!.Id.Value);
    }

    /// <summary>zab.md §3.4: a vote is ignored unless it carries the challenge that the receiver issued to its claimed sender.</summary>
    [Fact]
    public void A_vote_without_a_valid_challenge_is_ignored()
    {
        var election = new AuthFastLeaderElection(new ElectionOptions { WaitMicros = 0 }, 7);
        var voters = new ClusterConfiguration(
            Enumerable.Range(1, 3).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, ""))
        );
        var outbox = new Outbox();
        election.StartLooking(0, new Vote(new ReplicaId(1), default), new Electorate(new ReplicaId(1), 1, voters), outbox);
        var forged = new VoterState(ElectionState.Looking, new Vote(new ReplicaId(2), new LogEnd(8, 8)), 1, 0);
        Assert.Equal(Vote.None, election.Receive(0, new Sender(new ReplicaId(2), 2), new ChallengedVote(5, 12345, forged), outbox));
        Assert.Equal(new ReplicaId(1), election.CurrentVote.Leader);
    }

    private static (FastLeaderElection Election, Outbox Outbox) StartedElection(int members)
    {
        var voters = new ClusterConfiguration(
            Enumerable.Range(1, members).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, ""))
        );
        var election = new FastLeaderElection(new ElectionOptions { WaitMicros = 0 });
        var outbox = new Outbox();
        election.StartLooking(0, new Vote(new ReplicaId(1), default), new Electorate(new ReplicaId(1), 1, voters), outbox);
        return (election, outbox);
    }

    /// <summary>ZOOKEEPER-975: a non-voter, or a voter's ID with another directory, gets a response but affects no vote.</summary>
    [Fact]
    public void The_vote_of_an_unknown_directory_is_not_counted()
    {
        var (election, outbox) = StartedElection(3);
        outbox.Clear();
        var state = new VoterState(ElectionState.Looking, new Vote(new ReplicaId(3), new LogEnd(9, 9)), 1, 0);
        election.Receive(0, new Sender(new ReplicaId(2), 99), new Notification(state with { Round = 2 }), outbox);
        Assert.Equal(0, outbox.Actions.Length); // two members that are unknown to each other must not exchange responses endlessly
        election.Receive(0, new Sender(new ReplicaId(2), 99), new Notification(state with { Round = 0 }), outbox);
        Assert.Equal(new ReplicaId(1), election.CurrentVote.Leader);
        Assert.Equal(new ReplicaId(2), Assert.Single(outbox.Actions.ToArray()).To);
        Assert.Equal(new ReplicaId(3), election.Receive(0, new Sender(new ReplicaId(2), 2), new Notification(state), outbox).Leader); // a quorum, including the member's own vote
    }

    /// <summary>
    /// zab.md §3.1, checkLeader: a quorum may still follow a crashed leader, so an electing member waits for that leader's confirmation.
    /// </summary>
    [Fact]
    public void A_leader_is_accepted_only_after_it_confirms_that_it_leads()
    {
        var (election, outbox) = StartedElection(5);
        var follows = new VoterState(ElectionState.Following, new Vote(new ReplicaId(5), default), 7, 3);
        for (byte i = 2; i <= 4; i++)
            Assert.Equal(Vote.None, election.Receive(0, new Sender(new ReplicaId(i), i), new Notification(follows), outbox));
        Assert.Equal(
            new ReplicaId(5),
            election
                .Receive(0, new Sender(new ReplicaId(5), 5), new Notification(follows with { State = ElectionState.Leading }), outbox)
                .Leader
        );
    }

    /// <summary>
    /// ZOOKEEPER-1732, 1805: the members of an ensemble joined in different rounds and report different votes. A late member requires
    /// agreement only on the leader and the epoch.
    /// </summary>
    [Fact]
    public void Members_need_not_have_voted_alike()
    {
        var (election, outbox) = StartedElection(5);
        var leader = new ReplicaId(5);
        Assert.Equal(
            Vote.None,
            election.Receive(
                0,
                new Sender(new ReplicaId(2), 2),
                new Notification(new VoterState(ElectionState.Following, new Vote(leader, new LogEnd(2, 5)), 3, 4)),
                outbox
            )
        );
        Assert.Equal(
            Vote.None,
            election.Receive(
                0,
                new Sender(new ReplicaId(3), 3),
                new Notification(new VoterState(ElectionState.Following, new Vote(leader, default), 6, 4)),
                outbox
            )
        );
        Assert.Equal(
            leader,
            election
                .Receive(
                    0,
                    new Sender(leader, 5),
                    new Notification(new VoterState(ElectionState.Leading, new Vote(leader, new LogEnd(3, 9)), 8, 4)),
                    outbox
                )
                .Leader
        );
    }

    /// <summary>ZOOKEEPER-569: the best candidate crashes at any moment of the election.</summary>
    [Theory]
    [InlineData(ElectionKind.Fast)]
    [InlineData(ElectionKind.Leader)]
    [InlineData(ElectionKind.Auth)]
    public void A_crashed_candidate_is_forgotten(object kind)
    {
        for (long at = 0; at < 30_000; at += 250)
        {
            var simulation = new ElectionSimulation((ulong)at, new ElectionPlan { Kind = (ElectionKind)kind });
            simulation.Members[2].End = new LogEnd(9, 9);
            simulation.Run(at);
            simulation.Stop(simulation.Members[2]);
            Assert.True(simulation.RunToAgreement(2_000_000) >= 0, $"the candidate crashed at {at}: no leader was elected");
        }
    }
}
