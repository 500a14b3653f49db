using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests when a leader postpones a call to a custom primitive.</summary>
public sealed class CustomBacklogTests
{
    private const int Part = LargeAnswers.InFlightBytes / 4;

    [Theory, InlineData(7, 0, 0, true), InlineData(7, 0, 1, false), InlineData(7, 1, 0, false), InlineData(8, 0, 0, false)]
    public void Unapplied_results_of_all_partitions_and_unconfirmed_ones_of_the_caller_share_one_limit(
        long session,
        long confirmed,
        int missingBytes,
        bool waits
    )
    {
        var rows = new RowTable(findsEnds: true);
        byte[] key = new byte[RowKeys.AnswerBytes];
        RowKeys.WriteAnswer(key, 7, 1);
        rows.Add(key, new byte[Part], 0);
        var answers = new LargeAnswers { BytesElsewhere = () => Part - missingBytes };
        var call = new PrimitiveRequest { Kind = PrimitiveKind.Own, Confirmed = confirmed };
        Assert.True(answers.TryAdd(1, call, Part, Part));

        Assert.Equal(waits, answers.MustWait(call, session, rows));
        Assert.False(answers.MustWait(new PrimitiveRequest { Kind = PrimitiveKind.Map }, session, rows));
        answers.Release(1);
        Assert.False(answers.MustWait(call, session, rows));
    }
}
