using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>Registers step by step: what a user sees, and the schedules of paxos.md §15 that are theirs.</summary>
public class RegisterTests
{
    [Fact]
    public void A_register_is_written_read_changed_on_condition_and_deleted()
    {
        var w = new RegisterBench(3);
        long created = w.Write(1, "a", ifVersion: 0);
        w.Bench.Settle();
        Assert.Equal("Done", w.AnswerOf(created));
        long read = w.Read(2);
        w.Bench.Settle();
        Assert.Equal("Done a", w.AnswerOf(read));
        long version = w.VersionOf(read);
        Assert.Equal(w.VersionOf(created), version);
        long wrong = w.Write(3, "b", ifVersion: version + 1),
            again = w.Write(2, "b", ifVersion: 0);
        w.Pass(300_000);
        Assert.Equal("Refused a", w.AnswerOf(wrong));
        Assert.Equal("Refused a", w.AnswerOf(again));
        long right = w.Write(3, "b", ifVersion: version);
        w.Bench.Settle();
        Assert.Equal("Done", w.AnswerOf(right));
        Assert.True(w.VersionOf(right) > version);
        long deleted = w.Delete(1);
        w.Bench.Settle();
        long gone = w.Read(3),
            twice = w.Delete(2);
        w.Bench.Settle();
        Assert.Equal(["Done", "NotFound", "NotFound"], new[] { deleted, gone, twice }.Select(w.AnswerOf));
        long anew = w.Write(2, "c", ifVersion: 0);
        w.Bench.Settle();
        Assert.Equal("Done", w.AnswerOf(anew));
        Assert.True(w.VersionOf(anew) > w.VersionOf(deleted));
    }

    [Fact]
    public void A_read_on_which_a_quorum_agrees_takes_one_round_trip_and_writes_nothing()
    {
        var w = new RegisterBench(3);
        w.Write(1, "a");
        w.Bench.Settle();
        int records = Enumerable.Range(1, 3).Sum(i => w.Bench.RecordsOf(i).Count());
        long read = w.Read(2);
        Assert.Equal(2, w.Bench.Flying.Count);
        w.Arrive<RegisterQuery>(2, 3);
        w.Arrive<RegisterReport>(3, 2);
        Assert.Equal("Done a", w.AnswerOf(read));
        w.Bench.Settle();
        Assert.Equal(records, Enumerable.Range(1, 3).Sum(i => w.Bench.RecordsOf(i).Count()));
        Assert.Equal("NotFound", Answered(w, w.Ask(2, new RegisterChange(ChangeKind.Read, "other"))));
        Assert.All(Enumerable.Range(1, 3), i => Assert.False(w.State(i).Registers.ContainsKey("other"))); // asking for what is not there leaves nothing behind
    }

    private static string? Answered(RegisterBench w, long proposal)
    {
        w.Bench.Settle();
        return w.AnswerOf(proposal);
    }

    [Fact]
    public void The_next_change_of_a_steady_proposer_takes_one_round_trip()
    {
        var w = new RegisterBench(3, new CasPaxosOptions());
        w.Write(1, "a");
        w.Bench.Settle();
        long second = w.Write(1, "b");
        Assert.All(w.Bench.Flying, f => Assert.IsType<RegisterAccept>(f.Message));
        Assert.Equal(2, w.Bench.Flying.Count);
        w.Bench.Settle();
        Assert.Equal("Done", w.AnswerOf(second));
        Assert.Equal("Done", Answered(w, w.Write(2, "c"))); // another proposer goes above
        Assert.Equal("Done", Answered(w, w.Write(1, "d"))); // whose next ballot is worth nothing now
        Assert.Equal("Done d", Answered(w, w.Read(3)));
    }

    // paxos.md §15, cache-reuse (bug 2): an Accept reaches one acceptor, its change fails, and the ballot must not be used for the next.
    [Fact]
    public void Cache_reuse()
    {
        var w = new RegisterBench(3, new CasPaxosOptions());
        w.Write(1, "a");
        w.Bench.Settle();
        long first = w.Write(1, "x1");
        w.Bench.Drop(f => f.Message is RegisterAccept && f.To != 1);
        w.Bench.Complete(1);
        w.Pass(7_000_000, 1);
        Assert.Equal("Unknown", w.AnswerOf(first));
        w.Bench.Flying.Clear();
        long second = w.Write(1, "x2");
        w.Pass(500_000);
        Assert.Equal("Done", w.AnswerOf(second));
        w.Bench.Crash(3);
        Assert.Equal("Done x2", Answered(w, w.Read(2)));
    }

