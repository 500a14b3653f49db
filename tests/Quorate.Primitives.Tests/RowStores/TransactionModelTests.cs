using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Compares random transactions over two maps with a dictionary. Their conditions may be outdated when they are applied.</summary>
public sealed class TransactionModelTests
{
    private static readonly string[] s_maps = ["stock", "orders"];

    private sealed record Step(int Map, TestChange Change);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_takes_effect_completely_or_not_at_all(bool isLeaderless)
    {
        int done = 0,
            refused = 0;
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var prng = new Prng(seed);
            var rows = new Dictionary<(int Map, byte Key), (long Value, long Version)>();
            var partition = new Partition { IsLeaderless = isLeaderless };
            for (int i = 0; i < 300; i++)
            {
                if (prng.Chance(0.5))
                    partition.Apply(1 + (int)prng.Below(4));
                if (prng.Chance(0.02))
                    partition.ChangeLeader((int)prng.Below(3));
                var steps = Enumerable.Range(0, 1 + (int)prng.Below(4)).Select(_ => RandomStep(ref prng, rows)).ToList();
                partition.Send(
                    1 + prng.Below(3),
                    PrimitiveKind.Transaction,
                    "stock",
                    1,
                    w => Write(steps, w),
                    answer =>
                    {
                        int failed = ApplyToModel(steps, rows, answer.Zxid);
                        if (failed < 0)
                            done++;
                        else
                            refused++;
                        Assert.Equal(failed < 0 ? AnswerCode.Done : AnswerCode.No, answer.Code);
                        if (failed >= 0)
                            Assert.Equal((failed, AnswerCode.No), (answer.Fields.Int32(), (AnswerCode)answer.Bytes[13]));
                    }
                );
            }
            partition.Settle();
            for (int map = 0; map < 2; map++)
            for (byte key = 0; key < 3; key++)
            {
                bool isThere = partition.Leader.Store.TryGetRow(PrimitiveKind.Map, Name(map), [key], out var row);
                var found = isThere ? (BinaryPrimitives.ReadInt64LittleEndian(row.Value), row.Version) : default;
                Assert.Equal(rows.GetValueOrDefault((map, key)), found);
            }
        }
        Assert.True(done > 500 && refused > 500, $"{done} done, {refused} refused");
    }

    [Fact]
    public void A_transaction_with_an_unsupported_part_is_refused_as_a_whole()
    {
        var partition = new Partition();
        var set = new Step(0, new TestChange(DataAction.Set, [1], new byte[8]));
        void Refused(string reason, PrimitiveKind kind, byte operation, byte[] arguments) =>
            partition.Send(
                1,
                PrimitiveKind.Transaction,
                "stock",
                1,
                w =>
                {
                    w.Int32(2);
                    WritePart(set, w);
                    new TransactionPart
                    {
                        Kind = kind,
                        Name = "a"u8,
                        Operation = operation,
                        Arguments = arguments,
                    }.Write(w);
                },
                answer => Assert.Contains(reason, answer.Reason, StringComparison.Ordinal)
            );

        Refused("cannot take part", PrimitiveKind.Lock, (byte)WaitQueueOperation.Join, []);
        Refused("cannot take part", PrimitiveKind.Transaction, 1, []);
        Refused("no transaction can", PrimitiveKind.WorkQueue, (byte)QueueOperation.Complete, []);
        Refused("nothing to change", PrimitiveKind.Map, 1, [0]);
        partition.Settle();
        Assert.False(partition.Leader.Store.TryGetRow(PrimitiveKind.Map, "stock"u8, [1], out _));
    }

    private static byte[] Name(int map) => System.Text.Encoding.UTF8.GetBytes(s_maps[map]);

    private static Step RandomStep(ref Prng prng, Dictionary<(int, byte), (long, long Version)> rows)
    {
        int map = (int)prng.Below(2);
        byte key = (byte)prng.Below(3);
        long version = rows.GetValueOrDefault((map, key)).Version;
        var condition = version == 0 ? DataCondition.IsAbsent : DataCondition.HasVersion;
        if (prng.Chance(0.4))
            return new(map, new TestChange(DataAction.Check, [key], [], condition, version));
        if (prng.Chance(0.5))
            condition = DataCondition.Always;
        byte[] value = BitConverter.GetBytes(prng.Below(1000));
        return new(map, new TestChange(prng.Chance(0.2) ? DataAction.Remove : DataAction.Set, [key], value, condition, version));
    }

    /// <summary>Applies the steps to the model and returns -1, or returns the index of the first step whose condition fails.</summary>
    private static int ApplyToModel(List<Step> steps, Dictionary<(int, byte), (long, long Version)> rows, long zxid)
    {
        var after = new Dictionary<(int, byte), (long, long Version)>(rows);
        for (int i = 0; i < steps.Count; i++)
        {
            var (map, change) = steps[i];
            var key = (map, change.Key[0]);
            bool isThere = after.TryGetValue(key, out var row);
            if (
                change.Condition == DataCondition.IsAbsent
                    ? isThere
                    : change.Condition == DataCondition.HasVersion && row.Version != change.Version
            )
                return i;
            if (change.Action == DataAction.Remove)
                after.Remove(key);
            if (change.Action == DataAction.Set)
                after[key] = (BinaryPrimitives.ReadInt64LittleEndian(change.Value), zxid);
        }
        rows.Clear();
        foreach (var (key, row) in after)
            rows.Add(key, row);
        return -1;
    }

    private static void Write(List<Step> steps, ByteWriter into)
    {
        into.Int32(steps.Count);
        foreach (var step in steps)
            WritePart(step, into);
    }

    private static void WritePart(Step step, ByteWriter into)
    {
        var arguments = new ByteWriter();
        TestChange.Write([step.Change], arguments);
        new TransactionPart
        {
            Kind = PrimitiveKind.Map,
            Name = Name(step.Map),
            Operation = 1,
            Arguments = arguments.Written,
        }.Write(into);
    }
}
