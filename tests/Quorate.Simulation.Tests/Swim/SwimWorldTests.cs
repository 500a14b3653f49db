namespace Quorate.Simulation.Tests.Swim;

/// <summary>Worlds of members and clients that want to know who is there.</summary>
[Trait("Tier", "Slow")]
public class SwimWorldTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Swim };

    [Fact]
    public void Seeds_hold_every_promise()
    {
        for (ulong seed = 1; seed <= Amounts.Of(40, 1_000); seed++)
        {
            var outcome = SimRun.Run(seed, s_options);
            Assert.True(
                outcome.Broken is null,
                $"{outcome.Broken} is broken; to see it again: ./quorate sim --protocol swim --seed {seed}\n{outcome.Detail}"
            );
        }
    }

    [Fact]
    public void The_same_seed_is_the_same_world()
    {
        for (ulong seed = 1; seed <= 10; seed++)
            Assert.Equal(SimRun.Run(seed, s_options).Hash, SimRun.Run(seed, s_options with { Line = _ => { } }).Hash);
    }

    // What the worlds are there for must happen in them: else they prove nothing.
    [Fact]
    public void Peers_are_suspected_refute_die_leave_and_come_back()
    {
        string[] wanted = ["is Suspect", "is Dead", "is Left", "Refuted", "ProbeFailed", "Implausible", "Misdirected"];
        int[] seen = new int[wanted.Length];
        for (ulong seed = 1; seed <= 30; seed++)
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
