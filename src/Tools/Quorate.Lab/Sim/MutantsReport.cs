using System.Globalization;
using Quorate.Commands;
using Quorate.Simulation.Planted;
#if MUTANTS
using System.Diagnostics;
#endif

namespace Quorate.Lab.Sim;

/// <summary>Implements <c>quorate sim --mutants</c>, which reports how many seeds it takes to detect each planted bug.</summary>
internal static class MutantsReport
{
    /// <summary>Searches for the named bug, or for all bugs if the name is empty.</summary>
    public static int Run(string name, int workers, CancellationToken cancelled)
    {
        var bugs =
            name.Length == 0
                ? PlantedBugCatalog.All
                :
                [
                    PlantedBugCatalog.Find(name)
                        ?? throw new CommandException(
                            $"--mutants: there is no planted bug '{name}'; src/Tools/Quorate.Simulation/Planted/catalogue.txt lists them"
                        ),
                ];
        return PlantedBuild.IsThis
            ? Hunt(bugs, workers, cancelled)
            : PlantedBuild.Run(
                [
                    "--mutants",
                    .. name.Length == 0 ? Array.Empty<string>() : [name],
                    "--workers",
                    workers.ToString(CultureInfo.InvariantCulture),
                ],
                cancelled
            );
    }

#if MUTANTS
    private static int Hunt(IReadOnlyList<PlantedBug> bugs, int workers, CancellationToken cancelled)
    {
        long start = Stopwatch.GetTimestamp();
        var caught = new (DetectionResult? Catch, double Seconds)[bugs.Count];
        var gate = new Lock();
        int next = -1;
        int shown = 0;
        int missed = 0;
        int simulated = 0;
        int scripted = 0;
        Console.WriteLine($"{"mutant", -28} {"seeds", 5} {"seconds", 7}  {"caught by", -42} {"violated invariant; origin of the bug"}");
        void Work()
        {
            int at;
            while (!cancelled.IsCancellationRequested && (at = Interlocked.Increment(ref next)) < bugs.Count)
            {
                long began = Stopwatch.GetTimestamp();
                var found = MutantDetector.Run(bugs[at], seenFirst: false, () => cancelled.IsCancellationRequested);
                lock (gate)
                {
                    caught[at] = (found, Stopwatch.GetElapsedTime(began).TotalSeconds);
                    while (shown < bugs.Count && caught[shown].Catch is { } done)
                        Print(done, caught[shown++].Seconds);
                }
            }
        }

        void Print(DetectionResult done, double seconds)
        {
            if (done.By is null && !done.Bug.Simulated)
                scripted++;
            else if (done.By is null || done.Honest is not null)
                missed++;
            else
                simulated++;
            Console.WriteLine(Line(done, seconds));
        }

        foreach (var thread in SimThreads.Start(workers, Work))
            thread.Join();
        cancelled.ThrowIfCancellationRequested();
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{bugs.Count} planted bugs: {simulated} caught by the simulator, "
                    + $"{scripted} by scripted tests, {missed} not caught; {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s"
            )
        );
        return missed == 0 ? 0 : 1;
    }

    private static string Line(DetectionResult done, double seconds)
    {
        var bug = done.Bug;
        string name =
            done.By is null && !bug.Simulated
                ? string.Create(CultureInfo.InvariantCulture, $"{bug.Name, -28} {"", 5} {"", 7}  {"a test: " + bug.Methods[0].Name}")
                : string.Create(
                    CultureInfo.InvariantCulture,
                    $"{bug.Name, -28} {(done.By is null ? "-" : done.Seeds.ToString(CultureInfo.InvariantCulture)), 5} {seconds, 7:0.0}  {(done.By is null ? "NOT CAUGHT" : done.By.ToString()), -42}"
                );
        string broken = done.Broken is { } b
            ? b.Length > 60
                ? b[..60] + "..."
                : b
            : bug.Promise;
        return $"{name} {broken}; {bug.Origin}{(done.Honest is { } honest ? "; ALSO FAILS WITHOUT THE BUG: " + honest : "")}";
    }
#else
    private static int Hunt(IReadOnlyList<PlantedBug> bugs, int workers, CancellationToken cancelled) =>
        throw new InvalidOperationException($"{bugs.Count} bugs, {workers} workers, {cancelled}: this build has none");
#endif
}
