#if MUTANTS
namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>Checks that each schedule violates an invariant or has a different result when its rule is left out.</summary>
[Trait("Category", "Mutants")]
public class GroupMutantTests
{
    [Theory]
    [InlineData(Mutant.RegisterRescanSkipped, nameof(GroupSchedules.A_value_survives_two_added_members))]
    [InlineData(Mutant.RegisterOlderEpochAnswered, nameof(GroupSchedules.A_proposer_with_an_old_epoch_decides_nothing))]
    [InlineData(Mutant.RegisterWipedCounts, nameof(GroupSchedules.A_member_with_a_new_disk_does_not_vote_as_the_old_one))]
    [InlineData(Mutant.RegisterReplacedInOneChange, nameof(GroupSchedules.A_restored_old_disk_loses_no_value))]
    [InlineData(Mutant.RegisterRescanUngated, nameof(GroupSchedules.A_rescan_reply_waits_until_the_epoch_is_durable))]
    [InlineData(Mutant.RegisterNewcomerKeepsState, nameof(GroupSchedules.A_former_member_does_not_resurrect_a_register))]
    [InlineData(Mutant.RegisterRefusalForgotten, nameof(GroupSchedules.A_refused_change_is_not_applied_by_another_member))]
    public void A_planted_bug_changes_the_result_of_its_schedule(Mutant bug, string schedule)
    {
        var run = typeof(GroupSchedules).GetMethod(schedule)!.CreateDelegate<Func<string?>>();
        string? expected = run();
        PlantedBug.AssertFails(bug, () => Assert.Equal(expected, run()), e => e is InvariantException or Xunit.Sdk.EqualException);
    }
}
#endif
