#if MUTANTS
namespace Quorate.ZooKeeper.Tests;

/// <summary>Checks that a test detects each planted bug of the ZooKeeper frontend (sessions.md §6.1, §7).</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.EventAfterReply] = () => new WatchTests().Rows81_and_82_the_event_precedes_the_reply_to_the_write_that_caused_it(),
        [Mutant.ParkedReadsAfterApply] = () => new QueueTests().Sixty_pipelined_sets_and_gets_return_to_each_get_its_own_value(),
        [Mutant.PersistentTakenWithOneShot] = () => new WatchTests().Row93_a_persistent_watch_outlives_a_one_shot_watch_on_the_same_path(),
        [Mutant.EventUnfiltered] = () => new WatchTests().Row90_a_client_without_read_permission_gets_no_event_and_its_watch_is_used_up(),
        [Mutant.TouchBehindHandshake] = () =>
            new HandshakeTests().Row12_requests_pipelined_after_the_handshake_wait_and_are_answered_in_order(),
        [Mutant.ListChangesInTheMiddle] = () =>
            new LongAnswerTests().Changes_to_the_parent_during_a_list_are_not_seen_and_do_not_lengthen_a_turn(false),
        [Mutant.EventInsideList] = () => new LongAnswerTests().Events_of_the_same_connection_follow_the_list(),
        [Mutant.ReplyPassesLateEvents] = () => new LateEventTests().Late_events_and_replies_arrive_as_if_none_were_late(1),
        [Mutant.WatchPassesLateEvents] = () => new LateEventTests().Late_events_and_replies_arrive_as_if_none_were_late(1),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], e => PlantedBug.IsFailedCheck(e) || e is ArgumentOutOfRangeException);
}
#endif
