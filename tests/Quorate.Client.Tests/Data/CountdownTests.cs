using Quorate.Client.Core;

namespace Quorate.Client.Tests.Data;

public class CountdownTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Waiters_continue_at_zero_and_later_waits_end_at_once()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        Task[] waiting = [one.GetCountdown("start", 3).WaitAsync(), two.GetCountdown("start", 3).WaitAsync()];
        Assert.Equal(2, await one.GetCountdown("start", 3).SignalAsync());
        Assert.Equal(1, await two.GetCountdown("start", 7).SignalAsync()); // the first signal has set the initial count
        Assert.DoesNotContain(waiting, w => w.IsCompleted);
        Assert.Equal(0, await two.GetCountdown("start", 3).SignalAsync());
        await Task.WhenAll(waiting).WaitAsync(s_timeout);
        Assert.Equal(0, await two.GetCountdown("start", 3).SignalAsync());
        await one.GetCountdown("start", 3).WaitAsync().WaitAsync(s_timeout);
    }

    [Fact]
    public async Task A_wait_ends_at_a_zero_that_is_reset_at_once_but_not_at_a_reset()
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
        await waiting.WaitAsync(s_timeout);
        using var cancellation = new CancellationTokenSource();
        var later = gate.WaitAsync(cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => later);
        await gate.DeleteAsync();
        Assert.Equal(0, await gate.SignalAsync());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => gate.ResetAsync(-1));
    }

    /// <summary>A slow or disconnected reader receives only the latest state.</summary>
    [Fact]
    public void A_zero_in_between_is_not_missed()
    {
        var tracker = new CountdownTracker(3);
        Assert.False(tracker.HasEnded(EventsOf(new(2, 40))));
        Assert.False(tracker.HasEnded(EventsOf(new(1, 40))));
        Assert.True(tracker.HasEnded(EventsOf(new(9, 77))));
    }

    private static ByteWriter EventsOf(Wire.CountdownRow row)
    {
        byte[] value = new byte[Wire.CountdownRow.Bytes];
        row.Write(value);
        var events = new ByteWriter();
        new RowEvent { Kind = RowEventKind.Present, Value = value }.Write(events);
        new RowEvent { Kind = RowEventKind.Complete }.Write(events);
        return events;
    }
}
