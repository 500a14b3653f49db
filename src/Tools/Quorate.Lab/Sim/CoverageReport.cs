using System.Globalization;
using Quorate.Simulation;
using Quorate.Simulation.Coverage;
using Quorate.Simulation.Faults;

namespace Quorate.Lab.Sim;

/// <summary>Implements <c>quorate sim --coverage</c>, which reports how many seeds exercised each rule, fault and message.</summary>
internal static class CoverageReport
{
    public static int Run(ulong from, ulong to, SimOptions options, int workers, CancellationToken cancelled)
    {
        string Text(double number) => number.ToString(CultureInfo.InvariantCulture);
        if (!PlantedBuild.IsThis)
            return PlantedBuild.Run(
                [
                    "--coverage",
                    "--seeds",
                    $"{Text(from)}..{Text(to)}",
                    .. options.World switch
                    {
                        WorldKind.Cas => ["--protocol", "caspaxos"],
                        WorldKind.Pbft => ["--protocol", "pbft"],
                        _ => new[] { "--protocol", options.Protocol, "--world", options.World.ToString().ToLowerInvariant() },
                    },
                    "--fault-seconds",
                    Text(options.FaultMicros / 1e6),
                    "--workers",
                    Text(workers),
                ],
                cancelled
            );
        var tally = new CoverageTally();
        var broken = new List<SimOutcome>();
        ulong next = from;
        var threads = SimThreads.Start(workers, () =>
        {
            ulong seed;
            while (!cancelled.IsCancellationRequested && (seed = Interlocked.Increment(ref next) - 1) < to)
            {
                var outcome = SimRun.Run(seed, options);
                lock (tally)
                {
                    tally.Add(outcome);
                    if (outcome.Broken is not null)
                        broken.Add(outcome);
                }
            }
        });
        foreach (var thread in threads)
            thread.Join();
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{tally.Seeds} seeds of the world `{options.World.ToString().ToLowerInvariant()}`, {options.FaultMicros / 1e6} s of faults each"
            )
        );
        var never = new List<string>();
        PrintRules(tally, options, never);
        if (tally.Classifier is not null)
            PrintMessages(tally, never);
        PrintFaults(tally, never);
        Console.WriteLine(
            $"\n## " + $"Never\n\n{(never.Count == 0 ? "everything above was reached" : string.Join('\n', never.Select(n => "- " + n)))}"
        );
        foreach (var outcome in broken)
            Console.WriteLine($"seed {outcome.Seed}: {outcome.Broken}: {outcome.Detail.Split('\n')[0]}");
        return broken.Count == 0 ? 0 : 1;
    }

    private static void PrintRules(CoverageTally tally, SimOptions options, List<string> never)
    {
#if MUTANTS
        string section = "";
        foreach (var rule in RuleCatalog.All)
        {
            if (!IsOf(options, rule.Section))
                continue;
            if (rule.Section != section)
                Console.WriteLine($"\n## {section = rule.Section}\n\n| rule | seeds | description |\n|---:|---:|---|");
            int seeds = tally.SeedsOf(rule.Rule);
            Console.WriteLine($"| {rule.Number} | {PlantedBuild.Text(seeds)} | {rule.Text} |");
            if (seeds == 0)
                never.Add($"{section.Split(' ')[0]} rule {rule.Number}: {rule.Text}");
        }
#else
        never.Add($"{tally.Seeds} seeds of {options.World}: this build counts no rules");
#endif
    }

#if MUTANTS
    /// <summary>Returns whether a section of rules applies to the world. Only served worlds have sessions.</summary>
    private static bool IsOf(SimOptions options, string section) =>
        section.Split(' ')[0] switch
        {
            "Storage" => true,
            "Sessions" => options.World == WorldKind.Served,
            var protocol => string.Equals(
                protocol,
                options.World switch
                {
                    WorldKind.Cas => "",
                    WorldKind.Pbft => "pbft",
                    _ => options.Protocol,
                },
                StringComparison.OrdinalIgnoreCase
            ),
        };
#endif

    private static void PrintFaults(CoverageTally tally, List<string> never)
    {
        var phases = Enum.GetValues<FaultPhase>();
        Console.WriteLine(
            "\n## Faults: the seeds in which each occurred, its total count, and its count per phase\n\n"
                + "| fault | seeds | times | "
                + string.Join(" | ", phases.Select(p => p.ToString()))
                + " |\n|---|---:|---:|"
                + string.Concat(Enumerable.Repeat("---:|", phases.Length))
        );
        foreach (var kind in FaultTally.Kinds)
        {
            Console.WriteLine(
                $"| {FaultTally.NameOf(kind)} | {PlantedBuild.Text(tally.SeedsOf(kind))} | {PlantedBuild.Text(tally.Faults[kind])} | {string.Join(" | ", phases.Select(p => tally.Faults.Of(kind, p) is > 0 and var n ? PlantedBuild.Text(n) : "-"))} |"
            );
            if (tally.SeedsOf(kind) == 0)
                never.Add("fault: " + FaultTally.NameOf(kind));
        }
    }

    private static void PrintMessages(CoverageTally tally, List<string> never)
    {
        var names = tally.Classifier!.Names;
        // A role that received no message does not exist in this protocol.
        int[] roles =
        [
            .. Enumerable
                .Range(0, MessageCoverage.Roles)
                .Where(role => Enumerable.Range(1, names.Count - 1).Any(kind => tally.SeedsOf(kind, (Role)role) > 0)),
        ];
        Console.WriteLine(
            "\n## Messages by the receiver's role: seeds, and the replies that the same step produced "
                + "(some are sent after a disk write)\n\n| message | "
                + string.Join(" | ", roles.Select(role => (Role)role))
                + " | answers |\n|---|"
                + string.Concat(Enumerable.Repeat("---:|", roles.Length))
                + "---|"
        );
        for (int kind = 1; kind < names.Count; kind++)
        {
            var cells = new List<string>();
            var answers = new List<string>();
            foreach (int role in roles)
            {
                int seeds = tally.SeedsOf(kind, (Role)role);
                cells.Add(seeds == 0 ? "-" : PlantedBuild.Text(seeds));
                if (seeds == 0)
                    never.Add($"{names[kind]} at a {(Role)role}");
            }
            for (int answer = 0; answer < names.Count; answer++)
            {
                int max = roles.Max(role => tally.SeedsOf(kind, (Role)role, answer));
                if (max > 0)
                    answers.Add($"{(answer == 0 ? "none" : names[answer])} {PlantedBuild.Text(max)}");
            }
            Console.WriteLine($"| {names[kind]} | {string.Join(" | ", cells)} | {string.Join(", ", answers)} |");
        }
    }
}
