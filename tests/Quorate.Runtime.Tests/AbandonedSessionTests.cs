using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests when a ZooKeeper session expires, with the serving time of a typical zoo.cfg (sessions.md §6.1).</summary>
public class AbandonedSessionTests
{
    private const int TimeoutMillis = 6_000;
    private const int ServeMillis = 2_000;
    private const int NoticeMillis = 600;

    private readonly SessionCluster _cluster = new(3, static _ => new SessionOptions { ServeWithoutLeaderMicros = ServeMillis * 1_000 });

    [Theory]
    [InlineData(1, false), InlineData(2, false), InlineData(2, true)]
    public void A_session_whose_connection_has_closed_expires_at_its_timeout(int member, bool isLeaderless)
    {
        var client = Open(member, isLeaderless);
        _cluster.Network.Run(TimeoutMillis - 100);
        client.Touch();
        client.Leave();

        AssertExpiresAfter(client, TimeoutMillis);
    }

    [Theory]
    [InlineData(1, false), InlineData(2, false), InlineData(2, true)]
    public void A_silent_client_gets_the_notice_and_is_disconnected_before_the_expiry(int member, bool isLeaderless)
    {
        var client = Open(member, isLeaderless);

        AssertExpiresAfter(client, TimeoutMillis + NoticeMillis);
        Assert.Equal(ClosingReasons.SessionTimedOut, client.DisconnectReason);
    }

    [Fact]
    public void The_session_of_a_member_that_is_cut_off_keeps_the_margin()
    {
        var client = Open(2);
        client.Leave();
        _cluster.Network.Hold(_cluster[1].Endpoint, _cluster[2].Endpoint);

        AssertExpiresAfter(client, TimeoutMillis + ServeMillis + NoticeMillis);
    }

    [Theory]
    [InlineData(2), InlineData(3)]
    public void A_report_does_not_count_for_a_later_attachment(int member)
    {
        var client = Open(2);
        _cluster.MayPropose = 0;
        _cluster.Network.Run(TimeoutMillis + NoticeMillis + 200);
        Assert.True(_cluster[1].Sessions.Table.Find(client.Session)!.IsAbandoned);
        _cluster[2].HeldAt = member == 2 ? long.MaxValue : _cluster.Last; // a lagging member goes on reporting

        var typed = client.MoveTo(_cluster[member].Sessions, TimeoutMillis);
        _cluster.Network.Run(100);
        _cluster.MayPropose = int.MaxValue;
        _cluster.Network.Until(() => typed.IsAttached);

        AssertExpiresAfter(client, TimeoutMillis + ServeMillis + NoticeMillis);
    }

    [Theory]
    [InlineData(1_000, TimeoutMillis), InlineData(5_000, 1_000 + ServeMillis + NoticeMillis)]
    public void An_election_gives_a_whole_timeout_to_reconnect_but_no_more_than_the_margin(int idleMillis, int remainingMillis)
    {
        var client = Open(2);
        client.Leave();
        _cluster.Network.Run(idleMillis);
        _cluster.Lead(_cluster[3]);

        AssertExpiresAfter(client, remainingMillis);
    }

    [Fact]
    public void More_sessions_than_one_report_holds_expire_at_their_timeout()
    {
        _cluster.Lead(_cluster[1]);
        var clients = Enumerable.Range(0, 1_001).Select(_ => BeginOpen(2)).ToList();
        _cluster.Network.Until(() => clients[^1].IsAttached);
        clients.ForEach(static client => client.Leave());

        AssertExpiresAfter(clients[^1], TimeoutMillis);
        Assert.Equal(0, _cluster[1].Sessions.SessionCount);
    }

    private SessionClient BeginOpen(int member)
    {
        var client = SessionClient.Open(_cluster[member].Sessions, TimeoutMillis);
        client.IsZooKeeper = true;
        return client;
    }

    private SessionClient Open(int member, bool isLeaderless = false)
    {
        if (isLeaderless)
            _cluster.BeginLeaderlessTerm();
        else
            _cluster.Lead(_cluster[1]);
        _cluster.Network.Until(() => _cluster[member].Sessions.Serving);
        var client = BeginOpen(member);
        _cluster.Network.Until(() => client.IsAttached);
        return client;
    }

    private void AssertExpiresAfter(SessionClient client, int millis)
    {
        _cluster.Network.Run(millis - 20);
        Assert.True(_cluster[1].Sessions.Knows(client.Session));
        _cluster.Network.Run(200);
        Assert.False(_cluster[1].Sessions.Knows(client.Session));
    }
}
