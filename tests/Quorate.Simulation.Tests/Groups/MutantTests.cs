#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>The rules of partitions.md §5, each left out: its story passes with the true code and fails then.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.AbandonedInSmallBatches] = () => new AbandonedTransactionTests().The_rows_of_a_dead_client_are_free_in_time("raft", 1_000),
        [Mutant.BrokenGoesOn] = () => new BadPartitionTests().A_broken_rule_ends_its_partition_at_one_member_only(),
        [Mutant.HandedToWhoIsClosed] = () => new BadPartitionTests().Nobody_hands_a_partition_to_a_member_where_it_is_closed(),
        [Mutant.StuckLogStays] = () => new BadPartitionTests().A_partition_that_stands_still_does_not_fill_the_disk_for_all(true),
        [Mutant.FullMemberLeadsPartitions] = () => new BadPartitionTests().A_member_whose_disk_is_full_leads_no_partition(),
        [Mutant.LostNumbersGivenAgain] = () =>
            new LostCatalogueTests().Partitions_that_the_catalogue_has_lost_live_on_and_nobody_gets_their_numbers(),
        [Mutant.PartitionsBeatSlowly] = () => new HoldTests().Who_follows_serves_a_partition_in_which_nothing_happens(),
        [Mutant.PartitionsReadUnproven] = () => new HoldTests().A_member_that_slept_answers_in_no_partition_before_it_has_read(),
        [Mutant.NameFreeAtOnce] = () => new HoldTests().A_name_is_free_when_no_client_can_believe_in_what_it_held_there(),
        [Mutant.MissingGroupEnds] = () =>
            new LostCatalogueTests().Partitions_that_the_catalogue_has_lost_live_on_and_nobody_gets_their_numbers(),
        [Mutant.SeatSaidUnwritten] = () => new LifeTests().A_group_begins_when_the_disk_of_each_member_has_its_record(),
        [Mutant.FormatRaisedByHolders] = () => new LifeTests().Members_without_replicas_write_down_that_there_are_groups(),
        [Mutant.PartitionsBeginUnasked] = () => new LifeTests().Who_starts_with_an_older_copy_takes_part_in_no_partition(),
        [Mutant.LearnerTrustsOlderCopy] = () => new LargeClusterTests().A_learner_stops_a_peer_that_runs_on_an_older_copy(),
        [Mutant.LearnerIsNoWitness] = () => new LargeClusterTests().A_learner_stops_a_peer_that_runs_on_an_older_copy(),
        [Mutant.OnlyRootQuorumAsked] = () => new LargeClusterTests().A_learner_stops_a_peer_that_runs_on_an_older_copy(),
        [Mutant.WindowIgnoresMembers] = () => new LargeClusterTests().Large_requests_of_all_members_pass_through_small_windows("raft"),
        [Mutant.ReferralOmitted] = () => new LargeClusterTests().A_client_is_referred_to_the_learners_that_hold_its_partition(),
        [Mutant.RemovedMemberAwaited] = () => new LossTests().A_partition_in_memory_begins_again_when_who_may_have_it_is_removed("raft"),
        [Mutant.RestsWithClients] = () => new HoldTests().A_partition_rests_while_nobody_has_a_session_there("raft"),
        [Mutant.OneInheritsAll] = () => new SharingTests().The_others_share_what_a_killed_member_led("raft", true),
        [Mutant.NobodyStandsIn] = () => new SharingTests().The_others_share_what_a_killed_member_led("zab", false),
        [Mutant.EntriesByNumber] = () => new SharingTests().Entries_go_first_where_clients_wait(),
        [Mutant.SnapshotsAsTheyCame] = () => new SharingTests().Snapshots_go_first_where_clients_wait(),
        [Mutant.WaitingSnapshotGrowsOld] = () => new SharingTests().A_snapshot_is_chosen_when_its_turn_comes(),
        [Mutant.IncarnationVotesAsFormer] = () =>
            new ResizeTests().A_replica_that_was_taken_back_has_no_vote_in_an_old_configuration("raft"),
        [Mutant.RefusedRemovalDrains] = () => new ResizeTests().A_refused_removal_changes_nothing(),
        [Mutant.LogsInMemoryUnlimited] = () =>
            new LogMemoryTests().The_logs_of_a_memory_group_share_one_limit_and_a_restarted_member_catches_up("raft"),
        [Mutant.ReplayPeaksAddUp] = () =>
            new LogMemoryTests().Partitions_that_were_filled_and_emptied_in_turn_do_not_pass_through_their_peaks_together_after_a_restart(),
        [Mutant.WindowTakenWhole] = () => new BadPartitionTests().A_partition_with_a_full_window_stops_nobody_else(),
    };

    public static TheoryData<Mutant> Planted => [.. s_stories.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_the_story_that_the_true_code_passes(Mutant mutant)
    {
        Mutants.Planted = mutant;
        try
        {
            s_stories[mutant]();
        }
        catch (Exception caught) when (caught is XunitException or BreachException)
        {
            return;
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
        Assert.Fail($"{mutant} was not caught");
    }
}
#endif
