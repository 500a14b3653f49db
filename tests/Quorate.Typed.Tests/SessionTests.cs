using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests opening, pinging and closing a session (primitives.md §5).</summary>
public class SessionTests
{
    [Fact]
    public void A_Hello_is_answered_with_a_session()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect(timeoutMillis: 6_000);
        Assert.NotEqual(0, client.Session);
        Assert.Equal(6_000, client.TimeoutMillis);
        Assert.Equal(0, client.LastNumber);
        Assert.Empty(client.Unconfirmed);
    }

    [Fact]
    public void A_session_that_moves_keeps_its_timeout_and_its_older_connection_ends()
    {
        var cluster = new TypedCluster(3);
        var client = cluster.Connect(cluster[1], 6_000);
        var moved = cluster.Dial(cluster[2]);
        moved.Hello(client, timeoutMillis: 9_000);
        Assert.Equal(HandshakeResult.Welcome, moved.AwaitWelcome());
        Assert.Equal(client.Session, moved.Session);
        Assert.Equal(6_000, moved.TimeoutMillis);
        Assert.Equal("m1:2181,m2:2181,m3:2181", moved.Addresses);
        Assert.Equal("its session moved to another connection", client.Await(MemberFrame.Closing).Read().Text());
        cluster.Network.Until(() => client.Ended is not null);
    }

    [Fact]
    public void A_refused_client_receives_the_reason()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        client.Password[3]++;
        Assert.Equal(HandshakeResult.WrongPassword, Try(c => c.Hello(client)));
        client.Password[3]--;
        client.Bye();
        Assert.Equal("", client.Await(MemberFrame.Closing).Read().Text());
        Assert.Equal(HandshakeResult.UnknownSession, Try(c => c.Hello(client)));
        Assert.Equal(HandshakeResult.OtherVersion, Try(c => c.Hello(version: 7)));

        HandshakeResult Try(Action<RawClient> hello)
        {
            var other = cluster.Dial(cluster[1]);
            hello(other);
            var verdict = other.AwaitWelcome();
            Assert.NotEqual("", other.Reason);
            cluster.Network.Until(() => other.Ended is not null);
            return verdict;
        }
    }

    [Fact]
    public void A_member_without_a_quorum_disconnects_its_clients()
    {
        var cluster = new TypedCluster(3);
        var left = cluster.Follower;
        var client = cluster.Connect(left);
        foreach (var other in cluster.Members.Where(m => m != left))
            other.Kill();
        Assert.Equal("this member is not serving", client.Await(MemberFrame.Closing).Read().Text());
        var again = cluster.Dial(left);
        again.Hello(client);
        Assert.Equal(HandshakeResult.NotServing, again.AwaitWelcome());
    }

    /// <summary>A ping that only a member without a leader has received must not keep a lock alive (primitives.md §5).</summary>
    [Fact]
    public void A_ping_is_answered_only_after_it_reached_the_leader()
    {
        var cluster = new TypedCluster(3);
        var client = cluster.Connect(cluster.Follower);
        client.Ping(1);
        client.Await(MemberFrame.Pong, 1);
        foreach (var other in cluster.Members.Where(m => m != cluster.Follower).ToArray())
            other.Kill();
        client.Ping(2);
        cluster.Network.Until(() => client.Ended is not null);
        Assert.DoesNotContain(client.Received, f => f.Kind == MemberFrame.Pong);
    }

    [Fact]
    public void Closing_a_session_releases_its_locks()
    {
        var cluster = new TypedCluster();
        var (holder, next) = (cluster.Connect(), cluster.Connect());
        holder.Join(1);
        Assert.True(holder.AwaitJoined(1).Token > 0);
        next.Join(1);
        var (token, key) = next.AwaitJoined(1);
        Assert.Equal(0, token);
        next.Watch(5, key);
        Assert.Equal(0, next.AwaitToken(5));
        holder.Bye();
        cluster.Network.Until(() => holder.Ended is not null);
        Assert.True(next.AwaitToken(5) > 0);
    }
}
