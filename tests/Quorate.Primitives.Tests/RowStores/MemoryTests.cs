using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests the memory that rows report, and the compaction that releases it.</summary>
public class MemoryTests
{
    private static byte[] KeyOf(int number) => [5, .. BitConverter.GetBytes(number)];

    [Theory, InlineData(1UL), FullData(2UL), FullData(3UL)]
    [Trait("Tier", "Slow")]
    public void Compaction_keeps_every_row_while_rows_change_between_its_steps(ulong seed)
    {
        var (table, model, random) = (new RowTable(findsEnds: true), new SortedDictionary<int, byte[]>(), new Prng(seed));
        int steps = 0;
        foreach (int size in (int[])[300, 2_000, 24, 900, 70_000, 300])
        {
            int count = Math.Min(20_000, 6_000_000 / size);
            for (int i = 0; i < count; i++)
                Set(i, size);
            foreach (int gone in model.Keys.Where(_ => random.Below(10) > 0).ToArray())
                Remove(gone);
            for (; table.Compact(); steps++)
            {
                for (int i = 0; i < 20; i++)
                    Set((int)random.Below(count), size);
                for (int i = 0; i < 20; i++)
                    Remove((int)random.Below(count));
            }
            foreach (var (key, value) in model)
                Assert.True(table.Value(table.Find(KeyOf(key))).SequenceEqual(value));
            Assert.InRange(table.Memory.Held, table.Memory.Live, table.Memory.Live * 5 / 4 + 3_200_000); // free rows, and the newest slab
        }
        Assert.True(steps > 10, $"{steps} steps");
        foreach (int key in model.Keys.ToArray())
            Remove(key);
        Assert.Equal(0, table.Memory.Live);

        void Set(int key, int size)
        {
            byte[] value = model[key] = new byte[size / 2 + (int)random.Below(size)];
            Array.Fill(value, (byte)random.Next());
            if (table.Find(KeyOf(key)) is not 0 and var row)
                table.SetValue(row, value);
            else
                table.Add(KeyOf(key), value, 0);
        }

        void Remove(int key)
        {
            if (model.Remove(key))
                table.Remove(table.Find(KeyOf(key)));
        }
    }

    [Theory, InlineData(1UL, 2), FullData(2UL, 10), InlineData(3UL, 1_000)]
    [Trait("Tier", "Slow")]
    public void Shrinking_keeps_every_row_in_every_order_while_rows_change_between_its_steps(ulong seed, int oneKeptIn)
    {
        const int Rows = 30_000;
        var (table, model, random) = (new RowTable(findsEnds: true), new SortedSet<int>(), new Prng(seed));
        table.OrderBuckets();
        for (int round = 0; round < 2; round++)
        {
            for (int key = 0; key < Rows; key++)
                if (!model.Contains(key))
                    Toggle(key);
            for (int i = 0; i < Rows; i++)
                if (random.Below(oneKeptIn) > 0)
                    Toggle(i * 7_919 % Rows); // scatters the free list
            while (table.Compact() || table.Shrink())
                for (int i = 0; i < 20; i++)
                    Toggle((int)random.Below(Rows));
            Assert.InRange(table.Limit, model.Count, model.Count + 200);
            foreach (int key in model)
                Assert.Equal(key, BitConverter.ToInt32(table.Value(table.Find(KeyOf(key)))));
            Assert.Equal(model, Walk(table.Seek(default), table.At, table.Next));
            Assert.Equal(model, Walk(table.SeekBucket(0), table.AtBucket, table.NextInBuckets));
            Assert.Equal(model.Where(static key => key % 3 != 0), Walk(table.SeekOwned(0), table.AtOwned, table.NextOwned));
            Assert.Equal(model.Where(static key => key % 5 != 0), Walk(table.FirstExpiring, table.AtExpiring, table.NextExpiring));
        }
        foreach (int key in model.ToArray())
            Toggle(key);
        for (bool more = true; more; )
            more = table.Compact() || table.Shrink();
        Assert.InRange(table.Memory.Held, 0, 400_000); // sparse slabs and free slots that are too few to start a round

        void Toggle(int key)
        {
            if (model.Add(key))
                table.SetExpiry(table.Add(KeyOf(key), BitConverter.GetBytes(key), key % 3), new RowExpiry(key % 5, 1));
            else if (model.Remove(key))
                table.Remove(table.Find(KeyOf(key)));
        }

        List<int> Walk<TPlace>(TPlace place, Func<TPlace, int> at, Func<TPlace, TPlace> next)
        {
            var keys = new List<int>();
            for (; at(place) is not 0 and var row; place = next(place))
                keys.Add(BitConverter.ToInt32(table.Key(row)[1..]));
            keys.Sort();
            return keys;
        }
    }

