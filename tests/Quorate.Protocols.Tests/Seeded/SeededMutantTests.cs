#if MUTANTS
using System.Globalization;
using Quorate.Simulation;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>Keeps the detectors of the planted bugs that have no recorded seed in the varied core simulation.</summary>
[Trait("Category", "Mutants")]
public class SeededMutantTests
{
    [Theory]
    [InlineData(Mutant.SlotsForgottenIsFree, 0)]
    public void A_planted_bug_fails_MultiPaxos(Mutant bug, ulong from) =>
        PlantedBug.AssertCaughtFromSeed(
            bug,
            from,
            3_000,
            seed =>
                MultiPaxosWorld.Run(
                    seed,
                    bug != Mutant.SlotsDirectoryIgnored
                        ? null
                        : WorldShape.Of(seed) with
                        {
                            Members = 3,
                            Spares = 1,
                            Rule = default,
                            Hub = false,
                            Membership = true,
                            Wipes = true,
                            FaultMicros = 60_000,
                        }
                ),
            _ => true
        );

    [Theory]
    [InlineData(Mutant.ZabNewQuorumAlone, 0)]
    public void A_planted_bug_fails_Zab(Mutant bug, ulong from) =>
        PlantedBug.AssertCaughtFromSeed(bug, from, 2_000, seed => ZabWorld.Run(seed), _ => true);

    [Theory]
    [InlineData(Mutant.OldSupplyTaken, 20)]
    public void A_planted_bug_fails_Totem(Mutant bug, ulong from) =>
        PlantedBug.AssertCaughtFromSeed(bug, from, 2_000, seed => PrimaryWorld.Run(seed), _ => true);

    /// <summary>Searches for detectors. QUORATE_SEARCH names a file with one job per line, and the results are written next to it.</summary>
    [Fact]
    public void Search()
    {
        if (Environment.GetEnvironmentVariable("QUORATE_SEARCH") is not { } file)
            return;
        var jobs = System.Collections.Concurrent.Partitioner.Create(
            File.ReadAllLines(file),
            System.Collections.Concurrent.EnumerablePartitionerOptions.NoBuffering
        );
        Parallel.ForEach(jobs, new ParallelOptions { MaxDegreeOfParallelism = 2 }, line =>
        {
            string result = RunJob(line.Split(' '));
            lock (file)
                File.AppendAllText(file + ".out", $"{line} => {result}\n");
        });
    }

    private static string RunJob(string[] job)
    {
        var bug = Enum.Parse<Mutant>(job[1]);
        if (job[0] is "Raft" or "MultiPaxos" or "Zab" or "Totem")
            return RunScripts(
                s =>
                    job[0] switch
                    {
                        "Raft" => RaftScript.Run(s),
                        "MultiPaxos" => MultiPaxosScript.Run(s),
                        "Zab" => ZabScript.Run(s),
                        _ => TotemScript.Run(s),
                    },
                bug,
                job[2]
            );
        var options = new SimOptions { Varied = true, Protocol = job[0] };
        long end = Environment.TickCount64 + 1000 * int.Parse(job[3], CultureInfo.InvariantCulture);
        ulong seed = ulong.Parse(job[2], CultureInfo.InvariantCulture);
        string text = "";
        for (bool found = false; !found && Environment.TickCount64 < end; seed++)
        {
            bool noted = false;
            string note = string.Join(' ', job.Skip(4));
            Action<string> watch = l => noted |= l.Contains(note, StringComparison.Ordinal);
            var outcome = SimRun.Run(seed, options with { Mutant = bug, Line = note.Length > 0 ? watch : null });
            if (outcome.Broken is null && !noted)
                continue;
            found = SimRun.Run(seed, options).Broken is null;
            text += $"{(found ? "CAUGHT" : "FAILS")} {seed} {outcome.Detail}; ";
        }
        return $"{text}next {seed}";
    }

    private static string RunScripts(Func<string, string> run, Mutant bug, string folder)
    {
        string text = "";
        foreach (string file in Directory.GetFiles(folder, "*.txt"))
        {
            string expected = PlantedBug.With(Mutant.None, () => run(File.ReadAllText(file)));
            string actual = PlantedBug.With(bug, () => run(File.ReadAllText(file)));
            File.WriteAllText(file + ".None", expected);
            if (actual == expected)
                continue;
            File.WriteAllText($"{file}.{bug}", actual);
            text += $"{Path.GetFileName(file)} {actual.Split('\n').FirstOrDefault(l => l.Contains("BROKEN", StringComparison.Ordinal))}; ";
        }
        return text;
    }
}
#endif
