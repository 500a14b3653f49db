#if MUTANTS
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Tests.Health;
using Quorate.Simulation.Tests.Typed;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>
/// Checks that the simulations of small limits and of combined features catch planted bugs, each by the expected invariant.
/// </summary>
[Trait("Category", "Mutants")]
public class CombinedMutantTests(ITestOutputHelper output)
{
    private const int MaxSeeds = 20;

    private static readonly Action<ulong> s_limits = static i => SmallLimitTests.Run(WorldKind.Typed, "raft", 7 * (i + 1));
    private static readonly Action<ulong> s_contention = static seed =>
        new ContentionSimulation("raft", seed) { ReservesFirst = false }.Run();
    private static readonly Action<ulong> s_recovery = static seed => new PartitionRecoverySimulation("raft", seed).Run();

    private static readonly Dictionary<Mutant, (string Invariant, Action<ulong> Simulate, ulong RecordedSeed)> s_searches = new()
    {
        [Mutant.MemoryHasNoReserve] = ("ReserveServesLocks", s_limits, 0),
        [Mutant.ForgottenIsNever] = ("OneOutcome", s_limits, 0),
        [Mutant.ReservationIgnored] = ("Progress", s_contention, 0),
        [Mutant.NewClusterWithoutTail] = ("RecoveryKeepsCopy", s_recovery, 4),
        [Mutant.ReadyWithoutGossip] = ("CaughtUpHasAll", MaintenanceTests.RestartWithGossip, 5),
        [Mutant.GossipStopsWithoutHandOver] = ("CaughtUpHasAll", MaintenanceTests.RestartWithGossip, 1),
    };

    public static TheoryData<Mutant> Planted => [.. s_searches.Keys];

    [Theory, MemberData(nameof(Planted))]
    public void A_planted_bug_violates_its_invariant(Mutant mutant)
    {
        var (invariant, simulate, recordedSeed) = s_searches[mutant];
        var (seed, violation) = PlantedBug.AssertFailsFromSeed(mutant, recordedSeed, MaxSeeds, simulate, static e => e is BreachException);
        output.WriteLine($"{mutant}: seed {seed}");
        Assert.Equal(invariant, ((BreachException)violation).Promise);
    }
}
#endif
