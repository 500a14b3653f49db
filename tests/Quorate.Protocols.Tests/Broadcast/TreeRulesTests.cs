using Quorate.Protocols.Broadcast;
using static Quorate.Scripting.TreeDriver;

namespace Quorate.Protocols.Tests.Broadcast;

/// <summary>Tests the rules of src/Core/Quorate.Protocols/Broadcast/README.md on a single member.</summary>
public class TreeRulesTests
{
    private const long Milli = 1_000,
        Second = 1_000_000;

    /// <summary>Creates a member that started before any message that the other members still keep.</summary>
    private static TreeDriver Settled(params ReplicaId[] linked) => new TreeDriver(null, linked).Advance(60 * Second);

    [Fact]
    public void Only_the_source_sends_when_it_reaches_all_members()
    {
        Assert.Equal("n2 n3 n4", new TreeDriver(null, A, B, C).Publish().To<TreeGossip>());
        var member = new TreeDriver(null, A, B, C).Receive(A, MessageOf(1));
        Assert.Equal("1", member.Numbers);
        Assert.Empty(member.Advance(Second).Sent);
    }

    [Fact]
    public void A_member_that_the_source_does_not_reach_is_served_by_another()
    {
        var member = new TreeDriver(null, A, B, C).Receive(A, MessageOf(1, Reaching(Me, B)), MessageOf(2, Reaching(Me, B)));
        member.Advance(30 * Milli);
        var have = Assert.IsType<TreeHave>(Assert.Single(member.Sent).Message); // one announcement covers both messages
        Assert.Equal((C, 1L, 2L), (member.Sent[0].To, have.Ranges[0].First, have.Ranges[0].Last));
        Assert.Equal("n4 n4", member.Receive(C, new TreeGraft(A, 3, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
        Assert.Equal("n4", member.Receive(A, MessageOf(3, Reaching(Me, B))).To<TreeGossip>());
        Assert.Empty(member.Receive(C, new TreePrune(A, 3)).Receive(A, MessageOf(4, Reaching(Me, B))).To<TreeGossip>());
    }

    [Fact]
    public void A_source_announces_a_lost_link()
    {
        var member = new TreeDriver(null, A, B, C).Publish();
        member.Step(static (core, now, step) => core.Down(now, C, step)).Advance(30 * Milli);
        Assert.Equal("n2 n3", member.To<TreeHave>());
        Assert.All(member.Sent, static s => Assert.False(((TreeHave)s.Message).Ranges[0].Reach.Members.Has(C)));
    }

    [Fact]
    public void A_member_announces_its_messages_to_one_that_the_source_lost()
    {
        var member = new TreeDriver(null, A, B, C).Receive(A, MessageOf(1));
        member.Receive(A, Has(1, 1, reach: new TreeReach(9, MemberSet.Of(Me) | B))).Advance(30 * Milli);
        Assert.Equal("n4", member.To<TreeHave>());
    }

    [Fact]
    public void The_last_messages_of_a_failed_source_are_announced_to_the_others()
    {
        var member = new TreeDriver(null, A, B, C).Receive(A, MessageOf(1));
        Assert.Equal("n3 n4", member.Step(static (core, now, step) => core.Down(now, A, step)).Advance(30 * Milli).To<TreeHave>());
    }

    [Fact]
    public void A_message_that_a_full_link_refused_is_announced_later()
    {
        var member = new TreeDriver(null, A, B).Publish();
        var refused = member.Sent[0];
        Assert.Empty(member.Step((core, now, step) => core.Unsent(now, refused.To, refused.Message, step)).Sent);
        Assert.Equal("n3", member.Publish().To<TreeGossip>()); // A would have a gap
        Assert.Equal("n2", member.Advance(60 * Milli).To<TreeHave>());
        Assert.Equal("n2 n2", member.Receive(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
        Assert.Equal("n2 n3", member.Publish().To<TreeGossip>());
    }

    [Fact]
    public void A_new_link_starts_with_an_announcement()
    {
        var member = new TreeDriver(null, A).Publish(3);
        member.Step(static (core, now, step) => core.Up(now, B, step));
        var range = Assert.IsType<TreeHave>(Assert.Single(member.Sent).Message).Ranges[0];
        Assert.Equal((Me, 1L, 3L), (range.Source, range.First, range.Last));
    }

    [Fact]
    public void A_missing_message_is_requested_from_each_member_in_turn()
    {
        var member = Settled(B, C, D).Receive(C, Has(1, 1));
        Assert.Equal("n4", member.To<TreeGraft>());
        member.Advance(350 * Milli);
        Assert.Equal("n3 n5", member.To<TreeGraft>()); // then it starts over
        Assert.Equal("n4", member.Advance(200 * Milli).To<TreeGraft>());
    }

    [Fact]
    public void A_disconnected_member_is_not_asked()
    {
        var member = Settled(B, C).Receive(C, Has(1, 1)).Step(static (core, now, step) => core.Down(now, C, step));
        Assert.Equal("n3", member.Advance(150 * Milli).To<TreeGraft>());
    }

    [Fact]
    public void Messages_wait_for_an_earlier_one_and_are_delivered_in_order()
    {
        var member = new TreeDriver(null, A, B).Receive(A, MessageOf(1), MessageOf(3), MessageOf(4));
        Assert.Equal("1", member.Numbers);
        var graft = Assert.IsType<TreeGraft>(Assert.Single(member.Sent).Message);
        Assert.Equal((1L, 3L), (graft.After, graft.Before));
        Assert.Equal("2 3 4", member.Receive(A, MessageOf(2)).Numbers);
    }

    [Fact]
    public void Messages_that_the_source_discarded_are_reported_as_missed()
    {
        var member = new TreeDriver(null, A, B).Receive(A, MessageOf(1), MessageOf(5));
        Assert.Equal("(-3) 5", member.Receive(A, Has(5, 5, answers: true)).Numbers);
        Assert.Equal("", member.Receive(B, MessageOf(4)).Numbers); // too late
        Assert.Equal(1, member.Core.Late);
    }

    [Fact]
    public void A_gap_is_skipped_after_a_timeout()
    {
        var member = new TreeDriver(null, A, B).Receive(A, MessageOf(1), MessageOf(3));
        Assert.Equal("", member.Advance(Second).Numbers);
        Assert.Equal("(-1) 3", member.Advance(10 * Second).Numbers);
    }

    [Fact]
    public void A_pause_does_not_count_toward_the_timeout_of_a_gap()
    {
        var member = new TreeDriver(null, A, B).Receive(A, MessageOf(1), MessageOf(3));
        Assert.Equal("", member.Pause(3_600 * Second).Numbers);
        Assert.Equal("2 3", member.Receive(A, MessageOf(2)).Numbers);
    }

    [Fact]
    public void Duplicate_senders_are_pruned_in_favor_of_the_source()
    {
        var member = Settled(A, B, C).Receive(B, MessageOf(1, Reaching(B)));
        Assert.Equal("n3", member.Receive(A, MessageOf(1)).To<TreePrune>());
        Assert.Equal("n4", member.Receive(C, MessageOf(1)).To<TreePrune>());
    }

    [Fact]
    public void One_of_two_duplicate_senders_is_kept()
    {
        var member = Settled(B, C).Receive(B, MessageOf(1));
        Assert.Equal("n4", member.Receive(C, MessageOf(1)).To<TreePrune>());
        member.Receive(C, MessageOf(2)); // sent before the prune arrived
        Assert.Equal("n4", member.Receive(B, MessageOf(2)).To<TreePrune>());
    }

    [Fact]
    public void A_member_reports_that_it_lacks_requested_messages()
    {
        var member = new TreeDriver(new TreeOptions { KeepBytes = 500 }, A).Publish(5);
        member.Receive(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge));
        var answer = Assert.IsType<TreeHave>(member.Sent[0].Message); // precedes the messages
        Assert.Equal((true, 4L, 5L), (answer.Answers, answer.Ranges[0].First, answer.Ranges[0].Last));
        Assert.Equal("n2 n2", member.To<TreeGossip>());
    }

    [Fact]
    public void An_older_message_can_still_be_requested()
    {
        var member = new TreeDriver(null, A).Publish().Pause(20 * Second);
        Assert.Equal("n2", member.Receive(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
    }

    [Fact]
    public void A_long_answer_comes_in_parts()
    {
        var member = new TreeDriver(new TreeOptions { AnswerBytes = 300 }, A).Publish(5);
        member.Receive(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge));
        Assert.Equal("n2 n2", member.To<TreeGossip>());
        Assert.True(Assert.IsType<TreeHave>(member.Sent[^1].Message).Answers);

        member = Settled(A).Receive(A, Has(1, 5));
        Assert.Empty(member.Receive(A, MessageOf(1), MessageOf(2)).Sent);
        Assert.Equal("n2", member.Receive(A, Has(1, 5, answers: true)).To<TreeGraft>());
    }

    [Fact]
    public void A_source_with_many_peers_sends_to_some_and_refers_the_others_to_them()
    {
        var member = new TreeDriver(new TreeOptions { MaxDirect = 2 }, A, B, C, D).Publish();
        Assert.Equal("n2 n3", member.To<TreeGossip>());
        member.Advance(30 * Milli);
        Assert.Equal([(C, A), (D, B)], member.Sent.Select(static s => (s.To, ((TreeHave)s.Message).Ranges[0].Ask)));
        Assert.Equal("n4", member.Receive(C, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
        Assert.Equal("n2 n3", member.Publish().To<TreeGossip>()); // the source responds to the request but does not add the link
        Assert.Equal("n4", Settled(A, B, C).Receive(A, Has(1, 1, ask: C)).To<TreeGraft>());
    }

    [Fact]
    public void A_message_of_an_earlier_incarnation_is_not_delivered()
    {
        var member = new TreeDriver(null, A, B).Receive(A, MessageOf(1), MessageOf(2)).Receive(A, MessageOf(1, incarnation: 4));
        Assert.Equal("1", member.Numbers);
        Assert.Equal("", member.Receive(B, MessageOf(3)).Numbers);
        var have = Assert.IsType<TreeHave>(Assert.Single(member.Advance(30 * Milli).Sent).Message);
        Assert.Equal(4ul, have.Ranges[0].Incarnation);
    }

    [Fact]
    public void A_source_whose_clock_was_set_back_raises_its_incarnation()
    {
        var member = new TreeDriver(null, A).Publish();
        member.Receive(A, new TreeHave([new TreeRange(Me, 50, 1, 9)]));
        Assert.Equal(51ul, member.Core.Incarnation);
        var message = Assert.IsType<TreeGossip>(Assert.Single(member.Publish().Sent).Message);
        Assert.Equal((51ul, 1L), (message.Incarnation, message.Number));
    }

    [Fact]
    public void A_new_process_receives_nothing_from_before_its_start()
    {
        var old = new TreeDriver(null, A).Publish(2).Advance(5 * Second).Publish();
        old.Receive(A, new TreeGraft(Me, 7, 0, 0, 2 * Second));
        Assert.Equal("n2", old.To<TreeGossip>()); // the third one

        var member = new TreeDriver(null, A).Advance(2 * Second).Receive(A, Has(1, 3));
        Assert.Equal(2 * Second, Assert.IsType<TreeGraft>(Assert.Single(member.Sent).Message).AgeMicros);
        Assert.Equal("3", member.Receive(A, Has(3, 3, answers: true), MessageOf(3)).Numbers);
    }

    [Fact]
    public void The_buffer_for_early_messages_is_bounded()
    {
        var member = new TreeDriver(new TreeOptions { EarlyBytes = 700 }, A, B).Receive(
            A,
            MessageOf(1),
            MessageOf(3),
            MessageOf(4),
            MessageOf(6)
        );
        Assert.Equal("1", member.Numbers);
        Assert.Equal("(-1) 3 4", member.Receive(A, MessageOf(7)).Numbers);
    }

    [Fact]
    public void An_idle_member_has_no_deadline()
    {
        var member = new TreeDriver(null, A, B);
        Assert.Equal(Instant.Never, member.Core.NextWake);
        member.Publish().Receive(A, MessageOf(1)).Advance(60 * Second);
        Assert.Equal((Instant.Never, 0L), (member.Core.NextWake, member.Core.State.KeptBytes));
    }

    [Fact]
    public void A_retention_shorter_than_the_request_period_is_refused()
    {
        var refused = Assert.Throws<ArgumentException>(() => new TreeDriver(new TreeOptions { KeepMicros = Second }));
        Assert.Contains("keep them longer", refused.Message, StringComparison.Ordinal);
    }
}
