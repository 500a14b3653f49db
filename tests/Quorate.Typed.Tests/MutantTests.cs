#if MUTANTS
using Quorate.Typed.Tests.Access;
using Xunit.Sdk;

namespace Quorate.Typed.Tests;

/// <summary>
/// The rules of the face, each left out (src/Quorate.Kernel/Mutants.cs): its story passes with the true code and fails with the bug in it.
/// </summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.QueueGivesBackWithRoomOnly] = () => new RoomTests().What_gives_something_back_needs_no_room(),
        [Mutant.OldBackupLeavesFirst] = () =>
            new PrimaryCatalogueTests().Who_comes_learns_first_and_whoever_goes_leaves_when_it_is_in_sync(),
        [Mutant.LossAcceptedBesidePrimary] = () =>
            new PrimaryCatalogueTests().An_operator_names_a_member_that_lacks_something_when_nobody_else_is_there(),
        [Mutant.LastInSyncForgotten] = () => new PrimaryCatalogueTests().The_last_replica_in_sync_must_end_a_deleted_partition(),
        [Mutant.AsyncLossUntold] = () => new PrimaryCatalogueTests().Where_answers_do_not_wait_a_new_primary_says_that_some_may_be_lost(),
        [Mutant.TypedTimeoutOfMember] = () => new SessionTests().A_session_that_moves_keeps_its_time_out_and_its_older_connection_ends(),
        [Mutant.TypedNumberUnknown] = () => new CommandTests().After_a_lost_connection_the_client_is_told_what_took_effect(),
        [Mutant.TypedReadOfOldState] = () => new WatchTests().A_read_that_must_be_newer_waits_until_its_member_has_applied_that(),
        [Mutant.TypedLastStateMissed] = () => new WatchTests().A_slow_client_misses_states_in_between_and_never_the_last(),
        [Mutant.FollowGoesOnFromPart] = () => new FollowModelTests().Whatever_happens_a_follower_sees_the_states_that_there_were(),
        [Mutant.TypedReplyPassesChanges] = () => new FollowTests().A_reply_stands_behind_all_changes_that_it_shows(),
        [Mutant.FollowListsFirst] = () => new FollowModelTests().Whatever_happens_a_follower_sees_the_states_that_there_were(),
        [Mutant.MemoryHasNoReserve] = () => new MemoryTests().A_full_member_refuses_data_and_still_reads_locks_and_deletes(),
        [Mutant.MemoryOfPeersIgnored] = () => new MemoryTests().One_full_replica_stops_writes_everywhere_for_as_long_as_it_is_reachable(),
        [Mutant.MemoryNeverCompacted] = () => new MemoryTests().Deleted_values_make_room_for_values_of_any_other_size(),
        [Mutant.BackupTrustsHold] = () => new Backup.BackupHoldTests().A_hold_expires_and_a_later_decision_voids_the_attempt(200),
        [Mutant.BackupHoldNeverExpires] = () => new Backup.BackupHoldTests().A_hold_expires_and_a_later_decision_voids_the_attempt(200),
        [Mutant.BackupFreezesStaleReplica] = () => new Backup.BackupHoldTests().A_replica_that_lags_is_frozen_only_after_it_has_caught_up(),
        [Mutant.TypedBeforeAllKnow] = () => new UpgradeTests().Typed_primitives_wait_until_every_member_knows_them(),
        [Mutant.CertificateIsAnyUser] = () => new GateTests().A_certificate_logs_in_only_as_a_certificate_user(),
        [Mutant.RevocationSkipsConnections] = () => new GateTests().Revoking_ends_the_watches_of_open_connections("removed"),
        [Mutant.WriterManagesGroups] = () => Matrix("writer"),
        [Mutant.FenceNeedsNoPermission] = () =>
            new PermissionMatrixTests().Each_operation_that_carries_a_fence_needs_the_permission_to_hold_its_lock("b/lock", false),
        [Mutant.GossipSkipsGate] = () => Matrix("reader"),
        [Mutant.MessagesSkipGate] = () => Matrix("reader"),
        [Mutant.WriterSeesStoredValue] = () => new GateTests().A_user_who_may_only_write_gets_no_stored_value(),
        [Mutant.FenceAuditedEarly] = () => new GateTests().A_command_that_waits_for_its_fence_is_audited_with_its_final_outcome(),
    };

    private static void Matrix(string user) =>
        new PermissionMatrixTests().Each_operation_is_allowed_exactly_with_its_permission_and_each_write_is_audited(
            user,
            nameof(Proof.Password)
        );

    public static TheoryData<Mutant> Planted => [.. s_stories.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_the_story_that_the_true_code_passes(Mutant mutant)
    {
        var story = s_stories[mutant];
        Mutants.Planted = Mutant.None;
        story();
        Mutants.Planted = mutant;
        try
        {
            story();
        }
        catch (Exception caught) when (caught is XunitException or InvariantException)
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
