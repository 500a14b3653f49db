using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Data;

public sealed class CountdownTrackerTests
{
    /// <summary>A waiter that was disconnected lists the row again. It was counted to zero and reset in the meantime.</summary>
    [Fact]
    public void A_zero_between_two_equal_counts_ends_the_wait()
    {
        var tracker = new CountdownTracker(3);
        Assert.False(tracker.HasEnded(Listed(new CountdownRow(Left: 2, ZeroAt: 10))));
        Assert.False(tracker.HasEnded(Listed(new CountdownRow(Left: 2, ZeroAt: 10))));
        Assert.True(tracker.HasEnded(Listed(new CountdownRow(Left: 2, ZeroAt: 20))));
    }

    private static ByteWriter Listed(CountdownRow row)
    {
        byte[] value = new byte[CountdownRow.Bytes];
        row.Write(value);
        var events = new ByteWriter();
        new RowEvent { Kind = RowEventKind.Present, Value = value }.Write(events);
        new RowEvent { Kind = RowEventKind.Complete }.Write(events);
        return events;
    }
}
