#if MUTANTS
using System.Globalization;
using Quorate.Simulation.Explore;
using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Planted;

/// <summary>The result of trying to detect a planted bug.</summary>
/// <param name="By">The method that detected the bug, or null.</param>
/// <param name="Broken">The violated invariant, or the failure of the scenario.</param>
/// <param name="Seed">The seed that detected the bug, or 0 for a scenario.</param>
/// <param name="Seeds">The number of seeds that were tried, or 1 for a scenario.</param>
/// <param name="Honest">What fails in the same run without the bug. Unless this is null, the detection proves nothing.</param>
internal sealed record DetectionResult(PlantedBug Bug, DetectionMethod? By, string? Broken, ulong Seed, int Seeds, string? Honest);

/// <summary>Verifies that a planted bug is detected: a simulation or scenario must fail with the bug and pass without it.</summary>
internal static class MutantDetector
{
    /// <summary>
    /// Tries the detection methods in order until one succeeds. <paramref name="seenFirst"/> tries the recorded seed first.
    /// </summary>
    public static DetectionResult Run(PlantedBug bug, bool seenFirst, Func<bool> stopped)
    {
        var mutant = Enum.Parse<Mutant>(bug.Name);
        foreach (var method in bug.Methods)
        {
            var caught = method.Tool switch
            {
                DetectionTool.Seeds => Seeds(bug, method, mutant, method.Options!, seenFirst, stopped),
                DetectionTool.Play => RunScenario(bug, method, mutant),
                DetectionTool.Explorer => Explore(bug, method, mutant),
                _ => null,
            };
            if (caught is not null)
                return caught;
            if (stopped())
                break;
        }
        return new DetectionResult(bug, null, null, 0, 0, null);
    }

    private static DetectionResult? Seeds(
        PlantedBug bug,
        DetectionMethod method,
        Mutant mutant,
        SimOptions options,
        bool seenFirst,
        Func<bool> stopped
    )
    {
        bool seen = seenFirst && method.Seen > 0;
        for (int i = seen ? 0 : 1; i <= method.Bound && !stopped(); i++)
        {
            ulong seed = (ulong)(i == 0 ? method.Seen : i);
            if (SimRun.Run(seed, options with { Mutant = mutant }).Broken is not { } broken)
                continue;
            return new DetectionResult(bug, method, broken, seed, Math.Max(i, 1), i == 0 ? null : Honest(seed, options));
        }
        return null;
    }

    /// <summary>Returns the violation that occurs without the planted bug, if any. Recorded seeds have already passed this check.</summary>
    private static string? Honest(ulong seed, SimOptions options)
    {
        var honest = SimRun.Run(seed, options);
        return honest.Broken is null ? null : $"{honest.Broken}: {honest.Detail}";
    }

    private static DetectionResult? RunScenario(PlantedBug bug, DetectionMethod method, Mutant mutant)
    {
        string script = PlantedBugCatalog.Text($"plays/{method.Name}.txt");
        Mutants.Planted = mutant;
        var (_, broken) = Scenario.Run(script);
        Mutants.Planted = Mutant.None;
        if (broken is null)
            return null;
        var (_, honest) = Scenario.Run(script);
        return new DetectionResult(bug, method, broken.Split('\n')[0], 0, 1, honest);
    }

    private static DetectionResult? Explore(PlantedBug bug, DetectionMethod method, Mutant mutant)
    {
        var bounds = new ExploreBounds
        {
            Proposals = method.Bound,
            Timeouts = method.Seen,
            States = 400_000,
        };
        var found = new Explorer(bounds) { Mutant = mutant }.Run();
        if (found.Broken is null)
            return null;
        var honest = new Explorer(bounds with { Depth = found.Reached.Depth }).Run();
        return new DetectionResult(
            bug,
            method,
            string.Create(CultureInfo.InvariantCulture, $"{found.Broken} at depth {found.Trace.Count}"),
            0,
            1,
            honest.Detail
        );
    }
}
#endif