    // The vote that promised the next ballot was not durable at its own proposer: a restart must not use that ballot again.
    [Fact]
    public void The_next_ballot_waits_for_the_own_disk()
    {
        var w = new RegisterBench(3, new CasPaxosOptions());
        w.Write(1, "a");
        w.Bench.Complete(1);
        w.Bench.Arrive(w.Find<RegisterPrepare>(1, 2));
        w.Bench.Arrive(w.Find<RegisterPrepare>(1, 3));
        w.Bench.Complete(2);
        w.Bench.Complete(3);
        w.Arrive<RegisterPromise>(2, 1); // proposes; its own vote is not durable
        w.Arrive<RegisterAccept>(1, 2);
        w.Arrive<RegisterAccept>(1, 3);
        w.Bench.Complete(2);
        w.Bench.Complete(3);
        w.Arrive<RegisterVote>(2, 1);
        w.Arrive<RegisterVote>(3, 1);
        Assert.True(w.Bench.HasPending(1));
        long second = w.Write(1, "b");
        Assert.DoesNotContain(w.Bench.Flying, f => f.Message is RegisterAccept { Ballot.Round: > 1 });
        w.Bench.Settle();
        Assert.Equal("Done", w.AnswerOf(second));
    }

    // paxos.md §15, phase-1-read (bug 8): the writer dies after one acceptor has voted; readers must not see it come and go.
    [Fact]
    public void Phase_1_read()
    {
        var w = new RegisterBench(3);
        long write = w.Write(1, "v");
        w.Bench.Complete(1);
        w.Arrive<RegisterPrepare>(1, 2);
        w.Bench.Complete(2);
        w.Arrive<RegisterPromise>(2, 1);
        w.Bench.Complete(1); // n1 alone has voted
        Assert.Null(w.AnswerOf(write));
        w.Bench.Flying.Clear();
        var seen = new List<string?>();
        foreach (
            int[] quorum in (int[][])
                [
                    [2, 3],
                    [1, 2],
                    [2, 3],
                ]
        )
        {
            long read = w.Read(2);
            w.Pass(200_000, quorum);
            w.Bench.Flying.Clear();
            seen.Add(w.AnswerOf(read));
        }
        Assert.Equal(["NotFound", "Done v", "Done v"], seen);
    }

    // paxos.md, bug 9: the first try was accepted by one; the proposer tries again and finds its own change.
    [Fact]
    public void A_retry_finds_its_own_change()
    {
        var w = new RegisterBench(3);
        w.Write(1, "a");
        w.Bench.Settle();
        long write = w.Write(1, "b");
        w.Bench.Complete(1);
        w.Arrive<RegisterPrepare>(1, 2);
        w.Bench.Complete(2);
        w.Arrive<RegisterPromise>(2, 1);
        w.Bench.Complete(1);
        long first = w.State(1).Registers["k"].Acceptor.Accepted.Number;
        w.Bench.Flying.Clear();
        w.Pass(600_000); // time-out, wait, a new ballot
        Assert.Equal("Done", w.AnswerOf(write));
        Assert.Equal(first, w.VersionOf(write)); // not made a second time
    }

    // Seed 64 of the first hunt: the register remembers one client here, and what it forgot last is the very change that is tried again.
    [Fact]
    public void A_retry_that_was_forgotten_is_unknown()
    {
        var w = new RegisterBench(3, new CasPaxosOptions { OneRoundTrip = false, MaxClients = 1 });
        long write = w.Write(1, "b");
        w.Bench.Complete(1);
        w.Arrive<RegisterPrepare>(1, 2);
        w.Bench.Complete(2);
        w.Arrive<RegisterPromise>(2, 1);
        w.Bench.Complete(1); // n1 alone has voted
        w.Bench.Flying.Clear();
        long over = w.Write(2, "c");
        w.Bench.Settle(1, 2);
        w.Pass(50_000, 1, 2);
        Assert.Equal("Done", w.AnswerOf(over)); // made on top of b, which is n1's
        Assert.Null(w.AnswerOf(write));
        w.Pass(600_000);
        Assert.Equal("Unknown", w.AnswerOf(write));
        Assert.Equal("Done c", Answered(w, w.Read(3)));
    }

    [Fact]
    public void A_client_that_asks_again_elsewhere_is_answered_with_what_happened()
    {
        var w = new RegisterBench(3);
        long first = w.Write(1, "a", client: 7, sequence: 1);
        w.Bench.Settle();
        w.Write(2, "b");
        w.Bench.Settle();
        long again = w.Write(3, "a", client: 7, sequence: 1);
        w.Bench.Settle();
        Assert.Equal(w.VersionOf(first), w.VersionOf(again));
        Assert.Equal("Done b", Answered(w, w.Read(1)));
    }

    [Fact]
    public void Who_proposed_and_reached_nobody_says_unknown_and_who_did_not_propose_says_busy()
    {
        var w = new RegisterBench(3);
        long alone = w.Write(1, "a");
        w.Pass(6_000_000, 1);
        Assert.Equal("Busy", w.AnswerOf(alone));
        long read = w.Read(1);
        w.Pass(6_000_000, 1);
        Assert.Equal("Busy", w.AnswerOf(read));
    }

