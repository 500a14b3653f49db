using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.RowStores;

public sealed class HashIndexTests
{
    [ThreadStatic]
    private static int t_loads;

    [Theory]
    [InlineData(1, false)]
    [InlineData(HashSlot.MaxTaggedRow, false)]
    [InlineData(HashSlot.MaxTaggedRow + 1, true)]
    [InlineData(int.MaxValue, true)]
    public void A_slot_holds_any_row_number(int row, bool matchesAnyHash) => Assert.All([0UL, ulong.MaxValue], hash =>
        {
            var slot = HashSlot.Of(row, hash);
            Assert.Equal((row, false, true, matchesAnyHash), (slot.Row, slot.IsEmpty, slot.MayHave(hash), slot.MayHave(~hash)));
            Assert.False(HashSlot.Tombstone.MayHave(hash));
        });

    [Fact]
    public void A_search_for_a_missing_key_rarely_loads_a_row()
    {
        const int Count = 9_000;
        var rows = new StructPool<CountingRow>();
        var index = new HashIndex<CountingRow>(rows);
        for (ulong i = 0; i < Count; i++)
        {
            int row = rows.Extend();
            rows[row] = new CountingRow(Hash64.Of("stored"u8, i));
            index.Add(row);
        }

        t_loads = 0;
        for (ulong i = 0; i < Count; i++)
        {
            int probe = 0;
            Assert.Equal(0, index.Find(Hash64.Of("missing"u8, i), ref probe));
        }

        Assert.InRange(t_loads, 1, Count / 10);
    }

    private readonly struct CountingRow(ulong hash) : IHashed
    {
        public ulong Hash
        {
            get
            {
                t_loads++;
                return hash;
            }
        }
    }
}
