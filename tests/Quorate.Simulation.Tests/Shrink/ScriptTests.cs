using Quorate.Simulation.Shrink;
using Quorate.Simulation.Tests.Core;
using Quorate.Simulation.Tests.Served;

namespace Quorate.Simulation.Tests.Shrink;

/// <summary>Checks that a script of a run's random choices reproduces that run, and that an edited script also runs.</summary>
[Trait("Tier", "Slow")]
public class ScriptTests
{
    [Theory, InlineData(WorldKind.Core, 15), InlineData(WorldKind.Served, 4), InlineData(WorldKind.Cas, 10)]
    public void A_recorded_script_reproduces_its_run(WorldKind kind, ulong fullSeeds)
    {
        int seeds = (int)Amounts.Of(2, fullSeeds);
        var options = OptionsOf(kind);
        long faults = 0;
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var record = new WorldRecord();
            var original = SimRun.Run(seed, options with { Record = record });
            Assert.Equal(original, SimRun.Run(seed, options)); // recording does not change the run
            var replayed = SimRun.Run(seed, options with { Script = record.Script() });
            Assert.True(
                original.Hash == replayed.Hash && original.Operations == replayed.Operations && original.Faults == replayed.Faults,
                $"seed {seed}: {original} and {replayed}"
            );
            faults += record.Faults.Count;
        }
        Assert.True(faults > seeds * 3, $"{faults} faults in {seeds} runs: the seeds exercise too little");
    }

    internal static SimOptions OptionsOf(WorldKind kind) =>
        kind switch
        {
            WorldKind.Core => CoreSimulationTests.Options,
            WorldKind.Served => ServedSimulationTests.Options,
            _ => new SimOptions { World = kind, FaultMicros = 2_000_000 },
        };

    [Fact]
    public void A_script_can_change_the_target_of_a_fault()
    {
        var record = new WorldRecord();
        ulong seed = 1;
        while (!record.Faults.Exists(f => f.Name == "power-cut" && f.On.Count > 0))
            SimRun.Run(seed++, CoreSimulationTests.Options with { Record = record = new WorldRecord() });
        seed--;
        var crash = record.Faults.Find(f => f.Name == "power-cut")!;
        foreach (string member in (string[])["n1", "n2"])
        {
            var again = new WorldRecord();
            var lost = new List<string>();
            _ = SimRun.Run(
                seed,
                CoreSimulationTests.Options with
                {
                    Script = record.Script() with { Faults = [crash with { On = [member] }] },
                    Record = again,
                    Line = line =>
                    {
                        if (line.Contains("loses power", StringComparison.Ordinal))
                            lost.Add(line);
                    },
                }
            );
            Assert.Equal([member], Assert.Single(again.Faults).On);
            Assert.Contains(member, Assert.Single(lost), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_script_with_one_client_and_no_faults_keeps_all_invariants()
    {
        foreach (var options in (SimOptions[])[CoreSimulationTests.Options, ServedSimulationTests.Options, OptionsOf(WorldKind.Cas)])
        {
            var outcome = SimRun.Run(
                7,
                options with
                {
                    Script = new WorldScript
                    {
                        Faults = [],
                        Clients = new() { [1] = [1, 2, 3] },
                        CalmNetwork = true,
                    },
                }
            );
            Assert.True(outcome.Broken is null && outcome.Faults == 0 && outcome.Operations > 0, outcome.ToString());
        }
    }
}
