using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>The promises of zab.md §3.0: progress, the best history, agreement, and no disturbance by a latecomer; for each election on each carrier.</summary>
public class ElectionTests
{
    private const int Seeds = 150;

    public static TheoryData<object, bool> Worlds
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

    private static ElectionShape Shape(ElectionKind kind, bool nasty, ulong seed) =>
        new()
        {
            Kind = kind,
            Carrier = nasty ? Carrier.Nasty : Carrier.LatestWins,
            Members = seed % 3 == 0 ? 5 : 3,
        };

    [Theory, MemberData(nameof(Worlds))]
    public void Connected_voters_agree_on_one(object kind, bool nasty)
    {
        for (ulong seed = 0; seed < Seeds; seed++)
        {
            var shape = Shape((ElectionKind)kind, nasty, seed);
            var world = new ElectionWorld(
                seed,
                shape with
                {
                    Absent = seed % 2 == 0 ? shape.Members / 2 : 0,
                    Unrest = seed % 4 < 2 ? 300_000 : 0,
                }
            );
            world.Run(seed % 4 < 2 ? 400_000 : 0);
            Assert.True(world.RunToAgreement(2_000_000) >= 0, $"seed {seed}: nobody leads");
            var leader = world.Agreed;
            world.Run(world.Now + 500_000);
            Assert.True(world.Agreed == leader, $"seed {seed}: the leader changed, and nothing failed");
        }
    }

    /// <summary>All begin together: nobody's history is newer than the winner's, and of equals the greatest id wins.</summary>
    [Theory, MemberData(nameof(Worlds))]
    public void The_most_recent_history_wins(object kind, bool nasty)
    {
        int upsets = 0;
        for (ulong seed = 0; seed < Seeds; seed++)
        {
            var world = new ElectionWorld(
                seed,
                Shape((ElectionKind)kind, nasty, seed) with
                {
                    Spread = 0,
                    Options = new ElectionOptions { WaitMicros = 20_000 },
                }
            );
            Assert.True(world.RunToAgreement(2_000_000) >= 0, $"seed {seed}: nobody leads");
            var best = world.Members.MaxBy(m => (m.End.Epoch, m.End.Index, m.Id))!;
            if (world.Agreed != best)
                upsets++;
        }
        Assert.True(upsets <= (nasty ? Seeds / 10 : 0), $"{upsets} of {Seeds} elections had a worse winner"); // where words are lost the best may be heard too late
    }

    [Theory, MemberData(nameof(Worlds))]
    public void Who_comes_later_joins_and_disturbs_nobody(object kind, bool nasty)
    {
        for (ulong seed = 0; seed < Seeds; seed++)
        {
            var world = new ElectionWorld(seed, Shape((ElectionKind)kind, nasty, seed) with { Absent = 1 });
            Assert.True(world.RunToAgreement(2_000_000) >= 0, $"seed {seed}: nobody leads");
            var leader = world.Agreed!;
            int[] looks = [.. world.Members.Select(m => m.Looks)];
            var late = world.Members[^1];
            late.End = new LogEnd(9, 9); // however recent
            world.Rise(late);
            Assert.True(world.RunToAgreement(2_000_000) >= 0 && world.Agreed == leader, $"seed {seed}: the latecomer did not join");
            Assert.Equal(looks[..^1], world.Members.SkipLast(1).Select(m => m.Looks));
        }
    }

    /// <summary>zab.md §1.12, 1 and 2: five empty members started one by one elect the third; one with a transaction from an earlier life wins over greater ids.</summary>
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public void Five_started_one_by_one(bool firstHasHistory, int expected)
    {
        var world = new ElectionWorld(1, new ElectionShape { Members = 5, Absent = 5 });
        foreach (var m in world.Members)
            m.End = default;
        if (firstHasHistory)
            world.Members[0].End = new LogEnd(1, 2);
        foreach (var m in world.Members)
        {
            world.Rise(m);
            world.Run(world.Now + 100_000);
        }
        Assert.Equal(expected, world.Agreed!.Id.Value);
    }

    /// <summary>zab.md §3.4: a vote under another's name, without the number that its addressee gave to that one, is nobody's.</summary>
    [Fact]
    public void A_vote_that_shows_no_challenge_is_not_believed()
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

    private static (FastLeaderElection Election, Outbox Outbox) Looker(int members)
    {
        var voters = new ClusterConfiguration(
            Enumerable.Range(1, members).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, ""))
        );
        var election = new FastLeaderElection(new ElectionOptions { WaitMicros = 0 });
        var outbox = new Outbox();
        election.StartLooking(0, new Vote(new ReplicaId(1), default), new Electorate(new ReplicaId(1), 1, voters), outbox);
        return (election, outbox);
    }

    /// <summary>ZOOKEEPER-975: whoever is no voter, or a voter's id on another disk, is answered and moves nobody.</summary>
    [Fact]
    public void A_stranger_is_not_counted()
    {
        var (election, outbox) = Looker(3);
        outbox.Clear();
        var word = new VoterState(ElectionState.Looking, new Vote(new ReplicaId(3), new LogEnd(9, 9)), 1, 0);
        election.Receive(0, new Sender(new ReplicaId(2), 99), new Notification(word with { Round = 2 }), outbox);
        Assert.Equal(0, outbox.Actions.Length); // found by a core world: one was told of its old round, answered as a stranger is, and was told again, without an end
        election.Receive(0, new Sender(new ReplicaId(2), 99), new Notification(word with { Round = 0 }), outbox);
        Assert.Equal(new ReplicaId(1), election.CurrentVote.Leader);
        Assert.Equal(new ReplicaId(2), Assert.Single(outbox.Actions.ToArray()).To);
        Assert.Equal(new ReplicaId(3), election.Receive(0, new Sender(new ReplicaId(2), 2), new Notification(word), outbox).Leader); // with the own voice a quorum
    }

    /// <summary>zab.md §3.1, checkLeader: a quorum still follows one that is dead, and no looker believes it before that one speaks itself.</summary>
    [Fact]
    public void A_leader_that_does_not_say_so_itself_is_none()
    {
        var (election, outbox) = Looker(5);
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

    /// <summary>ZOOKEEPER-1732, 1805: members of one ensemble came at different times, by different rounds, and say so; they agree on leader and epoch, and a latecomer asks for no more.</summary>
    [Fact]
    public void Members_need_not_have_voted_alike()
    {
        var (election, outbox) = Looker(5);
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

    /// <summary>ZOOKEEPER-569: the best candidate dies at any moment of the election.</summary>
    [Theory]
    [InlineData(ElectionKind.Fast)]
    [InlineData(ElectionKind.Leader)]
    [InlineData(ElectionKind.Auth)]
    public void A_candidate_that_dies_is_forgotten(object kind)
    {
        for (long at = 0; at < 30_000; at += 250)
        {
            var world = new ElectionWorld((ulong)at, new ElectionShape { Kind = (ElectionKind)kind });
            world.Members[2].End = new LogEnd(9, 9);
            world.Run(at);
            world.Fall(world.Members[2]);
            Assert.True(world.RunToAgreement(2_000_000) >= 0, $"it died at {at}: nobody leads");
        }
    }
}
