using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests that handshakes are answered from the log, and that a moved session loses its older connections (sessions.md §2, §5).
/// </summary>
public class SessionHandshakeTests
{
    [Fact]
    public void A_moved_session_is_closed_at_its_old_member_and_its_late_write_has_no_effect()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var first = cluster.OpenSession(cluster[2]);
        cluster[2].HeldAt = cluster.Last; // member 2 does not learn of the move yet
        var second = first.MoveTo(cluster[3].Sessions);
        cluster.Network.Until(() => second.IsAttached);
        first.Write("too late");
        cluster.Network.Run(100);
        Assert.Equal(1, cluster.Count(CommandKind.Stale));
        cluster[2].HeldAt = long.MaxValue;
        cluster.Network.Until(() => first.DisconnectReason is not null);
        second.Write("in time");
        cluster.Network.Until(() => cluster[2].Machine.Written.Count == 1);
        Assert.Equal(["in time"], cluster[1].Machine.Written);
        Assert.Equal(first.Session, second.Session);
    }

    /// <summary>An Attach closes every older connection of its session, even an idle one (sessions.md §5.2).</summary>
    [Fact]
    public void A_session_that_moves_closes_its_older_connection()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var first = cluster.OpenSession(cluster[2]);
        var second = first.MoveTo(cluster[3].Sessions);
        cluster.Network.Until(() => second.IsAttached);
        cluster.Network.Until(() => first.DisconnectReason is not null);
        Assert.Null(second.DisconnectReason);
    }

    /// <summary>
    /// 1. B has applied the Open, but the leader A has not.
    /// 2. B's client writes, and then moves to C.
    /// 3. A must not report the live session as unknown.
    /// </summary>
    [Fact]
    public void A_session_that_a_member_knows_before_its_leader_does_is_not_reported_as_expired()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        cluster[1].HeldAt = cluster.Last;
        var client = cluster.OpenSession(cluster[2]);
        client.Write("first");
        cluster.Network.Until(() => cluster[2].Machine.Written.Count == 1);
        var moved = client.MoveTo(cluster[3].Sessions);
        cluster.Network.Until(() => moved.Verdict is not null);
        Assert.Equal(AttachStatus.Attached, moved.Verdict);
        var wrong = new SessionClient(cluster[3].Sessions);
        cluster[3].Sessions.Attach(wrong, client.Session, new byte[16], 4000);
        cluster.Network.Until(() => wrong.Verdict is not null);
        Assert.Equal(AttachStatus.WrongPassword, wrong.Verdict);
        moved.Write("second");
        cluster.Network.Until(() => cluster[3].Machine.Written.Count == 2);
        moved.Close();
        cluster.Network.Until(() => cluster[3].Machine.Ended.Count == 1);
        cluster[1].HeldAt = long.MaxValue;
        cluster.AllApplied();
        Assert.Equal(cluster[2].Sessions.Table.Digest, cluster[1].Sessions.Table.Digest);
        Assert.Equal(0, cluster.Count(CommandKind.Stale));
    }

    [Fact]
    public void An_unknown_session_is_refused_through_the_log_and_not_by_the_local_table()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var stranger = new SessionClient(cluster[2].Sessions);
        cluster[2].Sessions.Attach(stranger, 12345, new byte[16], 4000);
        Assert.Null(stranger.Verdict);
        cluster.Network.Until(() => stranger.Verdict == AttachStatus.UnknownSession);
        Assert.Equal(0, stranger.Unapplied);
        Assert.False(stranger.Handshaking);
    }

    [Fact]
    public void A_connection_is_notified_before_and_after_its_write_is_applied()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        client.Write("a");
        client.Write("b");
        cluster.Network.Until(() => client.Unapplied == 0);
        Assert.Equal(["handshake Attached", "before", "applied a", "before", "applied b"], client.Received);
    }

    [Fact]
    public void A_sync_is_answered_although_a_round_takes_longer_than_the_echo_of_a_heartbeat()
    {
        var cluster = new SessionCluster { RoundMicros = 300_000 };
        cluster.Lead(cluster[1]);
        foreach (int at in new[] { 1, 2 })
        {
            var client = cluster.OpenSession(cluster[at]);
            cluster[at].Sessions.Sync(client);
            cluster.Network.Until(() => client.Received.Contains("synced"), 2_000);
        }
    }

    /// <summary>
    /// 1. B has applied the Open of session S, but C has not.
    /// 2. S moves to C. By its own table, C would report the live session as expired (sessions.md §5.2).
    /// </summary>
    [Fact]
    public void A_member_that_has_not_applied_the_open_does_not_report_a_live_session_as_expired()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        cluster[3].HeldAt = cluster.Last;
        var client = cluster.OpenSession(cluster[2]);
        var moved = client.MoveTo(cluster[3].Sessions);
        cluster.Network.Run(100);
        Assert.Null(moved.Verdict);
        cluster[3].HeldAt = long.MaxValue;
        cluster.Network.Until(() => moved.Verdict is not null);
        Assert.Equal(AttachStatus.Attached, moved.Verdict);
    }

    /// <summary>
    /// 1. Session S has expired, but C has not applied that.
    /// 2. S moves to C. It must not regain its lock, so its verdict follows the Expire in the log (sessions.md §5.2).
    /// </summary>
    [Fact]
    public void A_member_that_has_not_applied_an_expire_does_not_attach_the_dead_session()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster.AllApplied();
        cluster[3].HeldAt = cluster.Last;
        client.Leave();
        cluster.Network.Until(() => cluster.Count(CommandKind.Expire) == 1);
        var moved = client.MoveTo(cluster[3].Sessions);
        cluster.Network.Run(200);
        Assert.Null(moved.Verdict);
        cluster[3].HeldAt = long.MaxValue;
        cluster.Network.Until(() => moved.Verdict is not null);
        Assert.Equal(AttachStatus.UnknownSession, moved.Verdict);
    }

    /// <summary>
    /// 1. The disk is full for longer than a session's timeout.
    /// 2. An Attach has been queued since before the timeout.
    /// 3. Space is freed. The Attach must be accepted before any Expire (sessions.md §4.4).
    /// </summary>
    [Fact]
    public void A_queued_attach_is_accepted_before_any_expire()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        cluster.AllApplied();
        cluster.MayPropose = 0;
        client.Leave();
        var moved = client.MoveTo(cluster[3].Sessions, 1000);
        cluster.Network.Run(3000);
        Assert.Null(moved.Verdict);
        cluster.MayPropose = 64 * 1024 * 1024;
        cluster.Network.Until(() => moved.Verdict is not null);
        Assert.Equal(AttachStatus.Attached, moved.Verdict);
        Assert.Equal(0, cluster.Count(CommandKind.Expire));
    }

    /// <summary>
    /// 1. The request before an Attach is lost, so the Attach cannot be accepted yet.
    /// 2. The Attach has arrived with the right password, so it counts as a keep-alive (sessions.md §6.1).
    /// </summary>
    [Fact]
    public void An_attach_is_a_keep_alive_even_before_it_is_accepted()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2], 1000);
        var other = cluster.OpenSession(cluster[3], 30_000);
        client.Leave();
        cluster.Network.Run(2000);
        int streams = 0;
        cluster[1].Drops = f => f == SessionFrame.Stream && ++streams != 2;
        other.Write("lost");
        cluster.Network.Run(2);
        Assert.Equal(1, streams);
        var moved = client.MoveTo(cluster[3].Sessions, 1000);
        cluster.Network.Run(1000);
        Assert.Equal(0, cluster.Count(CommandKind.Expire));
        cluster[1].Drops = null;
        cluster.Network.Until(() => moved.Verdict is not null);
        Assert.Equal(AttachStatus.Attached, moved.Verdict);
    }

    /// <summary>
    /// 1. A sync is sent to the leader A, which fails.
    /// 2. The sync is sent to the new leader C with a new number (sessions.md §7.3).
    /// </summary>
    [Fact]
    public void A_sync_that_was_lost_with_a_former_leader_is_sent_again()
    {
        var cluster = new SessionCluster { RoundMicros = 200_000 };
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster[2].Sessions.Sync(client);
        cluster.Network.Run(20);
        cluster[2].ForgetReads();
        cluster.Lead(cluster[3]);
        cluster.Network.Until(() => client.Received.Contains("synced"), 1_000);
    }

    /// <summary>
    /// A sync follows everything that was committed when it was requested, even if this member has not applied it (sessions.md §7.3).
    /// </summary>
    [Fact]
    public void A_sync_waits_until_earlier_commits_are_applied_locally()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        var writer = cluster.OpenSession(cluster[3]);
        cluster.AllApplied();
        cluster[2].HeldAt = cluster.Last;
        writer.Write("before");
        writer.Write("seen");
        cluster.Network.Until(() => writer.Unapplied == 0);
        cluster[2].Sessions.Sync(client);
        cluster[2].HeldAt++;
        cluster.Network.Run(200);
        Assert.Equal(["before"], cluster[2].Machine.Written);
        Assert.DoesNotContain("synced", client.Received);
        cluster[2].HeldAt = long.MaxValue;
        cluster.Network.Until(() => client.Received.Contains("synced"));
        Assert.Equal(["before", "seen"], cluster[2].Machine.Written);
    }
}
