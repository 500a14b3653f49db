using System.Text;
using Quorate.Primitives.Queues;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Tests queues with as many keys, items or ids as one command may visit, so that a scan of them would be refused.</summary>
[Trait("Tier", "Slow")]
public sealed class LargeOrderedQueueTests
{
    private const int Many = 100_000;

    /// <summary>Workers can begin to wait after the transaction was prepared, and its finish must not fail then.</summary>
    [Theory, InlineData(800, true), InlineData(1_000, false)]
    public void A_transaction_of_the_documented_size_reaches_the_waiting_workers(int items, bool waitFirst)
    {
        var partition = new Partition();
        var id = new ByteWriter();
        new TransactionId(1, 1).Write(id);
        var parts = new ByteWriter();
        parts.Int32(items);
        for (int i = 0; i < items; i++)
            new TransactionPart
            {
                Kind = PrimitiveKind.WorkQueue,
                Name = "mails"u8,
                Operation = (byte)QueueOperation.AddTagged,
                Arguments = QueueCalls.Encode(false, $"key{i}", $"id{i}", 1_000L, 0L, "value"),
            }.Write(parts);

        StartWorkers(waitFirst ? items : 0);
        Send(TransactionOperation.Prepare, id.Written.ToArray(), false, parts.Written.ToArray());
        StartWorkers(waitFirst ? 0 : items);
        Send(TransactionOperation.Finish, id.Written.ToArray(), true);

        var head = QueueItems.HeadOf(QueuePart.Items, partition.QueueRows());
        Assert.Equal((items, 0L, 0L), (head.Items, head.Ready, head.Waiting));

        void StartWorkers(int count)
        {
            for (int i = 0; i < count; i++)
                partition.Run(QueueOperation.Take, QueuePart.Items, 0L, 1, 0L);
        }

        void Send(TransactionOperation step, params object[] fields)
        {
            partition.Send(
                1,
                PrimitiveKind.Transaction,
                "transactions",
                (byte)step,
                w => w.Bytes(QueueCalls.Encode(fields)),
                static answer => Assert.Equal("", answer.Reason)
            );
            partition.Settle();
        }
    }

    [Theory, InlineData(1), FullData(Many)]
    public void A_take_and_a_completion_cost_no_more_than_in_a_short_queue_and_clearing_leaves_no_row(int keys)
    {
        var large = Loaded(Many, i => Entry(TaggedEntry.Item, i % keys));
        Assert.Equal(WorkOfOneItem(Loaded(5, i => Entry(TaggedEntry.Item, i % keys))), WorkOfOneItem(large));
        Assert.Equal(Many - 1, RemoveAll(large, QueueOperation.Clear, QueuePart.Items));
        Assert.False(large.QueueRows().TryGetFrom([], out _));
    }

    [Fact, Trait("Tier", "Full")]
    public void A_change_of_the_policy_releases_all_blocked_keys()
    {
        var partition = Loaded(2 * Many, static i => Entry(i < Many ? TaggedEntry.BlockingItem : TaggedEntry.Item, i % Many));
        Assert.Equal(0, partition.Take().Token);
        Assert.Equal(AnswerCode.Done, partition.Run(QueueOperation.SetPolicy, true).Code);
        Assert.Equal(Many, QueueItems.HeadOf(QueuePart.Items, partition.QueueRows()).Ready);
        Assert.Equal(0, QueueItems.HeadOf(QueuePart.Blocking, partition.QueueRows()).Items);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void All_ids_are_forgotten(bool expires)
    {
        var partition = Loaded(Many, static i => Entry(TaggedEntry.UsedId, i));
        for (int seconds = 0; expires && seconds < 10; seconds++)
        {
            partition.ClockMillis += 1_000;
            partition.Settle();
        }
        Assert.Equal(expires ? 0 : Many, RemoveAll(partition, QueueOperation.Forget));
        Assert.False(partition.QueueRows().TryGetFrom([], out _));
    }

    private static ExportEntry Entry(TaggedEntry role, int number)
    {
        byte[] tag = Encoding.UTF8.GetBytes($"tag{number}");
        var tags = role == TaggedEntry.UsedId ? new ItemTags { DeduplicationId = tag, WindowMillis = 1_000 } : new() { OrderingKey = tag };
        return new() { Key = ExportEntry.KeyOf(role, tags), IsDeadLetter = role == TaggedEntry.BlockingItem };
    }

    private static Partition Loaded(int count, Func<int, ExportEntry> entry)
    {
        var partition = new Partition();
        partition.Leader.Store.Watcher = null;
        partition.LoadTagged(Enumerable.Range(0, count).Select(entry));
        return partition;
    }

    private static long WorkOfOneItem(Partition partition) =>
        partition.WorkOf(() =>
        {
            var (id, token, _) = partition.Take();
            Assert.Equal(AnswerCode.Done, partition.Run(QueueOperation.Complete, id, token).Code);
        });

    private static long RemoveAll(Partition partition, QueueOperation operation, params object[] fields)
    {
        for (long total = 0; ; )
        {
            var answer = partition.Run(operation, fields);
            Assert.Equal("", answer.Reason);
            if (answer.Fields.Int64() == 0)
                return total;
            total += answer.Fields.Int64();
        }
    }
}
