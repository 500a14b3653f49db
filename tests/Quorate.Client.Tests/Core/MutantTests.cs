#if MUTANTS
using Quorate.Client.Tests.Queues;
using Xunit.Sdk;

namespace Quorate.Client.Tests.Core;

/// <summary>
/// Rules of the client's core, each left out (src/Quorate.Kernel/Mutants.cs): its story passes with the true code and fails with the bug.
/// </summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.LostCountsFromAnyAnswer] = () => new LostTests().Other_answers_do_not_count(),
        [Mutant.SharedPlaceUnnamed] = () => new SharingTests().A_reader_that_was_a_writer_leaves_by_the_number_of_its_join(),
        [Mutant.LeavesOnlyWhatWasAnswered] = () => new LineTests().Who_gives_up_before_the_answer_leaves_by_the_number_of_the_join(),
        [Mutant.QueueItemHeldFromHearing] = () => new LimitTests().Who_hears_late_lets_the_time_begin_anew_and_counts_from_the_asking(),
        [Mutant.BarrierEnteredAgain] = () => new BarrierTests(null!).Who_loses_its_session_does_not_arrive_again(), // needs no member
        [Mutant.MessageHeardTwice] = () => new OnceTests().Who_goes_to_a_member_that_is_behind_hears_nothing_twice(),
        [Mutant.MessageSaidTwice] = () => new OnceTests().What_may_be_said_once_ends_with_its_connection_and_all_else_is_asked_again(),
        [Mutant.CountdownKnownByNumber] = () => new Data.CountdownSightTests().A_zero_between_two_equal_counts_ends_the_wait(),
        [Mutant.FollowShowsOlderPage] = () => new FollowCoreTests().No_page_is_older_than_what_was_seen(),
    };

    public static TheoryData<Mutant> Planted => [.. s_stories.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_the_story_that_the_true_code_passes(Mutant mutant)
    {
        s_stories[mutant]();
        Mutants.Planted = mutant;
        try
        {
            Assert.ThrowsAny<XunitException>(s_stories[mutant]);
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
