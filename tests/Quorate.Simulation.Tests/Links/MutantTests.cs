#if MUTANTS
using Quorate.Wire;
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Links;

/// <summary>Plants each bug in the rules of links.md, and requires that the test of that rule fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.LinkWindowIgnoresDelay] = () => new SlowClientTests().A_transfer_keeps_its_connection_and_delays_no_lock("read", 0),
        [Mutant.ClientFramesWhole] = () => new SlowClientTests().A_transfer_keeps_its_connection_and_delays_no_lock("read", 0),
        [Mutant.LockWaitsBehindUpload] = () => new SlowClientTests().A_transfer_keeps_its_connection_and_delays_no_lock("write", 0),
        [Mutant.MovingConnectionLeft] = () => new SlowClientTests().A_client_stays_while_bytes_move_although_its_pong_is_late(false),
        [Mutant.ReleaseOvertakesWrite] = () =>
            new SlowClientTests().A_release_waits_for_the_writes_under_its_grant_but_another_lock_does_not(false),
        [Mutant.MeshFramesWhole] = () => new SlowMemberTests().Large_entries_cause_no_election_and_disconnect_no_client("raft", false, 0),
        [Mutant.OvertakenRequestResent] = () =>
            new SlowMemberTests().Large_entries_cause_no_election_and_disconnect_no_client("raft", false, 0),
        [Mutant.CatchUpLogDropped] = () => CatchUp("raft", 0),
        [Mutant.HeldLogForcesSnapshots] = () => new SlowMemberTests().A_log_that_spans_many_segments_is_kept_without_further_snapshots(),
        [Mutant.ZabCatchUpTimesOut] = () => CatchUp("zab", 200),
        [Mutant.RingIgnoresLink] = () => CatchUp("totem", 0),
        [Mutant.PbftRejoinsFromAfar] = () => CatchUp("pbft", 0),
        [Mutant.PbftAdoptsEarly] = () => CatchUp("pbft", 12),
        [Mutant.LearnerNeverAwaited] = () => CatchUp(GroupRow.PrimaryBackup, 20),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException);

    private static void CatchUp(string protocol, int delayMillis) =>
        new SlowMemberTests().A_member_catches_up_with_one_snapshot_while_writes_take_three_quarters_of_its_link(protocol, delayMillis);
}
#endif
