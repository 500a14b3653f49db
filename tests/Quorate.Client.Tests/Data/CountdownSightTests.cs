using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Data;

public sealed class CountdownSightTests
{
    /// <summary>A waiter that was disconnected lists the row again. It was counted to zero and reset in the meantime.</summary>
    [Fact]
    public void A_zero_between_two_equal_counts_ends_the_wait()
    {
        var sight = new CountdownTracker(3);
        Assert.False(sight.HasEnded(Listed(new CountdownRow(Left: 2, ZeroAt: 10))));
        Assert.False(sight.HasEnded(Listed(new CountdownRow(Left: 2, ZeroAt: 10))));
        Assert.True(sight.HasEnded(Listed(new CountdownRow(Left: 2, ZeroAt: 20))));
    }

    private static ByteWriter Listed(CountdownRow row)
    {
        byte[] value = new byte[CountdownRow.Bytes];
        row.Write(value);
        var news = new ByteWriter();
        new RowEvent { Kind = RowEventKind.Present, Value = value }.Write(news);
        new RowEvent { Kind = RowEventKind.Complete }.Write(news);
        return news;
    }
}
