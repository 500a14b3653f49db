using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>
/// A typed client counts its time-out from the sending of a ping that was answered (primitives.md §5). So whoever could end its session
/// must have heard of it since: else the client believes in its lock while somebody else is let in.
/// </summary>
public class PingStories
{
    private static bool IsKept(SessionClient client, long token) => client.Heard.Contains("kept " + token);

    /// <summary>
    /// 1 The client and its member are cut off from the leader, and the member still serves. 2 The client pings. 3 Nobody who could end the
    /// session has heard of it: no answer.
    /// </summary>
    [Fact]
    public void A_ping_is_answered_when_the_leader_has_heard_of_it()
    {
        var stage = new SessionStage();
        stage.Lead(stage[1]);
        var client = stage.Welcome(stage[2]);
        stage.Network.Run(100);
        stage[1].Loses = f => f == SessionFrame.Report;
        long first = client.Ping();
        stage.Network.Run(300);
        Assert.False(IsKept(client, first));
        Assert.Null(client.HungUp);
        stage[1].Loses = null;
        stage.Network.Until(() => IsKept(client, first), 100);
    }

    /// <summary>Requests that come all the time move the report that carries the newest keep-alive on and on.</summary>
    [Fact]
    public void A_client_that_asks_without_pause_has_its_pings_answered()
    {
        var stage = new SessionStage();
        stage.Lead(stage[1]);
        var client = stage.Welcome(stage[2]);
        long ping = client.Ping();
        for (int i = 0; i < 100 && !IsKept(client, ping); i++)
        {
            client.Touch();
            stage.Network.Run(1);
        }
        Assert.True(IsKept(client, ping));
        long second = client.Ping(),
            third = client.Ping();
        stage.Network.Until(() => IsKept(client, third), 100);
        Assert.Equal(["kept " + second, "kept " + third], client.Heard.Where(h => h.StartsWith("kept", StringComparison.Ordinal)).Skip(1));
    }

    [Fact]
    public void A_leader_answers_when_a_quorum_has_confirmed_it_since()
    {
        var stage = new SessionStage();
        stage.Lead(stage[1]);
        var client = stage.Welcome(stage[1]);
        stage[1].MayServeUntil = stage.Network.Micros + 600_000; // from now on nobody confirms it
        stage.Network.Run(10);
        long ping = client.Ping();
        stage.Network.Run(500);
        Assert.False(IsKept(client, ping));
        Assert.Null(client.HungUp);
        stage[1].MayServeUntil = null;
        stage.Network.Until(() => IsKept(client, ping), 10);
    }

    /// <summary>
    /// 1 A leads, and C has been chosen already. 2 The client pings A, which judges its own clients and reports them to nobody. 3 A
    /// follows C. 4 C must hear of the client before the ping is answered.
    /// </summary>
    [Fact]
    public void A_ping_to_a_leader_that_was_replaced_is_told_to_the_new_one()
    {
        var stage = new SessionStage();
        stage.Lead(stage[1]);
        var client = stage.Welcome(stage[1]);
        stage[1].MayServeUntil = stage.Network.Micros + 600_000;
        long ping = client.Ping();
        stage.Network.Run(50);
        stage[1].MayServeUntil = null;
        stage[3].Loses = f => f == SessionFrame.Report;
        stage.Lead(stage[3]);
        stage.Network.Run(100);
        Assert.False(IsKept(client, ping));
        long heard = stage[3].Sessions.Table.Find(client.Session)!.TouchedAt;
        stage[3].Loses = null;
        stage.Network.Until(() => IsKept(client, ping), 200);
        Assert.True(stage[3].Sessions.Table.Find(client.Session)!.TouchedAt > heard);
    }

    [Fact]
    public void Where_nobody_leads_a_quorum_must_have_heard_of_it()
    {
        var stage = new SessionStage();
        stage.Order();
        stage.Network.Until(() => stage.Nodes.TrueForAll(n => n.Sessions.Serving));
        var client = stage.Welcome(stage[2]);
        stage[1].Loses = stage[3].Loses = f => f == SessionFrame.Pulse;
        stage.Network.Run(100);
        long ping = client.Ping();
        stage.Network.Run(150);
        Assert.False(IsKept(client, ping));
        stage[3].Loses = null;
        stage.Network.Until(() => IsKept(client, ping), 400);
    }

    /// <summary>
    /// 1 A session has 30 s, and its client counts them. 2 It moves to a member that allows 10 s, which dies before it answers. 3 After
    /// 10 s somebody else would have the lock.
    /// </summary>
    [Fact]
    public void A_session_that_moves_keeps_its_time_out_when_its_client_wants_that()
    {
        var stage = new SessionStage();
        stage.Lead(stage[1]);
        var client = stage.Welcome(stage[2], 30_000);
        var moved = client.MoveTo(stage[3].Sessions, 0);
        stage.Network.Until(() => moved.Welcomed);
        Assert.Equal(30_000, moved.TimeoutMillis);
        var again = moved.MoveTo(stage[1].Sessions, 5_000);
        stage.Network.Until(() => again.Welcomed);
        Assert.Equal(5_000, again.TimeoutMillis);
    }
}
