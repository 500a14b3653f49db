using Quorate.Protocols.Gossip;
using static Quorate.Scripting.SwimDriver;

namespace Quorate.Protocols.Tests.Gossip;

/// <summary>Tests the rules of docs/internals/protocols/gossip.md on a single peer.</summary>
public class SwimRulesTests
{
    private const long Second = 1_000_000;

    [Theory]
    [InlineData(5, 0, 5, 1)]
    [InlineData(5, 7, 5, 8)]
    [InlineData(9, 3, 9, 4)] // an incarnation that the restored disk does not know
    public void An_accused_peer_raises_its_incarnation_above_the_accusation(uint start, uint counter, uint thenStart, uint thenCounter)
    {
        var peer = new SwimDriver(start: 5, others: [A]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Dead, Me, start, counter)] });
        Assert.Equal(new Incarnation(thenStart, thenCounter), peer.Core.Incarnation);
    }

    [Fact]
    public void An_accusation_of_an_earlier_run_is_ignored()
    {
        var peer = new SwimDriver(start: 5, others: [A]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Dead, Me, 4, 900)] });
        Assert.Equal(new Incarnation(5, 0), peer.Core.Incarnation);
    }

    [Fact]
    public void An_implausibly_high_incarnation_is_refused()
    {
        var peer = new SwimDriver(others: [A, B]);
        Rumor[] forged = [Report(A, PeerState.Suspect, B, 1, uint.MaxValue), Report(A, PeerState.Dead, Me, 5, uint.MaxValue)];
        peer.Receive(new GossipMessage(A, Me) { Rumors = forged });
        Assert.Equal(PeerState.Alive, peer.StateOf(B));
        Assert.Equal(new Incarnation(5, 0), peer.Core.Incarnation);
    }

    [Fact]
    public void A_dead_peer_stays_dead_until_it_raises_its_incarnation()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Dead, B, 1, 0)] });
        peer.Advance(Second, AckPings);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Alive(B, 1, 0), Report(A, PeerState.Suspect, B, 1, 0)] });
        Assert.Equal(PeerState.Dead, peer.StateOf(B));
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Alive(B, 1, 1)] });
        Assert.Equal(PeerState.Alive, peer.StateOf(B));
        Assert.Equal(PeerState.Alive, Assert.Single(peer.Events).State);
    }

    [Fact]
    public void A_message_for_another_peer_is_not_answered()
    {
        var peer = new SwimDriver(others: [A]);
        Assert.Empty(peer.Receive(new Ping(A, B, 1)).Sent);
        Assert.IsType<Ack>(Assert.Single(peer.Receive(new Ping(A, Me, 1)).Sent));
    }

    [Fact]
    public void A_suspected_peer_receives_the_suspicion_first()
    {
        var peer = new SwimDriver(others: [A, B, C]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Suspect, B, 1, 0)] });
        peer.Advance(Second / 2, AckPings); // until the rumor is not spread any further
        var ack = Assert.Single(peer.Receive(new Ping(B, Me, 1)).Sent);
        Assert.Equal((B, PeerState.Suspect), ack.Rumors.Select(r => (r.Id, r.State)).FirstOrDefault());
    }

    // A random choice with a limited number of attempts would sometimes miss the only candidate.
    [Fact]
    public void The_only_possible_helper_is_asked_for_every_indirect_probe()
    {
        var peer = new SwimDriver(others: [A, B]);
        int failed = 0,
            asked = 0;
        peer.Advance(120 * Second, m =>
        {
            if (m is PingRequest)
                asked++;
            if (m is Ping { To: var to } && to == A)
                failed++;
            return m is PingRequest r ? new Ack(r.To, Me, r.Number, true)
                : m.To == B ? AckPings(m)
                : null;
        });
        Assert.True(failed > 50 && asked >= failed - 1, $"{failed} probes without an answer, {asked} times the other one was asked");
        Assert.Equal(PeerState.Alive, peer.StateOf(A));
    }

    [Fact]
    public void An_unsent_probe_is_immediately_retried_through_other_peers()
    {
        var peer = new SwimDriver(others: [A, B, C]);
        while (!peer.Sent.Exists(m => m is Ping))
            peer.Advance(10_000);
        var target = peer.Sent.Find(m => m is Ping)!.To;
        peer.Step((core, now, step) => core.Unsent(now, target, step));
        Assert.Equal(2, peer.Sent.Count(m => m is PingRequest r && r.Target == target));
    }

    [Fact]
    public void Independent_accusers_shorten_a_suspicion()
    {
        long Until(int accusers)
        {
            var peer = new SwimDriver(others: [A, B, C, new PeerId(5), new PeerId(6)]);
            for (ulong by = 2; by < 2 + (ulong)accusers; by++)
                peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(new PeerId(by), PeerState.Suspect, new PeerId(6), 1, 0)] });
            return peer.Core.State.Find(new PeerId(6))!.Deadline - peer.Core.State.Now;
        }
        long[] times = [Until(1), Until(2), Until(3), Until(4)];
        Assert.True(times[0] > times[1] && times[1] > times[2] && times[2] == times[3], string.Join(", ", times));
    }

    [Fact]
    public void One_accuser_counts_once()
    {
        var peer = new SwimDriver(others: [A, B, C, new PeerId(5)]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Suspect, B, 1, 0)] });
        long until = peer.Core.State.Find(B)!.Deadline;
        peer.Receive(new GossipMessage(C, Me) { Rumors = [Report(A, PeerState.Suspect, B, 1, 0)] });
        Assert.Equal(until, peer.Core.State.Find(B)!.Deadline);
    }

    [Fact]
    public void A_suspicion_that_no_peer_could_confirm_is_short()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Suspect, B, 1, 0)] });
        Assert.Equal(new SwimOptions().ShortestSuspicionMicros(3), peer.Core.State.Find(B)!.Deadline - peer.Core.State.Now);
    }

    [Fact]
    public void A_peer_without_responses_lowers_its_health_and_probes_more_slowly()
    {
        var peer = new SwimDriver(others: [A, B, C]);
        peer.Advance(Second);
        Assert.True(peer.Core.State.Health > 0);
        Assert.InRange(peer.Sent.Count(m => m is Ping), 1, 3); // a healthy peer sends four
    }

    [Fact]
    public void A_pause_does_not_count_toward_a_suspicion()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(A, PeerState.Suspect, B, 1, 0)] });
        peer.Pause(100 * Second).Advance(1);
        Assert.Equal(PeerState.Suspect, peer.StateOf(B));
    }

    [Fact]
    public void A_sync_does_not_declare_a_peer_dead()
    {
        var peer = new SwimDriver(others: [A, B, C]);
        peer.Receive(new SyncRows(A, Me, [Report(A, PeerState.Dead, B, 1, 0)], []));
        Assert.Equal(PeerState.Alive, peer.StateOf(B));
        Assert.Equal(B, Assert.Single(peer.Sent).To); // B is notified
        while (!peer.Sent.Exists(m => m is Ping))
            peer.Advance(10_000);
        Assert.Equal(B, peer.Sent.Find(m => m is Ping)!.To); // and probed before the others
    }

    [Fact]
    public void A_leaving_peer_announces_it_and_does_not_refute_it()
    {
        var peer = new SwimDriver(others: [A, B, C]);
        peer.Step((core, now, step) => core.Leave(now, step));
        Assert.False(peer.Core.HasLeft);
        peer.Receive(new GossipMessage(A, Me) { Rumors = [Report(Me, PeerState.Left, Me, 5, 0)] });
        peer.Advance(2 * Second);
        Assert.True(peer.Core.HasLeft);
        Assert.Equal(new Incarnation(5, 0), peer.Core.Incarnation);
        Assert.Contains(peer.Sent, m => m.Rumors.Any(r => r.Id == Me && r.State == PeerState.Left));
    }

    [Fact]
    public void A_new_load_waits_for_its_turn_and_a_new_address_does_not()
    {
        var peer = new SwimDriver(others: [A, B]);
        peer.Step((core, now, step) => core.Change(now, Properties(Me) with { Load = 9 }, step));
        Assert.Equal(0u, peer.Core.Incarnation.Counter);
        peer.Advance(Second, AckPings);
        Assert.Equal(1u, peer.Core.Incarnation.Counter);
        peer.Step((core, now, step) => core.Change(now, Properties(Me) with { Address = "elsewhere", Load = 9 }, step));
        Assert.Equal(2u, peer.Core.Incarnation.Counter);
    }

    [Fact]
    public void Oversized_properties_are_refused()
    {
        var peer = new SwimDriver();
        var wrong = Properties(Me) with { Labels = new string('z', 256) };
        Assert.Throws<ArgumentException>(() => peer.Step((core, now, step) => core.Change(now, wrong, step)));
    }
}
