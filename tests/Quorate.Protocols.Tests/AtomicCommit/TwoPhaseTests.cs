using Quorate.Protocols.AtomicCommit;

namespace Quorate.Protocols.Tests.AtomicCommit;

/// <summary>Tests two-phase commit with fixed schedules (atomic-commit.md §2, §15).</summary>
public class TwoPhaseTests
{
    private const long TimeoutMicros = 300_000;

    private static CommitCluster NewCluster(int members, TwoPhaseOptions? options = null) =>
        new(members, () => new TwoPhaseCore(options ?? new TwoPhaseOptions()));

    private static TwoPhaseState State(CommitCluster cluster, int node) => ((TwoPhaseCore)cluster.Cores.Core(node)).State;

    [Fact]
    public void A_unanimous_transaction_is_committed_and_forgotten()
    {
        var cluster = NewCluster(3);
        cluster.Ask(1, 2, 3);
        cluster.Settle();
        Assert.Equal("committed committed committed", string.Join(" ", cluster.Ended.Values));
        Assert.Equal(AnswerKind.Done, Assert.Single(cluster.Cores.Answers).Kind);
        for (int i = 1; i <= 3; i++)
            Assert.Equal((0, 0), (State(cluster, i).Coordinated.Count, State(cluster, i).Joined.Count));
    }

    [Fact]
    public void One_No_vote_aborts_the_transaction_everywhere()
    {
        var cluster = NewCluster(3);
        cluster.Votes[3] = ResourceReply.No;
        cluster.Ask(1, 2, 3);
        cluster.Settle();
        Assert.Equal("undone undone undone", string.Join(" ", cluster.Ended.Values));
        Assert.Equal(AnswerKind.Refused, Assert.Single(cluster.Cores.Answers).Kind);
    }

    [Fact]
    public void A_read_only_transaction_writes_nothing()
    {
        var cluster = NewCluster(3);
        for (int i = 1; i <= 3; i++)
            cluster.Votes[i] = ResourceReply.ReadOnly;
        cluster.Ask(1, 2, 3);
        cluster.Settle();
        Assert.Equal(AnswerKind.Done, Assert.Single(cluster.Cores.Answers).Kind);
        for (int i = 1; i <= 3; i++)
            Assert.Empty(cluster.Cores.RecordsOf(i));
    }

    [Fact]
    public void The_coordinator_aborts_when_a_vote_times_out()
    {
        var cluster = NewCluster(3);
        cluster.Crash(3);
        cluster.Ask(1, 2, 3);
        cluster.Settle();
        Assert.Empty(cluster.Cores.Answers);
        cluster.Pass(new TwoPhaseOptions().VoteMicros);
        Assert.Equal(AnswerKind.Refused, Assert.Single(cluster.Cores.Answers).Kind);
        Assert.Equal("undone", cluster.Ended[2]);
    }

    /// <summary>
    /// Shows where two-phase commit blocks: a participant that voted Yes can neither commit nor abort while the coordinator is down.
    /// </summary>
    [Fact]
    public void Prepared_participants_wait_indefinitely_for_their_coordinator()
    {
        var cluster = NewCluster(3);
        var id = cluster.Ask(1, 2, 3);
        cluster.Settle(2, 3);
        Arrive<Prepare>(cluster, 1, 2);
        Arrive<Prepare>(cluster, 1, 3);
        cluster.Settle(2, 3);
        cluster.Crash(1);
        for (int i = 0; i < 100; i++)
            cluster.Pass(TimeoutMicros, 2, 3);
        Assert.Empty(cluster.Ended);
        Assert.True(cluster.IsPrepared(2, id) && cluster.IsPrepared(3, id));

        cluster.Restart(1); // it has no record, so it had not committed
        cluster.Pass(TimeoutMicros);
        Assert.Equal("undone undone undone", string.Join(" ", cluster.Ended.Values));
    }

