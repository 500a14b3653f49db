using Quorate.Protocols.Pbft;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests the echoes of a quorum that permit a member to serve when there is no leader (pbft.md §17 H3). A busy member still receives them
/// in time, and a member that was paused answers no client before it has read them.
/// </summary>
public sealed class ServingProofTests
{
    private readonly PbftCluster _cluster = new();

    private void RunServed(PbftMember member, int millis)
    {
        for (; millis > 0; millis--)
        {
            _cluster.Network.Run(1);
            Assert.True(member.Member.Sessions.Serving, $"it stopped serving {millis} ms before the end");
        }
    }

    [Fact]
    public void Members_keep_serving_while_the_signatures_of_a_burst_are_verified()
    {
        _cluster[2].DelaysSignatures = true;
        RunServed(_cluster[2], 3_000);
        _cluster[2].DelaysSignatures = false;
        _cluster[1].DelaysSignatures = _cluster[3].DelaysSignatures = _cluster[4].DelaysSignatures = true;
        RunServed(_cluster[2], 3_000);
    }

    /// <summary>
    /// 1. A turn takes long.
    /// 2. The echoes that renew the member's permission arrive meanwhile.
    /// 3. Without them, its permission has expired.
    /// </summary>
    [Fact]
    public void After_a_long_turn_a_member_reads_its_peers_before_it_disconnects_clients()
    {
        for (int phase = 0; phase < 12; phase++)
        {
            _cluster.Network.Run(300 + 9 * phase);
            _cluster[2].Endpoint.Stopped = true;
            _cluster.Network.Run(480);
            _cluster[2].Endpoint.Stopped = false;
            RunServed(_cluster[2], 1);
        }
    }

    /// <summary>A heartbeat carries the time of its turn, so it would already be old at the end of a long turn.</summary>
    [Fact]
    public void A_late_heartbeat_is_sent_before_any_input_is_read()
    {
        var member = _cluster[2];
        var core = (PbftCore)member.Member.Host!.Core;
        long HeartbeatsAtBeginOfTurn()
        {
            long round = core.State.Round;
            member.BeginTurn(_cluster.Network.Now);
            long sent = core.State.Round - round;
            member.Poll(_cluster.Network.Now);
            return sent;
        }

        _cluster.Network.Run(200);
        Assert.Equal(0, HeartbeatsAtBeginOfTurn());
        member.Endpoint.Stopped = true;
        _cluster.Network.Run(150);
        Assert.Equal(1, HeartbeatsAtBeginOfTurn());
        Assert.Equal(0, HeartbeatsAtBeginOfTurn());
    }

    [Fact]
    public void A_member_that_slept_past_its_permission_reads_no_client_before_it_disconnects_them()
    {
        var cluster = new SessionCluster();
        cluster.BeginLeaderlessTerm();
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(n => n.Sessions.Serving));
        var client = cluster.OpenSession(cluster[2]);
        cluster.Network.Sleep(10_000);
        cluster[2].BeginTurn(cluster.Network.Now);
        Assert.True(cluster[2].Sessions.IsSilent);
        Assert.Null(client.DisconnectReason);
        cluster[2].Poll(cluster.Network.Now);
        Assert.NotNull(client.DisconnectReason);
        Assert.False(cluster[2].Sessions.Serving);
        Assert.False(cluster[2].Sessions.IsSilent);
    }

    /// <summary>
    /// 1. A member has two clients, one of which has been idle for long.
    /// 2. The member is partitioned.
    /// 3. The leader would expire the idle client's session first, so that client must be disconnected first.
    /// </summary>
    [Fact]
    public void A_partitioned_member_disconnects_the_longest_idle_client_first()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var quiet = cluster.OpenSession(cluster[2]);
        var active = cluster.OpenSession(cluster[2]);
        for (int i = 0; i < 36; i++)
        {
            cluster.Network.Run(100);
            active.Touch();
        }
        Assert.Null(quiet.DisconnectReason);
        cluster[2].MayServeUntil = cluster.Network.Micros;
        cluster.Network.Run(1100);
        Assert.NotNull(quiet.DisconnectReason);
        Assert.Null(active.DisconnectReason);
        cluster.Network.Run(200);
        Assert.NotNull(active.DisconnectReason);
    }
}
