using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>Tests registers step by step, including their schedules in paxos.md §15.</summary>
public class RegisterTests
{
    [Fact]
    public void A_register_is_written_read_changed_on_condition_and_deleted()
    {
        var cluster = new RegisterCluster(3);
        long created = cluster.Write(1, "a", ifVersion: 0);
        cluster.Cores.Settle();
        Assert.Equal("Done", cluster.AnswerOf(created));
        long read = cluster.Read(2);
        cluster.Cores.Settle();
        Assert.Equal("Done a", cluster.AnswerOf(read));
        long version = cluster.VersionOf(read);
        Assert.Equal(cluster.VersionOf(created), version);
        long wrong = cluster.Write(3, "b", ifVersion: version + 1),
            again = cluster.Write(2, "b", ifVersion: 0);
        cluster.Pass(300_000);
        Assert.Equal("Refused a", cluster.AnswerOf(wrong));
        Assert.Equal("Refused a", cluster.AnswerOf(again));
        long right = cluster.Write(3, "b", ifVersion: version);
        cluster.Cores.Settle();
        Assert.Equal("Done", cluster.AnswerOf(right));
        Assert.True(cluster.VersionOf(right) > version);
        long deleted = cluster.Delete(1);
        cluster.Cores.Settle();
        long gone = cluster.Read(3),
            twice = cluster.Delete(2);
        cluster.Cores.Settle();
        Assert.Equal(["Done", "NotFound", "NotFound"], new[] { deleted, gone, twice }.Select(cluster.AnswerOf));
        long anew = cluster.Write(2, "c", ifVersion: 0);
        cluster.Cores.Settle();
        Assert.Equal("Done", cluster.AnswerOf(anew));
        Assert.True(cluster.VersionOf(anew) > cluster.VersionOf(deleted));
    }

    [Fact]
    public void A_read_on_which_a_quorum_agrees_takes_one_round_trip_and_writes_nothing()
    {
        var cluster = new RegisterCluster(3);
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        int records = Enumerable.Range(1, 3).Sum(i => cluster.Cores.RecordsOf(i).Count());
        long read = cluster.Read(2);
        Assert.Equal(2, cluster.Cores.InFlight.Count);
        cluster.Arrive<RegisterQuery>(2, 3);
        cluster.Arrive<RegisterReport>(3, 2);
        Assert.Equal("Done a", cluster.AnswerOf(read));
        cluster.Cores.Settle();
        Assert.Equal(records, Enumerable.Range(1, 3).Sum(i => cluster.Cores.RecordsOf(i).Count()));
        Assert.Equal("NotFound", Answered(cluster, cluster.Ask(2, new RegisterChange(ChangeKind.Read, "other"))));
        Assert.All(Enumerable.Range(1, 3), i => Assert.False(cluster.State(i).Registers.ContainsKey("other"))); // reading a missing register does not create it
    }

    private static string? Answered(RegisterCluster cluster, long proposal)
    {
        cluster.Cores.Settle();
        return cluster.AnswerOf(proposal);
    }

