using Quorate.Protocols.AtomicCommit;

namespace Quorate.Protocols.Tests.AtomicCommit;

/// <summary>Three-phase commit, schedule by schedule (atomic-commit.md §4).</summary>
public class ThreePhaseTests
{
    private static readonly ThreePhaseOptions s_options = new();

    private static CommitBench Bench(int members) => new(members, () => new ThreePhaseCore(s_options));

    private static SiteState? StateOf(CommitBench bench, int node, TransactionId id) =>
        ((ThreePhaseCore)bench.Bench.Core(node)).State.Sites.TryGetValue(id, out var t) ? t.State : null;

    /// <summary>Everybody voted Yes, and the coordinator has heard so; what it says now lies on the table.</summary>
    private static TransactionId AllVoted(CommitBench bench, params int[] members)
    {
        var id = bench.Ask(members);
        bench.Settle(1);
        for (int i = 2; i <= members.Length; i++)
        {
            TwoPhaseTests.Arrive<Prepare>(bench, 1, i);
            bench.Settle(i);
            TwoPhaseTests.Arrive<Voted>(bench, i, 1);
        }
        return id;
    }

    [Fact]
    public void What_all_can_commit_is_committed_and_forgotten()
    {
        var bench = Bench(3);
        var id = bench.Ask(1, 2, 3);
        bench.Settle();
        Assert.Equal("committed committed committed", string.Join(" ", bench.Ended.Values));
        bench.Pass(s_options.RepeatMicros); // everybody hears from everybody that it knows
        for (int i = 1; i <= 3; i++)
            Assert.Null(StateOf(bench, i, id));
    }

    [Fact]
    public void One_that_cannot_undoes_it_for_all()
    {
        var bench = Bench(3);
        bench.Votes[2] = ResourceReply.No;
        bench.Ask(1, 2, 3);
        bench.Settle();
        Assert.Equal("undone undone undone", string.Join(" ", bench.Ended.Values));
        Assert.Equal(AnswerKind.Refused, Assert.Single(bench.Bench.Answers).Kind);
    }

    /// <summary>The schedule in which two-phase commit waits for ever: here the others end it (TR3).</summary>
    [Fact]
    public void Without_its_coordinator_who_voted_Yes_ends_it()
    {
        var bench = Bench(3);
        AllVoted(bench, 1, 2, 3);
        bench.Crash(1);
        bench.Bench.Drop(f => f.From == 1);
        for (int i = 0; i < 10; i++)
            bench.Pass(s_options.TurnMicros, 2, 3);
        Assert.Equal("undone", bench.Ended[2]);
        Assert.Equal("undone", bench.Ended[3]);

        bench.Restart(1);
        for (int i = 0; i < 10; i++)
            bench.Pass(s_options.RepeatMicros);
        Assert.Equal("undone", bench.Ended[1]);
    }

    [Fact]
    public void When_one_knows_that_all_voted_Yes_the_others_commit_with_it()
    {
        var bench = Bench(3);
        AllVoted(bench, 1, 2, 3);
        TwoPhaseTests.Arrive<PreCommit>(bench, 1, 3);
        bench.Settle(3);
        bench.Crash(1);
        bench.Bench.Drop(f => f.From == 1);
        for (int i = 0; i < 10; i++)
            bench.Pass(s_options.TurnMicros, 2, 3);
        Assert.Equal("committed", bench.Ended[2]);
        Assert.Equal("committed", bench.Ended[3]);
    }

    /// <summary>§4.4: why it must not be used where a network can be cut. This failure is expected.</summary>
    [Fact]
    public void A_cut_network_commits_on_one_side_and_aborts_on_the_other()
    {
        var bench = Bench(4);
        AllVoted(bench, 1, 2, 3, 4);
        TwoPhaseTests.Arrive<PreCommit>(bench, 1, 2);
        bench.Bench.Drop(f => f.To > 2); // 1 and 2 hear each other, 3 and 4 do, and that is all
        for (int i = 0; i < 12; i++)
        {
            bench.Pass(s_options.AnswerMicros, 1, 2);
            bench.Pass(0, 3, 4);
            bench.Bench.Drop(f => f.From > 2 != f.To > 2);
        }
        Assert.Equal("committed committed undone undone", string.Join(" ", bench.Ended.Values));
    }

    /// <summary>The first that is left finds the other one uncertain, aborts, and dies before anybody hears so.</summary>
    private static void AbortAndDie(CommitBench bench, int first, int other)
    {
        bench.Pass(s_options.SilenceMicros + s_options.TurnMicros, first);
        TwoPhaseTests.Arrive<StateRequest>(bench, first, other);
        bench.Settle(other);
        TwoPhaseTests.Arrive<StateReport>(bench, other, first);
        bench.Pass(s_options.AnswerMicros, first);
        Assert.Equal("undone", bench.Ended[first]);
        bench.Crash(first);
        bench.Bench.Drop(f => f.From == first);
    }

    /// <summary>Its late word would make one committable that the second leader knew as uncertain.</summary>
    [Fact]
    public void Whoever_led_before_is_not_heard_any_more()
    {
        var bench = Bench(3);
        AllVoted(bench, 1, 2, 3);
        var late = bench.Bench.Flying.First(f => f is { To: 3, Message: PreCommit });
        bench.Crash(1);
        bench.Bench.Drop(f => f.From == 1);
        AbortAndDie(bench, 2, 3);
        bench.Bench.Arrive(late);
        for (int i = 0; i < 10; i++)
            bench.Pass(s_options.TurnMicros, 3);
        Assert.Equal("undone", bench.Ended[3]);
    }

    /// <summary>It knows that all had voted Yes, and not what was decided while it was away.</summary>
    [Fact]
    public void Who_was_restarted_takes_no_part_in_ending_it()
    {
        var bench = Bench(4);
        AllVoted(bench, 1, 2, 3, 4);
        TwoPhaseTests.Arrive<PreCommit>(bench, 1, 4);
        bench.Settle(4);
        bench.Crash(1);
        bench.Crash(4);
        bench.Bench.Drop(f => f.From is 1 or 4);
        AbortAndDie(bench, 2, 3);
        bench.Restart(4);
        for (int i = 0; i < 10; i++)
            bench.Pass(s_options.TurnMicros, 3, 4);
        Assert.Equal("undone undone", $"{bench.Ended[3]} {bench.Ended[4]}");
    }

    [Fact]
    public void When_all_failed_they_end_it_once_all_are_back()
    {
        var bench = Bench(3);
        AllVoted(bench, 1, 2, 3);
        for (int i = 1; i <= 3; i++)
            bench.Crash(i);
        bench.Bench.Drop(_ => true);
        bench.Restart(1);
        bench.Restart(2);
        for (int i = 0; i < 20; i++)
            bench.Pass(s_options.TurnMicros, 1, 2);
        Assert.Empty(bench.Ended); // 3 may have known more

        bench.Restart(3);
        for (int i = 0; i < 10; i++)
            bench.Pass(s_options.RepeatMicros);
        Assert.Equal("undone undone undone", string.Join(" ", bench.Ended.Values));
    }
}
