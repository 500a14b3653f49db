using System.Diagnostics;
using Quorate.Wire;
using Xunit.Abstractions;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Checks that a command allocates nothing once warm, and costs no more in a long wait queue than in a short one.</summary>
public sealed class CostTests(ITestOutputHelper output) : IApplySink
{
    private readonly PartitionStateMachine _machine = new();
    private readonly ByteWriter _request = new(256),
        _transaction = new(4096),
        _result = new(4096);
    private long _zxid,
        _number;

    private void Begin(PrimitiveKind kind, byte operation)
    {
        _request.Clear();
        _request.Int32(PrimitiveRequest.Marker);
        _request.Int64(++_number);
        _request.Int64(_number - 1);
        _request.Byte((byte)kind);
        _request.Sized("orders"u8);
        _request.Byte(operation);
    }

    private AnswerCode Do(long session, WaitQueueOperation operation, long left = 0)
    {
        Begin(PrimitiveKind.Lock, (byte)operation);
        if (operation == WaitQueueOperation.Leave)
            _request.Int64(left);
        else
        {
            _request.Int32(1);
            _request.Int32(1);
            _request.Bool(false);
            _request.Bool(true);
            _request.Sized("machine-7"u8);
        }
        return Do(session);
    }

    private AnswerCode Do(long session)
    {
        _transaction.Clear();
        _result.Clear();
        _zxid++;
        var context = new PrepareContext(_zxid, session, _zxid, 1 << 20, Zxid: _zxid, ClockMillis: _zxid);
        _machine.Prepare(context, _request.Written, _transaction);
        _machine.Apply(new ApplyContext(_zxid, _zxid, _zxid, session, true), _transaction.Written, this, _result);
        _machine.ReleasePending(_zxid);
        return (AnswerCode)_result.Written[8];
    }

    private void AcquireAndRelease(int times)
    {
        for (int i = 0; i < times; i++)
        {
            if (Do(1 + (i & 63), WaitQueueOperation.Join) != AnswerCode.Done)
                throw new InvalidOperationException();
            if (Do(1 + (i & 63), WaitQueueOperation.Leave, _number) != AnswerCode.Done)
                throw new InvalidOperationException();
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public void Locks_allocate_nothing_once_warm()
    {
        AcquireAndRelease(2_000);
        long least = long.MaxValue;
        for (int i = 0; i < 5; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            AcquireAndRelease(5_000);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        Assert.Equal(0, least);
        int times = (int)Amounts.Of(1_000, 50_000);
        var watch = Stopwatch.StartNew();
        AcquireAndRelease(times);
        output.WriteLine(
            $"{watch.Elapsed.TotalMicroseconds / (2 * times):0.00} us per command, prepared and applied; "
                + $"the last transaction has {_transaction.Length} bytes"
        );
    }

    private void SetAndGet(int times)
    {
        Span<byte> key = stackalloc byte[8];
        for (int i = 0; i < times; i++)
        {
            System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(key, i & 1023);
            Begin(PrimitiveKind.Map, (byte)DataOperation.Change);
            new FenceMark().Write(_request);
            _request.Int32(1);
            var set = new DataChange
            {
                Action = DataAction.Set,
                Key = key,
                Value = "twelve pieces"u8,
                TtlMillis = i % 4 * 1_000_000,
            };
            set.Write(_request);
            if (Do(1) != AnswerCode.Done)
                throw new InvalidOperationException();
            _request.Clear();
            _request.Byte((byte)PrimitiveKind.Map);
            _request.Sized("orders"u8);
            _request.Byte((byte)DataOperation.Get);
            new FenceMark().Write(_request);
            _request.Sized(key);
            _result.Clear();
            _machine.Store.Query(_request.Written, _result);
            if ((AnswerCode)_result.Written[0] != AnswerCode.Done)
                throw new InvalidOperationException();
        }
    }

    [Fact]
    public void A_set_and_a_get_allocate_nothing_once_warm()
    {
        SetAndGet(5_000);
        long least = long.MaxValue;
        for (int i = 0; i < 5; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            SetAndGet(5_000);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        Assert.Equal(0, least);
        int times = (int)Amounts.Of(1_000, 50_000);
        var watch = Stopwatch.StartNew();
        SetAndGet(times);
        output.WriteLine($"{watch.Elapsed.TotalMicroseconds / times:0.00} us per set and get");
    }

    [Fact]
    public void Overwriting_an_entry_and_checking_for_due_work_never_search_a_key_order()
    {
        SetAndGet(1_024);
        long before = _machine.Store.Searches;
        SetAndGet(1_024);
        Assert.False(_machine.Store.HasDue(clockMillis: 1)); // before the running time is due
        Assert.Equal(before, _machine.Store.Searches);
    }

    /// <summary>The number of waiters equals a command's row budget, so a command that scanned the queue would be refused.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void Each_command_reads_only_a_few_rows_of_a_queue_of_100000_waiters()
    {
        const int Waiters = 100_000;
        var watch = Stopwatch.StartNew();
        for (int i = 0; i < Waiters; i++)
            Assert.Equal(AnswerCode.Done, Do(1 + (i % 1000), WaitQueueOperation.Join));
        output.WriteLine($"{watch.Elapsed.TotalMicroseconds / Waiters:0.00} us per join");
        watch.Restart();
        int leaves = (int)Amounts.Of(1_000, 10_000);
        for (int i = 0; i < leaves; i++)
            Assert.Equal(AnswerCode.Done, Do(1 + (i % 1000), WaitQueueOperation.Leave, i + 1));
        for (int i = Waiters; i > Waiters - leaves; i--)
            Assert.Equal(AnswerCode.Done, Do(1 + ((i - 1) % 1000), WaitQueueOperation.Leave, i));
        output.WriteLine($"{watch.Elapsed.TotalMicroseconds / (2 * leaves):0.00} us per leave");
    }

    void IApplySink.Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }
}
