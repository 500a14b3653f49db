using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests individual data operations and their limits.</summary>
public sealed class DataTests
{
    private readonly Partition _partition = new();

    internal static byte[] Query(
        Partition partition,
        PrimitiveKind kind,
        string name,
        DataOperation operation,
        Action<ByteWriter> arguments,
        TestMark? mark = null
    ) => partition.Query(kind, name, (byte)operation, w =>
        {
            TestMark.Write(mark, w);
            arguments(w);
        });

    internal sealed record Read(byte[] Key, long Version, byte[] Value);

    /// <summary>Reads a range page by page, as a client does.</summary>
    internal static List<Read> ReadAll(
        Partition partition,
        PrimitiveKind kind,
        string name,
        byte[] first,
        byte[] until,
        bool backwards,
        int most = 1000,
        bool values = true
    )
    {
        var read = new List<Read>();
        for (bool more = true; more; )
        {
            var r = new ByteReader(Query(partition, kind, name, DataOperation.Read, w =>
                {
                    w.Sized(first);
                    w.Sized(until);
                    w.Bool(backwards);
                    w.Bool(values);
                    w.Int32(most);
                }));
            Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
            int count = r.Int32();
            Assert.InRange(count, 0, most);
            for (int i = 0; i < count; i++)
                read.Add(new Read(r.Sized().ToArray(), r.Int64(), r.Sized().ToArray()));
            more = r.Bool();
            Assert.True(r.Ok && r.AtEnd);
            if (!more)
                break;
            if (backwards)
                until = read[^1].Key;
            else
                first = [.. read[^1].Key, 0];
            Assert.False(backwards && until.Length == 0, "no key precedes the empty key");
        }
        return read;
    }

    private void Change(long session, Action<Answer> then, params TestChange[] changes) =>
        _partition.Send(session, PrimitiveKind.Map, "stock", (byte)DataOperation.Change, w => TestChange.Write(changes, w), then);

    [Fact]
    public void A_get_returns_one_row()
    {
        Change(1, a => Assert.Equal(AnswerCode.Done, a.Code), new TestChange(DataAction.Set, [7], [1, 2, 3]));
        _partition.Settle();
        var r = new ByteReader(Query(_partition, PrimitiveKind.Map, "stock", DataOperation.Get, w => w.Sized([7])));
        Assert.Equal((AnswerCode.Done, 1L), ((AnswerCode)r.Byte(), r.Int64()));
        Assert.Equal([1, 2, 3], r.Sized().ToArray());
        Assert.Equal([(byte)AnswerCode.No], Query(_partition, PrimitiveKind.Map, "stock", DataOperation.Get, w => w.Sized([8])));
        Assert.Equal([(byte)AnswerCode.No], Query(_partition, PrimitiveKind.Set, "stock", DataOperation.Get, w => w.Sized([7])));
    }

    [Fact]
    public void A_page_stays_below_its_size_limit_but_has_at_least_one_row()
    {
        for (byte i = 0; i < 20; i++)
            Change(1, _ => { }, new TestChange(DataAction.Set, [i], new byte[i == 9 ? 600_000 : 50_000]));
        _partition.Settle();
        byte[] page = Query(_partition, PrimitiveKind.Map, "stock", DataOperation.Read, w =>
        {
            w.Sized([]);
            w.Sized([]);
            w.Bool(false);
            w.Bool(true);
            w.Int32(1000);
        });
        Assert.InRange(page.Length, 200_000, 256 * 1024);
        foreach (bool backwards in new[] { false, true })
        {
            var all = ReadAll(_partition, PrimitiveKind.Map, "stock", [], [], backwards);
            Assert.Equal(20, all.Count);
            Assert.Equal(600_000, all.Single(r => r.Key[0] == 9).Value.Length);
        }
        Assert.All(ReadAll(_partition, PrimitiveKind.Map, "stock", [], [], false, values: false), r => Assert.Empty(r.Value));
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_large_range_is_removed_in_several_commands_and_counted_in_several_reads()
    {
        const int Rows = 120_000;
        for (int i = 0; i < Rows; i += 1000)
        {
            var changes = Enumerable
                .Range(i, 1000)
                .Select(n => new TestChange(DataAction.Set, [1, (byte)(n >> 16), (byte)(n >> 8), (byte)n], []));
            Change(1, a => Assert.Equal(AnswerCode.Done, a.Code), [.. changes]);
        }
        _partition.Settle();
        long counted = 0;
        byte[] from = [];
        int reads = 0;
        do
        {
            var r = new ByteReader(Query(_partition, PrimitiveKind.Map, "stock", DataOperation.Count, w =>
                {
                    w.Sized(from);
                    w.Sized([]);
                }));
            Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
            counted += r.Int64();
            from = r.Sized().ToArray();
            reads++;
        } while (from.Length > 0);
        Assert.Equal(Rows, counted);
        Assert.InRange(reads, 2, 10);

        long removed = 0,
            last = -1;
        int commands = 0;
        for (; last != 0; commands++)
        {
            Change(1, a => last = a.Code == AnswerCode.Done ? a.Fields.Int64() : -1, new TestChange(DataAction.RemoveRange, [1], [2]));
            _partition.Settle();
            Assert.True(last >= 0);
            removed += last;
        }
        Assert.Equal(Rows, removed);
        Assert.InRange(commands, 3, 50);
    }

    [Fact]
    public void An_invalid_change_is_refused_with_its_reason()
    {
        var reasons = new List<string>();
        void RecordRefusal(Answer a)
        {
            Assert.Equal(AnswerCode.Invalid, a.Code);
            reasons.Add(a.Reason);
        }

        Change(1, RecordRefusal);
        Change(1, RecordRefusal, new TestChange((DataAction)77, [1], []));
        Change(1, RecordRefusal, new TestChange(DataAction.Set, [1], [], (DataCondition)77));
        Change(1, RecordRefusal, new TestChange(DataAction.RemoveRange, [1], [], DataCondition.Exists));
        Change(1, RecordRefusal, new TestChange(DataAction.Add, [1], [1]));
        Change(1, RecordRefusal, new TestChange(DataAction.Set, [1], [1]), new TestChange(DataAction.Add, [1], new byte[8]));
        _partition.Settle();
        Assert.Equal(6, reasons.Distinct().Count());
        Assert.Empty(_partition.Watched);
    }
}
