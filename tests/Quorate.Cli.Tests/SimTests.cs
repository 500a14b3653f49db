using System.Text.RegularExpressions;
using Quorate.Lab.Sim;
using Quorate.Simulation;
using Quorate.Simulation.Shrink;

namespace Quorate.Cli.Tests;

[Trait("Tier", "Slow")]
public class SimTests
{
    [Fact]
    public void Simulations_of_both_kinds_pass_and_the_same_seeds_give_the_same_hash()
    {
        ulong seeds = Amounts.Of(4, 8);
        var (code, first, _) = ManagedCommand.Run("sim", "--seeds", $"0..{seeds}", "--fault-seconds", "0.5");
        Assert.Equal(0, code);
        Assert.Contains($"{seeds} simulations, 0 failed", first, StringComparison.Ordinal);
        Assert.Contains("faults by kind: ", first, StringComparison.Ordinal);
        var (_, again, _) = ManagedCommand.Run("sim", "--seeds", $"0..{seeds}", "--fault-seconds", "0.5", "--workers", "1");
        Assert.Equal(HashIn(first), HashIn(again));

        static string HashIn(string output) => Regex.Match(output, "trace hash ([0-9a-f]{16})").Groups[1].Value;
    }

    [Fact]
    public void One_seed_prints_a_line_per_event_and_draws_a_picture()
    {
        using var directory = new TemporaryDirectory();
        string picture = Path.Combine(directory.Path, "sub", "world.html");
        var (code, output, _) = ManagedCommand.Run(
            "sim",
            "--protocol",
            "raft",
            "--world",
            "core",
            "--seed",
            "42",
            "--fault-seconds",
            "0.5",
            "--picture",
            picture
        );
        Assert.Equal(0, code);
        string[] lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal("# raft core world of seed 42", lines[0]);
        Assert.Matches("^# .* simulated seconds, .*; no invariant was violated$", lines[^1]);
        Assert.True(lines.Length > 100);
        Assert.All(lines[1..^1], line => Assert.Matches(@"^[0-9]+\.[0-9]{6}  (n[0-9]|c[0-9]|\*\*\*|    )", line));
        Assert.Contains("no invariant was violated", File.ReadAllText(picture), StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_violation_is_counted_and_reported_even_if_shrinking_fails(bool throws)
    {
        using var directory = new TemporaryDirectory();
        var failures = new SimFailures(new DirectoryInfo(directory.Path), 10, CancellationToken.None)
        {
            Shrink = (_, _, _, _) => throws ? throw new InvalidOperationException("the shrinker broke") : null,
        };
        var batch = new SimBatch(
            5,
            9,
            new SimWorlds("raft", "core"),
            new SimOptions { FaultMicros = 100_000 },
            failures,
            CancellationToken.None
        )
        {
            RunOne = (seed, options) =>
                SimRun.Run(seed, options) is var outcome && seed is 6 or 7
                    ? outcome with
                    {
                        Broken = "Planted",
                        Detail = "Planted: by the test",
                    }
                    : SimRun.Run(seed, options),
        };
        batch.Run(2, done => Wait.Until(() => done(), seconds: 600));
        var lines = batch.TakeLines();
        Assert.Contains("seed 6: Planted was violated: by the test", lines);
        Assert.Contains("seed 7: Planted was violated: by the test", lines);
        Assert.Contains("  to reproduce: ./quorate sim --protocol raft --world core --seed 6 --fault-seconds 0.1", lines);
        Assert.Single(lines, l => l.Contains("could not be shrunk", StringComparison.Ordinal)); // once per invariant
        Assert.Equal((4UL, 2UL), (batch.Now.Worlds, batch.Now.Broken));
        Assert.Equal(1, new SimProgress(batch).Close());
    }

    [Fact]
    public void A_canceled_batch_reports_its_progress_and_exit_code_130()
    {
        using var stop = new CancellationTokenSource();
        var batch = new SimBatch(
            0,
            1_000,
            new SimWorlds("raft", "core"),
            new SimOptions { FaultMicros = 100_000 },
            new SimFailures(new DirectoryInfo("none"), 0, stop.Token),
            stop.Token
        )
        {
            RunOne = (seed, options) =>
            {
                if (seed == 3)
                    stop.Cancel();
                return SimRun.Run(seed, options);
            },
        };
        batch.Run(1, done => Wait.Until(() => done(), seconds: 600));
        Assert.Equal(4UL, batch.Now.Worlds);
        Assert.Equal(130, new SimProgress(batch).Close());
    }

    [Fact]
    public void A_seeded_scenario_runs_and_is_drawn()
    {
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "small.txt"),
            picture = Path.Combine(directory.Path, "small.html");
        var script = new WorldScript
        {
            Faults = [new ScriptedFault(20_000, "power-cut", ["n1"], 7)],
            Clients = new() { [1] = [1, 2, 3] },
            CalmNetwork = true,
        };
        File.WriteAllText(
            file,
            new SeededScenario(42, new SimOptions { FaultMicros = 100_000, Script = script }, null).Write("a page: a sentence")
        );
        var (code, output, _) = ManagedCommand.Run("sim", "--scenario", file, "--picture", picture);
        Assert.Equal(0, code);
        Assert.Contains("at 0.020000 power-cut n1 chance=7\n", output, StringComparison.Ordinal);
        Assert.True(File.Exists(picture));

        File.AppendAllText(file, "expect breach Linearizable\n");
        var (wrong, text, error) = ManagedCommand.Run("sim", "--scenario", file);
        Assert.Equal(1, wrong);
        Assert.Contains("BROKEN: expected a violation of Linearizable, but the run passed", text, StringComparison.Ordinal);
        Assert.Contains("small.txt failed", error, StringComparison.Ordinal);
    }
}