    [Fact]
    public void A_deleted_register_is_collected_when_everybody_is_there()
    {
        var w = new RegisterBench(3, new CasPaxosOptions { CollectAfterMicros = 20_000 });
        w.Write(1, "a");
        w.Bench.Settle();
        long deleted = w.Delete(1);
        w.Bench.Settle();
        w.Bench.Crash(3);
        w.Pass(400_000, 1, 2);
        Assert.All([1, 2], i => Assert.True(w.State(i).Registers.ContainsKey("k"))); // somebody is away
        w.Bench.Flying.Clear();
        w.Bench.Start(3);
        w.Pass(4_000_000);
        Assert.All([1, 2, 3], i => Assert.Empty(w.State(i).Registers));
        Assert.All([1, 2, 3], i => Assert.Equal(Instant.Never, w.Bench.Core(i).NextWake));
        Assert.True(w.State(2).Ages.Age > 0);
        long anew = w.Write(2, "b", ifVersion: 0);
        w.Bench.Settle();
        Assert.True(w.VersionOf(anew) > w.VersionOf(deleted)); // versions go on above what was collected
    }

    // paxos.md §15, resurrect (bug 18): an Accept from before the deletion comes after the register was erased everywhere.
    [Fact]
    public void Resurrect()
    {
        var w = new RegisterBench(3, new CasPaxosOptions { CollectAfterMicros = 20_000 });
        w.Write(1, "a");
        w.Bench.Settle();
        w.Write(1, "late"); // with the next ballot in hand
        var late = w.Bench.Flying.Where(f => f.Message is RegisterAccept).ToList();
        Assert.Equal(2, late.Count);
        w.Bench.Crash(1);
        w.Bench.Flying.Clear();
        w.Bench.Start(1);
        w.Delete(2);
        w.Pass(4_000_000);
        Assert.All([1, 2, 3], i => Assert.Empty(w.State(i).Registers));
        foreach (var f in late)
            w.Bench.Arrive(f);
        w.Bench.Complete(2);
        w.Bench.Complete(3);
        Assert.Equal(2, w.Bench.Flying.Count(f => f.Message is RegisterConflict));
        Assert.Equal("NotFound", Answered(w, w.Read(3)));
    }

    [Fact]
    public void A_member_with_another_directory_stands_aside()
    {
        var core = new CasPaxosCore(new CasPaxosOptions());
        var outbox = new Outbox();
        var members = Enumerable.Range(1, 3).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, "n" + i));
        core.Start(
            default,
            new Recovered
            {
                Self = new ReplicaId(1),
                Directory = 99,
                Configurations = [new ConfigurationAt(0, new ClusterConfiguration(members))],
            },
            outbox
        );
        Assert.Contains(outbox.Actions.ToArray(), v => v.Kind == OutboxActionKind.Note && v.Level == 2);
        outbox.Clear();
        core.Propose(default, [new Proposal(1, ProposalKind.Change, new RegisterChange(ChangeKind.Read, "k").Encode())], outbox);
        core.Receive(default, new Sender(new ReplicaId(2), 2), new RegisterPrepare("k", new Ballot(1, new ReplicaId(2)), 0), outbox);
        Assert.Equal(AnswerKind.Refused, Assert.Single(outbox.Actions.ToArray()).Answer);
        Assert.Equal(0, core.StatusAt(default).MayPropose);
    }

    [Fact]
    public void Bytes_that_are_no_change_no_result_and_no_message_are_none()
    {
        var change = new RegisterChange(ChangeKind.WriteIf, "k", Payload.Of([1, 2]), 5, 6, 7);
        byte[] bytes = change.Encode().Span.ToArray();
        Assert.Equal(change with { Value = default }, RegisterChange.Decode(bytes)! with { Value = default });
        for (int i = 0; i < bytes.Length; i++)
            Assert.Null(RegisterChange.Decode(bytes.AsSpan(0, i)));
        Assert.Null(RegisterChange.Decode(new RegisterChange(ChangeKind.Read, "").Encode().Span));
        Assert.Null(
            RegisterChange.Decode(new RegisterChange(ChangeKind.Read, new string('k', Limits.MaxRegisterKeyBytes + 1)).Encode().Span)
        );
        Assert.Null(RegisterResult.Decode([1]));
        var codec = new CasPaxosCodec();
        var w = new ByteWriter();
        codec.Encode(
            new RegisterAccept("k", new Ballot(1, new ReplicaId(1)), Payload.Of([1]), new Ballot(2, new ReplicaId(1)), 3),
            null!,
            w
        );
        byte[] whole = w.Written.ToArray();
        for (int i = 0; i < whole.Length; i++)
            Assert.Null(codec.Decode(whole.AsSpan(0, i), new PayloadChunks(), default));
        Assert.IsType<RegisterAccept>(codec.Decode(whole, new PayloadChunks(), default));
    }

    [Fact]
    public void A_fork_goes_its_own_way()
    {
        var w = new RegisterBench(3, new CasPaxosOptions());
        w.Write(1, "a");
        w.Bench.Settle();
        w.Write(1, "b");
        var fork = w.Bench.Core(1).Fork();
        Assert.Equal(Print(w.Bench.Core(1)), Print(fork));
        w.Bench.Settle();
        Assert.NotEqual(Print(w.Bench.Core(1)), Print(fork));
        Assert.NotNull(((CasPaxosCore)fork).State.Proposers["k"].Attempt);
    }

    private static ulong Print(IProtocolCore core)
    {
        var print = new Fingerprint();
        core.AddTo(ref print, default, default);
        return print.Value;
    }
}
