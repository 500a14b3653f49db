namespace Quorate.Simulation.Tests.Swim;

/// <summary>Runs the simulation of SWIM failure detection among members and clients.</summary>
[Trait("Tier", "Slow")]
public class SwimSimulationTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Swim };

    [Fact]
    public void All_invariants_hold()
    {
        for (ulong seed = 1; seed <= Amounts.Of(5, 1_000); seed++)
            SeededRun.AssertPasses(seed, s_options);
    }

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 10); seed++)
            Assert.Equal(SimRun.Run(seed, s_options).Hash, SimRun.Run(seed, s_options with { Line = _ => { } }).Hash);
    }

    // The seeds prove nothing unless these events occur in them.
    [Fact]
    public void The_seeds_cause_suspicions_refutations_deaths_and_departures()
    {
        string[] wanted = ["is Suspect", "is Dead", "is Left", "Refuted", "ProbeFailed", "Implausible", "Misdirected"];
        int[] seen = new int[wanted.Length];
        foreach (ulong seed in SeedRange.Sample(1, 30, chosen: [10, 14, 16, 24]))
            _ = SimRun.Run(
                seed,
                s_options with
                {
                    Line = line =>
                    {
                        for (int i = 0; i < wanted.Length; i++)
                            if (line.Contains(wanted[i], StringComparison.Ordinal))
                                seen[i]++;
                    },
                }
            );
        Assert.All(seen, (count, i) => Assert.True(count >= 5, $"'{wanted[i]}' was seen {count} times"));
    }
}
