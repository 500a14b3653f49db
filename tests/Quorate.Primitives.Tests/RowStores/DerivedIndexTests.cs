namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Checks that the indexes that let a command avoid the key order agree with the rows.</summary>
public sealed class DerivedIndexTests
{
    private static byte[] KeyOf(long session, long number)
    {
        var key = new byte[RowKeys.AnswerBytes];
        RowKeys.WriteAnswer(key, session, number);
        return key;
    }

    [Theory]
    [InlineData(3, 2_000)]
    [InlineData(2_000, 3)]
    public void Responses_are_listed_in_order_after_any_changes_and_after_shrinking(int sessions, int numbers)
    {
        var (table, model, prng) = (new RowTable(findsEnds: true), new SortedSet<(long Session, long Number)>(), new Prng(1));
        for (int phase = 0; phase < 4; phase++)
        {
            for (int i = 0; i < 25_000; i++)
            {
                long session = prng.Below(sessions),
                    number = 1 + prng.Below(numbers);
                int row = table.Find(KeyOf(session, number));
                Assert.Equal(model.Contains((session, number)), row != 0);
                bool adds = prng.Chance(phase % 2 == 0 ? 0.9 : 0.03);
                if (adds && model.Add((session, number)))
                    table.Add(KeyOf(session, number), default, 0);
                else if (!adds && model.Remove((session, number)))
                    table.Remove(row);
            }
            while (table.Compact() || table.Shrink())
                Assert.Equal(model.Count, table.Count);
            for (long session = 0; session < sessions; session++)
            {
                var listed = table.Answers.From(session, 2).ToArray();
                Assert.Equal(model.GetViewBetween((session, 2), (session, numbers)).Select(a => a.Number), listed.Select(a => a.Number));
                foreach (var (number, row) in listed)
                    Assert.Equal(KeyOf(session, number), table.Key(row).ToArray());
            }
        }
        Assert.Equal(table.Count + 1, table.Limit);
        table.Clear();
        for (long session = 0; session < sessions; session++)
            Assert.True(table.Answers.Of(session).IsEmpty);
    }

    [Fact]
    public void Rows_that_every_command_reads_are_found_after_they_were_renumbered()
    {
        var table = new RowTable(findsEnds: true);
        int[] others = [.. Enumerable.Range(1, 5_000).Select(i => table.Add(KeyOf(1, i), default, 0))];
        table.Add(RowKeys.WasUsed, default, 0);
        table.Add(RowKeys.RunningTime, default, 0);
        foreach (int row in others)
            table.Remove(row);
        while (table.Compact() || table.Shrink())
            Assert.Equal((table.Find(RowKeys.WasUsed), table.Find(RowKeys.RunningTime)), (table.WasUsedRow, table.RunningTimeRow));
        Assert.Equal(3, table.Limit);
        table.Remove(table.RunningTimeRow);
        Assert.Equal(0, table.RunningTimeRow);
        table.Clear();
        Assert.Equal(0, table.WasUsedRow);
    }

    [Theory]
    [InlineData(PendingRows.MaxUnordered, false)]
    [InlineData(PendingRows.MaxUnordered + 1, true)]
    public void Pending_rows_are_sorted_for_a_scan_or_when_too_many_wait(int count, bool isSortedEarly)
    {
        var pending = new PendingRows(new RowTable(findsEnds: true));
        for (int i = 1; i <= count; i++)
        {
            pending.SetValue(RowKeys.Tagged(new byte[9], 1, count - i), default, i);
            pending.Commit(i);
        }
        Assert.Equal(isSortedEarly, pending.Rows.Searches > 0);
        pending.Release(10);
        var rows = pending.InKeyOrder();
        var versions = new List<int>();
        for (var at = rows.Seek(default); rows.At(at) != 0; at = rows.Next(at))
            versions.Add((int)rows[rows.At(at)].Version);
        Assert.Equal(Enumerable.Range(11, count - 10).Reverse(), versions);
    }
}
