using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Atomic;

/// <summary>Runs the simulation of atomic commit with many seeds.</summary>
public class CommitSimulationTests(ITestOutputHelper output)
{
    private static SimOptions Options(string protocol) => new() { World = WorldKind.Commit, Protocol = protocol };

    [Theory, InlineData("2pc"), InlineData("3pc")]
    public void The_same_seed_produces_the_same_run(string protocol)
    {
        var options = Options(protocol);
        for (ulong seed = 1; seed <= 3; seed++)
            Assert.Equal(SimRun.Run(seed, options), SimRun.Run(seed, options with { Line = _ => { } }));
    }

    /// <summary>Two-phase commit runs under every fault. Three-phase commit runs only under crashes.</summary>
    [Theory, InlineData("2pc"), InlineData("3pc")]
    [Trait("Tier", "Slow")]
    public void All_participants_reach_the_same_decision(string protocol)
    {
        ulong seeds = Amounts.Of(15, 3_000);
        long operations = 0,
            faults = 0;
        for (ulong seed = 0; seed < seeds; seed++)
        {
            var outcome = SeededRun.AssertPasses(seed, Options(protocol));
            operations += outcome.Operations;
            faults += outcome.Faults;
        }
        output.WriteLine($"{operations} operations, {faults} faults");
        Assert.True(
            operations > 20 * (long)seeds && faults > 2 * (long)seeds,
            $"{operations} operations, {faults} faults: the seeds exercise too little"
        );
    }

    /// <summary>In this seed, a list of prepared transactions waits for a pause that a second pause shortens.</summary>
    [Fact]
    public void Overlapping_pauses_keep_the_replies_of_a_resource_in_order() => SeededRun.AssertPasses(1555, Options("2pc"));

    /// <summary>This failure is expected (atomic-commit.md §4.4). It shows that the simulation can detect a disagreement.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void Three_phase_commit_violates_agreement_under_network_partitions()
    {
        const ulong RecordedSeed = 54;
        for (ulong seed = RecordedSeed; seed < RecordedSeed + 200; seed++)
            if (SimRun.Run(seed, Options("3pc-cut")).Broken is "Agreement")
                return;
        Assert.Fail("All participants agreed in 200 seeds with partitions, pauses and lost messages.");
    }

    /// <summary>Each sample command in atomic-commit.md prints the lines that the page shows.</summary>
    [Fact]
    public void The_sample_runs_in_the_documentation_are_up_to_date()
    {
        string[] page = File.ReadAllLines(Path.Join(Path.GetDirectoryName(Here()), "../../../docs/internals/protocols/atomic-commit.md"));
        int runs = 0;
        for (int i = 0; i < page.Length; i++)
        {
            if (Regex.Match(page[i], "^    ./quorate sim --protocol (.*) --seed (.*) \\| grep") is not { Success: true } command)
                continue;
            var printed = new HashSet<string>();
            var options = Options(command.Groups[1].Value) with { Line = line => printed.Add(line) };
            var outcome = SimRun.Run(ulong.Parse(command.Groups[2].Value, CultureInfo.InvariantCulture), options);
            printed.Add($"seed {outcome.Seed}: {outcome.Broken} was violated: {outcome.Detail.Split(": ", 2)[^1]}");
            for (i += 2; page[i].StartsWith("    ", StringComparison.Ordinal); i++)
                Assert.Contains(page[i][4..], printed);
            runs++;
        }
        Assert.Equal(3, runs);
    }

    private static string Here([CallerFilePath] string here = "") => here;
}
