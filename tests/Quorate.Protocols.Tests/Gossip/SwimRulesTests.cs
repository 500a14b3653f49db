using Quorate.Protocols.Gossip;
using static Quorate.Protocols.Tests.Gossip.SwimStage;

namespace Quorate.Protocols.Tests.Gossip;

/// <summary>The rules of src/Quorate.Protocols/Gossip/README.md, one peer at a time.</summary>
public class SwimRulesTests
{
    private const long Second = 1_000_000;

    [Theory]
    [InlineData(5, 0, 5, 1)]
    [InlineData(5, 7, 5, 8)]
    [InlineData(9, 3, 9, 4)] // a life that its restored disk forgot
    public void Whoever_is_accused_speaks_above_the_accusation(uint start, uint word, uint thenStart, uint thenWord)
    {
        var stage = new SwimStage(start: 5, others: [A]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Dead, Me, start, word)] });
        Assert.Equal(new Incarnation(thenStart, thenWord), stage.Core.Incarnation);
    }

    [Fact]
    public void An_accusation_of_an_earlier_life_is_nothing()
    {
        var stage = new SwimStage(start: 5, others: [A]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Dead, Me, 4, 900)] });
        Assert.Equal(new Incarnation(5, 0), stage.Core.Incarnation);
    }

    [Fact]
    public void An_incarnation_that_nobody_can_have_reached_is_refused()
    {
        var stage = new SwimStage(others: [A, B]);
        Rumor[] forged = [Says(A, PeerState.Suspect, B, 1, uint.MaxValue), Says(A, PeerState.Dead, Me, 5, uint.MaxValue)];
        stage.Hears(new GossipMessage(A, Me) { Rumors = forged });
        Assert.Equal(PeerState.Alive, stage.StateOf(B));
        Assert.Equal(new Incarnation(5, 0), stage.Core.Incarnation);
    }

    [Fact]
    public void At_one_incarnation_an_end_stays_until_the_peer_itself_speaks_again()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Dead, B, 1, 0)] });
        stage.Waits(Second, Well);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Alive(B, 1, 0), Says(A, PeerState.Suspect, B, 1, 0)] });
        Assert.Equal(PeerState.Dead, stage.StateOf(B));
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Alive(B, 1, 1)] });
        Assert.Equal(PeerState.Alive, stage.StateOf(B));
        Assert.Equal(PeerState.Alive, Assert.Single(stage.Told).State);
    }

    [Fact]
    public void A_message_for_somebody_else_is_not_answered()
    {
        var stage = new SwimStage(others: [A]);
        Assert.Empty(stage.Hears(new Ping(A, B, 1)).Sent);
        Assert.IsType<Ack>(Assert.Single(stage.Hears(new Ping(A, Me, 1)).Sent));
    }

    [Fact]
    public void The_accused_hears_of_it_first()
    {
        var stage = new SwimStage(others: [A, B, C]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Suspect, B, 1, 0)] });
        stage.Waits(Second / 2, Well); // until nobody else is told any more
        var ack = Assert.Single(stage.Hears(new Ping(B, Me, 1)).Sent);
        Assert.Equal((B, PeerState.Suspect), ack.Rumors.Select(r => (r.Id, r.State)).FirstOrDefault());
    }

    // A draw with a bounded number of tries would miss the only one now and then.
    [Fact]
    public void The_only_one_that_can_help_is_asked_every_time()
    {
        var stage = new SwimStage(others: [A, B]);
        int failed = 0,
            asked = 0;
        stage.Waits(120 * Second, m =>
        {
            if (m is PingRequest)
                asked++;
            if (m is Ping { To: var to } && to == A)
                failed++;
            return m is PingRequest r ? new Ack(r.To, Me, r.Number, true)
                : m.To == B ? Well(m)
                : null;
        });
        Assert.True(failed > 50 && asked >= failed - 1, $"{failed} probes without an answer, {asked} times the other one was asked");
        Assert.Equal(PeerState.Alive, stage.StateOf(A));
    }

    [Fact]
    public void What_cannot_be_sent_is_tried_by_others_at_once()
    {
        var stage = new SwimStage(others: [A, B, C]);
        while (!stage.Sent.Exists(m => m is Ping))
            stage.Waits(10_000);
        var target = stage.Sent.Find(m => m is Ping)!.To;
        stage.Does((core, now, step) => core.Unsent(now, target, step));
        Assert.Equal(2, stage.Sent.Count(m => m is PingRequest r && r.Target == target));
    }

    [Fact]
    public void Independent_accusers_shorten_a_suspicion()
    {
        long Until(int accusers)
        {
            var stage = new SwimStage(others: [A, B, C, new PeerId(5), new PeerId(6)]);
            for (ulong by = 2; by < 2 + (ulong)accusers; by++)
                stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(new PeerId(by), PeerState.Suspect, new PeerId(6), 1, 0)] });
            return stage.Core.State.Find(new PeerId(6))!.Deadline - stage.Core.State.Now;
        }
        long[] times = [Until(1), Until(2), Until(3), Until(4)];
        Assert.True(times[0] > times[1] && times[1] > times[2] && times[2] == times[3], string.Join(", ", times));
    }

    [Fact]
    public void One_accuser_counts_once()
    {
        var stage = new SwimStage(others: [A, B, C, new PeerId(5)]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Suspect, B, 1, 0)] });
        long until = stage.Core.State.Find(B)!.Deadline;
        stage.Hears(new GossipMessage(C, Me) { Rumors = [Says(A, PeerState.Suspect, B, 1, 0)] });
        Assert.Equal(until, stage.Core.State.Find(B)!.Deadline);
    }

    [Fact]
    public void Where_nobody_could_confirm_it_a_suspicion_is_short()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Suspect, B, 1, 0)] });
        Assert.Equal(new SwimOptions().ShortestSuspicionMicros(3), stage.Core.State.Find(B)!.Deadline - stage.Core.State.Now);
    }

    [Fact]
    public void Whoever_hears_nobody_doubts_itself_and_probes_more_slowly()
    {
        var stage = new SwimStage(others: [A, B, C]);
        stage.Waits(Second);
        Assert.True(stage.Core.State.Health > 0);
        Assert.InRange(stage.Sent.Count(m => m is Ping), 1, 3); // four, when it feels well
    }

    [Fact]
    public void Whoever_slept_judges_nobody_by_that()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(A, PeerState.Suspect, B, 1, 0)] });
        stage.Sleeps(100 * Second).Waits(1);
        Assert.Equal(PeerState.Suspect, stage.StateOf(B));
    }

    [Fact]
    public void Nobody_dies_of_what_another_table_says()
    {
        var stage = new SwimStage(others: [A, B, C]);
        stage.Hears(new SyncRows(A, Me, [Says(A, PeerState.Dead, B, 1, 0)], []));
        Assert.Equal(PeerState.Alive, stage.StateOf(B));
        Assert.Equal(B, Assert.Single(stage.Sent).To); // it is told
        while (!stage.Sent.Exists(m => m is Ping))
            stage.Waits(10_000);
        Assert.Equal(B, stage.Sent.Find(m => m is Ping)!.To); // and probed before the others
    }

    [Fact]
    public void Whoever_leaves_says_so_and_nothing_else_any_more()
    {
        var stage = new SwimStage(others: [A, B, C]);
        stage.Does((core, now, step) => core.Leave(now, step));
        Assert.False(stage.Core.HasLeft);
        stage.Hears(new GossipMessage(A, Me) { Rumors = [Says(Me, PeerState.Left, Me, 5, 0)] });
        stage.Waits(2 * Second);
        Assert.True(stage.Core.HasLeft);
        Assert.Equal(new Incarnation(5, 0), stage.Core.Incarnation);
        Assert.Contains(stage.Sent, m => m.Rumors.Any(r => r.Id == Me && r.State == PeerState.Left));
    }

    [Fact]
    public void A_new_load_waits_for_its_turn_and_a_new_address_does_not()
    {
        var stage = new SwimStage(others: [A, B]);
        stage.Does((core, now, step) => core.Change(now, Properties(Me) with { Load = 9 }, step));
        Assert.Equal(0u, stage.Core.Incarnation.Counter);
        stage.Waits(Second, Well);
        Assert.Equal(1u, stage.Core.Incarnation.Counter);
        stage.Does((core, now, step) => core.Change(now, Properties(Me) with { Address = "elsewhere", Load = 9 }, step));
        Assert.Equal(2u, stage.Core.Incarnation.Counter);
    }

    [Fact]
    public void Texts_that_do_not_fit_are_refused()
    {
        var stage = new SwimStage();
        var wrong = Properties(Me) with { Labels = new string('z', 256) };
        Assert.Throws<ArgumentException>(() => stage.Does((core, now, step) => core.Change(now, wrong, step)));
    }
}
