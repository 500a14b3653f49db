#if MUTANTS
using System.Runtime.CompilerServices;
using Quorate.Simulation.Shrink;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Shrink;

/// <summary>
/// Checks that a failing seed of a planted bug shrinks to a scenario with few faults, which violates the same invariant with the bug and
/// passes without it.
/// </summary>
[Trait("Category", "Mutants")]
public class ShrinkMutantTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(WorldKind.Core, Mutant.AckUngated, 3), InlineData(WorldKind.Core, Mutant.VoteForgottenInTerm, 4)]
    [FullData(WorldKind.Core, Mutant.CommitOlderTermByCounting, 4), FullData(WorldKind.Core, Mutant.AcknowledgeBeforeSync, 4)]
    [FullData(WorldKind.Served, Mutant.SyncAnsweredLocally, 4), FullData(WorldKind.Cas, Mutant.RegisterReadFromPhaseOne, 4)]
    public void The_failing_run_of_a_planted_bug_shrinks_to_a_few_faults(WorldKind kind, Mutant mutant, int mostFaults)
    {
        var options = ScriptTests.OptionsOf(kind) with { Mutant = mutant };
        var broken = FirstBroken(options);
        var shrunk = Shrinker.Shrink(broken, options, tries: kind == WorldKind.Served ? 60 : 700, () => false);
        Assert.NotNull(shrunk);
        string text = (shrunk.Scenario with { Mutant = mutant.ToString() }).Write(
            $"{kind} seed {broken.Seed}: {shrunk.Before.To(shrunk.After)}"
        );
        output.WriteLine($"{shrunk.Tries} runs, {(shrunk.Whole ? "minimal" : "ended early")}\n{text}");
        Assert.Equal(broken.Broken, shrunk.Outcome.Broken);
        Assert.True(shrunk.After.Faults <= mostFaults && shrunk.After.Turns <= shrunk.Before.Turns, shrunk.Before.To(shrunk.After));

        var read = SeededScenario.Read(text);
        Assert.Null(read.Run(null, out var again));
        Assert.Equal((shrunk.Outcome.Hash, shrunk.Outcome.Broken, shrunk.Outcome.Detail), (again.Hash, again.Broken, again.Detail));
        Assert.Null((read with { Mutant = null, Promise = null }).Run(null, out _)); // the scenario passes without the bug
    }

    [Fact]
    public void Scenario_files_with_planted_bugs_violate_the_expected_invariant()
    {
        int played = 0;
        foreach (string file in Directory.GetFiles(Folder(), "*.txt").Order(StringComparer.Ordinal))
        {
            string text = File.ReadAllText(file);
            if (!SeededScenario.Is(text))
                continue;
            Assert.Null(SeededScenario.Read(text).Run(null, out var outcome));
            if (outcome.Broken is not null)
                played++;
        }
        Assert.True(played > 0);
    }

    private static string Folder([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "Scenarios");

    private static SimOutcome FirstBroken(SimOptions options)
    {
        for (ulong seed = 1; seed <= 200; seed++)
            if (SimRun.Run(seed, options) is { Broken: not null } broken)
                return broken;
        throw new InvalidOperationException($"{options.Mutant} is not caught in 200 seeds");
    }
}
#endif
