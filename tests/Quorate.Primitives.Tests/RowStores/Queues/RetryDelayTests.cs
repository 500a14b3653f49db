using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Tests the delays between the attempts to process an item (docs/build/primitives/queues.md).</summary>
public sealed class RetryDelayTests
{
    private const long Second = 1000,
        Hour = 3600 * Second;
    private readonly Partition _partition = new();
    private long _session = 1;

    [Fact, Trait("Tier", "Slow")]
    public void The_delay_doubles_with_each_failure_up_to_a_day()
    {
        Send(QueueOperation.Add, w =>
        {
            w.Byte((byte)QueuePart.Items);
            w.Int64(0);
            w.Sized([1]);
        });
        Assert.True(TakeAndFail());
        foreach (long hours in new long[] { 7, 14, 24, 24 })
        {
            Pass(hours * Hour - Second);
            Assert.False(TakeAndFail());
            Pass(Second);
            Assert.True(TakeAndFail());
        }
    }

    /// <summary>Requests an item in a session that then ends, and returns whether it got one.</summary>
    private bool TakeAndFail()
    {
        _session++;
        long token = Send(QueueOperation.Take, new TakeTerms(QueuePart.Items, 0, 100, 7 * Hour).Write);
        _partition.End(_session);
        Run();
        return token > 0;
    }

    private long Send(QueueOperation operation, Action<ByteWriter> arguments)
    {
        long result = -1;
        _partition.Send(
            _session,
            PrimitiveKind.WorkQueue,
            "mails",
            (byte)operation,
            w =>
            {
                default(FenceMark).Write(w);
                arguments(w);
            },
            answer => result = answer.Fields.Int64()
        );
        Run();
        return result;
    }

    private void Pass(long millis)
    {
        for (; millis > 0; millis -= Second)
        {
            _partition.ClockMillis += Second;
            Run();
        }
    }

    private void Run()
    {
        do _partition.Apply(int.MaxValue);
        while (_partition.RunDue() > 0);
    }
}
