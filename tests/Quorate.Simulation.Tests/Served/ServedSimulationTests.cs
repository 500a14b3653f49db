namespace Quorate.Simulation.Tests.Served;

/// <summary>
/// Runs complete members with ZooKeeper clients under all faults. The seed chooses among ZAB's election algorithms, and no PBFT member is
/// Byzantine.
/// </summary>
[Trait("Tier", "Slow")]
public class ServedSimulationTests
{
    internal static SimOptions Options { get; } = new() { World = WorldKind.Served, FaultMicros = 4_000_000 };

    [Theory]
    [InlineData("raft", 3, 200), InlineData("multi-paxos", 1, 50), InlineData("zab", 3, 50)]
    [InlineData("totem", 1, 100), InlineData("pbft", 1, 50)]
    public void All_invariants_hold(string protocol, ulong usualSeeds, ulong fullSeeds) =>
        SeededRun.AssertAllPass(1, Amounts.Of(usualSeeds, fullSeeds), Options with { Protocol = protocol });

    [Theory]
    // A member that was already past a snapshot never answered it, and the sender waited forever.
    [InlineData("raft", 11_079)]
    // The same happened with a new leader.
    [InlineData("raft", 11_095)]
    // For each refused part of a snapshot, a lagging member waited half of a timeout that had doubled to 25 s.
    // Heartbeats that the network had split also counted as an arriving reply, so it never asked again for a lost part.
    [InlineData("pbft", 128)]
    public void Earlier_failures_stay_fixed(string protocol, ulong seed) =>
        SeededRun.AssertPasses(seed, Options with { Protocol = protocol });

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 8); seed++)
            Assert.Equal(SimRun.Run(seed, Options), SimRun.Run(seed, Options with { Line = _ => { } }));
    }
}
