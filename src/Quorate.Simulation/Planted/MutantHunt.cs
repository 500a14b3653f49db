#if MUTANTS
using System.Globalization;
using Quorate.Simulation.Explore;
using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Planted;

/// <summary>The result of trying to detect a planted bug.</summary>
/// <param name="Bug">Which.</param>
/// <param name="By">The way that caught it, or null.</param>
/// <param name="Broken">The promise that broke, or what a play said.</param>
/// <param name="Seed">The seed that caught it; 0 for a play.</param>
/// <param name="Seeds">Seeds that were needed; 1 for a play.</param>
/// <param name="Honest">What the true code broke in the very same world: null, or the hunt says nothing.</param>
internal sealed record Catch(PlantedBug Bug, Hunt? By, string? Broken, ulong Seed, int Seeds, string? Honest);

/// <summary>Verifies that a planted bug is detected: a simulation or scenario must fail with the bug and pass without it.</summary>
internal static class MutantHunt
{
    /// <summary>The default options, with the usual length of the fault phase.</summary>
    public static SimOptions Options { get; } = new();

    /// <summary>
    /// Tries the detection methods in order until one succeeds. With <paramref name="seenFirst"/>, the recorded seed is tried first.
    /// </summary>
    public static Catch Run(PlantedBug bug, bool seenFirst, Func<bool> stopped)
    {
        var mutant = Enum.Parse<Mutant>(bug.Name);
        foreach (var hunt in bug.Hunts)
        {
            var caught = hunt.Place switch
            {
                HuntPlace.Core => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Core }, seenFirst, stopped),
                HuntPlace.Served => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Served }, seenFirst, stopped),
                HuntPlace.Typed => Seeds(bug, hunt, mutant, Typed(hunt.Name), seenFirst, stopped),
                HuntPlace.Queues =>
                    Seeds(bug, hunt, mutant, Options with { World = WorldKind.Queues, FaultMicros = 6_000_000 }, seenFirst, stopped),
                HuntPlace.Groups =>
                    Seeds(bug, hunt, mutant, Options with { World = WorldKind.Groups, FaultMicros = 6_000_000 }, seenFirst, stopped),
                HuntPlace.Cas => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Cas, FaultMicros = 2_000_000 }, seenFirst, stopped),
                HuntPlace.Pbft => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Pbft }, seenFirst, stopped),
                HuntPlace.Backup => Seeds(bug, hunt, mutant, Options with { Protocol = "primary-backup" }, seenFirst, stopped),
                HuntPlace.Swim => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Swim }, seenFirst, stopped),
                HuntPlace.Commit => Seeds(bug, hunt, mutant, Commit(hunt.Name), seenFirst, stopped),
                HuntPlace.Convergent => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Convergent }, seenFirst, stopped),
                HuntPlace.Tree => Seeds(bug, hunt, mutant, Options with { World = WorldKind.Tree }, seenFirst, stopped),
                HuntPlace.Play => Play(bug, hunt, mutant),
                HuntPlace.Explorer => Explore(bug, hunt, mutant),
                _ => null,
            };
            if (caught is not null) return caught;
            if (stopped()) break;
        }
        return new Catch(bug, null, null, 0, 0, null);
    }

    private static SimOptions Commit(string protocol) => Options with { World = WorldKind.Commit, Protocol = protocol };

    private static SimOptions Typed(string protocol) => Options with
    {
        World = WorldKind.Typed, FaultMicros = 8_000_000, Protocol = protocol.Length > 0 ? protocol : Options.Protocol,
    };

    private static Catch? Seeds(PlantedBug bug, Hunt hunt, Mutant mutant, SimOptions options, bool seenFirst, Func<bool> stopped)
    {
        bool seen = seenFirst && hunt.Seen > 0;
        for (int i = seen ? 0 : 1; i <= hunt.Bound && !stopped(); i++)
        {
            ulong seed = (ulong)(i == 0 ? hunt.Seen : i);
            if (SimRun.Run(seed, options with { Mutant = mutant }).Broken is not { } broken) continue;
            return new Catch(bug, hunt, broken, seed, Math.Max(i, 1), i == 0 ? null : Honest(seed, options));
        }
        return null;
    }

    /// <summary>
    /// Returns the invariant that fails without the planted bug, if any. Recorded seeds skip this check, because they have already passed
    /// it.
    /// </summary>
    private static string? Honest(ulong seed, SimOptions options)
    {
        var honest = SimRun.Run(seed, options);
        return honest.Broken is null ? null : $"{honest.Broken}: {honest.Detail}";
    }

    private static Catch? Play(PlantedBug bug, Hunt hunt, Mutant mutant)
    {
        string script = PlantedBugCatalog.Text($"plays/{hunt.Name}.txt");
        Mutants.Planted = mutant;
        var (_, broken) = Scenario.Play(script);
        Mutants.Planted = Mutant.None;
        if (broken is null) return null;
        var (_, honest) = Scenario.Play(script);
        return new Catch(bug, hunt, broken.Split('\n')[0], 0, 1, honest);
    }

    private static Catch? Explore(PlantedBug bug, Hunt hunt, Mutant mutant)
    {
        var bounds = new ExploreBounds { Proposals = hunt.Bound, Timeouts = hunt.Seen, States = 400_000 };
        var found = new Explorer(bounds) { Mutant = mutant }.Run();
        if (found.Broken is null) return null;
        var honest = new Explorer(bounds with { Depth = found.Reached.Depth }).Run();
        return new Catch(bug, hunt, string.Create(CultureInfo.InvariantCulture, $"{found.Broken} at depth {found.Trace.Count}"), 0, 1, honest.Detail);
    }
}
#endif
