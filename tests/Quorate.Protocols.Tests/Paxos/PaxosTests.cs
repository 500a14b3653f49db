using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.Tests.Paxos;

/// <summary>Tests single-decree Paxos with the schedules of paxos.md §15 and with random ones.</summary>
public class PaxosTests
{
    [Fact]
    public void One_proposer_decides_in_two_round_trips()
    {
        var cluster = new PaxosCluster(3);
        cluster.Propose(1, "x");
        Assert.Empty(cluster.Cores.InFlight); // rule 1: nothing is sent before the proposer's promise is durable
        cluster.Cores.Complete(1);
        Assert.Equal(["Prepare n1->n2", "Prepare n1->n3"], cluster.Cores.InFlight.Select(f => f.ToString()));
        cluster.Cores.Settle();
        Assert.Equal(["x", "x", "x"], Enumerable.Range(1, 3).Select(cluster.ChosenAt));
        Assert.Equal(AnswerKind.Done, Assert.Single(cluster.Cores.Answers).Kind);
    }

    [Fact]
    public void A_lone_replica_decides_alone()
    {
        var cluster = new PaxosCluster(1);
        cluster.Propose(1, "x");
        cluster.Cores.Settle();
        Assert.Equal("x", cluster.ChosenAt(1));
    }

    [Fact]
    public void A_later_proposer_learns_that_another_value_was_chosen()
    {
        var cluster = new PaxosCluster(3);
        cluster.Propose(1, "x");
        cluster.Cores.Settle();
        cluster.Propose(2, "y");
        cluster.Cores.Settle();
        Assert.Equal(AnswerKind.Refused, cluster.Cores.Answers[^1].Kind);
        cluster.Cores.Crash(3);
        cluster.Cores.Start(3);
        Assert.Null(cluster.ChosenAt(3));
        cluster.Cores.Settle();
        Assert.Equal("x", cluster.ChosenAt(3)); // it queried the others at startup
    }

    // paxos.md §15, two-promises: n1 must not send its promise to n2 before the promise is durable.
    [Fact]
    public void A_promise_is_not_sent_before_it_is_durable()
    {
        var cluster = new PaxosCluster(3);
        cluster.Propose(3, "x");
        cluster.Cores.Complete(3);
        cluster.Arrive<Prepare>(3, 1);
        cluster.Cores.Complete(1);
        cluster.Propose(2, "y");
        cluster.Cores.Complete(2);
        cluster.Cores.Arrive(cluster.Find<Prepare>(2, 1));
        Assert.DoesNotContain(cluster.Cores.InFlight, f => f is { From: 1, To: 2, Message: Promised }); // held
        cluster.Cores.Crash(1);
        cluster.Cores.Start(1);
        cluster.Cores.Drop(f => f.Message is Learn);
        cluster.Arrive<Promised>(1, 3);
        cluster.Cores.Complete(3);
        cluster.Arrive<Accept>(3, 1);
        cluster.Cores.Complete(1);
        cluster.MustDecide();
    }

    // paxos.md §15, accept-without-prepare (§11.3): a vote raises the promise.
    [Fact]
    public void A_vote_raises_the_promise()
    {
        var cluster = new PaxosCluster(3);
        cluster.Propose(1, "x");
        cluster.Cores.Complete(1);
        cluster.Arrive<Prepare>(1, 2);
        cluster.Cores.Complete(2);
        cluster.Arrive<Promised>(2, 1); // n1 proposes x in 1.1 and its Accepts wait
        cluster.Propose(2, "y"); // a higher ballot at n1, n2
        cluster.Cores.Complete(2);
        cluster.Arrive<Prepare>(2, 1);
        cluster.Cores.Drop(f => f is { From: 2, To: 3, Message: Prepare });
        cluster.Cores.Complete(1);
        cluster.Arrive<Promised>(1, 2); // the promise may report the vote of n1 for x, which n2 must then propose
        cluster.Cores.Complete(2);
        cluster.Arrive<Accept>(2, 3); // n3 never saw a Prepare
        cluster.Cores.Complete(3);
        cluster.Arrive<Accept>(1, 3); // the old one
        cluster.Cores.Complete(3);
        Assert.Contains(cluster.Cores.InFlight, f => f is { From: 3, To: 1, Message: Rejected });
        Assert.True(cluster.State(3).Acceptor.Promised >= cluster.State(3).Acceptor.Accepted);
        cluster.MustDecide();
    }

    // paxos.md §15, five-and-two (§11.5): the value of the highest ballot is selected, not the most frequent one.
    [Fact]
    public void The_value_of_the_highest_ballot_is_selected()
    {
        var tally = new PromiseTally();
        var (x, y) = (Payload.Of([1]), Payload.Of([2]));
        Assert.True(tally.Add(new ReplicaId(1), new Ballot(1, new ReplicaId(1)), x));
        Assert.True(tally.Add(new ReplicaId(2), new Ballot(1, new ReplicaId(1)), x));
        Assert.True(tally.Add(new ReplicaId(3), new Ballot(2, new ReplicaId(2)), y));
        Assert.False(tally.Add(new ReplicaId(3), new Ballot(2, new ReplicaId(2)), y)); // each acceptor counts once
        Assert.Equal(y.Checksum, tally.Value.Checksum);
        Assert.Equal(3, tally.Count);
    }

