using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests that only the leader expires sessions, that a partitioned member disconnects its clients, and that no keep-alive or verdict is
/// lost (sessions.md §6).
/// </summary>
public class ServingTests
{
    [Fact]
    public void A_member_that_slept_past_its_permission_disconnects_clients_before_it_reads_them()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster[2].MayServeUntil = cluster.Network.Micros + 600_000;
        cluster.Network.Sleep(10_000);
        cluster[2].BeginTurn(cluster.Network.Now);
        Assert.NotNull(client.DisconnectReason);
        Assert.False(cluster[2].Sessions.Serving);
    }

    [Fact]
    public void A_member_that_receives_heartbeats_but_does_not_apply_disconnects_its_clients()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        var busy = cluster.OpenSession(cluster[3]);
        cluster[2].HeldAt = cluster.Last;
        for (int i = 0; i < 12_000 && cluster[2].Sessions.Serving; i += 100)
        {
            busy.Touch();
            client.Touch();
            busy.Write($"w{i}");
            cluster.Network.Run(100);
        }
        Assert.NotNull(client.DisconnectReason);
        Assert.False(cluster[2].Sessions.Serving);
        Assert.Null(busy.DisconnectReason);
        cluster[2].HeldAt = long.MaxValue;
        cluster.Network.Until(() => cluster[2].Sessions.Serving);
    }

    [Fact]
    public void A_keep_alive_that_was_lost_with_its_report_is_repeated_until_it_is_echoed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster.Network.Run(1900);
        cluster[1].Drops = f => f == SessionFrame.Report;
        client.Touch();
        cluster.Network.Run(100);
        cluster[1].Drops = null;
        cluster.Network.Run(2000);
        Assert.Null(client.DisconnectReason);
        Assert.Equal(0, cluster.Count(CommandKind.Expire));
        cluster.Network.Until(() => client.DisconnectReason is not null, 500);
        Assert.Equal(1, cluster.Count(CommandKind.Expire));
    }

    [Fact]
    public void A_new_leader_restarts_the_expiry_period()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster.Network.Run(2000);
        cluster[3].Drops = static f => f == SessionFrame.Report; // only its member could show that the session is idle
        cluster.Lead(cluster[3]);
        cluster.Network.Run(2100);
        Assert.Null(client.DisconnectReason);
        cluster.Network.Until(() => client.DisconnectReason is not null, 500);
    }

    [Fact]
    public void Expiry_waits_for_twice_the_longest_serving_period_that_a_member_announced()
    {
        var cluster = new SessionCluster(3, id => new SessionOptions { ServeWithoutLeaderMicros = id == 2 ? 600_000 : 100_000 });
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1300);
        cluster.Network.Run(2400);
        Assert.Null(client.DisconnectReason);
        cluster.Network.Until(() => client.DisconnectReason is not null, 400);
    }

    /// <summary>
    /// 1. B serves a client, and is partitioned.
    /// 2. B is removed, so A is alone.
    /// 3. B serves until its permission ends, and its client relies on its locks for one more timeout.
    /// </summary>
    [Fact]
    public void Expiry_waits_for_the_last_other_member_after_its_removal()
    {
        var cluster = new SessionCluster(2, _ => new SessionOptions { ServeWithoutLeaderMicros = 600_000 });
        cluster.Lead(cluster[1]);
        cluster.OpenSession(cluster[2], 1300);
        cluster.Network.Cut(cluster[1].Endpoint, cluster[2].Endpoint);
        cluster.Change(cluster.Configuration.Without(cluster[2].Id));
        cluster.Network.Run(2300);
        Assert.Equal(0, cluster.Count(CommandKind.Expire));
        cluster.Network.Until(() => cluster.Count(CommandKind.Expire) == 1, 500);
    }

    /// <summary>
    /// 1. The session expires. B has not applied that, and reports a keep-alive.
    /// 2. The heartbeat with the verdict is lost with its link.
    /// 3. No further keep-alive follows, but the verdict must still be repeated.
    /// </summary>
    [Fact]
    public void A_verdict_that_was_lost_with_its_heartbeat_is_repeated()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster[2].HeldAt = cluster.Last;
        cluster.Network.Until(() => cluster.Count(CommandKind.Expire) == 1);
        Assert.Null(client.DisconnectReason);
        client.Touch();
        int heartbeats = 0;
        cluster[2].Drops = f => f == SessionFrame.Beat && ++heartbeats > 1; // the first heartbeat triggers the report
        cluster.Network.Run(110);
        Assert.True(heartbeats > 2);
        Assert.Null(client.DisconnectReason);
        cluster.Network.Cut(cluster[1].Endpoint, cluster[2].Endpoint);
        cluster.Network.Run(3);
        cluster[2].Drops = null;
        cluster.Network.Until(() => client.DisconnectReason is not null, 1000);
        Assert.True(cluster[2].Sessions.Serving);
    }

    [Fact]
    public void A_removed_member_disconnects_its_clients_and_stops_serving()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[3]);
        cluster.Change(cluster.Configuration.Without(cluster[3].Id));
        cluster.Network.Until(() => client.DisconnectReason is not null);
        Assert.False(cluster[3].Sessions.Serving);
        var moved = client.MoveTo(cluster[2].Sessions);
        cluster.Network.Until(() => moved.IsAttached);
    }

    [Fact]
    public void Every_client_is_disconnected_before_a_snapshot_is_installed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster[2].InstallFrom(cluster[1]);
        Assert.NotNull(client.DisconnectReason);
        Assert.Equal(0, cluster[2].Sessions.ConnectionCount);
        cluster.Network.Until(() => cluster[2].Sessions.Serving);
        var moved = client.MoveTo(cluster[2].Sessions);
        cluster.Network.Until(() => moved.IsAttached);
    }
}
