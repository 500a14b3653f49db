using Quorate.Client.Core;
using Quorate.Wire;
using static Quorate.Wire.TransactionOperation;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Checks the rounds and invariants of the coordinator (transactions.md §9).</summary>
public class CommitAttemptTests
{
    private static readonly CommitReply s_done = new(CommitReplyKind.Done, new byte[sizeof(long)]),
        s_lost = new(CommitReplyKind.Lost, []),
        s_aborted = new(CommitReplyKind.No, [255, 255, 255, 255, (byte)AnswerCode.No]);

    private readonly Decider _decider = new();
    private readonly SlowCommit _slow = new();

    [Theory, InlineData(true), InlineData(false)]
    public void A_commit_takes_three_rounds_and_is_settled_only_if_all_partitions_have_finished(bool finishes)
    {
        var attempt = Begun();
        Reply(attempt, Prepare, s_done, s_done);
        Reply(attempt, Decide, s_done);
        Assert.False(attempt.MaySettle);
        Reply(attempt, Finish, finishes ? s_done : s_lost, s_done);

        Assert.Equal(CommitResult.Committed, attempt.Result);
        Assert.Equal(finishes, attempt.MaySettle);
        Assert.Equal(CommitPhase.Preparing, NewAttempt().Phase);
    }

    [Fact]
    public void A_lost_prepare_aborts_in_every_partition()
    {
        var attempt = Begun();
        Reply(attempt, Prepare, s_lost, s_done);
        Reply(attempt, Finish, s_done, s_done);

        Assert.Equal(CommitResult.Failed, attempt.Result);
        Assert.False(attempt.MaySettle);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Nothing_is_finished_if_the_outcome_stays_unknown(bool isForgotten)
    {
        var attempt = Begun();
        Reply(attempt, Prepare, s_done, s_done);
        Reply(attempt, Decide, s_lost);
        Reply(attempt, Ask, s_lost);
        Reply(attempt, Ask, new CommitReply(isForgotten ? CommitReplyKind.No : CommitReplyKind.Failed, [1]));

        Assert.Equal(CommitResult.Unknown, attempt.Result);
        Assert.Empty(attempt.Round);
        Assert.Equal(CommitPhase.Beginning, NewAttempt().Phase);
    }

    [Fact]
    public void Renewals_are_bounded_and_pause_during_an_outage()
    {
        var attempt = Begun(SlowCommit.LargeBytes);
        Assert.Empty(attempt.Renew(isServed: false));
        for (int i = 0; i < SlowCommit.MaxUnanswered; i++)
            Assert.Equal(2, attempt.Renew(isServed: true).Length);

        attempt.OnReply(new(Renew, 1), s_done, 0);

        Assert.Equal(1, Assert.Single(attempt.Renew(isServed: true)).Index);
    }

    [Fact]
    public void An_extension_follows_the_largest_prepare_after_a_renewed_attempt_was_aborted()
    {
        var attempt = Begun(SlowCommit.LargeBytes);
        Reply(attempt, Prepare, s_done);
        Reply(attempt, Prepare, s_done);
        Reply(attempt, Decide, s_aborted);

        Assert.Equal(CommitResult.Busy, attempt.Result);
        Assert.Empty(attempt.Renew(isServed: true));
        Assert.Equal([(Prepare, 1), (Renew, 1)], Begun().Round.Select(static request => (request.Operation, request.Index)));
    }

    private static void Reply(CommitAttempt attempt, TransactionOperation expected, params CommitReply[] replies)
    {
        Assert.Equal(replies.Select(_ => expected), attempt.Round.Select(static request => request.Operation));
        foreach (var (request, reply) in attempt.Round.Zip(replies))
            attempt.OnReply(request, reply, 0);
    }

    private CommitAttempt NewAttempt(int bytes = 2) => new(_decider, new(), _slow, [(0, 1), (5, 1), (6, bytes)], 0, null);

    private CommitAttempt Begun(int bytes = 2)
    {
        var attempt = NewAttempt(bytes);
        Reply(attempt, Begin, s_done);
        return attempt;
    }
}
