using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Pbft;

/// <summary>Runs the PBFT simulation, in which some members and some clients are Byzantine.</summary>
[Trait("Tier", "Slow")]
public class PbftSimulationTests(ITestOutputHelper output)
{
    private static SimOptions Options { get; } = new() { World = WorldKind.Pbft };

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 6); seed++)
            Assert.Equal(SimRun.Run(seed, Options), SimRun.Run(seed, Options with { Line = _ => { } }));
    }

    /// <summary>
    /// Runs seeds that once failed.
    /// 1096: a slow disk was overloaded, the group changed views constantly, and a joining member waited forever.
    /// 302950: successive primaries each served the clients with the most requests first.
    /// 321941: a duplicate of a snapshot's last part arrived after the file was stored and before the core was notified.
    /// 320795: a permission to serve came from a member that had lost its disk since.
    /// 501650: a lagging member repeatedly asked two Byzantine members for data that no other member had.
    /// </summary>
    [Theory]
    [InlineData(1096)]
    [InlineData(302950)]
    [InlineData(320795)]
    [InlineData(321941)]
    [InlineData(501650)]
    public void Earlier_failures_stay_fixed(ulong seed)
    {
        SeededRun.AssertPasses(seed, Options);
    }

    [Fact]
    public void Correct_members_agree_and_make_progress()
    {
        ulong seeds = Amounts.Of(3, 1_000);
        long operations = 0,
            faults = 0;
        for (ulong seed = 0; seed < seeds; seed++)
        {
            var outcome = SeededRun.AssertPasses(seed, Options);
            operations += outcome.Operations;
            faults += outcome.Faults;
        }
        // A run in which nothing was decided proves nothing (pbft.md §9).
        output.WriteLine($"{operations} operations, {faults} faults");
        Assert.True(
            operations > 20 * (long)seeds && faults > 2 * (long)seeds,
            $"{operations} operations, {faults} faults: the seeds exercise too little"
        );
    }
}
