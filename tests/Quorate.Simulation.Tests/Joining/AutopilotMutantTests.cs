#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Plants each bug in the rules for replacements and for the target of voters, and requires that its test fails.</summary>
[Trait("Category", "Mutants")]
public class AutopilotMutantTests
{
    private static readonly ReplacementTests s_replacement = new();
    private static readonly VoterTargetTests s_target = new();

    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.PromotionNeedsNewVoter] = static () => s_replacement.A_spare_that_fails_at_its_promotion_does_not_cost_the_quorum("raft"),
        [Mutant.ReplicaPromotionNeedsNewVoter] = static () =>
            s_replacement.A_replica_that_fails_at_its_promotion_does_not_cost_the_quorum("raft"),
        [Mutant.AwayVoterKeepsVote] = s_replacement.A_successor_is_ready_when_it_has_the_vote_of_an_absent_member,
        [Mutant.LostReplicasWait] = s_replacement.A_successor_that_restarts_still_waits_for_its_replicas,
        [Mutant.AwaitedMemberNotLost] = s_replacement.A_successor_that_restarts_still_waits_for_its_replicas,
        [Mutant.StartingLearnerEvicted] =
            s_replacement.A_standby_waits_for_a_successor_that_starts_slowly_and_takes_its_place_if_it_never_does,
        [Mutant.ReadyBeforeVotesMove] = s_replacement.A_successor_is_ready_when_it_has_the_vote_of_an_absent_member,
        [Mutant.ReadyBeforeReplicasMove] = s_replacement.A_successor_that_restarts_still_waits_for_its_replicas,
        [Mutant.ReadyBesideStoppingMember] = s_replacement.A_successor_waits_for_a_member_whose_application_is_still_stopping,
        [Mutant.ReadyAwaitsImpossibleRepair] = s_replacement.A_successor_does_not_wait_for_partitions_that_cannot_move,
        [Mutant.StopIgnoresRepairs] = s_replacement.Stop_signals_that_arrive_after_all_successors_are_ready_lose_no_quorum,
        [Mutant.TargetFromOneSetting] = s_target.The_setting_of_one_member_only_causes_a_warning,
        [Mutant.FirstTargetFromSetting] = static () => s_target.An_upgrade_keeps_the_voters_before_and_after_the_level_is_on(5, false),
        [Mutant.SettingsUndoTargetCommand] = s_target.A_command_outlasts_restarts_with_the_old_settings_and_admits_standbys,
        [Mutant.ReplicasIgnoreTarget] = static () => s_target.A_new_group_follows_the_target_up_to_the_number_of_members(0, 0, 5),
        [Mutant.ReadyBesideLastCopy] = s_replacement.A_successor_is_not_ready_while_a_partition_is_down_to_its_last_copy,
        [Mutant.SlowSuccessorNotAwaited] = static () =>
            new AutopilotStepTests().A_departure_waits_longer_for_a_successor_that_is_catching_up(true, 14_999, true),
        [Mutant.StalledMovesCounted] = static () => new StalledPartitionTests().Only_moves_with_a_quorum_count_toward_the_limit(4, 2, true),
        [Mutant.ManualVotersNotRecorded] = static () => s_target.A_manual_promotion_raises_a_recorded_target(1, 2),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException or BreachException);
}
#endif
