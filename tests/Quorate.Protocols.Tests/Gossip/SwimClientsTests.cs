using Quorate.Protocols.Gossip;
using static Quorate.Protocols.Tests.Gossip.SwimStage;

namespace Quorate.Protocols.Tests.Gossip;

/// <summary>Rules 18 to 20: members speak for the clients that are connected to them.</summary>
public class SwimClientsTests
{
    private const long Second = 1_000_000;
    private static readonly PeerId s_client = new(1UL << 63 | 7);
    private static readonly PeerProperties s_said = new(PeerKind.Client, "10.0.0.9:4000", "1.0", "zone=a", Name: "billing");

    private static SwimStage Connected(uint connection = 1)
    {
        var stage = new SwimStage(others: [A, B]);
        return stage.Does((core, now, step) => core.Connect(now, s_client, connection, s_said, step));
    }

    private static Rumor Elsewhere(PeerId member, uint connection) =>
        new(s_client, PeerState.Alive, new Incarnation(connection, 0), member, s_said);

    [Fact]
    public void Everybody_hears_of_a_client_and_nobody_probes_it()
    {
        var stage = Connected();
        Assert.Equal((s_client, PeerState.Alive, s_said), (stage.Told[0].Id, stage.Told[0].State, stage.Told[0].Properties));
        stage.Waits(20 * Second, Well);
        Assert.DoesNotContain(stage.Sent, m => m.To == s_client);
        Assert.Contains(stage.Sent, m => m.Rumors.Any(r => r == Elsewhere(Me, 1)));
    }

    [Fact]
    public void A_client_whose_connection_broke_is_dead_a_moment_later_and_one_that_said_so_has_left()
    {
        var stage = Connected().Does((core, now, step) => core.Disconnect(now, s_client, 1, leaves: false, step));
        Assert.Equal(PeerState.Suspect, stage.StateOf(s_client));
        stage.Waits(Second * 3 / 2, Well);
        Assert.Equal(PeerState.Dead, stage.StateOf(s_client));
        stage = Connected().Does((core, now, step) => core.Disconnect(now, s_client, 1, leaves: true, step));
        Assert.Equal(PeerState.Left, stage.StateOf(s_client));
    }

    [Fact]
    public void The_end_of_an_older_connection_says_nothing()
    {
        var stage = Connected(2).Does((core, now, step) => core.Disconnect(now, s_client, 1, leaves: false, step));
        Assert.Equal(PeerState.Alive, stage.StateOf(s_client));
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 3)] }); // it went to A, and this end comes late
        stage.Does((core, now, step) => core.Disconnect(now, s_client, 2, leaves: false, step));
        Assert.Equal((PeerState.Alive, A), (stage.StateOf(s_client), stage.Core.State.Find(s_client)!.Owner));
    }

    [Fact]
    public void Whoever_is_connected_here_is_there_whatever_others_say()
    {
        var stage = Connected();
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Dead, s_client, 1, 3)] });
        var row = stage.Core.State.Find(s_client)!;
        Assert.Equal((PeerState.Alive, new Incarnation(1, 4)), (row.State, row.Incarnation));
    }

    [Fact]
    public void Whoever_is_believed_to_be_connected_here_and_is_not_is_denied()
    {
        var stage = new SwimStage(others: [A]);
        stage.Hears(new SyncRows(A, Me, [Elsewhere(Me, 4)], []));
        Assert.Equal(PeerState.Dead, stage.StateOf(s_client));
        stage.Waits(Second, Well);
        Assert.Contains(stage.Sent, m => m.Rumors.Any(r => r.Id == s_client && r.State == PeerState.Dead));
    }

    [Fact]
    public void The_clients_of_a_dead_member_have_time_to_come_back_elsewhere()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 1)] });
        stage.Hears(new GossipMessage(B, Me) { Rumors = [Says(B, PeerState.Dead, A, 1, 0)] });
        Assert.Equal(PeerState.Suspect, stage.StateOf(s_client));
        stage.Waits(3 * Second, Well);
        Assert.Equal(PeerState.Suspect, stage.StateOf(s_client));
        stage.Hears(new GossipMessage(B, Me) { Rumors = [Elsewhere(B, 2)] });
        stage.Waits(10 * Second, Well);
        Assert.Equal(PeerState.Alive, stage.StateOf(s_client));
    }

    [Fact]
    public void A_member_that_began_anew_has_lost_its_clients()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 1)] });
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Alive(A, 2, 0)] });
        Assert.Equal(PeerState.Suspect, stage.StateOf(s_client));
    }

    [Fact]
    public void The_end_of_a_client_is_believed_of_its_own_member_alone()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 1)] });
        stage.Hears(new SyncRows(B, Me, [Says(B, PeerState.Dead, s_client, 1, 0)], []));
        Assert.Equal(PeerState.Alive, stage.StateOf(s_client));
        Assert.Equal(A, Assert.Single(stage.Sent).To); // it knows, and is told
        stage.Hears(new SyncRows(A, Me, [Says(A, PeerState.Dead, s_client, 1, 0)], []));
        Assert.Equal(PeerState.Dead, stage.StateOf(s_client));
    }

    [Fact]
    public void Clients_confirm_no_suspicion()
    {
        var stage = new SwimStage(others: [A, B]);
        for (ulong i = 1; i <= 100; i++)
        {
            var id = new PeerId(i << 32);
            stage.Does((core, now, step) => core.Connect(now, id, 1, s_said, step));
        }
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Suspect, B, 1, 0)] });
        stage.Waits(Second * 3 / 2, m => m.To == B ? null : Well(m));
        Assert.Equal(PeerState.Dead, stage.StateOf(B));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(4, false)]
    public void A_departed_client_frees_its_place_unless_there_are_too_many_tombstones(int maxRows, bool isListed)
    {
        var stage = new SwimStage(options: new SwimOptions { MaxPeers = 4, MaxTableRows = maxRows }, others: [A, B]);
        var departed = new PeerId(987_654);
        stage.Does((core, now, step) => core.Connect(now, departed, 1, s_said, step));
        stage.Does((core, now, step) => core.Disconnect(now, departed, 1, leaves: true, step));
        stage.Does((core, now, step) => core.Connect(now, s_client, 1, s_said, step));
        Assert.Equal(isListed, stage.StateOf(s_client) == PeerState.Alive);
    }

    [Fact]
    public void A_full_table_takes_no_client_and_every_member()
    {
        var stage = new SwimStage(options: new SwimOptions { MaxPeers = 3 }, others: [A, B]);
        stage.Does((core, now, step) => core.Connect(now, s_client, 1, s_said, step));
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Elsewhere(A, 2), Alive(C, 1, 0)] });
        Assert.Equal((null, PeerState.Alive), (stage.StateOf(s_client), stage.StateOf(C)));
    }
}
