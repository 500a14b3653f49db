using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.Tests.Paxos;

/// <summary>Single-decree Paxos: the schedules of paxos.md §15 step by step, and random ones by the thousand.</summary>
public class PaxosTests
{
    [Fact]
    public void One_proposer_decides_in_two_round_trips()
    {
        var w = new PaxosWorld(3);
        w.Propose(1, "x");
        Assert.Empty(w.Bench.Flying); // rule 1: nothing leaves before the own promise is durable
        w.Bench.Complete(1);
        Assert.Equal(["Prepare n1->n2", "Prepare n1->n3"], w.Bench.Flying.Select(f => f.ToString()));
        w.Bench.Settle();
        Assert.Equal(["x", "x", "x"], Enumerable.Range(1, 3).Select(w.ChosenAt));
        Assert.Equal(AnswerKind.Done, Assert.Single(w.Bench.Answers).Kind);
    }

    [Fact]
    public void A_lone_replica_decides_alone()
    {
        var w = new PaxosWorld(1);
        w.Propose(1, "x");
        w.Bench.Settle();
        Assert.Equal("x", w.ChosenAt(1));
    }

    [Fact]
    public void Who_comes_later_is_told_that_another_value_was_chosen()
    {
        var w = new PaxosWorld(3);
        w.Propose(1, "x");
        w.Bench.Settle();
        w.Propose(2, "y");
        w.Bench.Settle();
        Assert.Equal(AnswerKind.Refused, w.Bench.Answers[^1].Kind);
        w.Bench.Crash(3);
        w.Bench.Start(3);
        Assert.Null(w.ChosenAt(3));
        w.Bench.Settle();
        Assert.Equal("x", w.ChosenAt(3)); // it asked at its start
    }

    // paxos.md §15, two-promises: n1's promise to n2 must not leave before its disk has it.
    [Fact]
    public void Two_promises()
    {
        var w = new PaxosWorld(3);
        w.Propose(3, "x");
        w.Bench.Complete(3);
        w.Arrive<Prepare>(3, 1);
        w.Bench.Complete(1);
        w.Propose(2, "y");
        w.Bench.Complete(2);
        w.Bench.Arrive(w.Find<Prepare>(2, 1));
        Assert.DoesNotContain(w.Bench.Flying, f => f is { From: 1, To: 2, Message: Promised }); // held
        w.Bench.Crash(1);
        w.Bench.Start(1);
        w.Bench.Drop(f => f.Message is Learn);
        w.Arrive<Promised>(1, 3);
        w.Bench.Complete(3);
        w.Arrive<Accept>(3, 1);
        w.Bench.Complete(1);
        w.MustDecide();
    }

    // paxos.md §15, accept-without-prepare (§11.3): a vote raises the promise.
    [Fact]
    public void Accept_without_prepare()
    {
        var w = new PaxosWorld(3);
        w.Propose(1, "x");
        w.Bench.Complete(1);
        w.Arrive<Prepare>(1, 2);
        w.Bench.Complete(2);
        w.Arrive<Promised>(2, 1); // n1 proposes x in 1.1 and its Accepts wait
        w.Propose(2, "y"); // a higher ballot at n1, n2
        w.Bench.Complete(2);
        w.Arrive<Prepare>(2, 1);
        w.Bench.Drop(f => f is { From: 2, To: 3, Message: Prepare });
        w.Bench.Complete(1);
        w.Arrive<Promised>(1, 2); // n1's own vote for x may be in it: n2 proposes what it must
        w.Bench.Complete(2);
        w.Arrive<Accept>(2, 3); // n3 never saw a Prepare
        w.Bench.Complete(3);
        w.Arrive<Accept>(1, 3); // the old one
        w.Bench.Complete(3);
        Assert.Contains(w.Bench.Flying, f => f is { From: 3, To: 1, Message: Rejected });
        Assert.True(w.State(3).Acceptor.Promised >= w.State(3).Acceptor.Accepted);
        w.MustDecide();
    }

    // paxos.md §15, five-and-two (§11.5): the highest ballot binds, not the most frequent value.
    [Fact]
    public void Five_and_two()
    {
        var tally = new PromiseTally();
        var (x, y) = (Payload.Of([1]), Payload.Of([2]));
        Assert.True(tally.Add(new ReplicaId(1), new Ballot(1, new ReplicaId(1)), x));
        Assert.True(tally.Add(new ReplicaId(2), new Ballot(1, new ReplicaId(1)), x));
        Assert.True(tally.Add(new ReplicaId(3), new Ballot(2, new ReplicaId(2)), y));
        Assert.False(tally.Add(new ReplicaId(3), new Ballot(2, new ReplicaId(2)), y)); // once each
        Assert.Equal(y.Checksum, tally.Value.Checksum);
        Assert.Equal(3, tally.Count);
    }