    [Fact]
    public void A_participant_that_has_not_voted_lets_the_prepared_ones_abort()
    {
        var cluster = NewCluster(3);
        cluster.Ask(1, 2, 3);
        Arrive<Prepare>(cluster, 1, 2);
        cluster.Settle(2);
        cluster.Crash(1); // member 3 never received the Prepare
        cluster.Cores.Drop(f => f.From == 1);
        for (int i = 0; i < 6; i++)
            cluster.Pass(TimeoutMicros, 2, 3);
        Assert.Equal("undone", cluster.Ended[2]);
        Assert.Equal("undone", cluster.Ended[3]);
    }

    [Fact]
    public void A_participant_that_knows_the_outcome_informs_one_in_doubt()
    {
        var cluster = NewCluster(3);
        cluster.Ask(1, 2, 3);
        while (cluster.Cores.InFlight.TrueForAll(f => f.Message is not Decision { Commits: true }))
        {
            cluster.Settle(1);
            if (cluster.Cores.InFlight.Find(f => f.Message is Prepare or Voted) is { } next)
                cluster.Cores.Arrive(next);
            cluster.Settle(2);
            cluster.Settle(3);
        }
        Arrive<Decision>(cluster, 1, 2);
        cluster.Settle(2);
        cluster.Crash(1);
        cluster.Cores.Drop(f => f.From == 1);
        for (int i = 0; i < 6; i++)
            cluster.Pass(TimeoutMicros, 2, 3);
        Assert.Equal("committed", cluster.Ended[2]);
        Assert.Equal("committed", cluster.Ended[3]);
    }

    /// <summary>
    /// The participant's inquiry is delayed until the coordinator has forgotten the commit, so the coordinator presumes an abort.
    /// </summary>
    [Fact]
    public void A_committed_participant_ignores_a_late_abort()
    {
        var cluster = NewCluster(2);
        var id = cluster.Ask(1, 2);
        Arrive<Prepare>(cluster, 1, 2);
        cluster.Settle(2);
        cluster.Cores.NowMicros += TimeoutMicros;
        cluster.Cores.Wake(2);
        var late = cluster.Cores.InFlight.First(f => f.Message is Inquiry);
        cluster.Cores.Drop(f => f == late);
        cluster.Settle(1);
        cluster.Cores.Settle(); // the resources have not committed yet
        Assert.Empty(State(cluster, 1).Coordinated);
        cluster.Cores.Arrive(late);
        cluster.Settle();
        Assert.Equal(Outcome.Committed, State(cluster, 2).Outcomes[id]);
    }

    /// <summary>
    /// A participant votes, forgets the transaction and receives a late duplicate. An unknown transaction need not have aborted.
    /// </summary>
    [Fact]
    public void A_read_only_participant_infers_no_outcome_from_a_late_Prepare()
    {
        var cluster = NewCluster(3);
        cluster.Votes[3] = ResourceReply.ReadOnly;
        var id = cluster.Ask(1, 2, 3);
        var copy = cluster.Cores.InFlight.First(f => f.To == 3);
        cluster.Cores.Arrive(copy, keep: true);
        cluster.Settle(3);
        cluster.Crash(3);
        cluster.Restart(3);
        cluster.Cores.Arrive(copy);
        cluster.Settle(3);
        Assert.False(State(cluster, 3).Outcomes.ContainsKey(id));
    }

    [Fact]
    public void A_coordinator_that_lost_its_records_presumes_nothing_about_earlier_runs()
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
    public void Unneeded_records_are_released()
    {
        var tracker = new RecordTracker();
        var old = new RecordOwner(false, new TransactionId(new ReplicaId(1), 1, 1));
        long number = tracker.Put(old, 0);
        for (ulong i = 2; tracker.FindStale(8) is null; i++)
            tracker.Close(tracker.Put(new RecordOwner(false, new TransactionId(new ReplicaId(1), 1, i)), 0));
        Assert.Equal(0, tracker.Truncate(8)); // the oldest is needed
        Assert.Equal(old, tracker.FindStale(8));
        long moved = tracker.Put(old, number);
        Assert.Equal(moved, tracker.Truncate(8));
        Assert.Equal(1, tracker.Needed);
    }

    internal static void Arrive<T>(CommitCluster cluster, int from, int to)
        where T : ProtocolMessage =>
        cluster.Cores.Arrive(cluster.Cores.InFlight.First(f => f.From == from && f.To == to && f.Message is T));
}
