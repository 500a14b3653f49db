using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>
/// Tests that the client reports a time-limited grant as lost before the members reassign it. The members measure the limit from the grant
/// (primitives.md §5).
/// </summary>
public class HoldLimitTests
{
    private static RecordingWaiter NewWaiter() =>
        new() { MaxHoldMicros = 10 * CoreHarness.Second, ReassignAfterMicros = 12 * CoreHarness.Second };

    /// <summary>Advances the time and answers every ping.</summary>
    private static void KeepAlive(CoreHarness harness, long micros)
    {
        for (long until = harness.Now + micros; harness.Now < until; )
        {
            harness.Run(Math.Min(CoreHarness.Second, until - harness.Now));
            foreach (var ping in harness.Read().Where(s => s.Kind == ClientFrame.Ping))
                harness.Pong(ping.Id);
        }
    }

    [Fact]
    public void A_limited_grant_is_lost_exactly_after_its_limit()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var waiter = NewWaiter();
        harness.Core.Waiters.Enter(waiter);
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(5));
        Assert.False(waiter.IsLate);
        KeepAlive(harness, 10 * CoreHarness.Second - 1);
        Assert.Equal(["granted 5"], waiter.Events);
        KeepAlive(harness, 1);
        Assert.Equal(["granted 5", "lost"], waiter.Events);
        Assert.Equal(WaiterState.Out, waiter.State);
    }

    [Fact]
    public void A_grant_that_arrives_late_restarts_its_limit_and_measures_it_from_the_request()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var waiter = NewWaiter();
        harness.Core.Waiters.Enter(waiter);
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(0));
        long watch = harness.Expect(ClientFrame.Watch).Id;
        KeepAlive(harness, 5 * CoreHarness.Second);
        harness.Change(watch, 6); // granted just after the request at the earliest, so at least 7 seconds remain
        Assert.True(waiter.IsLate);
        long begun = harness.Now;
        KeepAlive(harness, 4 * CoreHarness.Second); // the members need some time to restart the limit
        harness.Core.Waiters.Limit(waiter, begun);
        KeepAlive(harness, 8 * CoreHarness.Second - 1);
        Assert.Equal(["granted 6"], waiter.Events);
        KeepAlive(harness, 1);
        Assert.Equal(["granted 6", "lost"], waiter.Events);
    }
}
