using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>When what is held counts as lost: by the client's own clock, before anybody else can get it (primitives.md §5).</summary>
public class LostTests
{
    private const long Second = Stage.Second,
        Timeout = 9 * Second;

    private static HeardPlace Hold(Stage stage)
    {
        stage.Serve();
        var place = new HeardPlace();
        stage.Core.Waiters.Enter(place);
        stage.Pump();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(50));
        Assert.Equal(["granted 50"], place.Heard);
        return place;
    }

    [Fact]
    public void It_counts_from_the_sending_of_the_last_ping_that_was_answered()
    {
        var stage = new Stage();
        long began = stage.Now;
        var place = Hold(stage);
        stage.Run(3 * Second);
        long sent = stage.Now;
        Assert.Equal(began + 3 * Second, sent);
        var ping = stage.Expect(ClientFrame.Ping);
        Assert.Equal(began + Timeout, stage.Core.LostAt);
        stage.Sleep(Second); // the answer takes a second, which is not the client's to keep
        stage.Pong(ping.Id);
        Assert.Equal(sent + Timeout, stage.Core.LostAt);

        // Nobody answers any more: not at this member, not at the next ones.
        stage.RunTo(sent + Timeout - 1);
        Assert.Equal(["granted 50"], place.Heard);
        stage.RunTo(sent + Timeout);
        Assert.Equal(["granted 50", "lost"], place.Heard);
    }

    [Fact]
    public void Other_answers_do_not_count()
    {
        var stage = new Stage();
        long began = stage.Now;
        var place = Hold(stage);
        stage.Run(2 * Second);
        var other = new HeardPlace("other");
        stage.Core.Waiters.Enter(other);
        stage.Pump();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(51));
        Assert.Equal(began + Timeout, stage.Core.LostAt);
        stage.RunTo(began + Timeout);
        Assert.Contains("lost", place.Heard);
    }

    [Fact]
    public void A_pong_that_lay_in_the_socket_while_the_machine_slept_comes_too_late()
    {
        var stage = new Stage();
        var place = Hold(stage);
        stage.Run(3 * Second);
        long ping = stage.Expect(ClientFrame.Ping).Id;
        stage.Sleep(3600 * Second);
        stage.Pong(ping);
        Assert.Equal(["granted 50", "lost"], place.Heard);
    }

    [Fact]
    public void A_silent_member_is_left_in_time_to_keep_the_session_at_another()
    {
        var stage = new Stage();
        var place = Hold(stage);
        stage.Run(3 * Second);
        stage.Expect(ClientFrame.Ping);
        var silent = stage.Network.Last;
        stage.Run(1_500_000);
        Assert.True(silent.IsAborted);
        Assert.NotEqual(silent.Address, stage.Network.Last.Address);
        stage.Run(1_500_000); // this one is silent too
        long hello = stage.Now;
        stage.Serve();
        Assert.Equal(hello + Timeout, stage.Core.LostAt);
        stage.Run(2 * Second);
        Assert.Equal(["granted 50"], place.Heard);
    }

    [Fact]
    public void A_lost_session_is_attached_once_more_only_to_end_it()
    {
        var stage = new Stage();
        var place = Hold(stage);
        stage.Break();
        stage.Run(Timeout + Second);
        Assert.Equal(["granted 50", "lost"], place.Heard);

        var waits = new HeardPlace("next");
        stage.Core.Waiters.Enter(waits);
        stage.Pump();
        stage.Accept();
        var hello = stage.Expect(ClientFrame.Hello).Fields();
        hello.UInt16();
        Assert.Equal(Stage.Session, hello.Int64());
        stage.Welcome(last: 1);
        stage.Expect(ClientFrame.Bye);
        stage.Tell(MemberFrame.Closing, w => w.Text(""));

        stage.Pump();
        stage.Accept();
        hello = stage.Expect(ClientFrame.Hello).Fields();
        hello.UInt16();
        Assert.Equal(0, hello.Int64());
        stage.Welcome();
        stage.Answer(stage.Expect(ClientFrame.Command).Id, Stage.Joined(60));
        Assert.Equal(["granted 60"], waits.Heard);
        Assert.Equal(["granted 50", "lost"], place.Heard);
    }

    [Fact]
    public void A_session_that_the_members_ended_is_lost_at_once()
    {
        var stage = new Stage();
        var place = Hold(stage);
        stage.Break();
        stage.Accept();
        stage.Expect(ClientFrame.Hello);
        stage.Refuse(HandshakeResult.UnknownSession);
        Assert.Equal(["granted 50", "lost"], place.Heard);
        stage.Pump();
        stage.Accept();
        var hello = stage.Expect(ClientFrame.Hello).Fields();
        hello.UInt16();
        Assert.Equal(0, hello.Int64());
    }
}
