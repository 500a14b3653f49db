using Quorate.Protocols.AtomicCommit;

namespace Quorate.Protocols.Tests.AtomicCommit;

/// <summary>Tests three-phase commit with fixed schedules (atomic-commit.md §4).</summary>
public class ThreePhaseTests
{
    private static readonly ThreePhaseOptions s_options = new();

    private static CommitCluster NewCluster(int members) => new(members, () => new ThreePhaseCore(s_options));

    private static SiteState? StateOf(CommitCluster cluster, int node, TransactionId id) =>
        ((ThreePhaseCore)cluster.Cores.Core(node)).State.Sites.TryGetValue(id, out var t) ? t.State : null;

    /// <summary>Runs until the coordinator has received every Yes vote. Its next messages stay in flight.</summary>
    private static TransactionId AllVoted(CommitCluster cluster, params int[] members)
    {
        var id = cluster.Ask(members);
        cluster.Settle(1);
        for (int i = 2; i <= members.Length; i++)
        {
            TwoPhaseTests.Arrive<Prepare>(cluster, 1, i);
            cluster.Settle(i);
            TwoPhaseTests.Arrive<Voted>(cluster, i, 1);
        }
        return id;
    }

    [Fact]
    public void A_unanimous_transaction_is_committed_and_forgotten()
    {
        var cluster = NewCluster(3);
        var id = cluster.Ask(1, 2, 3);
        cluster.Settle();
        Assert.Equal("committed committed committed", string.Join(" ", cluster.Ended.Values));
        cluster.Pass(s_options.RepeatMicros); // each member learns that all others know the outcome
        for (int i = 1; i <= 3; i++)
            Assert.Null(StateOf(cluster, i, id));
    }

    [Fact]
    public void One_No_vote_aborts_the_transaction_everywhere()
    {
        var cluster = NewCluster(3);
        cluster.Votes[2] = ResourceReply.No;
        cluster.Ask(1, 2, 3);
        cluster.Settle();
        Assert.Equal("undone undone undone", string.Join(" ", cluster.Ended.Values));
        Assert.Equal(AnswerKind.Refused, Assert.Single(cluster.Cores.Answers).Kind);
    }

    /// <summary>Two-phase commit blocks in this schedule, but here the participants finish the transaction (TR3).</summary>
    [Fact]
    public void Prepared_participants_abort_without_their_coordinator()
    {
        var cluster = NewCluster(3);
        AllVoted(cluster, 1, 2, 3);
        cluster.Crash(1);
        cluster.Cores.Drop(f => f.From == 1);
        for (int i = 0; i < 10; i++)
            cluster.Pass(s_options.TurnMicros, 2, 3);
        Assert.Equal("undone", cluster.Ended[2]);
        Assert.Equal("undone", cluster.Ended[3]);

        cluster.Restart(1);
        for (int i = 0; i < 10; i++)
            cluster.Pass(s_options.RepeatMicros);
        Assert.Equal("undone", cluster.Ended[1]);
    }

    [Fact]
    public void One_precommitted_participant_makes_the_others_commit()
    {
        var cluster = NewCluster(3);
        AllVoted(cluster, 1, 2, 3);
        TwoPhaseTests.Arrive<PreCommit>(cluster, 1, 3);
        cluster.Settle(3);
        cluster.Crash(1);
        cluster.Cores.Drop(f => f.From == 1);
        for (int i = 0; i < 10; i++)
            cluster.Pass(s_options.TurnMicros, 2, 3);
        Assert.Equal("committed", cluster.Ended[2]);
        Assert.Equal("committed", cluster.Ended[3]);
    }

    /// <summary>Shows why three-phase commit must not be used where the network can partition (§4.4). This failure is expected.</summary>
    [Fact]
    public void A_partitioned_network_commits_on_one_side_and_aborts_on_the_other()
    {
        var cluster = NewCluster(4);
        AllVoted(cluster, 1, 2, 3, 4);
        TwoPhaseTests.Arrive<PreCommit>(cluster, 1, 2);
        cluster.Cores.Drop(f => f.To > 2); // partitions {1, 2} from {3, 4}
        for (int i = 0; i < 12; i++)
        {
            cluster.Pass(s_options.AnswerMicros, 1, 2);
            cluster.Pass(0, 3, 4);
            cluster.Cores.Drop(f => f.From > 2 != f.To > 2);
        }
        Assert.Equal("committed committed undone undone", string.Join(" ", cluster.Ended.Values));
    }

    /// <summary>The first surviving member finds the other one uncertain, aborts, and crashes before it sends the decision.</summary>
    private static void AbortAndDie(CommitCluster cluster, int first, int other)
    {
        cluster.Pass(s_options.SilenceMicros + s_options.TurnMicros, first);
        TwoPhaseTests.Arrive<StateRequest>(cluster, first, other);
        cluster.Settle(other);
        TwoPhaseTests.Arrive<StateReport>(cluster, other, first);
        cluster.Pass(s_options.AnswerMicros, first);
        Assert.Equal("undone", cluster.Ended[first]);
        cluster.Crash(first);
        cluster.Cores.Drop(f => f.From == first);
    }

    /// <summary>A late PreCommit would make a member committable that the second leader saw as uncertain.</summary>
    [Fact]
    public void Messages_of_a_former_leader_are_ignored()
    {
        var cluster = NewCluster(3);
        AllVoted(cluster, 1, 2, 3);
        var late = cluster.Cores.InFlight.First(f => f is { To: 3, Message: PreCommit });
        cluster.Crash(1);
        cluster.Cores.Drop(f => f.From == 1);
        AbortAndDie(cluster, 2, 3);
        cluster.Cores.Arrive(late);
        for (int i = 0; i < 10; i++)
            cluster.Pass(s_options.TurnMicros, 3);
        Assert.Equal("undone", cluster.Ended[3]);
    }

    /// <summary>The restarted member knows that all voted Yes, but not what was decided while it was down.</summary>
    [Fact]
    public void A_restarted_participant_takes_no_part_in_termination()
    {
        var cluster = NewCluster(4);
        AllVoted(cluster, 1, 2, 3, 4);
        TwoPhaseTests.Arrive<PreCommit>(cluster, 1, 4);
        cluster.Settle(4);
        cluster.Crash(1);
        cluster.Crash(4);
        cluster.Cores.Drop(f => f.From is 1 or 4);
        AbortAndDie(cluster, 2, 3);
        cluster.Restart(4);
        for (int i = 0; i < 10; i++)
            cluster.Pass(s_options.TurnMicros, 3, 4);
        Assert.Equal("undone undone", $"{cluster.Ended[3]} {cluster.Ended[4]}");
    }

    [Fact]
    public void After_a_total_failure_the_transaction_ends_once_all_members_are_back()
    {
        var cluster = NewCluster(3);
        AllVoted(cluster, 1, 2, 3);
        for (int i = 1; i <= 3; i++)
            cluster.Crash(i);
        cluster.Cores.Drop(_ => true);
        cluster.Restart(1);
        cluster.Restart(2);
        for (int i = 0; i < 20; i++)
            cluster.Pass(s_options.TurnMicros, 1, 2);
        Assert.Empty(cluster.Ended); // member 3 may have known more

        cluster.Restart(3);
        for (int i = 0; i < 10; i++)
            cluster.Pass(s_options.RepeatMicros);
        Assert.Equal("undone undone undone", string.Join(" ", cluster.Ended.Values));
    }
}
