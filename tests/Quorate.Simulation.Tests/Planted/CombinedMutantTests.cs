#if MUTANTS
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Tests.Health;
using Quorate.Simulation.Tests.Typed;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>
/// Checks that the simulations of small limits and of combined features catch planted bugs, each by the expected invariant.
/// </summary>
[Trait("Category", "Mutants")]
public class CombinedMutantTests
{
    private const ulong MostSeeds = 20;

    private static readonly Action<ulong> s_limits = static i => SmallLimitTests.Run(WorldKind.Typed, "raft", 7 * (i + 1));
    private static readonly Action<ulong> s_contention = static seed => new ContentionSimulation("raft", seed).Run();
    private static readonly Action<ulong> s_recovery = static seed => new PartitionRecoverySimulation("raft", seed).Run();

    private static readonly Dictionary<Mutant, (string Promise, Action<ulong> Simulate)> s_searches = new()
    {
        [Mutant.MemoryHasNoReserve] = ("ReserveServesLocks", s_limits),
        [Mutant.ForgottenIsNever] = ("OneOutcome", s_limits),
        [Mutant.ReservationIgnored] = ("Progress", s_contention),
        [Mutant.NewClusterWithoutTail] = ("RecoveryKeepsCopy", s_recovery),
        [Mutant.ReadyWithoutGossip] = ("CaughtUpHasAll", MaintenanceTests.RestartWithGossip),
        [Mutant.GossipStopsWithoutHandOver] = ("CaughtUpHasAll", MaintenanceTests.RestartWithGossip),
    };

    public static TheoryData<Mutant> Planted => [.. s_searches.Keys];

    [Theory, MemberData(nameof(Planted))]
    public void A_planted_bug_violates_its_invariant(Mutant mutant)
    {
        var (invariant, simulate) = s_searches[mutant];
        Mutants.Planted = mutant;
        try
        {
            var caught = Assert.Throws<BreachException>(() =>
            {
                for (ulong seed = 0; seed < MostSeeds; seed++)
                    simulate(seed);
            });
            Assert.Equal(invariant, caught.Promise);
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
