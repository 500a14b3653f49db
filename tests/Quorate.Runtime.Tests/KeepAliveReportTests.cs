using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests reports of many keep-alives: reports in parts, more verdicts than fit into a heartbeat, and closed connections (sessions.md §6.1,
/// §6.2).
/// </summary>
public class KeepAliveReportTests
{
    /// <summary>A connection that only sends keep-alives.</summary>
    private sealed class BareConnection : SessionConnection
    {
        public override void OnHandshake(in AttachResult result) { }

        public override void BeforeApply() { }

        public override void OnApplied(long zxid, ReadOnlySpan<byte> result) { }

        public override void OnSynced(long token) { }

        public override void Disconnect(string reason) { }
    }

    private static void TouchOften(SessionNode at, SessionClient client, int count)
    {
        for (int i = 0; i < count; i++)
            at.Sessions.Touch(new BareConnection { Session = client.Session, Number = client.Number });
    }

    /// <summary>600,000 keep-alives are 9.6 MB, and a frame holds 8 MiB.</summary>
    [Fact]
    public void Keep_alives_that_exceed_a_frame_are_reported_in_parts_and_echoed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        TouchOften(cluster[2], client, 600_000);
        int before = cluster[1].Received.GetValueOrDefault(SessionFrame.Report);
        cluster.Network.Until(() => cluster[2].Sessions.PendingKeepAlives == 0, 500);
        Assert.True(cluster[1].Received[SessionFrame.Report] - before >= 10);
        Assert.Null(client.DisconnectReason);
    }

    /// <summary>
    /// 1. The middle part of a report is lost.
    /// 2. The other parts arrive. An echo for them alone would drop the keep-alives of the lost part.
    /// 3. The keep-alives are repeated until all parts of one report have arrived.
    /// </summary>
    [Fact]
    public void A_lost_part_of_a_report_is_repeated()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var crowd = cluster.OpenSession(cluster[2], 10_000);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster.Network.Run(1900);
        int before = cluster[1].Received[SessionFrame.Report];
        cluster.Network.Until(() => cluster[1].Received[SessionFrame.Report] > before); // the next report is a heartbeat away
        int reports = 0;
        cluster[1].Drops = f => f == SessionFrame.Report && ++reports == 2;
        TouchOften(cluster[2], crowd, 65_536);
        client.Touch();
        TouchOften(cluster[2], crowd, 65_536);
        cluster.Network.Until(() => reports >= 2);
        cluster.Network.Run(2000);
        Assert.Null(client.DisconnectReason);
        Assert.Equal(0, cluster.Count(CommandKind.Expire));
        Assert.Equal(0, cluster[2].Sessions.PendingKeepAlives);
        cluster.Network.Until(() => client.DisconnectReason is not null, 500);
    }

    /// <summary>An incomplete report claims nothing and is not echoed. The next report repeats all of it.</summary>
    [Fact]
    public void The_parts_of_a_report_count_together_or_not_at_all()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        TouchOften(cluster[2], client, 150_000);
        int parts = 0;
        cluster[1].Drops = f => f == SessionFrame.Report && ++parts % 2 == 0; // some parts of each report
        cluster.Network.Run(200);
        Assert.Equal(150_000, cluster[2].Sessions.PendingKeepAlives);
        cluster[1].Drops = null;
        cluster.Network.Until(() => cluster[2].Sessions.PendingKeepAlives == 0, 200);
    }

    /// <summary>
    /// 1. 25,000 clients move from B to C, and B does not learn of it.
    /// 2. All of them send a keep-alive at B, but one heartbeat names only 10,000.
    /// 3. All of them must be disconnected.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void More_stale_connections_than_fit_into_one_heartbeat_are_all_closed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var (stayed, _) = Moved(cluster, 25_000);
        foreach (var client in stayed)
            client.Touch();
        cluster.Network.Until(() => stayed.TrueForAll(c => c.DisconnectReason is not null), 1000);
        Assert.True(cluster[2].Sessions.Serving);
        cluster.Network.Until(() => cluster[2].Sessions.PendingKeepAlives == 0, 1000);
    }

    /// <summary>
    /// 1. 25,000 clients send a keep-alive at B, and leave it for C.
    /// 2. B has no connection to close. Repeated verdicts for them would fill every heartbeat and delay the echo of all keep-alives.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void Keep_alives_of_closed_connections_need_no_verdict_and_are_echoed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var (stayed, moved) = Moved(cluster, 25_000);
        foreach (var client in stayed)
        {
            client.Touch();
            client.Leave();
        }
        cluster.Network.Until(() => cluster[2].Sessions.PendingKeepAlives == 0, 1000);
        Assert.All(moved, c => Assert.Null(c.DisconnectReason));
    }

    /// <summary>
    /// A client's request is read, and its connection breaks while the keep-alive is in flight. The session is still renewed.
    /// </summary>
    [Fact]
    public void A_keep_alive_counts_although_its_connection_has_closed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster.Network.Run(1900);
        client.Touch();
        client.Leave();
        cluster.Network.Run(2000);
        Assert.Equal(0, cluster.Count(CommandKind.Expire));
        cluster.Network.Until(() => cluster.Count(CommandKind.Expire) == 1, 500);
    }

    /// <summary>
    /// A report that arrives after a gap counts as a keep-alive, but is not echoed. It may have been sent long ago, and the permission that
    /// an echo grants counts from that time.
    /// </summary>
    [Fact]
    public void A_report_that_arrives_after_a_gap_is_not_echoed()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        client.Touch();
        for (int i = 0; i < 200; i++)
        {
            cluster[1].Mesh.AfterGap();
            cluster.Network.Run(1);
            Assert.Equal(1, cluster[2].Sessions.PendingKeepAlives);
        }
        cluster.Network.Until(() => cluster[2].Sessions.PendingKeepAlives == 0, 200);
    }

    /// <summary>
    /// 1. A member has applied the Open of a session, but the leader has not.
    /// 2. The member reports a keep-alive.
    /// 3. The leader knows less than the member, so it must not order the connection closed (sessions.md §6.2).
    /// </summary>
    [Fact]
    public void A_leader_that_lags_behind_a_reporting_member_gives_no_verdict()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        cluster[1].HeldAt = cluster.Last;
        var client = cluster.OpenSession(cluster[2]);
        client.Touch();
        cluster.Network.Run(300);
        Assert.Null(client.DisconnectReason);
        Assert.Equal(1, cluster[2].Sessions.PendingKeepAlives);
        cluster[1].HeldAt = long.MaxValue;
        cluster.Network.Until(() => cluster[2].Sessions.PendingKeepAlives == 0);
        Assert.Null(client.DisconnectReason);
    }

    private static (List<SessionClient> Stayed, List<SessionClient> Moved) Moved(SessionCluster cluster, int count)
    {
        var stayed = Enumerable.Range(0, count).Select(_ => SessionClient.Open(cluster[2].Sessions, 30_000)).ToList();
        cluster.Network.Until(() => stayed.TrueForAll(c => c.IsAttached));
        cluster[2].HeldAt = cluster.Last;
        var moved = stayed.ConvertAll(c => c.MoveTo(cluster[3].Sessions, 30_000));
        cluster.Network.Until(() => moved.TrueForAll(c => c.IsAttached));
        Assert.All(stayed, c => Assert.Null(c.DisconnectReason));
        return (stayed, moved);
    }
}
