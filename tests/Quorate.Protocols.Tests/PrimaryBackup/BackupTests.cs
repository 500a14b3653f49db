namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>Runs the schedules of the whole protocol, without and with planted bugs.</summary>
public class BackupTests
{
    public static TheoryData<string> Schedules =>
        [.. typeof(BackupSchedules).GetMethods().Where(m => m.IsStatic && m.ReturnType == typeof(void)).Select(m => m.Name)];

    [Theory, MemberData(nameof(Schedules))]
    public void A_schedule_keeps_every_invariant(string schedule) => Run(schedule);

    private static void Run(string schedule) => typeof(BackupSchedules).GetMethod(schedule)!.CreateDelegate<Action>()();

#if MUTANTS
    [Theory]
    [Trait("Category", "Mutants")]
    [InlineData(Mutant.GrowsWhileWaiting, nameof(BackupSchedules.No_replica_joins_while_an_old_lease_may_hold))]
    [InlineData(Mutant.GrantForgottenInNewTerm, nameof(BackupSchedules.A_successor_keeps_its_promise))]
    [InlineData(Mutant.LeaseWithoutBound, nameof(BackupSchedules.A_successor_keeps_its_promise))]
    [InlineData(Mutant.GrantForgottenAtRestart, nameof(BackupSchedules.A_promise_outlives_a_restart))]
    [InlineData(Mutant.LeaseFromReceipt, nameof(BackupSchedules.A_late_answer_gives_no_longer_lease))]
    [InlineData(Mutant.LagForgivenByWords, nameof(BackupSchedules.A_backup_whose_disk_stalls_is_removed))]
    [InlineData(Mutant.OwnDiskForgiven, nameof(BackupSchedules.A_primary_whose_disk_stalls_is_replaced))]
    [InlineData(Mutant.OneWordIsEnough, nameof(BackupSchedules.A_silent_primary_is_replaced_only_if_a_backup_confirms_it))]
    [InlineData(Mutant.SilentBeforeItsTerm, nameof(BackupSchedules.A_silent_primary_is_replaced_only_if_a_backup_confirms_it))]
    [InlineData(Mutant.ElectsByOldReports, nameof(BackupSchedules.The_replica_with_the_longest_log_takes_over))]
    [InlineData(Mutant.AckByNamesake, nameof(BackupSchedules.A_new_incarnation_does_not_acknowledge_for_the_old_one))]
    [InlineData(Mutant.OneEchoIsEnough, nameof(BackupSchedules.One_answer_confirms_no_read))]
    [InlineData(Mutant.AsyncWithoutLease, nameof(BackupSchedules.Asynchronous_answers_need_the_lease))]
    public void A_planted_bug_fails_its_schedule(Mutant bug, string schedule) => PlantedBug.AssertCaught(bug, () => Run(schedule));
#endif
}
