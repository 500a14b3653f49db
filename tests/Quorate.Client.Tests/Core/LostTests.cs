using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>
/// Tests that the client reports a grant as lost, by its own clock, before another client can receive it (primitives.md §5).
/// </summary>
public class LostTests
{
    private const long Second = CoreHarness.Second,
        Timeout = 9 * Second;

    private static RecordingWaiter Hold(CoreHarness harness)
    {
        harness.Connect();
        var waiter = new RecordingWaiter();
        harness.Core.Waiters.Enter(waiter);
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(50));
        Assert.Equal(["granted 50"], waiter.Events);
        return waiter;
    }

    [Fact]
    public void The_timeout_is_measured_from_the_sending_of_the_last_answered_ping()
    {
        var harness = new CoreHarness();
        long began = harness.Now;
        var waiter = Hold(harness);
        harness.Run(3 * Second);
        long sent = harness.Now;
        Assert.Equal(began + 3 * Second, sent);
        var ping = harness.Expect(ClientFrame.Ping);
        Assert.Equal(began + Timeout, harness.Core.LostAt);
        harness.Suspend(Second); // the response takes a second, which does not extend the timeout
        harness.Pong(ping.Id);
        Assert.Equal(sent + Timeout, harness.Core.LostAt);

        // No member responds from here on.
        harness.RunTo(sent + Timeout - 1);
        Assert.Equal(["granted 50"], waiter.Events);
        harness.RunTo(sent + Timeout);
        Assert.Equal(["granted 50", "lost"], waiter.Events);
    }

    [Fact]
    public void Other_responses_do_not_extend_the_timeout()
    {
        var harness = new CoreHarness();
        long began = harness.Now;
        var waiter = Hold(harness);
        harness.Run(2 * Second);
        var other = new RecordingWaiter("other");
        harness.Core.Waiters.Enter(other);
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(51));
        Assert.Equal(began + Timeout, harness.Core.LostAt);
        harness.RunTo(began + Timeout);
        Assert.Contains("lost", waiter.Events);
    }

    [Fact]
    public void A_pong_that_was_buffered_while_the_machine_was_suspended_is_too_late()
    {
        var harness = new CoreHarness();
        var waiter = Hold(harness);
        harness.Run(3 * Second);
        long ping = harness.Expect(ClientFrame.Ping).Id;
        harness.Suspend(3600 * Second);
        harness.Pong(ping);
        Assert.Equal(["granted 50", "lost"], waiter.Events);
    }

    [Fact]
    public void A_silent_member_is_left_in_time_to_keep_the_session_at_another()
    {
        var harness = new CoreHarness();
        var waiter = Hold(harness);
        harness.Run(3 * Second);
        harness.Expect(ClientFrame.Ping);
        var silent = harness.Network.Last;
        harness.Run(1_500_000);
        Assert.True(silent.IsAborted);
        Assert.NotEqual(silent.Address, harness.Network.Last.Address);
        harness.Run(1_500_000); // this one is silent too
        long hello = harness.Now;
        harness.Connect();
        Assert.Equal(hello + Timeout, harness.Core.LostAt);
        harness.Run(2 * Second);
        Assert.Equal(["granted 50"], waiter.Events);
    }

    [Fact]
    public void A_lost_session_is_attached_once_more_only_to_end_it()
    {
        var harness = new CoreHarness();
        var waiter = Hold(harness);
        harness.Disconnect();
        harness.Run(Timeout + Second);
        Assert.Equal(["granted 50", "lost"], waiter.Events);

        var waiting = new RecordingWaiter("next");
        harness.Core.Waiters.Enter(waiting);
        harness.Poll();
        harness.Accept();
        var hello = harness.Expect(ClientFrame.Hello).Fields();
        hello.UInt16();
        Assert.Equal(CoreHarness.Session, hello.Int64());
        harness.Welcome(last: 1);
        harness.Expect(ClientFrame.Bye);
        harness.Send(MemberFrame.Closing, w => w.Text(""));

        harness.Poll();
        harness.Accept();
        hello = harness.Expect(ClientFrame.Hello).Fields();
        hello.UInt16();
        Assert.Equal(0, hello.Int64());
        harness.Welcome();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(60));
        Assert.Equal(["granted 60"], waiting.Events);
        Assert.Equal(["granted 50", "lost"], waiter.Events);
    }

    [Fact]
    public void A_session_that_the_members_ended_is_lost_at_once()
    {
        var harness = new CoreHarness();
        var waiter = Hold(harness);
        harness.Disconnect();
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.UnknownSession);
        Assert.Equal(["granted 50", "lost"], waiter.Events);
        harness.Poll();
        harness.Accept();
        var hello = harness.Expect(ClientFrame.Hello).Fields();
        hello.UInt16();
        Assert.Equal(0, hello.Int64());
    }
}
