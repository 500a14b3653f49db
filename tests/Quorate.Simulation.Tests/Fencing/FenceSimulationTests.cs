using Quorate.Simulation.Fencing;

namespace Quorate.Simulation.Tests.Fencing;

/// <summary>Tests fences across partitions under faults, with a small limit on the number of stored marks (primitives.md §4).</summary>
[Trait("Tier", "Slow")]
public class FenceSimulationTests
{
    [Theory]
    [InlineData("raft", 1), FullData("zab", 101), FullData("multi-paxos", 201), FullData("primary-backup", 301)]
    [FullData("totem", 401), FullData("pbft", 501), FullData("raft", 1914)]
    public void Rightful_holders_pass_and_stale_holders_are_refused(string protocol, ulong firstSeed) =>
        Run(protocol, firstSeed, limitsBytes: false);

    [Theory]
    [InlineData("raft", 1), FullData("zab", 101), FullData("multi-paxos", 201), FullData("primary-backup", 301)]
    [FullData("totem", 401), FullData("pbft", 501)]
    public void Fences_hold_while_upkeep_evicts_marks(string protocol, ulong firstSeed) => Run(protocol, firstSeed, limitsBytes: true);

    private static void Run(string protocol, ulong firstSeed, bool limitsBytes)
    {
        int passed = 0,
            refused = 0,
            neverIssued = 0;
        for (ulong seed = firstSeed; seed < firstSeed + Amounts.Seeds(1, 30); seed++)
        {
            var simulation = new FenceSimulation(protocol, seed, limitsBytes: limitsBytes);
            try
            {
                simulation.Run();
            }
            catch (BreachException breach)
            {
                Assert.Fail($"seed {seed}: {breach}");
            }
            passed += simulation.Checker.RightfulPassed;
            refused += simulation.Checker.StaleRefused;
            neverIssued += simulation.Checker.NeverIssued;
        }
        Assert.True(passed > 100 && refused > 10 && neverIssued > 5, $"{passed} passed, {refused} refused, {neverIssued} never issued");
    }
}
