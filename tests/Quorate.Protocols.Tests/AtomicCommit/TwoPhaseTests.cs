using Quorate.Protocols.AtomicCommit;

namespace Quorate.Protocols.Tests.AtomicCommit;

/// <summary>Two-phase commit, schedule by schedule (atomic-commit.md §2, §15).</summary>
public class TwoPhaseTests
{
    private const long Patience = 300_000;

    private static CommitBench Bench(int members, TwoPhaseOptions? options = null) =>
        new(members, () => new TwoPhaseCore(options ?? new TwoPhaseOptions()));

    private static TwoPhaseState State(CommitBench bench, int node) => ((TwoPhaseCore)bench.Bench.Core(node)).State;

    [Fact]
    public void What_all_can_commit_is_committed_and_forgotten()
    {
        var bench = Bench(3);
        bench.Ask(1, 2, 3);
        bench.Settle();
        Assert.Equal("committed committed committed", string.Join(" ", bench.Ended.Values));
        Assert.Equal(AnswerKind.Done, Assert.Single(bench.Bench.Answers).Kind);
        for (int i = 1; i <= 3; i++)
            Assert.Equal((0, 0), (State(bench, i).Coordinated.Count, State(bench, i).Joined.Count));
    }

    [Fact]
    public void One_that_cannot_undoes_it_for_all()
    {
        var bench = Bench(3);
        bench.Votes[3] = ResourceReply.No;
        bench.Ask(1, 2, 3);
        bench.Settle();
        Assert.Equal("undone undone undone", string.Join(" ", bench.Ended.Values));
        Assert.Equal(AnswerKind.Refused, Assert.Single(bench.Bench.Answers).Kind);
    }

    [Fact]
    public void Where_all_only_read_nothing_is_written()
    {
        var bench = Bench(3);
        for (int i = 1; i <= 3; i++)
            bench.Votes[i] = ResourceReply.ReadOnly;
        bench.Ask(1, 2, 3);
        bench.Settle();
        Assert.Equal(AnswerKind.Done, Assert.Single(bench.Bench.Answers).Kind);
        for (int i = 1; i <= 3; i++)
            Assert.Empty(bench.Bench.RecordsOf(i));
    }

    [Fact]
    public void A_silent_participant_is_waited_for_so_long_and_no_longer()
    {
        var bench = Bench(3);
        bench.Crash(3);
        bench.Ask(1, 2, 3);
        bench.Settle();
        Assert.Empty(bench.Bench.Answers);
        bench.Pass(new TwoPhaseOptions().VoteMicros);
        Assert.Equal(AnswerKind.Refused, Assert.Single(bench.Bench.Answers).Kind);
        Assert.Equal("undone", bench.Ended[2]);
    }

    /// <summary>Where two-phase commit blocks: whoever voted Yes can neither commit nor undo while the coordinator is away.</summary>
    [Fact]
    public void Without_its_coordinator_who_voted_Yes_waits_however_long()
    {
        var bench = Bench(3);
        var id = bench.Ask(1, 2, 3);
        bench.Settle(2, 3);
        Arrive<Prepare>(bench, 1, 2);
        Arrive<Prepare>(bench, 1, 3);
        bench.Settle(2, 3);
        bench.Crash(1);
        for (int i = 0; i < 100; i++)
            bench.Pass(Patience, 2, 3);
        Assert.Empty(bench.Ended);
        Assert.True(bench.IsPrepared(2, id) && bench.IsPrepared(3, id));

        bench.Restart(1); // it has no record, so it had not committed
        bench.Pass(Patience);
        Assert.Equal("undone undone undone", string.Join(" ", bench.Ended.Values));
    }

    [Fact]
    public void Who_has_not_voted_ends_it_for_who_has()
    {
        var bench = Bench(3);
        bench.Ask(1, 2, 3);
        Arrive<Prepare>(bench, 1, 2);
        bench.Settle(2);
        bench.Crash(1); // 3 never heard of it
        bench.Bench.Drop(f => f.From == 1);
        for (int i = 0; i < 6; i++)
            bench.Pass(Patience, 2, 3);
        Assert.Equal("undone", bench.Ended[2]);
        Assert.Equal("undone", bench.Ended[3]);
    }

