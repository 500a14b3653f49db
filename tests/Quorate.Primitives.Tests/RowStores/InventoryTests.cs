using System.Text;
using Quorate.Primitives.Inventory;
using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests the tracked sizes of primitives, and their listing.</summary>
public sealed class InventoryTests
{
    [Theory, InlineData(1), FullData(2)]
    [Trait("Tier", "Slow")]
    public void Sizes_equal_a_scan_after_random_operations_expiry_transactions_and_restores(int seed)
    {
        var (partition, chance) = (new Partition(), new Random(seed));
        int mostRecords = 0;
        for (long session = 1; session <= 24; session++)
        {
            for (int i = 0; i < 400; i++)
                SendRandom(partition, session, chance);
            partition.Settle();
            var id = new TransactionId(session, 1);
            Prepare(partition, session, id, [.. Enumerable.Range(0, 20).Select(i => Set($"t{session}-{i}", i, ttlMillis: i * 1_000))]);
            Partition.AssertSizes(partition.Leader);
            Finish(partition, session, id, commits: session % 3 != 0);
            if (session > 6)
                partition.End(session - 6);
            partition.ClockMillis += 2_000;
            partition.Settle();
            partition.Restore(slice: 4_096);
            if (session % 8 == 0)
                partition.ChangeLeader();
            mostRecords = Math.Max(mostRecords, PrimitiveListing.Of(partition.Leader.Store).Sizes.Records);
        }
        Assert.InRange(mostRecords, 15, 30);
    }

    [Theory, FullData(1), FullData(-1), InlineData(7_919)]
    [Trait("Tier", "Slow")]
    public void A_large_primitive_is_never_scanned_and_small_ones_have_no_record(int step)
    {
        var table = new RowTable(findsEnds: false, tracksSizes: true);
        string[] keys = [.. Enumerable.Range(0, 20_000).Select(i => $"{(20_000 + i * step) % 20_000:D5}")];
        foreach (string key in keys)
        {
            table.Add(Key("10000-large", key), "value"u8, 0);
            table.Add(Key(key, ""), default, 0);
        }
        long visited = table.Sizes!.VisitedRows;
        Assert.Equal(20_000, table.Sizes.Of(Key("10000-large", "")).Rows);
        Assert.Equal((visited, 1), (table.Sizes.VisitedRows, table.Sizes.Records));
        Assert.Equal(InventoryQuery.MaxPage, Page(table, [], int.MaxValue, "", [""], out _).Count);
        Assert.Equal(visited + InventoryQuery.MaxPage, table.Sizes.VisitedRows);

        foreach (string key in keys[100..])
            table.Remove(table.Find(Key("10000-large", key)));
        while (table.Compact() || table.Shrink()) { }
        Partition.AssertSizes(table);
        foreach (string key in keys[1..100])
            table.Remove(table.Find(Key("10000-large", key)));
        Assert.Equal(0, table.Sizes.Records);
        Partition.AssertSizes(table);
    }

    [Theory]
    [InlineData("", "a,ab,c", "a,ab,abc,c")]
    [InlineData("ab", "a,c", "ab,abc")]
    [InlineData("a", "abc,b", "abc")]
    [InlineData("b", "a,c", "")]
    public void Neither_a_page_nor_its_position_has_an_unreadable_name(string prefix, string readable, string expected)
    {
        var table = new RowTable(findsEnds: false, tracksSizes: true);
        foreach (string name in new[] { "a", "ab", "abc", "b", "c", "d" })
            table.Add(Key(name, "key"), default, 0);
        Assert.Equal(expected, string.Join(',', Page(table, [], 100, prefix, readable.Split(','), out _)));
        var names = Page(table, [], 1, prefix, readable.Split(','), out byte[] next);
        while (next.Length > 0)
        {
            names.Add(Encoding.UTF8.GetString(next.AsSpan(1)));
            Assert.Equal([names[^1]], Page(table, next, 1, prefix, readable.Split(','), out next));
        }
        Assert.Equal(expected, string.Join(',', names));
    }

