#if MUTANTS
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.Paxos;

/// <summary>Checks that random schedules detect the planted bugs of paxos.md §11 that affect a single decree.</summary>
[Trait("Category", "Mutants")]
public class PaxosMutantTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(Mutant.PaxosPromiseUngated)]
    [InlineData(Mutant.PaxosVoteUngated)]
    [InlineData(Mutant.PaxosBallotReusedAfterRestart)]
    [InlineData(Mutant.PaxosAcceptKeepsPromise)]
    [InlineData(Mutant.PaxosAcceptBelowPromise)]
    [InlineData(Mutant.PaxosValueByCount)]
    [InlineData(Mutant.PaxosStalePromiseCounted)]
    [InlineData(Mutant.PaxosMessagesCounted)]
    [InlineData(Mutant.PaxosPromiseReportsPromised)]
    public void A_planted_bug_fails_a_random_schedule(Mutant bug)
    {
        var (seed, failure) = PlantedBug.AssertCaughtFromSeed(bug, Seeds.RecordedFor(bug), maxSeeds: 1_500, RandomPaxosSchedule.Run);
        output.WriteLine($"{bug}: seed {seed}: {failure.Message}");
    }
}
#endif