    [Fact]
    public void Who_knows_the_outcome_tells_who_is_in_doubt()
    {
        var bench = Bench(3);
        bench.Ask(1, 2, 3);
        while (bench.Bench.Flying.TrueForAll(f => f.Message is not Decision { Commits: true }))
        {
            bench.Settle(1);
            if (bench.Bench.Flying.Find(f => f.Message is Prepare or Voted) is { } next)
                bench.Bench.Arrive(next);
            bench.Settle(2);
            bench.Settle(3);
        }
        Arrive<Decision>(bench, 1, 2);
        bench.Settle(2);
        bench.Crash(1);
        bench.Bench.Drop(f => f.From == 1);
        for (int i = 0; i < 6; i++)
            bench.Pass(Patience, 2, 3);
        Assert.Equal("committed", bench.Ended[2]);
        Assert.Equal("committed", bench.Ended[3]);
    }

    /// <summary>Its question was long on its way. Who coordinates has forgotten the commit by then, and says what it presumes.</summary>
    [Fact]
    public void Who_has_committed_takes_no_abort()
    {
        var bench = Bench(2);
        var id = bench.Ask(1, 2);
        Arrive<Prepare>(bench, 1, 2);
        bench.Settle(2);
        bench.Bench.NowMicros += Patience;
        bench.Bench.Wake(2);
        var late = bench.Bench.Flying.First(f => f.Message is Inquiry);
        bench.Bench.Drop(f => f == late);
        bench.Settle(1);
        bench.Bench.Settle(); // all but the resources, which take their time to commit
        Assert.Empty(State(bench, 1).Coordinated);
        bench.Bench.Arrive(late);
        bench.Settle();
        Assert.Equal(Outcome.Committed, State(bench, 2).Outcomes[id]);
    }

    /// <summary>It voted, forgot, and was asked again by a late copy: "nothing here" is no proof that the transaction aborted.</summary>
    [Fact]
    public void Who_only_read_and_forgot_says_nothing_of_the_outcome()
    {
        var bench = Bench(3);
        bench.Votes[3] = ResourceReply.ReadOnly;
        var id = bench.Ask(1, 2, 3);
        var copy = bench.Bench.Flying.First(f => f.To == 3);
        bench.Bench.Arrive(copy, keep: true);
        bench.Settle(3);
        bench.Crash(3);
        bench.Restart(3);
        bench.Bench.Arrive(copy);
        bench.Settle(3);
        Assert.False(State(bench, 3).Outcomes.ContainsKey(id));
    }

    [Fact]
    public void Who_lost_its_records_presumes_nothing_of_earlier_lives()
    {
        var core = new TwoPhaseCore(new TwoPhaseOptions());
        var outbox = new Outbox();
        var members = new ClusterConfiguration([new(new ReplicaId(1), 1, true, "n1"), new(new ReplicaId(2), 2, true, "n2")]);
        var found = new Recovered
        {
            Self = new ReplicaId(1),
            Directory = 1,
            Run = 5,
            RecordsLost = true,
        };
        core.Start(default, found with { Configurations = [new ConfigurationAt(0, members)] }, outbox);
        core.Receive(default, new Sender(new ReplicaId(2), 2), new Inquiry(new TransactionId(new ReplicaId(1), 4, 9), 1), outbox);
        Assert.True(outbox.IsEmpty);
        core.Receive(default, new Sender(new ReplicaId(2), 2), new Inquiry(new TransactionId(new ReplicaId(1), 5, 9), 1), outbox);
        Assert.False(Assert.IsType<Decision>(outbox.Actions[0].Message).Commits);
    }

    [Fact]
    public void Records_that_nobody_needs_are_let_go()
    {
        var shelf = new RecordTracker();
        var old = new RecordOwner(false, new TransactionId(new ReplicaId(1), 1, 1));
        long number = shelf.Put(old, 0);
        for (ulong i = 2; shelf.FindStale(8) is null; i++)
            shelf.Close(shelf.Put(new RecordOwner(false, new TransactionId(new ReplicaId(1), 1, i)), 0));
        Assert.Equal(0, shelf.Truncate(8)); // the oldest is needed
        Assert.Equal(old, shelf.FindStale(8));
        long moved = shelf.Put(old, number);
        Assert.Equal(moved, shelf.Truncate(8));
        Assert.Equal(1, shelf.Needed);
    }

    internal static void Arrive<T>(CommitBench bench, int from, int to)
        where T : ProtocolMessage => bench.Bench.Arrive(bench.Bench.Flying.First(f => f.From == from && f.To == to && f.Message is T));
}