    [Fact]
    public void Only_a_restore_abandons_the_frozen_state_of_a_backup()
    {
        var machine = new PartitionStateMachine();
        var frozen = new FrozenState(machine.Tree, machine.Store, new ByteWriter());
        machine.BeginSnapshot(new ByteWriter());
        machine.AbandonSnapshot();
        Assert.False(frozen.IsAbandoned);
        machine.BeginRestore();
        Assert.True(frozen.IsAbandoned);
    }

    [Fact]
    public void No_row_is_renumbered_while_a_snapshot_is_written()
    {
        var partition = new Partition();
        Change(DataAction.Set, 4_000);
        Change(DataAction.Remove, 3_000);
        var (leader, restored, slice) = (partition.Leader, new PartitionStateMachine(), new ByteWriter());
        leader.BeginSnapshot(slice);
        restored.BeginRestore();
        Assert.True(restored.RestoreSlice(slice.Written));
        slice.Clear();
        for (bool isLast = false; !isLast; slice.Clear())
        {
            isLast = leader.WriteSnapshotSlice(1_000, slice);
            Assert.True(restored.RestoreSlice(slice.Written));
            Assert.Equal(isLast, leader.Store.Compact());
        }
        Assert.True(restored.EndRestore());
        Assert.Equal(leader.Digest, restored.Digest);

        void Change(DataAction action, int count)
        {
            partition.Send(1, PrimitiveKind.Map, "M", (byte)DataOperation.Change, w =>
            {
                default(FenceMark).Write(w);
                w.Int32(count);
                for (int key = 0; key < count; key++)
                    new DataChange { Action = action, Key = KeyOf(key) }.Write(w);
            });
            partition.Settle();
        }
    }

    [Fact]
    public void Only_rows_of_sessions_and_locks_count_as_coordination()
    {
        var table = new RowTable(findsEnds: true);
        int data = table.Add(KeyOf(1), new byte[1000], 0);
        Assert.Equal(0, table.Memory.Coordination);
        table.SetOwner(data, 7);
        table.SetValue(data, new byte[2000]);
        Assert.InRange(table.Memory.Coordination, 2000, 2200);
        table.SetOwner(data, 0);
        int held = table.Add([1, 2, 3], new byte[100], 0);
        Assert.InRange(table.Memory.Coordination, 100, 300);
        table.Remove(held);
        Assert.Equal(0, table.Memory.Coordination);
    }

    /// <summary>A decision that its client never settles stays for ten minutes, so the reserve must limit their number.</summary>
    [Fact]
    public void Decisions_count_as_coordination()
    {
        var table = new RowTable(findsEnds: true);
        table.Add([(byte)PrimitiveKind.Transaction, 1], [1], 0);
        Assert.InRange(table.Memory.Coordination, 80, 100);
    }

    [Fact]
    public void Rows_that_change_during_a_snapshot_leave_in_small_slices_and_in_order()
    {
        var (ahead, slice, all) = (new SnapshotPreimages(), new ByteWriter(), new List<byte>());
        for (int row = 0; row < 100; row++)
            ahead.NextRow().Take(50_000).Fill((byte)row);
        for (bool isLast = false; !isLast; slice.Clear())
        {
            isLast = ahead.MoveTo(slice);
            Assert.True(slice.Length <= 300_000 && slice.Length % 50_000 == 0, $"a slice of {slice.Length} bytes");
            for (int at = 0; at < slice.Length; at += 50_000)
                all.Add(slice.Written[at]);
        }
        Assert.Equal(Enumerable.Range(0, 100).Select(static row => (byte)row), all);
    }
}
