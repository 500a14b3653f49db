using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Tests work queues with many items, and with malformed requests.</summary>
public sealed class WorkQueueTests
{
    private readonly Partition _partition = new();
    private readonly List<Answer> _answers = [];

    private void Send(long session, QueueOperation operation, Action<ByteWriter> arguments) =>
        _partition.Send(
            session,
            PrimitiveKind.WorkQueue,
            "mails",
            (byte)operation,
            w =>
            {
                default(FenceMark).Write(w);
                arguments(w);
            },
            _answers.Add
        );

    private void Add(byte[] value) => Send(1, QueueOperation.Add, w =>
        {
            w.Byte((byte)QueuePart.Items);
            w.Int64(0);
            w.Sized(value);
        });

    private void Take(long session) => Send(session, QueueOperation.Take, new TakeTerms(QueuePart.Items, 0, 5, 1000).Write);

    private long Count()
    {
        var r = new ByteReader(_partition.Query(PrimitiveKind.WorkQueue, "mails", (byte)QueueOperation.Count, w => w.UInt16(0)));
        r.Byte();
        return r.Int64();
    }

    /// <summary>The takes are so many that a command that scanned all taken items would exceed its row budget.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void A_take_does_not_scan_the_items_that_were_taken_before()
    {
        const int Many = 30_000;
        for (int i = 0; i < Many; i++)
            Add([1]);
        _partition.Apply(int.MaxValue);
        _answers.Clear();
        for (int i = 0; i < Many; i++)
            Take(2); // all takes are pending at once
        _partition.Apply(int.MaxValue);
        Assert.Equal(Many, _answers.Count(a => a.Code == AnswerCode.Done && a.Fields.Int64() > 0));
    }

    /// <summary>
    /// 1. The session of the first of many takers ends, and the queue is not yet notified. 2. More items arrive than one transaction can
    /// assign. 3. After the notification, all are assigned.
    /// </summary>
    [Theory]
    [InlineData(3000, 10)]
    [InlineData(1200, 4000)]
    public void Items_that_queued_behind_an_ended_session_are_assigned_in_several_transactions(int many, int bytes)
    {
        Take(1);
        for (int i = 0; i < many; i++)
            Take(2);
        _partition.End(1);
        _partition.Apply(int.MaxValue);
        for (int i = 0; i < many; i++)
            Add(new byte[bytes]);
        _partition.Apply(int.MaxValue);
        Assert.Equal(0, Given());
        int turns = 0;
        for (; _partition.RunDue() > 0; turns++)
            _partition.Apply(int.MaxValue);
        Assert.Equal(many, Given());
        Assert.True(turns > 2, $"{turns} turns");

        int Given()
        {
            int given = 0;
            foreach (var (key, value) in _partition.Watched)
            {
                if (!key.StartsWith("WorkQueue mails 02", StringComparison.Ordinal))
                    continue;
                if (new ByteReader(Convert.FromHexString(value)).Int64() > 0)
                    given++;
            }
            return given;
        }
    }

    [Theory]
    [InlineData(QueueLimits.MaxAdded, QueueLimits.MaxAdded)]
    [InlineData(QueueLimits.MaxAdded + 1, 0)]
    public void The_largest_batch_is_added_even_if_a_worker_waits_for_each_item(int items, int added)
    {
        for (int i = 0; i < items; i++)
            Take(2);
        Send(1, QueueOperation.AddMany, w =>
        {
            w.Int32(items);
            for (int i = 0; i < items; i++)
                w.Sized(new byte[500]);
        });
        _partition.Settle();
        Assert.Equal(added, Count());
        const string Ready = "WorkQueue mails 05";
        Assert.DoesNotContain(_partition.Watched.Keys, key => key.StartsWith(Ready, StringComparison.Ordinal));
    }

    [Fact]
    public void A_transaction_adds_1500_items_even_if_a_worker_waits_for_each()
    {
        const int Items = 1_500;
        for (int i = 0; i < Items; i++)
            Take(2);
        _partition.Send(1, PrimitiveKind.Transaction, "mails", (byte)TransactionOperation.Run, w =>
        {
            var part = new TransactionPart
            {
                Kind = PrimitiveKind.WorkQueue,
                Name = "mails"u8,
                Operation = (byte)QueueOperation.Add,
                Arguments = new byte[1 + 1 + 8 + 4],
            };
            w.Int32(Items);
            for (int i = 0; i < Items; i++)
                part.Write(w);
        });
        _partition.Settle();
        Assert.Equal(Items, Count());
    }

    [Theory]
    [InlineData(QueueLimits.MaxErrorBytes, false)]
    [InlineData(QueueLimits.MaxErrorBytes + 1, true)]
    public void The_size_of_an_error_is_limited(int bytes, bool isRefused)
    {
        Send(1, QueueOperation.Report, w =>
        {
            w.Bytes(new byte[16]);
            w.Sized(new byte[bytes]);
        });
        _partition.Settle();
        Assert.Equal(isRefused ? AnswerCode.Invalid : AnswerCode.No, _answers[0].Code);
    }

    [Fact]
    public void Many_items_are_removed_in_batches()
    {
        for (int i = 0; i < 2500; i++)
            Add([1]);
        for (int i = 0; i < 100; i++)
            Take(2);
        _partition.Settle();
        var removed = new List<long>();
        do
        {
            Send(1, QueueOperation.Clear, w => w.Byte((byte)QueuePart.Items));
            _partition.Settle();
            removed.Add(_answers[^1].Fields.Int64());
        } while (removed[^1] > 0);
        Assert.Equal(2500, removed.Sum());
        Assert.True(removed.Count > 3, $"{removed.Count} times");
        Assert.Equal(0, Count());
    }

    [Fact]
    public void Malformed_requests_are_refused()
    {
        int[] lengths = [0, 22, 9, 0, 0, 1, 14, 17, 25, 17, 2, 0, 9, 21, 10, 9]; // the length of each operation's arguments
        var prng = new Prng(3);
        int refused = 0,
            done = 0;
        for (int i = 0; i < 20_000; i++)
        {
            byte operation = (byte)prng.Below(lengths.Length);
            byte[] arguments = new byte[prng.Below(2) == 0 ? lengths[operation] : prng.Below(60)];
            for (int at = 0; at < arguments.Length; at++)
                arguments[at] = (byte)prng.Below(prng.Below(4) > 0 ? 3 : 256);
            if (arguments.Length > 0 && prng.Below(4) > 0)
                arguments[0] = 0; // no fence
            _partition.Send(
                1 + prng.Below(3),
                PrimitiveKind.WorkQueue,
                "mails",
                operation,
                w => w.Bytes(arguments),
                a =>
                {
                    if (a.Code == AnswerCode.Done)
                        done++;
                    if (a.Code == AnswerCode.Invalid)
                        refused++;
                }
            );
            if (prng.Below(10) == 0)
                _partition.Settle();
            byte read = (byte)(128 + prng.Below(4));
            byte[] answer = _partition.Query(PrimitiveKind.WorkQueue, "mails", read, w => w.Bytes(arguments));
            Assert.True((AnswerCode)answer[0] is <= AnswerCode.Invalid or AnswerCode.Unconfirmed, $"{answer[0]}");
        }
        Assert.True(refused > 1000 && done > 100, $"{refused} refused, {done} done");
    }
}
