using Quorate.Protocols.Gossip;
using static Quorate.Scripting.SwimDriver;

namespace Quorate.Protocols.Tests.Gossip;

/// <summary>Tests rules 18 to 20, by which members report the state of the clients that are connected to them.</summary>
public class SwimClientsTests
{
    private const long Second = 1_000_000;
    private static readonly PeerId s_client = new(1UL << 63 | 7);
    private static readonly PeerProperties s_properties = new(PeerKind.Client, "10.0.0.9:4000", "1.0", "zone=a", Name: "billing");

    private static SwimDriver Connected(uint connection = 1)
    {
        var peer = new SwimDriver(others: [A, B]);
        return peer.Step((core, now, step) => core.Connect(now, s_client, connection, s_properties, step));
    }

    private static Rumor Elsewhere(PeerId member, uint connection) =>
        new(s_client, PeerState.Alive, new Incarnation(connection, 0), member, s_properties);

    [Fact]
    public void A_client_is_announced_but_never_probed()
    {
        var peer = Connected();
        Assert.Equal((s_client, PeerState.Alive, s_properties), (peer.Events[0].Id, peer.Events[0].State, peer.Events[0].Properties));
        peer.Advance(20 * Second, AckPings);
        Assert.DoesNotContain(peer.Sent, m => m.To == s_client);
        Assert.Contains(peer.Sent, m => m.Rumors.Any(r => r == Elsewhere(Me, 1)));
    }

    [Fact]
    public void A_disconnected_client_is_declared_dead_unless_it_left_gracefully()
    {
        var peer = Connected().Step((core, now, step) => core.Disconnect(now, s_client, 1, leaves: false, step));
        Assert.Equal(PeerState.Suspect, peer.StateOf(s_client));
        peer.Advance(Second * 3 / 2, AckPings);
        Assert.Equal(PeerState.Dead, peer.StateOf(s_client));
        peer = Connected().Step((core, now, step) => core.Disconnect(now, s_client, 1, leaves: true, step));
        Assert.Equal(PeerState.Left, peer.StateOf(s_client));
    }

    [Fact]
    public void The_end_of_an_older_connection_is_ignored()
    {
        var peer = Connected(2).Step((core, now, step) => core.Disconnect(now, s_client, 1, leaves: false, step));
        Assert.Equal(PeerState.Alive, peer.StateOf(s_client));
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 3)] }); // the client moved to A, and the disconnect arrives late
        peer.Step((core, now, step) => core.Disconnect(now, s_client, 2, leaves: false, step));
        Assert.Equal((PeerState.Alive, A), (peer.StateOf(s_client), peer.Core.State.Find(s_client)!.Owner));
    }

    [Fact]
    public void A_member_refutes_the_death_of_its_connected_client()
    {
        var peer = Connected();
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Dead, s_client, 1, 3)] });
        var row = peer.Core.State.Find(s_client)!;
        Assert.Equal((PeerState.Alive, new Incarnation(1, 4)), (row.State, row.Incarnation));
    }

    [Fact]
    public void A_member_denies_a_client_that_is_wrongly_attributed_to_it()
    {
        var peer = new SwimDriver(others: [A]);
        peer.Receive(new SyncRows(A, Me, [Elsewhere(Me, 4)], []));
        Assert.Equal(PeerState.Dead, peer.StateOf(s_client));
        peer.Advance(Second, AckPings);
        Assert.Contains(peer.Sent, m => m.Rumors.Any(r => r.Id == s_client && r.State == PeerState.Dead));
    }

    [Fact]
    public void The_clients_of_a_dead_member_have_time_to_come_back_elsewhere()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 1)] });
        peer.Receive(new GossipMessage(B, Me) { Rumors = [Report(B, PeerState.Dead, A, 1, 0)] });
        Assert.Equal(PeerState.Suspect, peer.StateOf(s_client));
        peer.Advance(3 * Second, AckPings);
        Assert.Equal(PeerState.Suspect, peer.StateOf(s_client));
        peer.Receive(new GossipMessage(B, Me) { Rumors = [Elsewhere(B, 2)] });
        peer.Advance(10 * Second, AckPings);
        Assert.Equal(PeerState.Alive, peer.StateOf(s_client));
    }

    [Fact]
    public void A_restarted_member_has_lost_its_clients()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 1)] });
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Alive(A, 2, 0)] });
        Assert.Equal(PeerState.Suspect, peer.StateOf(s_client));
    }

    [Fact]
    public void A_sync_can_end_a_client_only_if_it_comes_from_its_member()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 1)] });
        peer.Receive(new SyncRows(B, Me, [Report(B, PeerState.Dead, s_client, 1, 0)], []));
        Assert.Equal(PeerState.Alive, peer.StateOf(s_client));
        Assert.Equal(A, Assert.Single(peer.Sent).To); // the client's own member is notified
        peer.Receive(new SyncRows(A, Me, [Report(A, PeerState.Dead, s_client, 1, 0)], []));
        Assert.Equal(PeerState.Dead, peer.StateOf(s_client));
    }

    [Fact]
    public void Clients_confirm_no_suspicion()
    {
        var peer = new SwimDriver(others: [A, B]);
        for (ulong i = 1; i <= 100; i++)
        {
            var id = new PeerId(i << 32);
            peer.Step((core, now, step) => core.Connect(now, id, 1, s_properties, step));
        }
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Suspect, B, 1, 0)] });
        peer.Advance(Second * 3 / 2, m => m.To == B ? null : AckPings(m));
        Assert.Equal(PeerState.Dead, peer.StateOf(B));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(4, false)]
    public void A_departed_client_frees_its_place_unless_there_are_too_many_tombstones(int maxRows, bool isListed)
    {
        var peer = new SwimDriver(options: new SwimOptions { MaxPeers = 4, MaxTableRows = maxRows }, others: [A, B]);
        var departed = new PeerId(987_654);
        peer.Step((core, now, step) => core.Connect(now, departed, 1, s_properties, step));
        peer.Step((core, now, step) => core.Disconnect(now, departed, 1, leaves: true, step));
        peer.Step((core, now, step) => core.Connect(now, s_client, 1, s_properties, step));
        Assert.Equal(isListed, peer.StateOf(s_client) == PeerState.Alive);
    }

    [Fact]
    public void A_full_table_takes_no_client_and_every_member()
    {
        var peer = new SwimDriver(options: new SwimOptions { MaxPeers = 3 }, others: [A, B]);
        peer.Step((core, now, step) => core.Connect(now, s_client, 1, s_properties, step));
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 2), Alive(C, 1, 0)] });
        Assert.Equal((null, PeerState.Alive), (peer.StateOf(s_client), peer.StateOf(C)));
    }
}
