#if MUTANTS
namespace Quorate.Protocols.Tests.Gossip;

/// <summary>Checks that the tests of the failure detector fail when one of its rules is left out.</summary>
[Trait("Category", "Mutants")]
public class SwimMutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.SwimRefutesByOne] = () => new SwimRulesTests().An_accused_peer_raises_its_incarnation_above_the_accusation(9, 3, 9, 4),
        [Mutant.SwimAnswersForOthers] = () => new SwimRulesTests().A_message_for_another_peer_is_not_answered(),
        [Mutant.SwimUnsentForgiven] = () => new SwimRulesTests().An_unsent_probe_is_immediately_retried_through_other_peers(),
        [Mutant.SwimOneAccuserIsEnough] = () => new SwimRulesTests().One_accuser_counts_once(),
        [Mutant.SwimAwaitsTheMissing] = () => new SwimRulesTests().A_suspicion_that_no_peer_could_confirm_is_short(),
        [Mutant.SwimAccusedUntold] = () => new SwimRulesTests().A_suspected_peer_receives_the_suspicion_first(),
        [Mutant.SwimFeelsWell] = () => new SwimRulesTests().A_peer_without_responses_lowers_its_health_and_probes_more_slowly(),
        [Mutant.SwimForgetsTheDead] = () => new SwimRulesTests().A_dead_peer_stays_dead_until_it_raises_its_incarnation(),
        [Mutant.SwimSleepCounts] = () => new SwimRulesTests().A_pause_does_not_count_toward_a_suspicion(),
        [Mutant.SwimClientUndefended] = () => new SwimClientsTests().A_member_refutes_the_death_of_its_connected_client(),
        [Mutant.SwimStrangerKept] = () => new SwimClientsTests().A_member_denies_a_client_that_is_wrongly_attributed_to_it(),
        [Mutant.SwimClientOutlivesMember] = () => new SwimClientsTests().The_clients_of_a_dead_member_have_time_to_come_back_elsewhere(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);
}
#endif
