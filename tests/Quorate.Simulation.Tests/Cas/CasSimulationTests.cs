using Quorate.Simulation.Cas;
using Quorate.Simulation.Checkers;

namespace Quorate.Simulation.Tests.Cas;

/// <summary>Runs the simulation of CASPaxos registers.</summary>
public class CasSimulationTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Cas, FaultMicros = 2_000_000 };

    [Fact, Trait("Tier", "Slow")]
    public void All_invariants_hold() => SeededRun.AssertAllPass(1, Amounts.Of(10, 2_000), s_options);

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 20); seed++)
        {
            var first = SimRun.Run(seed, s_options);
            var again = SimRun.Run(seed, s_options with { Line = _ => { } });
            Assert.Equal(first, again);
        }
    }

    // The seeds prove nothing unless these events occur in them.
    [Fact, Trait("Tier", "Slow")]
    public void The_seeds_cause_conflicts_and_garbage_collection_and_data_loss()
    {
        int conflicts = 0,
            collected = 0,
            erased = 0,
            unknown = 0,
            aside = 0,
            joined = 0,
            rescans = 0,
            changed = 0,
            done = 0,
            refused = 0;
        foreach (ulong seed in SeedRange.Sample(1, 60, chosen: [2, 3, 5, 13, 16, 24, 27, 31, 37, 56]))
            _ = SimRun.Run(
                seed,
                s_options with
                {
                    Line = line =>
                    {
                        if (line.Contains("<- n", StringComparison.Ordinal) && line.Contains("Conflict", StringComparison.Ordinal))
                            conflicts++;
                        else if (line.Contains("collected a deleted register", StringComparison.Ordinal))
                            collected++;
                        else if (line.Contains("Collect k", StringComparison.Ordinal) && line.Contains("Erase", StringComparison.Ordinal))
                            erased++;
                        else if (line.Contains(": Unknown", StringComparison.Ordinal))
                            unknown++;
                        else if (line.Contains(nameof(CoreEvent.NotParticipating), StringComparison.Ordinal))
                            aside++;
                        else if (line.Contains(nameof(CoreEvent.BecameLearner), StringComparison.Ordinal))
                            joined++;
                        else if (line.Contains("Rescan of", StringComparison.Ordinal))
                            rescans++;
                        else if (line.Contains("answers the operator: Done", StringComparison.Ordinal))
                            changed++;
                        else if (line.Contains(": Value Refused", StringComparison.Ordinal))
                            refused++;
                        else if (line.Contains(": Value Done", StringComparison.Ordinal))
                            done++;
                    },
                }
            );
        Assert.True(
            conflicts > 100
                && collected > 10
                && erased > 20
                && unknown > 5
                && aside > 10
                && joined > 10
                && rescans > 100
                && changed > 10
                && refused > 50
                && done > 1_000,
            $"conflicts {conflicts}, collected {collected}, erased {erased}, unknown {unknown}, aside {aside}, joined {joined}, rescans {rescans}, changed {changed}, refused {refused}, done {done}: the seeds exercise too little"
        );
    }

    // The model that checks the simulation must be able to reject a history.
    [Fact]
    public void A_version_that_was_never_issued_is_not_linearizable()
    {
        Operation Completed(int kind, long input, long expected, long output, long version, long called, long returned) =>
            new()
            {
                Client = (int)called,
                Key = 0,
                Kind = kind,
                Input = input,
                Input2 = expected,
                Called = called,
                Returned = returned,
                Output = output,
                Output2 = version,
            };
        List<Operation> good =
        [
            Completed(1, 7, -1, 1, 257, 1, 2),
            Completed(0, 0, 0, RegisterVersionModel.Saw(7), 257, 3, 4),
            Completed(1, 8, 257, 1, 513, 5, 6),
            Completed(2, 0, 257, RegisterVersionModel.Saw(8), 513, 7, 8),
            Completed(2, 0, 513, 1, 769, 9, 10),
            Completed(0, 0, 0, RegisterVersionModel.Saw(0), 0, 11, 12),
        ];
        Assert.Equal(LinearizabilityResult.Linearizable, Linearizability.Check(new RegisterVersionModel(), good, out _));
        good[1].Output2 = 513;
        Assert.Equal(LinearizabilityResult.Broken, Linearizability.Check(new RegisterVersionModel(), good, out _));
        good[1].Output2 = 257;
        good[5].Output = RegisterVersionModel.Saw(8);
        Assert.Equal(LinearizabilityResult.Broken, Linearizability.Check(new RegisterVersionModel(), good, out _));
    }
}