    [Fact]
    public void The_next_change_of_a_steady_proposer_takes_one_round_trip()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions());
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        long second = cluster.Write(1, "b");
        Assert.All(cluster.Cores.InFlight, f => Assert.IsType<RegisterAccept>(f.Message));
        Assert.Equal(2, cluster.Cores.InFlight.Count);
        cluster.Cores.Settle();
        Assert.Equal("Done", cluster.AnswerOf(second));
        Assert.Equal("Done", Answered(cluster, cluster.Write(2, "c"))); // another proposer uses a higher ballot
        Assert.Equal("Done", Answered(cluster, cluster.Write(1, "d"))); // the cached ballot of member 1 is now obsolete
        Assert.Equal("Done d", Answered(cluster, cluster.Read(3)));
    }

    // paxos.md §15, cache-reuse (bug 2): an Accept reaches one acceptor, its change fails, and the ballot must not be used for the next.
    [Fact]
    public void The_cached_ballot_of_a_failed_change_is_not_reused()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions());
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        long first = cluster.Write(1, "x1");
        cluster.Cores.Drop(f => f.Message is RegisterAccept && f.To != 1);
        cluster.Cores.Complete(1);
        cluster.Pass(7_000_000, 1);
        Assert.Equal("Unknown", cluster.AnswerOf(first));
        cluster.Cores.InFlight.Clear();
        long second = cluster.Write(1, "x2");
        cluster.Pass(500_000);
        Assert.Equal("Done", cluster.AnswerOf(second));
        cluster.Cores.Crash(3);
        Assert.Equal("Done x2", Answered(cluster, cluster.Read(2)));
    }

    // The vote that promised the next ballot is not yet durable at the proposer, which could therefore reuse that ballot after a restart.
    [Fact]
    public void The_next_ballot_waits_for_the_disk_of_its_proposer()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions());
        cluster.Write(1, "a");
        cluster.Cores.Complete(1);
        cluster.Cores.Arrive(cluster.Find<RegisterPrepare>(1, 2));
        cluster.Cores.Arrive(cluster.Find<RegisterPrepare>(1, 3));
        cluster.Cores.Complete(2);
        cluster.Cores.Complete(3);
        cluster.Arrive<RegisterPromise>(2, 1); // proposes; its own vote is not durable
        cluster.Arrive<RegisterAccept>(1, 2);
        cluster.Arrive<RegisterAccept>(1, 3);
        cluster.Cores.Complete(2);
        cluster.Cores.Complete(3);
        cluster.Arrive<RegisterVote>(2, 1);
        cluster.Arrive<RegisterVote>(3, 1);
        Assert.True(cluster.Cores.HasPending(1));
        long second = cluster.Write(1, "b");
        Assert.DoesNotContain(cluster.Cores.InFlight, f => f.Message is RegisterAccept { Ballot.Round: > 1 });
        cluster.Cores.Settle();
        Assert.Equal("Done", cluster.AnswerOf(second));
    }

    // paxos.md §15, phase-1-read (bug 8): the writer stops after one acceptor has voted. A value that was read must not disappear.
    [Fact]
    public void A_value_that_was_read_does_not_disappear()
    {
        var cluster = new RegisterCluster(3);
        long write = cluster.Write(1, "v");
        cluster.Cores.Complete(1);
        cluster.Arrive<RegisterPrepare>(1, 2);
        cluster.Cores.Complete(2);
        cluster.Arrive<RegisterPromise>(2, 1);
        cluster.Cores.Complete(1); // n1 alone has voted
        Assert.Null(cluster.AnswerOf(write));
        cluster.Cores.InFlight.Clear();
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
            long read = cluster.Read(2);
            cluster.Pass(200_000, quorum);
            cluster.Cores.InFlight.Clear();
            seen.Add(cluster.AnswerOf(read));
        }
        Assert.Equal(["NotFound", "Done v", "Done v"], seen);
    }

    // paxos.md, bug 9: one acceptor accepted the first attempt. The proposer retries and finds its own change.
    [Fact]
    public void A_retry_finds_its_own_change()
    {
        var cluster = new RegisterCluster(3);
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        long write = cluster.Write(1, "b");
        cluster.Cores.Complete(1);
        cluster.Arrive<RegisterPrepare>(1, 2);
        cluster.Cores.Complete(2);
        cluster.Arrive<RegisterPromise>(2, 1);
        cluster.Cores.Complete(1);
        long first = cluster.State(1).Registers["k"].Acceptor.Accepted.Number;
        cluster.Cores.InFlight.Clear();
        cluster.Pass(600_000); // timeout, backoff and a new ballot
        Assert.Equal("Done", cluster.AnswerOf(write));
        Assert.Equal(first, cluster.VersionOf(write)); // not applied a second time
    }

    // The register remembers only one client here, and has forgotten exactly the change that is retried.
    [Fact]
    public void A_retry_that_was_forgotten_is_unknown()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions { OneRoundTrip = false, MaxClients = 1 });
        long write = cluster.Write(1, "b");
        cluster.Cores.Complete(1);
        cluster.Arrive<RegisterPrepare>(1, 2);
        cluster.Cores.Complete(2);
        cluster.Arrive<RegisterPromise>(2, 1);
        cluster.Cores.Complete(1); // n1 alone has voted
        cluster.Cores.InFlight.Clear();
        long over = cluster.Write(2, "c");
        cluster.Cores.Settle(1, 2);
        cluster.Pass(50_000, 1, 2);
        Assert.Equal("Done", cluster.AnswerOf(over)); // applied on top of the write of n1
        Assert.Null(cluster.AnswerOf(write));
        cluster.Pass(600_000);
        Assert.Equal("Unknown", cluster.AnswerOf(write));
        Assert.Equal("Done c", Answered(cluster, cluster.Read(3)));
    }

    [Fact]
    public void A_retry_at_another_member_returns_the_original_result()
    {
        var cluster = new RegisterCluster(3);
        long first = cluster.Write(1, "a", client: 7, sequence: 1);
        cluster.Cores.Settle();
        cluster.Write(2, "b");
        cluster.Cores.Settle();
        long again = cluster.Write(3, "a", client: 7, sequence: 1);
        cluster.Cores.Settle();
        Assert.Equal(cluster.VersionOf(first), cluster.VersionOf(again));
        Assert.Equal("Done b", Answered(cluster, cluster.Read(1)));
    }

    [Fact]
    public void An_isolated_member_that_proposed_no_value_answers_Busy()
    {
        var cluster = new RegisterCluster(3);
        long alone = cluster.Write(1, "a");
        cluster.Pass(6_000_000, 1);
        Assert.Equal("Busy", cluster.AnswerOf(alone));
        long read = cluster.Read(1);
        cluster.Pass(6_000_000, 1);
        Assert.Equal("Busy", cluster.AnswerOf(read));
    }

    [Fact]
    public void A_deleted_register_is_collected_when_all_members_are_up()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions { CollectAfterMicros = 20_000 });
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        long deleted = cluster.Delete(1);
        cluster.Cores.Settle();
        cluster.Cores.Crash(3);
        cluster.Pass(400_000, 1, 2);
        Assert.All([1, 2], i => Assert.True(cluster.State(i).Registers.ContainsKey("k"))); // member 3 is down
        cluster.Cores.InFlight.Clear();
        cluster.Cores.Start(3);
        cluster.Pass(4_000_000);
        Assert.All([1, 2, 3], i => Assert.Empty(cluster.State(i).Registers));
        Assert.All([1, 2, 3], i => Assert.Equal(Instant.Never, cluster.Cores.Core(i).NextWake));
        Assert.True(cluster.State(2).Ages.Age > 0);
        long anew = cluster.Write(2, "b", ifVersion: 0);
        cluster.Cores.Settle();
        Assert.True(cluster.VersionOf(anew) > cluster.VersionOf(deleted)); // versions continue above those of the collected register
    }

    // paxos.md §15, resurrect (bug 18): an Accept from before the deletion arrives after the register was erased everywhere.
    [Fact]
    public void A_late_Accept_does_not_resurrect_a_collected_register()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions { CollectAfterMicros = 20_000 });
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        cluster.Write(1, "late"); // uses the cached ballot
        var late = cluster.Cores.InFlight.Where(f => f.Message is RegisterAccept).ToList();
        Assert.Equal(2, late.Count);
        cluster.Cores.Crash(1);
        cluster.Cores.InFlight.Clear();
        cluster.Cores.Start(1);
        cluster.Delete(2);
        cluster.Pass(4_000_000);
        Assert.All([1, 2, 3], i => Assert.Empty(cluster.State(i).Registers));
        foreach (var f in late)
            cluster.Cores.Arrive(f);
        cluster.Cores.Complete(2);
        cluster.Cores.Complete(3);
        Assert.Equal(2, cluster.Cores.InFlight.Count(f => f.Message is RegisterConflict));
        Assert.Equal("NotFound", Answered(cluster, cluster.Read(3)));
    }

    [Fact]
    public void A_member_with_another_directory_does_not_participate()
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
        Assert.Contains(outbox.Actions.ToArray(), v => v.Kind == OutboxActionKind.Note && v.Level == Severity.Warning);
        outbox.Clear();
        core.Propose(default, [new Proposal(1, ProposalKind.Change, new RegisterChange(ChangeKind.Read, "k").Encode())], outbox);
        core.Receive(default, new Sender(new ReplicaId(2), 2), new RegisterPrepare("k", new Ballot(1, new ReplicaId(2)), 0), outbox);
        Assert.Equal(AnswerKind.Refused, Assert.Single(outbox.Actions.ToArray()).Answer);
        Assert.Equal(0, core.StatusAt(default).MayPropose);
    }

    [Fact]
    public void Invalid_changes_results_and_messages_are_rejected()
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
        var writer = new ByteWriter();
        codec.Encode(
            new RegisterAccept("k", new Ballot(1, new ReplicaId(1)), Payload.Of([1]), new Ballot(2, new ReplicaId(1)), 3),
            null!,
            writer
        );
        byte[] whole = writer.Written.ToArray();
        for (int i = 0; i < whole.Length; i++)
            Assert.Null(codec.Decode(whole.AsSpan(0, i), new PayloadChunks(), default));
        Assert.IsType<RegisterAccept>(codec.Decode(whole, new PayloadChunks(), default));
    }

    [Fact]
    public void A_fork_is_independent_of_its_original()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions());
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        cluster.Write(1, "b");
        var fork = cluster.Cores.Core(1).Fork();
        Assert.Equal(Print(cluster.Cores.Core(1)), Print(fork));
        cluster.Cores.Settle();
        Assert.NotEqual(Print(cluster.Cores.Core(1)), Print(fork));
        Assert.NotNull(((CasPaxosCore)fork).State.Proposers["k"].Attempt);
    }

    private static ulong Print(IProtocolCore core)
    {
        var print = new Fingerprint();
        core.AddTo(ref print, default, default);
        return print.Value;
    }
}
