#if MUTANTS
namespace Quorate.Protocols.Tests.Broadcast;

/// <summary>Checks that the tests of the broadcast trees fail when one of their rules is left out.</summary>
[Trait("Category", "Mutants")]
public class TreeMutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.TreeSendsToAll] = () => new TreeRulesTests().A_source_with_many_peers_sends_to_some_and_refers_the_others_to_them(),
        [Mutant.TreeOldLifeHeard] = () => new TreeRulesTests().A_message_of_an_earlier_incarnation_is_not_delivered(),
        [Mutant.TreeReachIgnored] = () => new TreeRulesTests().A_member_that_the_source_does_not_reach_is_served_by_another(),
        [Mutant.TreeDownUntold] = () => new TreeRulesTests().A_source_announces_a_lost_link(),
        [Mutant.TreeAsksOneOnly] = () => new TreeRulesTests().A_missing_message_is_requested_from_each_member_in_turn(),
        [Mutant.TreeDownStaysAsked] = () => new TreeRulesTests().A_disconnected_member_is_not_asked(),
        [Mutant.TreeGoneUnsaid] = () => new TreeRulesTests().A_member_reports_that_it_lacks_requested_messages(),
        [Mutant.TreeDoublesKept] = () => new TreeRulesTests().Duplicate_senders_are_pruned_in_favor_of_the_source(),
        [Mutant.TreeSourceForgone] = () => new TreeRulesTests().Duplicate_senders_are_pruned_in_favor_of_the_source(),
        [Mutant.TreeUnsentForgotten] = () => new TreeRulesTests().A_message_that_a_full_link_refused_is_announced_later(),
        [Mutant.TreeUpUntold] = () => new TreeRulesTests().A_new_link_starts_with_an_announcement(),
        [Mutant.TreeEarlyPassesGap] = () => new TreeRulesTests().Messages_wait_for_an_earlier_one_and_are_delivered_in_order(),
        [Mutant.TreeMissedUnsaid] = () => new TreeRulesTests().Messages_that_the_source_discarded_are_reported_as_missed(),
        [Mutant.TreeLateDelivered] = () => new TreeRulesTests().Messages_that_the_source_discarded_are_reported_as_missed(),
        [Mutant.TreeKeptTooShort] = () => new TreeRulesTests().An_older_message_can_still_be_requested(),
        [Mutant.TreeOldForNew] = () => new TreeRulesTests().A_new_process_receives_nothing_from_before_its_start(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);
}
#endif