    // paxos.md §15, late-promise (§11.6): an answer to an earlier ballot is none to this one.
    [Fact]
    public void Late_promise()
    {
        var w = new PaxosWorld(3);
        w.Propose(1, "a");
        w.Bench.Complete(1);
        w.Arrive<Prepare>(1, 2);
        w.Bench.Complete(2);
        var late = w.Find<Promised>(2, 1); // "none", of ballot 1.1
        w.Bench.Flying.Clear();
        w.Propose(3, "b");
        w.Bench.Complete(3);
        w.Bench.Settle(2, 3);
        while (!w.State(3).IsChosen)
        {
            w.Bench.NowMicros += 200_000;
            w.Bench.Wake(3);
            w.Bench.Settle(2, 3);
        }
        w.Bench.Flying.Clear();
        w.Bench.NowMicros += 400_000;
        w.Bench.Wake(1); // loses 1.1
        w.Bench.NowMicros += 400_000;
        w.Bench.Wake(1); // and begins the next
        w.Bench.Complete(1);
        w.Bench.Flying.Clear();
        w.Bench.Flying.Add(late);
        w.Bench.Arrive(late);
        Assert.Equal(ProposerPhase.Preparing, w.State(1).Phase);
        w.MustDecide();
        Assert.Equal("b", w.ChosenAt(1));
    }

    // paxos.md §15, duel (§4.8): Prepares overtake Accepts in every round, both proposers keep step.
    [Fact]
    public void A_duel_ends_with_random_waits_and_never_without()
    {
        Assert.False(DuelEnds(new PaxosOptions { BackoffMinMicros = 0, BackoffMaxMicros = 0 }, rounds: 3_000));
        for (ulong seed = 1; seed <= 20; seed++)
            Assert.True(DuelEnds(new PaxosOptions(), rounds: 3_000, seed));
    }

    private static bool DuelEnds(PaxosOptions options, int rounds, ulong seed = 1)
    {
        var w = new PaxosWorld(3, seed, options);
        w.Propose(1, "a");
        w.Propose(2, "b");
        for (int i = 0; i < rounds; i++)
        {
            w.Bench.NowMicros += 500;
            for (int n = 1; n <= 3; n++)
                w.Bench.Complete(n);
            var now = w.Bench.Flying.ToList();
            foreach (var f in now.Where(f => f.Message is Prepare).Concat(now.Where(f => f.Message is not Prepare)))
                w.Bench.Arrive(f);
            for (int n = 1; n <= 2; n++)
                w.Bench.Wake(n);
            if (w.State(1).IsChosen && w.State(2).IsChosen)
                return true;
        }
        return false;
    }

    [Fact]
    public void Random_schedules_keep_every_promise()
    {
        for (ulong seed = 1; seed <= 1_500; seed++)
            PaxosWorld.RunSeed(seed);
    }

    [Fact]
    public void A_fork_goes_its_own_way()
    {
        var w = new PaxosWorld(3);
        w.Propose(1, "x");
        w.Bench.Complete(1);
        var fork = w.Bench.Core(1).Fork();
        Assert.Equal(Print(w.Bench.Core(1)), Print(fork));
        w.Bench.Settle();
        Assert.NotEqual(Print(w.Bench.Core(1)), Print(fork));
        Assert.False(((PaxosCore)fork).State.IsChosen);
    }

    private static ulong Print(IProtocolCore core)
    {
        var print = new Fingerprint();
        core.AddTo(ref print, default, default);
        return print.Value;
    }

    [Fact]
    public void Bytes_that_are_no_message_are_none()
    {
        var codec = new PaxosCodec();
        var w = new ByteWriter();
        codec.Encode(new Promised(new Ballot(3, new ReplicaId(1)), new Ballot(2, new ReplicaId(2)), Payload.Of([1, 2, 3])), null!, w);
        byte[] whole = w.Written.ToArray();
        for (int length = 0; length < whole.Length; length++)
            Assert.Null(codec.Decode(whole.AsSpan(0, length), new PayloadChunks(), default));
        whole[^1] ^= 1;
        Assert.Null(codec.Decode(whole, new PayloadChunks(), default));
    }
}
