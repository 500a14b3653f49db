#if MUTANTS
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.MultiPaxos;

/// <summary>
/// Each planted bug (paxos.md §11 and §16) must be caught: by the transcript that plays its schedule, or by a seeded world. The true core plays the very same whole. Run with -p:Mutants=true.
/// </summary>
[Trait("Category", "Mutants")]
public class MultiPaxosMutantTests(ITestOutputHelper output)
{
    private const ulong Bound = 3_000;

    [Theory]
    [InlineData(Mutant.SlotsPromiseUngated, "two-promises", "PromiseDurable")]
    [InlineData(Mutant.SlotsPrepareUngated, "two-promises", "PromiseDurable")]
    [InlineData(Mutant.SlotsBallotReusedAfterRestart, "old-accept-commit", "PromisedMonotone")]
    [InlineData(Mutant.SlotsAcceptKeepsPromise, "old-accept-commit", "StateMachineSafety")]
    [InlineData(Mutant.SlotsChosenPastVerified, "old-accept-commit", "StateMachineSafety")]
    [InlineData(Mutant.SlotsAckOwnLast, "old-accept-commit", "VoteDurable")]
    [InlineData(Mutant.SlotsStalePromiseCounted, "late-promise", "ChosenStable")]
    [InlineData(Mutant.SlotsValueByCount, "five-and-two", "ChosenStable")]
    [InlineData(Mutant.SlotsOpenBehindOwnLast, "five-and-two", "ProposedInOwnBallot")]
    [InlineData(Mutant.SlotsPromiseReportsPromised, "five-and-two", "PromiseDurable")]
    [InlineData(Mutant.SlotsVoteUngated, "accept-without-prepare", "VoteDurable")]
    [InlineData(Mutant.SlotsCountSelfAtPropose, "removed-leader", "DeliveredIsChosen")]
    [InlineData(Mutant.SlotsGapsAccepted, "put-keeps-votes", "n3 delivers 2")]
    [InlineData(Mutant.SlotsAppendedOverVotes, "put-keeps-votes", "ChosenStable")]
    [InlineData(Mutant.SlotsInstallUngated, "forgotten", "VoteDurable")]
    [InlineData(Mutant.SlotsLeaseWithoutBound, "lease-skew", "LeaseExclusion")]
    [InlineData(Mutant.SlotsLeaseFromReply, "lease-from-the-start", "LeaseExclusion")]
    [InlineData(Mutant.SlotsLeaseForgottenAtRestart, "lease-over-a-restart", "LeaseExclusion")]
    [InlineData(Mutant.SlotsLeaseIgnored, "lease-and-hints", "LeaseExclusion")]
    [InlineData(Mutant.SlotsStopPassed, "stop-found", "expected log")]
    [InlineData(Mutant.SlotsSwitchedUnknown, "removal-known", "expected changing")]
    [InlineData(Mutant.SlotsPhasesSwapped, "damage-under-flexible-quorums", "expected chosen")]
    [InlineData(Mutant.SlotsLossByMajority, "damage-under-flexible-quorums", "ChosenStable")]
    [InlineData(Mutant.SlotsLostVoteIgnored, "damaged-vote", "ChosenStable")]
    public void Is_caught_by_its_story(Mutant mutant, string scenario, string how)
    {
        MultiPaxosScenarioTests.PlayWhole(scenario);
        Mutants.Planted = mutant;
        try
        {
            var broken = Assert.Throws<InvalidOperationException>(() => MultiPaxosScenarioTests.PlayWhole(scenario));
            Assert.Contains(how, broken.Message, StringComparison.Ordinal);
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }

    [Theory]
    [InlineData(Mutant.SlotsAcceptBelowPromise)]
    [InlineData(Mutant.SlotsPartOfReportCounted)]
    [InlineData(Mutant.SlotsForgottenIsFree)]
    [InlineData(Mutant.SlotsStaleVoteCounted)]
    [InlineData(Mutant.SlotsReadBeforeOpen)]
    [InlineData(Mutant.SlotsTailLostWithSnapshot)]
    [InlineData(Mutant.SlotsDirectoryIgnored)]
    public void Is_caught_by_a_world(Mutant mutant)
    {
        for (ulong seed = 0; seed < Bound; seed++)
        {
            var weather = WorldShape.Of(seed);
            // A lost disk under changes of the membership is rare in the mixed worlds.
            if (mutant == Mutant.SlotsDirectoryIgnored)
                weather = weather with
                {
                    Members = 3,
                    Spares = 1,
                    Rule = default,
                    Hub = false,
                    Membership = true,
                    Wipes = true,
                    FaultMicros = 60_000,
                };
            if (Failure(mutant, seed, weather) is not { } how)
                continue;
            Assert.Null(Failure(Mutant.None, seed, weather));
            output.WriteLine($"{mutant}: seed {seed}: {how}");
            return;
        }
        Assert.Fail($"{mutant} survived {Bound} seeds");
    }

    private static string? Failure(Mutant mutant, ulong seed, WorldShape weather)
    {
        Mutants.Planted = mutant;
        try
        {
            MultiPaxosWorld.Run(seed, weather);
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e.Message.Split('\n')[0];
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
