using Quorate.Client.Core;
using Quorate.Client.Tests.Connected;

namespace Quorate.Client.Tests.Data;

public class CountdownTests(OneMember member) : IClassFixture<OneMember>
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task All_who_wait_go_on_at_zero_and_later_ones_at_once()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        Task[] waiting = [one.GetCountdown("start", 3).WaitAsync(), two.GetCountdown("start", 3).WaitAsync()];
        Assert.Equal(2, await one.GetCountdown("start", 3).SignalAsync());
        Assert.Equal(1, await two.GetCountdown("start", 7).SignalAsync()); // the first one said where it begins
        Assert.DoesNotContain(waiting, w => w.IsCompleted);
        Assert.Equal(0, await two.GetCountdown("start", 3).SignalAsync());
        await Task.WhenAll(waiting).WaitAsync(s_long);
        Assert.Equal(0, await two.GetCountdown("start", 3).SignalAsync());
        await one.GetCountdown("start", 3).WaitAsync().WaitAsync(s_long);
    }

    [Fact]
    public async Task A_reset_lets_nobody_wait_for_a_zero_that_is_over()
    {
        await using var client = member.Connect();
        var gate = client.GetCountdown("again", 1);
        await gate.ResetAsync(2);
        var waiting = gate.WaitAsync();
        await gate.SignalAsync();
        await gate.ResetAsync(1);
        await client.GetCounter("any").IncrementAsync();
        Assert.False(waiting.IsCompleted);
        _ = gate.SignalAsync();
        await gate.ResetAsync(5);
        await waiting.WaitAsync(s_long);
        using var cancelling = new CancellationTokenSource();
        var later = gate.WaitAsync(cancelling.Token);
        await cancelling.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => later);
        await gate.DeleteAsync();
        Assert.Equal(0, await gate.SignalAsync());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => gate.ResetAsync(-1));
    }

    /// <summary>A reader that is slow, or was cut off, hears of the last state only.</summary>
    [Fact]
    public void A_zero_in_between_is_not_missed()
    {
        var sight = new CountdownTracker(3);
        Assert.False(sight.HasEnded(News(new(2, 40))));
        Assert.False(sight.HasEnded(News(new(1, 40))));
        Assert.True(sight.HasEnded(News(new(9, 77))));
    }

    private static ByteWriter News(Wire.CountdownRow row)
    {
        byte[] value = new byte[Wire.CountdownRow.Bytes];
        row.Write(value);
        var news = new ByteWriter();
        new RowEvent { Kind = RowEventKind.Present, Value = value }.Write(news);
        new RowEvent { Kind = RowEventKind.Complete }.Write(news);
        return news;
    }
}