    [Theory, InlineData(6, "it can only be asked"), InlineData(7, "")]
    public void A_custom_primitive_is_cleared_from_level_7_on(int level, string refusal)
    {
        var partition = new Partition { Level = (RulesLevel)level };
        string? reason = null;
        partition.Send(1, PrimitiveKind.Own, "k/n", (byte)CustomOperation.Clear, static w => w.Byte(0), answer => reason = answer.Reason);
        partition.Settle();
        Assert.Equal(refusal, reason);
    }

    [Fact]
    public void A_deletion_waits_for_a_prepared_transaction()
    {
        var (partition, id) = (new Partition(), new TransactionId(1, 1));
        var delete = new TestChange(DataAction.RemoveRange, [], []);
        Prepare(partition, 1, id, [Set("a", 1)]);
        Assert.Equal(AnswerCode.Locked, Change(partition, 2, delete));
        Finish(partition, 1, id, commits: true);
        Assert.Equal(AnswerCode.Done, Change(partition, 2, delete));
        Assert.Equal(default, PrimitiveListing.Of(partition.Leader.Store).Sizes.Of(Key("m", "")));
    }

    private static byte[] Key(string name, string key) => [(byte)PrimitiveKind.Map, .. Encoding.UTF8.GetBytes($"{name}\0{key}")];

    private static List<string> Page(RowTable table, byte[] from, int max, string prefix, string[] readable, out byte[] next)
    {
        var (query, answer, names) = (new ByteWriter(), new ByteWriter(), new List<string>());
        new InventoryQuery(default, Encoding.UTF8.GetBytes(prefix), from, max).Write(query);
        new PrimitiveListing(table, null).Answer(query.Written, Array.ConvertAll(readable, Encoding.UTF8.GetBytes), answer);
        var r = new ByteReader(answer.Written);
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        for (int left = r.Int32(); left > 0; left--, r.Bytes(16))
            names.Add(Encoding.UTF8.GetString(r.Sized()[1..]));
        next = r.Sized().ToArray();
        return names;
    }

    private static void SendRandom(Partition partition, long session, Random chance)
    {
        var kind = (PrimitiveKind)chance.Next(1, 23);
        if (kind is PrimitiveKind.Transaction or PrimitiveKind.Own or PrimitiveKind.Groups)
            kind = PrimitiveKind.Map;
        int length = chance.Next(40),
            roll = chance.Next(300);
        byte[] value = [.. BitConverter.GetBytes(length), .. new byte[length]];
        var (change, take) = (new ByteWriter(), new ByteWriter());
        var action =
            roll == 0 ? DataAction.RemoveRange
            : roll < 60 ? DataAction.Remove
            : DataAction.Set;
        TestChange.Write(
            [new(action, [(byte)chance.Next(256)], roll == 0 ? [] : value, IsOwned: roll % 7 == 0, TtlMillis: roll % 5 == 0 ? 3_000 : 0)],
            change
        );
        new TakeTerms(QueuePart.Items, 1_000, 2, 500).Write(take);
        byte[] request = kind switch
        {
            <= PrimitiveKind.Election => [(byte)WaitQueueOperation.Join, 1, 0, 0, 0, 1, 0, 0, 0, 0, 1, .. value],
            PrimitiveKind.Barrier => [(byte)BarrierOperation.Arrive, 50, 0, 0, 0],
            PrimitiveKind.Queue or PrimitiveKind.WorkQueue => roll == 0 ? [(byte)QueueOperation.Clear, 0, 0]
            : roll < 60 ? [(byte)QueueOperation.Take, 0, .. take.Written]
            : [(byte)QueueOperation.Add, .. new byte[10], .. value],
            PrimitiveKind.List => roll == 0 ? [(byte)ListOperation.Clear, 0] : [(byte)ListOperation.Add, 0, .. value],
            PrimitiveKind.Log or PrimitiveKind.Topic => [(byte)RecordOperation.Append, 0, .. value],
            _ => [(byte)DataOperation.Change, .. change.Written],
        };
        partition.Send(
            session,
            kind,
            chance.Next(10) == 0 ? $"m{chance.Next(9)}" : "m",
            request[0],
            w => w.Bytes(request.AsSpan(1)),
            static answer => Assert.Equal("", answer.Reason)
        );
    }
}
