using System.Buffers.Binary;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>The order of rows, against a sorted set.</summary>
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
    [InlineData(2, 5_000, 30_000)]
    [InlineData(3, 100_000, 60_000)]
    public void Rows_are_found_in_order_whatever_comes_and_goes(ulong seed, int keys, int steps)
    {
        var table = new RowTable(findsEnds: true);
        var model = new SortedDictionary<long, long>();
        var prng = new Prng(seed);
        for (int i = 0; i < steps; i++)
        {
            // Grows at first, then shrinks; now and then a run of neighbours, as lines and queues have them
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
            if (i % (steps / 20) == 0) Same(table, model);
        }
        foreach (long key in model.Keys.ToList()) table.Remove(table.Find(KeyOf(key, 3)));
        Assert.Equal(0, table.At(table.Seek(default)));
        Assert.Equal(0, table.Bytes);
    }

    private static void Same(RowTable table, SortedDictionary<long, long> model)
    {
        var place = table.Seek(default);
        foreach (long key in model.Keys)
        {
            int row = table.At(place);
            Assert.Equal(key, BinaryPrimitives.ReadInt64BigEndian(table.Key(row)));
            Assert.Equal(row, table.At(table.Seek(KeyOf(key, 2)))); // what comes right before it finds it, too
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
