namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests that the memory budget includes the index of kept responses.</summary>
public class AnswerMemoryTests
{
    [Theory]
    [InlineData(1_000, 1), InlineData(10, 1_000)]
    public void The_index_of_responses_counts_as_held_memory(int sessions, int answersEach)
    {
        var (indexed, plain) = (new RowTable(findsEnds: true), new RowTable(findsEnds: false));
        List<int> rows = [];
        byte[] key = new byte[RowKeys.AnswerBytes];
        for (int number = 1; number <= answersEach; number++)
        for (int session = 1; session <= sessions; session++)
        {
            RowKeys.WriteAnswer(key, session, number);
            rows.Add(indexed.Add(key, [], 0));
            plain.Add(key, [], 0);
        }
        long least = sessions * (80L + 12 * answersEach);
        Assert.InRange(indexed.Memory.Held - plain.Memory.Held, least, 3 * least);

        foreach (int row in rows)
            indexed.Remove(row);
        Assert.InRange(indexed.Answers.MemoryBytes, 0, least / 3);
    }
}
