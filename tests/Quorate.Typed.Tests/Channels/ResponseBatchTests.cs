using Quorate.Runtime.Frontends;

namespace Quorate.Typed.Tests.Channels;

/// <summary>Tests when a member defers and sends the responses to writes (partitions.md §3.3).</summary>
public sealed class ResponseBatchTests
{
    private readonly ResponseBatch.Load _load = new() { Writes = ResponseBatch.BusyWrites };
    private readonly ResponseBatch _batch;
    private readonly Session _fast,
        _slow;

    public ResponseBatchTests()
    {
        _batch = new ResponseBatch(_load);
        (_fast, _slow) = (new Session(_batch), new Session(_batch));
        _slow.OnWrite();
    }

    [Theory]
    [InlineData(ResponseBatch.BusyWrites, ResponseBatch.MaxDeferredBytes, true)]
    [InlineData(ResponseBatch.BusyWrites - 1, 1, false)]
    [InlineData(ResponseBatch.BusyWrites, ResponseBatch.MaxDeferredBytes + 1, false)]
    public void Only_a_busy_member_defers_and_only_little_output(int writes, int bytes, bool defers)
    {
        _fast.OnWrite();
        _load.Writes = writes;
        Assert.Equal(defers, _fast.TryDefer(bytes));
    }

    [Fact]
    public void A_response_waits_for_the_writes_in_progress_but_not_for_later_ones()
    {
        WriteFast(0);
        Assert.Equal(0, _fast.Flushes);

        _slow.OnWrite();
        Assert.True(_slow.TryDefer(1));
        Poll(1);
        Assert.Equal((1, 1, false), (_fast.Flushes, _slow.Flushes, _batch.HasDeferred));
    }

    [Fact]
    public void A_slow_partition_delays_the_others_once_until_it_has_caught_up()
    {
        const long Deadline = ResponseBatch.MaxDelayMicros;
        WriteFast(0);
        Poll(Deadline - 1);
        Assert.Equal((0, Deadline), (_fast.Flushes, _batch.Deadline));
        Poll(Deadline);
        Assert.Equal(1, _fast.Flushes);

        _slow.OnWrite();
        WriteFast(Deadline);
        Assert.Equal(2, _fast.Flushes);

        Assert.True(_slow.TryDefer(1) && _slow.TryDefer(1));
        _slow.OnWrite();
        WriteFast(Deadline);
        Assert.Equal(2, _fast.Flushes);
    }

    [Fact]
    public void A_closed_session_is_neither_awaited_nor_counted()
    {
        WriteFast(0);
        _slow.Close();
        Poll(1);
        Assert.False(_slow.TryDefer(1));
        Assert.Equal((1, 0, ResponseBatch.BusyWrites), (_fast.Flushes, _slow.Flushes, _load.Writes));
    }

    private void WriteFast(long micros)
    {
        _fast.OnWrite();
        Assert.True(_fast.TryDefer(1));
        Poll(micros);
    }

    private void Poll(long micros) => _batch.Poll(new Instant(micros, 0));

    private sealed class Session(ResponseBatch batch) : ResponseBatch.Writer(batch)
    {
        public int Flushes { get; private set; }

        protected override void Flush() => Flushes++;
    }
}
