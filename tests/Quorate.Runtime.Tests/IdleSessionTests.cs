using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests that a session's timeout continues across terms, and never ends early (sessions.md §6.1).</summary>
public class IdleSessionTests
{
    private readonly SessionCluster _cluster = new();

    [Theory]
    [InlineData(1, false), InlineData(2, false), InlineData(3, false), InlineData(2, true)]
    public void Frequent_terms_do_not_delay_an_expiry(int member, bool isLeaderless)
    {
        BeginTerm(1, isLeaderless);
        var (dead, live) = (_cluster.OpenSession(_cluster[member]), _cluster.OpenSession(_cluster[member]));
        dead.Leave();
        foreach (int leader in new[] { 3, 1, 3, 1 })
        {
            _cluster.Network.Run(1_200);
            BeginTerm(leader, isLeaderless);
        }
        _cluster.Network.Run(150);
        Assert.True(Exists(dead));
        live.Touch();

        _cluster.Network.Run(700);

        Assert.Equal((false, true), (Exists(dead), Exists(live)));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_keep_alive_or_an_attach_of_an_earlier_term_counts(bool attaches)
    {
        _cluster.Lead(_cluster[1]);
        var client = _cluster.OpenSession(_cluster[2]);
        _cluster.Lead(_cluster[3]);
        _cluster.Network.Run(3_000);
        if (attaches)
            client.MoveTo(_cluster[2].Sessions);
        else
            client.Touch();
        _cluster.Network.Run(1_000);
        _cluster.Lead(_cluster[1]);

        AssertExpiresAfter(client, 4_100);
    }

    [Fact]
    public void The_time_in_which_its_member_did_not_serve_does_not_count()
    {
        _cluster.Lead(_cluster[1]);
        var client = _cluster.OpenSession(_cluster[2]);
        client.Leave();
        _cluster.Network.Run(1_000);
        _cluster[2].MayServeUntil = _cluster.Network.Micros;
        _cluster.Network.Run(3_000);
        _cluster[2].MayServeUntil = null;
        _cluster.Lead(_cluster[3]);

        AssertExpiresAfter(client, 4_100);
    }

    [Theory]
    [InlineData(1_400, 5_100), InlineData(2_500, 2_600)]
    public void After_an_outage_only_an_active_client_gets_a_whole_timeout_to_reconnect(int idleMillis, int remainingMillis)
    {
        _cluster.Lead(_cluster[1]);
        var client = _cluster.OpenSession(_cluster[2]);
        _cluster.Network.Run(idleMillis);
        _cluster[2].MayServeUntil = _cluster.Network.Micros;
        _cluster.Network.Run(2_000);
        _cluster[2].MayServeUntil = null;
        _cluster.Lead(_cluster[3]);

        AssertExpiresAfter(client, remainingMillis);
    }

    [Fact]
    public void A_lagging_member_does_not_end_a_session_that_has_moved()
    {
        _cluster.Lead(_cluster[1]);
        var client = _cluster.OpenSession(_cluster[2]);
        _cluster.Lead(_cluster[3]);
        _cluster.Network.Run(2_000);
        _cluster[2].HeldAt = _cluster.Last;
        client.MoveTo(_cluster[3].Sessions);
        _cluster.Network.Run(100);
        _cluster.Lead(_cluster[1]);

        AssertExpiresAfter(client, 5_000);
    }

    private void BeginTerm(int leader, bool isLeaderless)
    {
        if (isLeaderless)
            _cluster.BeginLeaderlessTerm();
        else
            _cluster.Lead(_cluster[leader]);
    }

    private bool Exists(SessionClient client) => _cluster[1].Sessions.Table.Find(client.Session) is not null;

    private void AssertExpiresAfter(SessionClient client, int millis)
    {
        _cluster.Network.Run(millis);
        Assert.Equal(0, _cluster.Count(CommandKind.Expire));
        _cluster.Network.Until(() => !Exists(client), 600);
    }
}
