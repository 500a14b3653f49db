using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests the pings of typed clients, which count their timeout from sending the last ping that was answered (primitives.md §5). Every
/// member that could expire the session must have seen the ping, or two clients could hold the same lock.
/// </summary>
public class PingTests
{
    private static bool IsKept(SessionClient client, long token) => client.Received.Contains("kept " + token);

    /// <summary>
    /// 1. The client's member cannot reach the leader, but still serves.
    /// 2. The client pings.
    /// 3. No member that could expire the session has seen the ping, so it is not answered.
    /// </summary>
    [Fact]
    public void A_ping_is_answered_when_the_leader_has_seen_it()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster.Network.Run(100);
        cluster[1].Drops = f => f == SessionFrame.Report;
        long first = client.Ping();
        cluster.Network.Run(300);
        Assert.False(IsKept(client, first));
        Assert.Null(client.DisconnectReason);
        cluster[1].Drops = null;
        cluster.Network.Until(() => IsKept(client, first), 100);
    }

    /// <summary>Constant requests keep changing which report carries the newest keep-alive.</summary>
    [Fact]
    public void The_pings_of_a_constantly_busy_client_are_answered()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        long ping = client.Ping();
        for (int i = 0; i < 100 && !IsKept(client, ping); i++)
        {
            client.Touch();
            cluster.Network.Run(1);
        }
        Assert.True(IsKept(client, ping));
        long second = client.Ping(),
            third = client.Ping();
        cluster.Network.Until(() => IsKept(client, third), 100);
        Assert.Equal(
            ["kept " + second, "kept " + third],
            client.Received.Where(h => h.StartsWith("kept", StringComparison.Ordinal)).Skip(1)
        );
    }

    [Fact]
    public void A_leader_answers_a_ping_after_a_quorum_has_confirmed_its_leadership()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[1]);
        cluster[1].MayServeUntil = cluster.Network.Micros + 600_000; // no quorum confirms the leader from here on
        cluster.Network.Run(10);
        long ping = client.Ping();
        cluster.Network.Run(500);
        Assert.False(IsKept(client, ping));
        Assert.Null(client.DisconnectReason);
        cluster[1].MayServeUntil = null;
        cluster.Network.Until(() => IsKept(client, ping), 10);
    }

    /// <summary>
    /// 1. A still leads, but C has already been elected.
    /// 2. The client pings A, which does not report its own clients to any other member.
    /// 3. A follows C.
    /// 4. C must see the keep-alive before the ping is answered.
    /// </summary>
    [Fact]
    public void A_ping_to_a_replaced_leader_is_reported_to_the_new_one()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[1]);
        cluster[1].MayServeUntil = cluster.Network.Micros + 600_000;
        long ping = client.Ping();
        cluster.Network.Run(50);
        cluster[1].MayServeUntil = null;
        cluster[3].Drops = f => f == SessionFrame.Report;
        cluster.Lead(cluster[3]);
        cluster.Network.Run(100);
        Assert.False(IsKept(client, ping));
        long received = cluster[3].Sessions.Table.Find(client.Session)!.TouchedAt;
        cluster[3].Drops = null;
        cluster.Network.Until(() => IsKept(client, ping), 200);
        Assert.True(cluster[3].Sessions.Table.Find(client.Session)!.TouchedAt > received);
    }

    [Fact]
    public void Without_a_leader_a_ping_is_answered_when_a_quorum_has_seen_it()
    {
        var cluster = new SessionCluster();
        cluster.BeginLeaderlessTerm();
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(n => n.Sessions.Serving));
        var client = cluster.OpenSession(cluster[2]);
        cluster[1].Drops = cluster[3].Drops = f => f == SessionFrame.Pulse;
        cluster.Network.Run(100);
        long ping = client.Ping();
        cluster.Network.Run(150);
        Assert.False(IsKept(client, ping));
        cluster[3].Drops = null;
        cluster.Network.Until(() => IsKept(client, ping), 400);
    }

    /// <summary>
    /// 1. A session has a timeout of 30 s, on which its client relies.
    /// 2. It moves to a member that allows only 10 s, and that member dies before it answers.
    /// 3. After 10 s, another client would get the lock.
    /// </summary>
    [Fact]
    public void A_moved_session_keeps_its_timeout_if_its_client_requests_that()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 30_000);
        var moved = client.MoveTo(cluster[3].Sessions, 0);
        cluster.Network.Until(() => moved.IsAttached);
        Assert.Equal(30_000, moved.TimeoutMillis);
        var again = moved.MoveTo(cluster[1].Sessions, 5_000);
        cluster.Network.Until(() => again.IsAttached);
        Assert.Equal(5_000, again.TimeoutMillis);
    }
}
