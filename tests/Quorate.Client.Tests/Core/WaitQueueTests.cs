using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests joining and leaving a wait queue when responses race, are lost or are repeated.</summary>
public class WaitQueueTests
{
    private static (RecordingWaiter Waiter, Sent Join) Enter(CoreHarness harness, RecordingWaiter? waiter = null)
    {
        waiter ??= new RecordingWaiter();
        harness.Core.Waiters.Enter(waiter);
        harness.Poll();
        var join = harness.Expect(ClientFrame.Command);
        Assert.Equal(WaitQueueOperation.Join, join.Operation);
        return (waiter, join);
    }

    private static Sent Leave(CoreHarness harness, Waiter waiter)
    {
        harness.Core.Waiters.Leave(waiter);
        harness.Poll();
        var leave = Assert.Single(harness.Read(), s => s.Kind == ClientFrame.Command);
        Assert.Equal(WaitQueueOperation.Leave, leave.Operation);
        return leave;
    }

    [Fact]
    public void A_waiter_watches_its_own_entry()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness);
        harness.Answer(join.Id, CoreHarness.Joined(0));
        long watch = harness.Expect(ClientFrame.Watch).Id;
        harness.Change(watch, 0);
        Assert.Empty(waiter.Events);
        harness.Change(watch, 70);
        Assert.Equal(["granted 70"], waiter.Events);
        Assert.Equal(watch, harness.Expect(ClientFrame.Unwatch).Id);

        var leave = Leave(harness, waiter);
        Assert.Equal(join.Id, leave.Arguments().Int64());
        harness.Answer(leave.Id, AnswerCode.Done);
        Assert.Equal(["granted 70", "left"], waiter.Events);
    }

    [Fact]
    public void A_waiter_that_cancels_before_the_response_leaves_by_the_number_of_its_join()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness);
        var leave = Leave(harness, waiter);
        Assert.Equal(join.Id, leave.Arguments().Int64());
        harness.Answer(join.Id, CoreHarness.Joined(80)); // the grant raced with the cancellation
        Assert.Empty(waiter.Events);
        harness.Answer(leave.Id, AnswerCode.Done);
        Assert.Equal(["left"], waiter.Events);
    }

    [Fact]
    public void A_waiter_that_cancels_before_anything_was_sent_never_joins()
    {
        var harness = new CoreHarness();
        var waiter = new RecordingWaiter();
        harness.Core.Waiters.Enter(waiter);
        harness.Core.Waiters.Leave(waiter);
        harness.Connect();
        harness.ExpectNothing();
        Assert.Equal(WaiterState.Out, waiter.State);
    }

    [Fact]
    public void A_grant_that_races_with_the_wait_deadline_is_released()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness, new RecordingWaiter { WaitDeadline = harness.Now + CoreHarness.Second });
        harness.Answer(join.Id, CoreHarness.Joined(0));
        long watch = harness.Expect(ClientFrame.Watch).Id;
        harness.Run(CoreHarness.Second);
        Assert.Equal(["Taken"], waiter.Events);
        var leave = Assert.Single(harness.Read(), s => s.Kind == ClientFrame.Command);
        Assert.Equal(join.Id, leave.Arguments().Int64());
        harness.Change(watch, 90);
        Assert.Equal(["Taken"], waiter.Events);
    }

    [Fact]
    public void A_request_that_must_not_wait_is_marked_as_such()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness, new RecordingWaiter { WaitDeadline = 0 });
        var arguments = join.Arguments();
        Assert.Equal((1, 1), (arguments.Int32(), arguments.Int32()));
        Assert.Equal((false, false), (arguments.Bool(), arguments.Bool()));
        Assert.Equal("me", arguments.Text());
        harness.Answer(join.Id, AnswerCode.No);
        Assert.Equal(["Taken"], waiter.Events);
        harness.ExpectNothing();
    }

    [Fact]
    public void A_lost_response_arrives_with_the_next_welcome()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness);
        harness.Disconnect();
        harness.Connect(last: join.Id, (join.Id, CoreHarness.Joined(40)));
        Assert.Equal(["granted 40"], waiter.Events);
        harness.ExpectNothing();
    }

    [Fact]
    public void Only_commands_that_the_welcome_does_not_answer_are_sent_again()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (first, one) = Enter(harness, new RecordingWaiter("1"));
        var (second, two) = Enter(harness, new RecordingWaiter("2"));
        var (third, three) = Enter(harness, new RecordingWaiter("3"));
        harness.Disconnect();
        var late = new RecordingWaiter("4");
        harness.Core.Waiters.Enter(late);
        // The first command took effect, the second was skipped, and the third never arrived.
        harness.Connect(last: two.Id, (one.Id, CoreHarness.Joined(0)));
        var sent = harness.Read();
        Assert.Equal([ClientFrame.Command, ClientFrame.Watch, ClientFrame.Command, ClientFrame.Command], sent.Select(s => s.Kind));
        long[] numbers = [.. sent.Where(s => s.Kind == ClientFrame.Command).Select(s => s.Id)];
        Assert.Equal([three.Id, three.Id + 1, three.Id + 2], numbers);
        harness.Answer(numbers[0], CoreHarness.Joined(41));
        harness.Answer(numbers[1], CoreHarness.Joined(42));
        harness.Answer(numbers[2], CoreHarness.Joined(43));
        Assert.Empty(first.Events);
        Assert.Equal(["granted 41"], third.Events);
        Assert.Equal(["granted 42", "granted 43"], second.Events.Concat(late.Events).Order());
    }

    [Fact]
    public void A_wait_continues_at_the_next_member()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness);
        harness.Answer(join.Id, CoreHarness.Joined(0));
        harness.Expect(ClientFrame.Watch);
        harness.Disconnect();
        harness.Connect(last: join.Id);
        harness.Change(harness.Expect(ClientFrame.Watch).Id, 77);
        Assert.Equal(["granted 77"], waiter.Events);
    }

    [Fact]
    public void A_waiter_whose_session_is_lost_joins_again()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness, new RecordingWaiter { WaitsIndefinitely = true });
        harness.Answer(join.Id, CoreHarness.Joined(0));
        harness.Expect(ClientFrame.Watch);
        harness.Disconnect();
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Refuse(HandshakeResult.UnknownSession);
        harness.Connect();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(78));
        Assert.Equal(["granted 78"], waiter.Events);
    }

    [Fact]
    public void Leaving_is_retried_until_a_member_confirms_it()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (waiter, join) = Enter(harness);
        harness.Answer(join.Id, CoreHarness.Joined(30));
        harness.Disconnect();
        harness.Core.Waiters.Leave(waiter);
        harness.Connect(last: join.Id);
        var leave = harness.Expect(ClientFrame.Command);
        harness.RefuseFrame(ClientFrame.Command, leave.Id, AnswerCode.Busy, "too much is under way");
        harness.ExpectNothing();
        harness.Run(CoreHarness.Second);
        var again = harness.Expect(ClientFrame.Command);
        Assert.Equal(join.Id, again.Arguments().Int64());
        harness.Answer(again.Id, AnswerCode.Done);
        Assert.Equal(["granted 30", "left"], waiter.Events);
    }

    [Fact]
    public void A_waiter_without_a_cancellation_token_fails_after_the_timeout_if_no_member_responds()
    {
        var harness = new CoreHarness("a:1");
        harness.Poll();
        harness.Disconnect("connection refused");
        var waiter = new RecordingWaiter();
        var indefinite = new RecordingWaiter { WaitsIndefinitely = true };
        harness.Core.Waiters.Enter(waiter);
        harness.Core.Waiters.Enter(indefinite);
        long began = harness.Now;
        while (harness.Now < began + 9 * CoreHarness.Second - 1)
        {
            harness.RunTo(Math.Min(harness.Now + CoreHarness.Second / 10, began + 9 * CoreHarness.Second - 1));
            if (!harness.Network.Last.IsAborted && harness.Core.LastError.Length > 0)
                harness.Disconnect("connection refused");
        }
        Assert.Empty(waiter.Events);
        harness.Run(1);
        Assert.Equal(["unavailable: a:1: connection refused"], waiter.Events);
        harness.Run(100 * CoreHarness.Second);
        Assert.Empty(indefinite.Events);
    }

    [Fact]
    public void Closing_releases_what_is_held()
    {
        var harness = new CoreHarness();
        harness.Connect();
        var (held, join) = Enter(harness);
        harness.Answer(join.Id, CoreHarness.Joined(30));
        var (waiting, second) = Enter(harness);
        harness.Answer(second.Id, CoreHarness.Joined(0));
        harness.Read();
        harness.Core.Close();
        Assert.Equal(["granted 30", "lost"], held.Events);
        Assert.Equal(["Closed"], waiting.Events);
        Assert.Equal(ClientFrame.Bye, harness.Read()[^1].Kind);
        harness.Send(MemberFrame.Closing, w => w.Text(""));
        Assert.True(harness.Core.IsStopped);
        Assert.Equal(Instant.Never, harness.Core.NextWake);
    }

    [Fact]
    public void Commands_beyond_the_limit_of_open_commands_wait()
    {
        var harness = new CoreHarness();
        harness.Connect();
        for (int i = 0; i < 1500; i++)
            harness.Core.Waiters.Enter(new RecordingWaiter($"{i}"));
        harness.Poll();
        var sent = harness.Read();
        Assert.Equal(ClientLimits.MaxOpenCommands, sent.Count);
        foreach (var join in sent.Skip(1))
            harness.Answer(join.Id, CoreHarness.Joined(join.Id));
        harness.ExpectNothing(); // the first command is open, so no later one can be confirmed
        harness.Answer(sent[0].Id, CoreHarness.Joined(1));
        var rest = harness.Read();
        Assert.Equal(1500 - ClientLimits.MaxOpenCommands, rest.Count);
        var confirmed = rest[0].Fields();
        confirmed.Int64();
        Assert.Equal(ClientLimits.MaxOpenCommands, confirmed.Int64());
    }

    [Fact]
    public void Bytes_of_another_protocol_close_the_connection_with_an_explanation()
    {
        var harness = new CoreHarness();
        harness.Poll();
        harness.Accept();
        harness.SendBytes("HTTP/1.1 400 Bad Request\r\n"u8);
        Assert.Contains("another service", harness.Core.LastError, StringComparison.Ordinal);
        Assert.Equal(2, harness.Network.Dials.Count);
    }

    [Fact]
    public void Advertised_addresses_are_learned_except_loopback_addresses_of_other_machines()
    {
        var harness = new CoreHarness("10.0.0.1:1");
        harness.Poll();
        harness.Accept();
        harness.Expect(ClientFrame.Hello);
        harness.Welcome(others: "127.0.0.1:1,10.0.0.2:1");
        harness.Disconnect();
        Assert.Equal("10.0.0.2:1", harness.Network.Last.Address);
    }
}
