using Quorate.Protocols.Broadcast;
using static Quorate.Protocols.Tests.Broadcast.TreeStage;

namespace Quorate.Protocols.Tests.Broadcast;

/// <summary>The rules of src/Quorate.Protocols/Broadcast/README.md, one member at a time.</summary>
public class TreeRulesTests
{
    private const long Milli = 1_000,
        Second = 1_000_000;

    /// <summary>It was here long before anything that others keep.</summary>
    private static TreeStage Settled(params ReplicaId[] linked) => new TreeStage(null, linked).Waits(60 * Second);

    [Fact]
    public void A_source_sends_to_all_that_are_linked_and_nobody_else_says_a_word()
    {
        Assert.Equal("n2 n3 n4", new TreeStage(null, A, B, C).Publishes().To<TreeGossip>());
        var stage = new TreeStage(null, A, B, C).Hears(A, Says(1));
        Assert.Equal("1", stage.Numbers);
        Assert.Empty(stage.Waits(Second).Sent);
    }

    [Fact]
    public void Whom_the_source_does_not_reach_is_told_and_has_it_from_here()
    {
        var stage = new TreeStage(null, A, B, C).Hears(A, Says(1, Reaching(Me, B)), Says(2, Reaching(Me, B)));
        stage.Waits(30 * Milli);
        var told = Assert.IsType<TreeHave>(Assert.Single(stage.Sent).Message); // both in one
        Assert.Equal((C, 1L, 2L), (stage.Sent[0].To, told.Ranges[0].First, told.Ranges[0].Last));
        Assert.Equal("n4 n4", stage.Hears(C, new TreeGraft(A, 3, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
        Assert.Equal("n4", stage.Hears(A, Says(3, Reaching(Me, B))).To<TreeGossip>());
        Assert.Empty(stage.Hears(C, new TreePrune(A, 3)).Hears(A, Says(4, Reaching(Me, B))).To<TreeGossip>());
    }

    [Fact]
    public void A_source_that_loses_a_link_says_so()
    {
        var stage = new TreeStage(null, A, B, C).Publishes();
        stage.Does(static (core, now, step) => core.Down(now, C, step)).Waits(30 * Milli);
        Assert.Equal("n2 n3", stage.To<TreeHave>());
        Assert.All(stage.Sent, static s => Assert.False(((TreeHave)s.Message).Ranges[0].Reach.Members.Has(C)));
    }

    [Fact]
    public void Whoever_hears_that_a_source_lost_a_link_tells_that_member_what_is_here()
    {
        var stage = new TreeStage(null, A, B, C).Hears(A, Says(1));
        stage.Hears(A, Has(1, 1, reach: new TreeReach(9, MemberSet.Of(Me) | B))).Waits(30 * Milli);
        Assert.Equal("n4", stage.To<TreeHave>());
    }

    [Fact]
    public void What_a_dead_source_said_last_reaches_all_or_those_that_it_reached_tell_the_others()
    {
        var stage = new TreeStage(null, A, B, C).Hears(A, Says(1));
        Assert.Equal("n3 n4", stage.Does(static (core, now, step) => core.Down(now, A, step)).Waits(30 * Milli).To<TreeHave>());
    }

    [Fact]
    public void What_a_full_link_refused_is_told_when_there_may_be_room()
    {
        var stage = new TreeStage(null, A, B).Publishes();
        var refused = stage.Sent[0];
        Assert.Empty(stage.Does((core, now, step) => core.Unsent(now, refused.To, refused.Message, step)).Sent);
        Assert.Equal("n3", stage.Publishes().To<TreeGossip>()); // A would have a gap
        Assert.Equal("n2", stage.Waits(60 * Milli).To<TreeHave>());
        Assert.Equal("n2 n2", stage.Hears(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
        Assert.Equal("n2 n3", stage.Publishes().To<TreeGossip>());
    }

    [Fact]
    public void A_new_link_begins_with_what_is_here()
    {
        var stage = new TreeStage(null, A).Publishes(3);
        stage.Does(static (core, now, step) => core.Up(now, B, step));
        var range = Assert.IsType<TreeHave>(Assert.Single(stage.Sent).Message).Ranges[0];
        Assert.Equal((Me, 1L, 3L), (range.Source, range.First, range.Last));
    }

    [Fact]
    public void What_others_have_is_asked_for_one_after_the_other()
    {
        var stage = Settled(B, C, D).Hears(C, Has(1, 1));
        Assert.Equal("n4", stage.To<TreeGraft>());
        stage.Waits(350 * Milli);
        Assert.Equal("n3 n5", stage.To<TreeGraft>()); // and then all again
        Assert.Equal("n4", stage.Waits(200 * Milli).To<TreeGraft>());
    }

    [Fact]
    public void Whoever_is_gone_is_not_asked()
    {
        var stage = Settled(B, C).Hears(C, Has(1, 1)).Does(static (core, now, step) => core.Down(now, C, step));
        Assert.Equal("n3", stage.Waits(150 * Milli).To<TreeGraft>());
    }

    [Fact]
    public void Messages_wait_for_an_earlier_one_and_then_come_in_their_order()
    {
        var stage = new TreeStage(null, A, B).Hears(A, Says(1), Says(3), Says(4));
        Assert.Equal("1", stage.Numbers);
        var graft = Assert.IsType<TreeGraft>(Assert.Single(stage.Sent).Message);
        Assert.Equal((1L, 3L), (graft.After, graft.Before));
        Assert.Equal("2 3 4", stage.Hears(A, Says(2)).Numbers);
    }

    [Fact]
    public void What_the_source_does_not_have_any_more_is_missed_and_that_is_said()
    {
        var stage = new TreeStage(null, A, B).Hears(A, Says(1), Says(5));
        Assert.Equal("(-3) 5", stage.Hears(A, Has(5, 5, answers: true)).Numbers);
        Assert.Equal("", stage.Hears(B, Says(4)).Numbers); // too late
        Assert.Equal(1, stage.Core.Late);
    }

    [Fact]
    public void What_nobody_brings_is_given_up_and_what_waits_comes()
    {
        var stage = new TreeStage(null, A, B).Hears(A, Says(1), Says(3));
        Assert.Equal("", stage.Waits(Second).Numbers);
        Assert.Equal("(-1) 3", stage.Waits(10 * Second).Numbers);
    }

    [Fact]
    public void Whoever_slept_gives_nothing_up_by_that()
    {
        var stage = new TreeStage(null, A, B).Hears(A, Says(1), Says(3));
        Assert.Equal("", stage.Sleeps(3_600 * Second).Numbers);
        Assert.Equal("2 3", stage.Hears(A, Says(2)).Numbers);
    }

    [Fact]
    public void Of_two_that_bring_the_same_the_source_stays()
    {
        var stage = Settled(A, B, C).Hears(B, Says(1, Reaching(B)));
        Assert.Equal("n3", stage.Hears(A, Says(1)).To<TreePrune>());
        Assert.Equal("n4", stage.Hears(C, Says(1)).To<TreePrune>());
    }

    [Fact]
    public void Of_two_others_that_bring_the_same_one_stays()
    {
        var stage = Settled(B, C).Hears(B, Says(1));
        Assert.Equal("n4", stage.Hears(C, Says(1)).To<TreePrune>());
        stage.Hears(C, Says(2)); // it was on its way
        Assert.Equal("n4", stage.Hears(B, Says(2)).To<TreePrune>());
    }

    [Fact]
    public void Whoever_lacks_what_it_is_asked_for_says_so()
    {
        var stage = new TreeStage(new TreeOptions { KeepBytes = 500 }, A).Publishes(5);
        stage.Hears(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge));
        var answer = Assert.IsType<TreeHave>(stage.Sent[0].Message); // before what it has
        Assert.Equal((true, 4L, 5L), (answer.Answers, answer.Ranges[0].First, answer.Ranges[0].Last));
        Assert.Equal("n2 n2", stage.To<TreeGossip>());
    }

    [Fact]
    public void What_was_published_a_while_ago_can_still_be_had()
    {
        var stage = new TreeStage(null, A).Publishes().Sleeps(20 * Second);
        Assert.Equal("n2", stage.Hears(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
    }

    [Fact]
    public void A_long_answer_comes_in_parts()
    {
        var stage = new TreeStage(new TreeOptions { AnswerBytes = 300 }, A).Publishes(5);
        stage.Hears(A, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge));
        Assert.Equal("n2 n2", stage.To<TreeGossip>());
        Assert.True(Assert.IsType<TreeHave>(stage.Sent[^1].Message).Answers);

        stage = Settled(A).Hears(A, Has(1, 5));
        Assert.Empty(stage.Hears(A, Says(1), Says(2)).Sent);
        Assert.Equal("n2", stage.Hears(A, Has(1, 5, answers: true)).To<TreeGraft>());
    }

    [Fact]
    public void A_source_of_many_sends_to_some_and_names_one_of_them_to_each_of_the_others()
    {
        var stage = new TreeStage(new TreeOptions { MaxDirect = 2 }, A, B, C, D).Publishes();
        Assert.Equal("n2 n3", stage.To<TreeGossip>());
        stage.Waits(30 * Milli);
        Assert.Equal([(C, A), (D, B)], stage.Sent.Select(static s => (s.To, ((TreeHave)s.Message).Ranges[0].Ask)));
        Assert.Equal("n4", stage.Hears(C, new TreeGraft(Me, 7, 0, 0, TreeGraft.AnyAge)).To<TreeGossip>());
        Assert.Equal("n2 n3", stage.Publishes().To<TreeGossip>()); // it helps once, and no more
        Assert.Equal("n4", Settled(A, B, C).Hears(A, Has(1, 1, ask: C)).To<TreeGraft>());
    }

    [Fact]
    public void Nobody_is_given_a_message_of_a_life_that_is_over()
    {
        var stage = new TreeStage(null, A, B).Hears(A, Says(1), Says(2)).Hears(A, Says(1, life: 4));
        Assert.Equal("1", stage.Numbers);
        Assert.Equal("", stage.Hears(B, Says(3)).Numbers);
        var told = Assert.IsType<TreeHave>(Assert.Single(stage.Waits(30 * Milli).Sent).Message);
        Assert.Equal(4ul, told.Ranges[0].Incarnation);
    }

    [Fact]
    public void A_source_whose_clock_was_set_back_rises_above_what_others_remember()
    {
        var stage = new TreeStage(null, A).Publishes();
        stage.Hears(A, new TreeHave([new TreeRange(Me, 50, 1, 9)]));
        Assert.Equal(51ul, stage.Core.Incarnation);
        var message = Assert.IsType<TreeGossip>(Assert.Single(stage.Publishes().Sent).Message);
        Assert.Equal((51ul, 1L), (message.Incarnation, message.Number));
    }

    [Fact]
    public void A_new_process_is_given_nothing_from_before_its_start()
    {
        var old = new TreeStage(null, A).Publishes(2).Waits(5 * Second).Publishes();
        old.Hears(A, new TreeGraft(Me, 7, 0, 0, 2 * Second));
        Assert.Equal("n2", old.To<TreeGossip>()); // the third one

        var stage = new TreeStage(null, A).Waits(2 * Second).Hears(A, Has(1, 3));
        Assert.Equal(2 * Second, Assert.IsType<TreeGraft>(Assert.Single(stage.Sent).Message).AgeMicros);
        Assert.Equal("3", stage.Hears(A, Has(3, 3, answers: true), Says(3)).Numbers);
    }

    [Fact]
    public void What_came_too_early_has_a_bound()
    {
        var stage = new TreeStage(new TreeOptions { EarlyBytes = 700 }, A, B).Hears(A, Says(1), Says(3), Says(4), Says(6));
        Assert.Equal("1", stage.Numbers);
        Assert.Equal("(-1) 3 4", stage.Hears(A, Says(7)).Numbers);
    }

    [Fact]
    public void An_idle_member_has_no_deadline()
    {
        var stage = new TreeStage(null, A, B);
        Assert.Equal(Instant.Never, stage.Core.NextWake);
        stage.Publishes().Hears(A, Says(1)).Waits(60 * Second);
        Assert.Equal((Instant.Never, 0L), (stage.Core.NextWake, stage.Core.State.KeptBytes));
    }

    [Fact]
    public void Messages_that_are_kept_for_less_than_they_are_asked_for_are_refused()
    {
        var refused = Assert.Throws<ArgumentException>(() => new TreeStage(new TreeOptions { KeepMicros = Second }));
        Assert.Contains("keep them longer", refused.Message, StringComparison.Ordinal);
    }
}
