#if MUTANTS
using Quorate.Client.Tests.Queues;

namespace Quorate.Client.Tests.Core;

/// <summary>
/// Plants bugs in the client's core (src/Core/Quorate.Kernel/Mutants.cs). Each test must pass without its bug and fail with it.
/// </summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.LostCountsFromAnyAnswer] = () => new LostTests().Other_responses_do_not_extend_the_timeout(),
        [Mutant.SharedPlaceUnnamed] = () => new DowngradeTests().A_reader_that_was_a_writer_leaves_by_the_number_of_its_join(),
        [Mutant.LeavesOnlyWhatWasAnswered] = () =>
            new WaitQueueTests().A_waiter_that_cancels_before_the_response_leaves_by_the_number_of_its_join(),
        [Mutant.QueueItemHeldFromHearing] = () =>
            new HoldLimitTests().A_grant_that_arrives_late_restarts_its_limit_and_measures_it_from_the_request(),
        [Mutant.BarrierEnteredAgain] = () => new BarrierTests(null!).A_participant_that_loses_its_session_does_not_arrive_again(), // needs no member
        [Mutant.MessageHeardTwice] = () => new AtMostOnceTests().A_client_that_moves_to_a_lagging_member_receives_no_message_twice(),
        [Mutant.MessageSaidTwice] = () =>
            new AtMostOnceTests().An_unrepeatable_query_fails_with_its_connection_and_other_queries_are_sent_again(),
        [Mutant.CountdownKnownByNumber] = () => new Data.CountdownTrackerTests().A_zero_between_two_equal_counts_ends_the_wait(),
        [Mutant.FollowShowsOlderPage] = () => new FollowCoreTests().No_page_is_older_than_what_was_seen(),
        [Mutant.ClientIgnoresClusterName] = () =>
            new IdentityTests().A_client_with_a_name_refuses_only_a_member_that_states_another("billing", false),
        [Mutant.ClientFollowsLowerTokens] = () =>
            new IdentityTests().A_named_successor_is_judged_by_its_tokens_wherever_it_answers(5, false, false),
        [Mutant.ClientFollowsOlderState] = () =>
            new IdentityTests().An_older_copy_of_a_named_cluster_is_refused_until_its_versions_have_caught_up(),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_a_test_that_passes_without_it(Mutant mutant) => PlantedBug.AssertCaught(mutant, s_tests[mutant]);
}
#endif
