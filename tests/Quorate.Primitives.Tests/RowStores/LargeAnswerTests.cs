using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests the answers of commands that change nothing (sessions.md §4.6).</summary>
public sealed class LargeAnswerTests
{
    private const long Session = 7;

    /// <summary>The bytes of a failed condition's answer that precede the value.</summary>
    private const int HeadBytes = 18;

    private static long Send(Partition partition, DataCondition condition, int valueBytes, int changes = 1, Action<Answer>? then = null) =>
        partition.Send(
            Session,
            PrimitiveKind.Map,
            "m",
            (byte)DataOperation.Change,
            w =>
            {
                default(FenceMark).Write(w);
                w.Int32(changes);
                for (int i = 0; i < changes; i++)
                    new DataChange
                    {
                        Action = DataAction.Set,
                        Condition = condition,
                        Key = "k"u8,
                        Value = new byte[valueBytes],
                    }.Write(w);
            },
            then
        );

    private static bool IsKept(Partition partition, long number)
    {
        partition.Settle();
        return partition.Follower.Store.TryFindAnswer(Session, number, out long found, out _) && found == number;
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_large_answer_is_kept_only_if_its_command_changed_something(bool isLeaderless)
    {
        var partition = new Partition { IsLeaderless = isLeaderless };
        Send(partition, DataCondition.Always, LargeAnswers.KeptBytes - HeadBytes);
        Assert.True(IsKept(partition, Send(partition, DataCondition.IsAbsent, 0)));

        Send(partition, DataCondition.Always, LargeAnswers.KeptBytes - HeadBytes + 1);
        int answerBytes = 0;
        long failed = Send(partition, DataCondition.IsAbsent, 0, then: answer => answerBytes = answer.Fields.Remaining + 1);
        Assert.False(IsKept(partition, failed));
        Assert.Equal((LargeAnswers.KeptBytes + 1, failed), (answerBytes, partition.Follower.Store.LastNumberOf(Session)));

        Assert.True(IsKept(partition, Send(partition, DataCondition.Always, 1, changes: 100)));
    }

    [Fact]
    public void Every_answer_is_kept_until_all_members_know_the_rule()
    {
        var partition = new Partition { Level = default };
        Send(partition, DataCondition.Always, 10_000);
        Assert.True(IsKept(partition, Send(partition, DataCondition.IsAbsent, 0)));
    }

    [Theory, InlineData(0, 4), InlineData(1, 5)]
    public void The_leader_has_a_limited_amount_of_large_answers_in_flight(int less, int fitting)
    {
        var partition = new Partition();
        Send(partition, DataCondition.Always, LargeAnswers.InFlightBytes / 4 - HeadBytes - less);
        for (int round = 0; round < 3; round++)
        {
            if (round == 2)
            {
                for (int i = 0; i < fitting; i++)
                    Send(partition, DataCondition.IsAbsent, 0);
                partition.ChangeLeader();
                partition.ChangeLeader();
            }
            var codes = new List<AnswerCode>();
            for (int i = 0; i <= fitting; i++)
                Send(partition, DataCondition.IsAbsent, 0, then: answer => codes.Add(answer.Code));
            partition.Settle();
            Assert.Equal([.. Enumerable.Repeat(AnswerCode.No, fitting), AnswerCode.Locked], codes);
        }
    }
}
