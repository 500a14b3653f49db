using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests which reads wait for a prepared transaction, and for how long (transactions.md §3).</summary>
public sealed class LockedReadTests
{
    private const long Ada = 7,
        Bob = 8;
    private static readonly TransactionId s_first = new(Ada, 1),
        s_second = new(Bob, 1);

    [Fact]
    public void A_count_waits_for_a_prepared_item()
    {
        var partition = new Partition();
        PrepareItem(partition, Ada, s_first);
        long since = partition.Zxid;
        PrepareItem(partition, Bob, s_second); // additions do not conflict
        Assert.Null(Count(partition, since));
        var added = AnswerCode.Invalid;
        partition.Send(Bob, PrimitiveKind.WorkQueue, "mails", (byte)QueueOperation.Add, WriteItem, a => added = a.Code);
        partition.Settle();
        Assert.Equal(AnswerCode.Done, added);
        Finish(partition, Ada, s_first, commits: true);
        Assert.Equal(2, Count(partition, since)); // the second one was prepared after this read began
        Assert.Null(Count(partition, partition.Zxid));
        Finish(partition, Bob, s_second, commits: false);
        Assert.Equal(2, Count(partition, partition.Zxid));
    }

    [Fact]
    public void An_item_takes_no_lock_that_an_older_leader_would_keep()
    {
        var partition = new Partition { Level = RulesLevel.Initial };
        PrepareItem(partition, Ada, s_first);
        Assert.Equal(0, Count(partition, partition.Zxid));
    }

    [Fact]
    public void A_read_of_one_row_waits_only_for_a_transaction_prepared_before_it_began()
    {
        var partition = new Partition();
        Prepare(partition, Ada, s_first, [Set("a", 1)]);
        long since = partition.Zxid;
        Assert.Equal(AnswerCode.Locked, (AnswerCode)GetSince(since)[0]);
        Finish(partition, Ada, s_first, commits: true);
        Prepare(partition, Bob, s_second, [Set("a", 2)]);
        Assert.Equal(1, BitConverter.ToInt64(GetSince(since).AsSpan(^8)));
        Assert.Equal(AnswerCode.Locked, (AnswerCode)GetSince(partition.Zxid)[0]);

        byte[] GetSince(long version) => Read(partition, version, PrimitiveKind.Map, "m", (byte)DataOperation.Get, static w => w.Text("a"));
    }

    [Fact]
    public void A_watch_begins_with_the_committed_value_of_a_locked_row()
    {
        var partition = new Partition();
        Change(partition, Bob, Set("a", 1));
        Prepare(partition, Ada, s_first, [Set("a", 2)]);
        Assert.True(partition.Leader.Store.TryGetRow(PrimitiveKind.Map, "m"u8, "a"u8, out var row));
        Assert.Equal(1, BitConverter.ToInt64(row.Value));
    }

    private static void PrepareItem(Partition partition, long session, TransactionId id) =>
        Assert.Equal(AnswerCode.Done, Ask(partition, session, TransactionOperation.Prepare, w =>
            {
                var item = new ByteWriter();
                WriteItem(item);
                id.Write(w);
                w.Bool(false);
                w.Int32(1);
                new TransactionPart
                {
                    Kind = PrimitiveKind.WorkQueue,
                    Name = "mails"u8,
                    Operation = (byte)QueueOperation.Add,
                    Arguments = item.Written,
                }.Write(w);
            }).Code);

    private static void WriteItem(ByteWriter into)
    {
        default(FenceMark).Write(into);
        into.Byte((byte)QueuePart.Items);
        into.Int64(0);
        into.Text("hello");
    }

    /// <summary>Returns null if the read must wait.</summary>
    private static long? Count(Partition partition, long since)
    {
        byte[] answer = Read(partition, since, PrimitiveKind.WorkQueue, "mails", (byte)QueueOperation.Count, static w =>
            w.Byte((byte)QueuePart.Items)
        );
        if ((AnswerCode)answer[0] != AnswerCode.Locked)
            return BitConverter.ToInt64(answer, 1);
        Assert.NotEqual(0, partition.Leader.Store.LockOf(answer.AsSpan(1)));
        return null;
    }

    private static byte[] Read(Partition partition, long since, PrimitiveKind kind, string name, byte operation, Action<ByteWriter> rest)
    {
        ByteWriter query = new(),
            answer = new();
        query.Byte((byte)kind);
        query.Text(name);
        query.Byte(operation);
        default(FenceMark).Write(query);
        rest(query);
        partition.Leader.Store.Query(query.Written, answer, since);
        return answer.Written.ToArray();
    }
}