    // paxos.md §15, late-promise (§11.6): a promise for an earlier ballot does not count for this one.
    [Fact]
    public void A_promise_for_an_earlier_ballot_does_not_count()
    {
        var cluster = new PaxosCluster(3);
        cluster.Propose(1, "a");
        cluster.Cores.Complete(1);
        cluster.Arrive<Prepare>(1, 2);
        cluster.Cores.Complete(2);
        var late = cluster.Find<Promised>(2, 1); // reports no vote, for ballot 1.1
        cluster.Cores.InFlight.Clear();
        cluster.Propose(3, "b");
        cluster.Cores.Complete(3);
        cluster.Cores.Settle(2, 3);
        while (!cluster.State(3).IsChosen)
        {
            cluster.Cores.NowMicros += 200_000;
            cluster.Cores.Wake(3);
            cluster.Cores.Settle(2, 3);
        }
        cluster.Cores.InFlight.Clear();
        cluster.Cores.NowMicros += 400_000;
        cluster.Cores.Wake(1); // abandons ballot 1.1
        cluster.Cores.NowMicros += 400_000;
        cluster.Cores.Wake(1); // and begins the next
        cluster.Cores.Complete(1);
        cluster.Cores.InFlight.Clear();
        cluster.Cores.InFlight.Add(late);
        cluster.Cores.Arrive(late);
        Assert.Equal(ProposerPhase.Preparing, cluster.State(1).Phase);
        cluster.MustDecide();
        Assert.Equal("b", cluster.ChosenAt(1));
    }

    // paxos.md §15, duel (§4.8): Prepares overtake Accepts in every round, and both proposers stay in step.
    [Fact]
    public void A_duel_ends_with_random_waits_and_never_without()
    {
        Assert.False(DuelEnds(new PaxosOptions { BackoffMinMicros = 0, BackoffMaxMicros = 0 }, rounds: 3_000));
        for (ulong seed = 1; seed <= 20; seed++)
            Assert.True(DuelEnds(new PaxosOptions(), rounds: 3_000, seed));
    }

    private static bool DuelEnds(PaxosOptions options, int rounds, ulong seed = 1)
    {
        var cluster = new PaxosCluster(3, seed, options);
        cluster.Propose(1, "a");
        cluster.Propose(2, "b");
        for (int i = 0; i < rounds; i++)
        {
            cluster.Cores.NowMicros += 500;
            for (int n = 1; n <= 3; n++)
                cluster.Cores.Complete(n);
            var now = cluster.Cores.InFlight.ToList();
            foreach (var f in now.Where(f => f.Message is Prepare).Concat(now.Where(f => f.Message is not Prepare)))
                cluster.Cores.Arrive(f);
            for (int n = 1; n <= 2; n++)
                cluster.Cores.Wake(n);
            if (cluster.State(1).IsChosen && cluster.State(2).IsChosen)
                return true;
        }
        return false;
    }

    [Fact]
    public void Random_schedules_keep_every_invariant()
    {
        for (ulong seed = 1; seed <= Amounts.Of(500, 1_500); seed++)
            RandomPaxosSchedule.Run(seed);
    }

    [Fact]
    public void A_fork_is_independent_of_its_original()
    {
        var cluster = new PaxosCluster(3);
        cluster.Propose(1, "x");
        cluster.Cores.Complete(1);
        var fork = cluster.Cores.Core(1).Fork();
        Assert.Equal(Print(cluster.Cores.Core(1)), Print(fork));
        cluster.Cores.Settle();
        Assert.NotEqual(Print(cluster.Cores.Core(1)), Print(fork));
        Assert.False(((PaxosCore)fork).State.IsChosen);
    }

    private static ulong Print(IProtocolCore core)
    {
        var print = new Fingerprint();
        core.AddTo(ref print, default, default);
        return print.Value;
    }

    [Fact]
    public void A_truncated_or_corrupted_message_is_rejected()
    {
        var codec = new PaxosCodec();
        var writer = new ByteWriter();
        codec.Encode(new Promised(new Ballot(3, new ReplicaId(1)), new Ballot(2, new ReplicaId(2)), Payload.Of([1, 2, 3])), null!, writer);
        byte[] whole = writer.Written.ToArray();
        for (int length = 0; length < whole.Length; length++)
            Assert.Null(codec.Decode(whole.AsSpan(0, length), new PayloadChunks(), default));
        whole[^1] ^= 1;
        Assert.Null(codec.Decode(whole, new PayloadChunks(), default));
    }
}
