#if MUTANTS
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Tests.Health;
using Quorate.Simulation.Tests.Typed;

namespace Quorate.Simulation.Tests.Planted;

/// <summary>The simulations of small limits and of combined features must catch planted bugs, each by the expected promise.</summary>
[Trait("Category", "Mutants")]
public class CombinedHuntTests
{
    private const ulong MostSeeds = 20;

    private static readonly Action<ulong> s_limits = static i => SmallLimitTests.Run(WorldKind.Typed, "raft", 7 * (i + 1));
    private static readonly Action<ulong> s_contention = static seed => new ContentionSimulation("raft", seed).Run();
    private static readonly Action<ulong> s_recovery = static seed => new PartitionRecoverySimulation("raft", seed).Run();

    private static readonly Dictionary<Mutant, (string Promise, Action<ulong> Simulate)> s_hunts = new()
    {
        [Mutant.MemoryHasNoReserve] = ("ReserveServesLocks", s_limits),
        [Mutant.ForgottenIsNever] = ("OneOutcome", s_limits),
        [Mutant.ReservationIgnored] = ("Progress", s_contention),
        [Mutant.NewClusterWithoutTail] = ("RecoveryKeepsCopy", s_recovery),
        [Mutant.ReadyWithoutGossip] = ("CaughtUpHasAll", MaintenanceTests.RestartWithGossip),
        [Mutant.GossipStopsWithoutHandOver] = ("CaughtUpHasAll", MaintenanceTests.RestartWithGossip),
    };

    public static TheoryData<Mutant> Planted => [.. s_hunts.Keys];

    [Theory, MemberData(nameof(Planted))]
    public void A_planted_bug_breaks_its_promise(Mutant mutant)
    {
        var (promise, simulate) = s_hunts[mutant];
        Mutants.Planted = mutant;
        try
        {
            var caught = Assert.Throws<BreachException>(() =>
            {
                for (ulong seed = 0; seed < MostSeeds; seed++)
                    simulate(seed);
            });
            Assert.Equal(promise, caught.Promise);
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
