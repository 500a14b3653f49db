using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Compares random signals and resets of a countdown with a number, while sessions end and leaders change.</summary>
public sealed class CountdownModelTests
{
    private const long Initial = 5;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_countdown_stops_at_zero_and_records_when_it_last_reached_it(bool isLeaderless)
    {
        int zeros = 0,
            late = 0;
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var prng = new Prng(seed);
            var row = new CountdownRow(Initial, 0);
            var partition = new Partition { IsLeaderless = isLeaderless };
            for (int i = 0; i < 400; i++)
            {
                long session = 1 + prng.Below(3) + (i / 100 * 10);
                switch (prng.Below(20))
                {
                    case < 11:
                        Send(session, CountdownOperation.Signal, Initial);
                        break;
                    case < 13:
                        Send(session, CountdownOperation.Reset, prng.Below(4));
                        break;
                    case < 14:
                        partition.ChangeLeader((int)prng.Below(3));
                        break;
                    default:
                        partition.Apply(1 + (int)prng.Below(5));
                        break;
                }
                if (i % 100 == 99)
                    partition.End(session);
            }
            partition.Settle();
            Assert.True(partition.Leader.Store.TryGetRow(PrimitiveKind.Countdown, "start"u8, default, out var found));
            Assert.Equal(row, CountdownRow.Read(found.Value));

            void Send(long sender, CountdownOperation operation, long count) =>
                partition.Send(
                    sender,
                    PrimitiveKind.Countdown,
                    "start",
                    (byte)operation,
                    w =>
                    {
                        default(FenceMark).Write(w);
                        w.Int64(count);
                    },
                    answer =>
                    {
                        if (operation == CountdownOperation.Signal && row.Left == 0)
                            late++;
                        long left = operation == CountdownOperation.Reset ? count : Math.Max(row.Left - 1, 0);
                        bool isZeroNow = left == 0 && row.Left > 0;
                        if (isZeroNow)
                            zeros++;
                        row = new CountdownRow(left, isZeroNow ? answer.Zxid : row.ZeroAt);
                        Assert.Equal((AnswerCode.Done, left), (answer.Code, answer.Fields.Int64()));
                    }
                );
        }
        Assert.True(zeros > 100 && late > 100, $"zero was reached {zeros} times, and {late} signals arrived at zero");
    }
}
