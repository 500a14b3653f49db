using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Joining and leaving, when answers cross, get lost, or come twice.</summary>
public class LineTests
{
    private static (HeardPlace Place, Sent Join) Enter(Stage stage, HeardPlace? place = null)
    {
        place ??= new HeardPlace();
        stage.Core.Waiters.Enter(place);
        stage.Pump();
        var join = stage.Expect(ClientFrame.Command);
        Assert.Equal(WaitQueueOperation.Join, join.Operation);
        return (place, join);
    }

    private static Sent Leave(Stage stage, Waiter place)
    {
        stage.Core.Waiters.Leave(place);
        stage.Pump();
        var leave = Assert.Single(stage.Read(), s => s.Kind == ClientFrame.Command);
        Assert.Equal(WaitQueueOperation.Leave, leave.Operation);
        return leave;
    }

    [Fact]
    public void Who_waits_watches_the_own_entry()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage);
        stage.Answer(join.Id, Stage.Joined(0));
        long watch = stage.Expect(ClientFrame.Watch).Id;
        stage.Change(watch, 0);
        Assert.Empty(place.Heard);
        stage.Change(watch, 70);
        Assert.Equal(["granted 70"], place.Heard);
        Assert.Equal(watch, stage.Expect(ClientFrame.Unwatch).Id);

        var leave = Leave(stage, place);
        Assert.Equal(join.Id, leave.Arguments().Int64());
        stage.Answer(leave.Id, AnswerCode.Done);
        Assert.Equal(["granted 70", "left"], place.Heard);
    }

    [Fact]
    public void Who_gives_up_before_the_answer_leaves_by_the_number_of_the_join()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage);
        var leave = Leave(stage, place);
        Assert.Equal(join.Id, leave.Arguments().Int64());
        stage.Answer(join.Id, Stage.Joined(80)); // the grant crossed with it
        Assert.Empty(place.Heard);
        stage.Answer(leave.Id, AnswerCode.Done);
        Assert.Equal(["left"], place.Heard);
    }

    [Fact]
    public void Who_gives_up_before_anything_was_sent_never_joins()
    {
        var stage = new Stage();
        var place = new HeardPlace();
        stage.Core.Waiters.Enter(place);
        stage.Core.Waiters.Leave(place);
        stage.Serve();
        stage.ExpectNothing();
        Assert.Equal(WaiterState.Out, place.State);
    }

    [Fact]
    public void A_grant_that_crosses_with_the_end_of_the_time_to_wait_is_given_back()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage, new HeardPlace { WaitDeadline = stage.Now + Stage.Second });
        stage.Answer(join.Id, Stage.Joined(0));
        long watch = stage.Expect(ClientFrame.Watch).Id;
        stage.Run(Stage.Second);
        Assert.Equal(["Taken"], place.Heard);
        var leave = Assert.Single(stage.Read(), s => s.Kind == ClientFrame.Command);
        Assert.Equal(join.Id, leave.Arguments().Int64());
        stage.Change(watch, 90);
        Assert.Equal(["Taken"], place.Heard);
    }

    [Fact]
    public void Who_does_not_want_to_wait_says_so()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage, new HeardPlace { WaitDeadline = 0 });
        var arguments = join.Arguments();
        Assert.Equal((1, 1), (arguments.Int32(), arguments.Int32()));
        Assert.Equal((false, false), (arguments.Bool(), arguments.Bool()));
        Assert.Equal("me", arguments.Text());
        stage.Answer(join.Id, AnswerCode.No);
        Assert.Equal(["Taken"], place.Heard);
        stage.ExpectNothing();
    }

    [Fact]
    public void An_answer_that_was_lost_comes_with_the_next_welcome()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage);
        stage.Break();
        stage.Serve(last: join.Id, (join.Id, Stage.Joined(40)));
        Assert.Equal(["granted 40"], place.Heard);
        stage.ExpectNothing();
    }

    [Fact]
    public void Only_what_the_welcome_leaves_open_is_sent_again()
    {
        var stage = new Stage();
        stage.Serve();
        var (first, one) = Enter(stage, new HeardPlace("1"));
        var (second, two) = Enter(stage, new HeardPlace("2"));
        var (third, three) = Enter(stage, new HeardPlace("3"));
        stage.Break();
        var late = new HeardPlace("4");
        stage.Core.Waiters.Enter(late);
        // One took effect, two was passed over, three never arrived.
        stage.Serve(last: two.Id, (one.Id, Stage.Joined(0)));
        var sent = stage.Read();
        Assert.Equal([ClientFrame.Command, ClientFrame.Watch, ClientFrame.Command, ClientFrame.Command], sent.Select(s => s.Kind));
        long[] numbers = [.. sent.Where(s => s.Kind == ClientFrame.Command).Select(s => s.Id)];
        Assert.Equal([three.Id, three.Id + 1, three.Id + 2], numbers);
        stage.Answer(numbers[0], Stage.Joined(41));
        stage.Answer(numbers[1], Stage.Joined(42));
        stage.Answer(numbers[2], Stage.Joined(43));
        Assert.Empty(first.Heard);
        Assert.Equal(["granted 41"], third.Heard);
        Assert.Equal(["granted 42", "granted 43"], second.Heard.Concat(late.Heard).Order());
    }

    [Fact]
    public void Waiting_goes_on_at_the_next_member()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage);
        stage.Answer(join.Id, Stage.Joined(0));
        stage.Expect(ClientFrame.Watch);
        stage.Break();
        stage.Serve(last: join.Id);
        stage.Change(stage.Expect(ClientFrame.Watch).Id, 77);
        Assert.Equal(["granted 77"], place.Heard);
    }

    [Fact]
    public void Who_waits_when_the_session_is_lost_joins_anew()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage, new HeardPlace { WaitsIndefinitely = true });
        stage.Answer(join.Id, Stage.Joined(0));
        stage.Expect(ClientFrame.Watch);
        stage.Break();
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.UnknownSession);
        stage.Serve();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(78));
        Assert.Equal(["granted 78"], place.Heard);
    }

    [Fact]
    public void Leaving_goes_on_until_a_member_knows()
    {
        var stage = new Stage();
        stage.Serve();
        var (place, join) = Enter(stage);
        stage.Answer(join.Id, Stage.Joined(30));
        stage.Break();
        stage.Core.Waiters.Leave(place);
        stage.Serve(last: join.Id);
        var leave = stage.Expect(ClientFrame.Command);
        stage.RefuseFrame(ClientFrame.Command, leave.Id, AnswerCode.Busy, "too much is under way");
        stage.ExpectNothing();
        stage.Run(Stage.Second);
        var again = stage.Expect(ClientFrame.Command);
        Assert.Equal(join.Id, again.Arguments().Int64());
        stage.Answer(again.Id, AnswerCode.Done);
        Assert.Equal(["granted 30", "left"], place.Heard);
    }

    [Fact]
    public void A_caller_who_cannot_cancel_hears_after_a_time_out_that_nobody_answers()
    {
        var stage = new Stage("a:1");
        stage.Pump();
        stage.Break("connection refused");
        var place = new HeardPlace();
        var patient = new HeardPlace { WaitsIndefinitely = true };
        stage.Core.Waiters.Enter(place);
        stage.Core.Waiters.Enter(patient);
        long began = stage.Now;
        while (stage.Now < began + 9 * Stage.Second - 1)
        {
            stage.RunTo(Math.Min(stage.Now + Stage.Second / 10, began + 9 * Stage.Second - 1));
            if (!stage.Network.Last.IsAborted && stage.Core.LastError.Length > 0)
                stage.Break("connection refused");
        }
        Assert.Empty(place.Heard);
        stage.Run(1);
        Assert.Equal(["unavailable: a:1: connection refused"], place.Heard);
        stage.Run(100 * Stage.Second);
        Assert.Empty(patient.Heard);
    }

    [Fact]
    public void Closing_gives_back_what_is_held()
    {
        var stage = new Stage();
        stage.Serve();
        var (held, join) = Enter(stage);
        stage.Answer(join.Id, Stage.Joined(30));
        var (waits, second) = Enter(stage);
        stage.Answer(second.Id, Stage.Joined(0));
        stage.Read();
        stage.Core.Close();
        Assert.Equal(["granted 30", "lost"], held.Heard);
        Assert.Equal(["Closed"], waits.Heard);
        Assert.Equal(ClientFrame.Bye, stage.Read()[^1].Kind);
        stage.Tell(MemberFrame.Closing, w => w.Text(""));
        Assert.True(stage.Core.IsStopped);
        Assert.Equal(Instant.Never, stage.Core.NextWake);
    }

    [Fact]
    public void More_commands_than_may_be_open_wait()
    {
        var stage = new Stage();
        stage.Serve();
        for (int i = 0; i < 1500; i++)
            stage.Core.Waiters.Enter(new HeardPlace($"{i}"));
        stage.Pump();
        var sent = stage.Read();
        Assert.Equal(ClientLimits.MaxOpenCommands, sent.Count);
        foreach (var join in sent.Skip(1))
            stage.Answer(join.Id, Stage.Joined(join.Id));
        stage.ExpectNothing(); // the first one is open, and nothing behind it can be confirmed
        stage.Answer(sent[0].Id, Stage.Joined(1));
        var rest = stage.Read();
        Assert.Equal(1500 - ClientLimits.MaxOpenCommands, rest.Count);
        var confirmed = rest[0].Fields();
        confirmed.Int64();
        Assert.Equal(ClientLimits.MaxOpenCommands, confirmed.Int64());
    }

    [Fact]
    public void Foreign_bytes_end_the_connection_and_say_so()
    {
        var stage = new Stage();
        stage.Pump();
        stage.Accept();
        stage.Arrive("HTTP/1.1 400 Bad Request\r\n"u8);
        Assert.Contains("another service", stage.Core.LastError, StringComparison.Ordinal);
        Assert.Equal(2, stage.Network.Dials.Count);
    }

    [Fact]
    public void Members_tell_of_others_and_loopback_addresses_of_other_machines_are_none()
    {
        var stage = new Stage("10.0.0.1:1");
        stage.Pump();
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Welcome(others: "127.0.0.1:1,10.0.0.2:1");
        stage.Break();
        Assert.Equal("10.0.0.2:1", stage.Network.Last.Address);
    }
}
