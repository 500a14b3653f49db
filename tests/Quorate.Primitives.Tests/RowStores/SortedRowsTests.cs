using System.Buffers.Binary;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Compares the order of rows with a sorted dictionary.</summary>
public sealed class SortedRowsTests
{
    private static byte[] KeyOf(long number, int length)
    {
        byte[] key = new byte[8 + length];
        BinaryPrimitives.WriteInt64BigEndian(key, number);
        return key;
    }

    [Theory]
    [InlineData(1, 40, 3000)]
    [FullData(2, 5_000, 30_000)]
    [InlineData(3, 100_000, 60_000)]
    public void Rows_stay_in_order_under_random_additions_and_removals(ulong seed, int keys, int steps)
    {
        var table = new RowTable(findsEnds: true);
        var model = new SortedDictionary<long, long>();
        var prng = new Prng(seed);
        for (int i = 0; i < steps; i++)
        {
            // The table first grows and then shrinks. Some keys are consecutive, as in wait queues and work queues.
            long key = prng.Below(20) == 0 ? i : prng.Below(keys);
            bool grows = prng.Below(10) < (i < steps / 2 ? 7 : 3);
            int row = table.Find(KeyOf(key, 3));
            Assert.Equal(model.ContainsKey(key), row != 0);
            table.Seek(KeyOf(key - prng.Below(50), 3)); // a removal first tries the leaf of the last search
            if (grows && row == 0)
            {
                long owner = prng.Below(4);
                table.Add(KeyOf(key, 3), default, owner);
                model.Add(key, owner);
            }
            else if (!grows && row != 0)
            {
                table.Remove(row);
                model.Remove(key);
            }
            if (i % (steps / 20) == 0)
                AssertMatches(table, model);
        }
        foreach (long key in model.Keys.ToList())
            table.Remove(table.Find(KeyOf(key, 3)));
        Assert.Equal(0, table.At(table.Seek(default)));
        Assert.Equal(0, table.Bytes);
    }

    [Fact]
    public void Ascending_keys_need_a_search_only_when_a_leaf_splits()
    {
        const int Count = 10_000;
        var table = new RowTable(findsEnds: false);
        table.Add(KeyOf(Count, 3), default, 0);

        for (int key = 0; key < Count; key++)
            table.Add(KeyOf(key, 3), default, 0);

        Assert.InRange(table.Searches, 1, Count / 8);
    }

    [Fact]
    public void Ascending_runs_stay_in_order_when_they_overlap_and_their_leaves_are_freed()
    {
        var table = new RowTable(findsEnds: true);
        var model = new SortedDictionary<long, long>();
        var prng = new Prng(4);
        for (int run = 0; run < 400; run++)
        {
            bool adds = prng.Below(2) == 0;
            for (long key = prng.Below(1000), end = key + prng.Below(400), step = adds ? 1 + prng.Below(3) : 1; key < end; key += step)
            {
                if (adds && model.TryAdd(key, run % 4))
                    table.Add(KeyOf(key, 3), default, run % 4);
                if (!adds && model.Remove(key))
                    table.Remove(table.Find(KeyOf(key, 3)));
            }
            AssertMatches(table, model);
        }
    }

    private static void AssertMatches(RowTable table, SortedDictionary<long, long> model)
    {
        var place = table.Seek(default);
        foreach (long key in model.Keys)
        {
            int row = table.At(place);
            Assert.Equal(key, BinaryPrimitives.ReadInt64BigEndian(table.Key(row)));
            Assert.Equal(row, table.At(table.Seek(KeyOf(key, 2)))); // a seek for a prefix of the key also finds it
            place = table.Next(place);
        }
        Assert.Equal(0, table.At(place));
        for (long owner = 1; owner < 4; owner++)
        {
            int first = table.FirstOwned(owner);
            long expected = model.Where(m => m.Value == owner).Select(m => m.Key).FirstOrDefault(-1);
            Assert.Equal(expected, first == 0 ? -1 : BinaryPrimitives.ReadInt64BigEndian(table.Key(first)));
        }
    }
}
