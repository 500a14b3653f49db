using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Greeting, pings and farewell (primitives.md §5).</summary>
public class SessionTests
{
    [Fact]
    public void A_greeting_is_answered_with_a_session()
    {
        var stage = new TypedStage();
        var client = stage.Connect(timeoutMillis: 6_000);
        Assert.NotEqual(0, client.Session);
        Assert.Equal(6_000, client.TimeoutMillis);
        Assert.Equal(0, client.LastNumber);
        Assert.Empty(client.Unconfirmed);
    }

    [Fact]
    public void A_session_that_moves_keeps_its_time_out_and_its_older_connection_ends()
    {
        var stage = new TypedStage(3);
        var client = stage.Connect(stage[1], 6_000);
        var moved = stage.Dial(stage[2]);
        moved.Hello(client, timeoutMillis: 9_000);
        Assert.Equal(HandshakeResult.Welcome, moved.AwaitWelcome());
        Assert.Equal(client.Session, moved.Session);
        Assert.Equal(6_000, moved.TimeoutMillis);
        Assert.Equal("m1:2181,m2:2181,m3:2181", moved.Addresses);
        Assert.Equal("its session moved to another connection", client.Await(MemberFrame.Closing).Read().Text());
        stage.Network.Until(() => client.Ended is not null);
    }

    [Fact]
    public void Who_is_not_let_in_is_told_why()
    {
        var stage = new TypedStage();
        var client = stage.Connect();
        client.Password[3]++;
        Assert.Equal(HandshakeResult.WrongPassword, Try(c => c.Hello(client)));
        client.Password[3]--;
        client.Bye();
        Assert.Equal("", client.Await(MemberFrame.Closing).Read().Text());
        Assert.Equal(HandshakeResult.UnknownSession, Try(c => c.Hello(client)));
        Assert.Equal(HandshakeResult.OtherVersion, Try(c => c.Hello(version: 7)));

        HandshakeResult Try(Action<RawClient> hello)
        {
            var other = stage.Dial(stage[1]);
            hello(other);
            var verdict = other.AwaitWelcome();
            Assert.NotEqual("", other.Reason);
            stage.Network.Until(() => other.Ended is not null);
            return verdict;
        }
    }

    [Fact]
    public void A_member_without_a_quorum_sends_its_clients_on()
    {
        var stage = new TypedStage(3);
        var left = stage.Follower;
        var client = stage.Connect(left);
        foreach (var other in stage.Members.Where(m => m != left))
            other.Kill();
        Assert.Equal("this member is not serving", client.Await(MemberFrame.Closing).Read().Text());
        var again = stage.Dial(left);
        again.Hello(client);
        Assert.Equal(HandshakeResult.NotServing, again.AwaitWelcome());
    }

    /// <summary>primitives.md §5: what only a member without its leader has heard of does not keep a lock.</summary>
    [Fact]
    public void A_ping_is_answered_by_the_leader_and_by_nobody_else()
    {
        var stage = new TypedStage(3);
        var client = stage.Connect(stage.Follower);
        client.Ping(1);
        client.Await(MemberFrame.Pong, 1);
        foreach (var other in stage.Members.Where(m => m != stage.Follower).ToArray())
            other.Kill();
        client.Ping(2);
        stage.Network.Until(() => client.Ended is not null);
        Assert.DoesNotContain(client.Heard, f => f.Kind == MemberFrame.Pong);
    }

    [Fact]
    public void Farewell_gives_back_what_was_held()
    {
        var stage = new TypedStage();
        var (holder, next) = (stage.Connect(), stage.Connect());
        holder.Join(1);
        Assert.True(holder.AwaitJoined(1).Token > 0);
        next.Join(1);
        var (token, key) = next.AwaitJoined(1);
        Assert.Equal(0, token);
        next.Watch(5, key);
        Assert.Equal(0, next.AwaitToken(5));
        holder.Bye();
        stage.Network.Until(() => holder.Ended is not null);
        Assert.True(next.AwaitToken(5) > 0);
    }
}
