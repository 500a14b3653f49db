using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Checks that the fence of a call that waits in a queue is validated again when its turn comes (primitives.md §9).</summary>
public sealed class FencedWaiterTests
{
    private const long Earlier = 1,
        Later = 2,
        Plain = 3;
    private Partition _partition = new() { InitialZxid = 100 };

    [Theory, InlineData(false), InlineData(true)]
    public void A_waiting_take_of_an_earlier_holder_gets_no_item(bool isLeaderless)
    {
        _partition = new Partition { InitialZxid = 100, IsLeaderless = isLeaderless };
        Mark(Earlier);
        for (int i = 0; i < 1_200; i++)
            Assert.Equal(0, Take(Earlier)); // more waiters than one log entry can remove
        Mark(Later);
        Assert.Equal(0, Take(Later));
        Put(Plain, capacity: 10);
        Put(Plain, capacity: 10);
        Assert.NotEqual(0, Take(Plain)); // the second item: only the later holder was served before
        Assert.Equal(0, Take(Plain));
        Assert.Equal(AnswerCode.NotHeld, Leave(Earlier, number: 2).Code);
    }

    [Fact]
    public void A_waiting_put_of_an_earlier_holder_adds_nothing_and_blocks_no_other()
    {
        Mark(Earlier);
        Put(Plain, capacity: 1);
        Assert.Equal((0, 0), (Put(Earlier, capacity: 1), Put(Earlier, capacity: 1)));
        Mark(Later);
        Assert.Equal(0, Put(Later, capacity: 1));
        Assert.Equal(0, Put(Plain, capacity: 3));
        Assert.Equal(3, Count());
        Assert.Equal((AnswerCode.NotHeld, AnswerCode.NotHeld), (Leave(Earlier, number: 2).Code, Leave(Earlier, number: 3).Code));
        Assert.True(Leave(Later, number: 2).Fields.Bool());
    }

    [Fact]
    public void Leaving_reports_that_a_waiting_item_was_not_added()
    {
        Put(Plain, capacity: 1);
        Put(Plain, capacity: 1);
        var left = Leave(Plain, number: 2).Fields;
        Assert.Equal((false, true), (left.Bool(), left.Ok));
    }

    [Fact]
    public void Entries_of_the_earlier_level_replay_under_its_rules()
    {
        _partition.Level = Since.FencedWaiters - 1;
        Mark(Earlier);
        Take(Earlier);
        Mark(Later);
        Put(Plain, capacity: 10);
        Assert.Equal(0, Take(Plain));
    }

    private void Mark(long session) => Assert.Equal(AnswerCode.Done, Send(session, QueueOperation.Mark, static _ => { }).Code);

    /// <returns>The token of the item, or 0 if the call waits.</returns>
    private long Take(long session) => Send(session, QueueOperation.Take, new TakeTerms(QueuePart.Items, 0, 5, 0).Write).Fields.Int64();

    /// <returns>The id of the item, or 0 if the call waits.</returns>
    private long Put(long session, int capacity) =>
        Send(session, QueueOperation.Put, w =>
        {
            w.Int32(capacity);
            w.Sized([1]);
        })
            .Fields.Int64();

    private Answer Leave(long session, long number) => Run(session, QueueOperation.Leave, w =>
        {
            w.Int64(number);
            w.Bool(false);
        });

    private long Count() =>
        new ByteReader(_partition.Query(PrimitiveKind.Queue, "q", (byte)QueueOperation.Count, w => w.UInt16(0)).AsSpan(1)).Int64();

    /// <summary>Sends a command whose fencing token is the number of its session.</summary>
    private Answer Send(long session, QueueOperation operation, Action<ByteWriter> arguments) => Run(session, operation, w =>
        {
            (
                session == Plain
                    ? default
                    : new FenceMark
                    {
                        Kind = PrimitiveKind.Lock,
                        Name = "night"u8,
                        Token = session,
                    }
            ).Write(w);
            arguments(w);
        });

    private Answer Run(long session, QueueOperation operation, Action<ByteWriter> arguments)
    {
        Answer? answer = null;
        _partition.Send(session, PrimitiveKind.Queue, "q", (byte)operation, arguments, a => answer = a);
        _partition.Settle();
        return answer!;
    }
}
