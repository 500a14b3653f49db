using Quorate.Simulation.Shrink;
using Quorate.Simulation.Tests.Core;
using Quorate.Simulation.Tests.Served;

namespace Quorate.Simulation.Tests.Shrink;

/// <summary>What was drawn, said outright, is the same world; a part of it is a world, too.</summary>
[Trait("Tier", "Slow")]
public class ScriptTests
{
    [Theory, InlineData(WorldKind.Core, 15), InlineData(WorldKind.Served, 4), InlineData(WorldKind.Cas, 10)]
    public void A_recorded_world_said_outright_is_that_very_world(WorldKind kind, int seeds)
    {
        var options = OptionsOf(kind);
        long faults = 0;
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var record = new WorldRecord();
            var drawn = SimRun.Run(seed, options with { Record = record });
            Assert.Equal(drawn, SimRun.Run(seed, options)); // taking down changes nothing
            var said = SimRun.Run(seed, options with { Script = record.Script() });
            Assert.True(
                drawn.Hash == said.Hash && drawn.Operations == said.Operations && drawn.Faults == said.Faults,
                $"seed {seed}: {drawn} and {said}"
            );
            faults += record.Faults.Count;
        }
        Assert.True(faults > seeds * 3, $"{faults} faults in {seeds} worlds: too tame");
    }

    internal static SimOptions OptionsOf(WorldKind kind) =>
        kind switch
        {
            WorldKind.Core => CoreHunt.Options,
            WorldKind.Served => ServedHunt.Options,
            _ => new SimOptions { World = kind, FaultMicros = 2_000_000 },
        };

    [Fact]
    public void Who_is_hit_can_be_said_otherwise()
    {
        var record = new WorldRecord();
        ulong seed = 1;
        while (!record.Faults.Exists(f => f.Name == "power-cut" && f.On.Count > 0))
            SimRun.Run(seed++, CoreHunt.Options with { Record = record = new WorldRecord() });
        seed--;
        var crash = record.Faults.Find(f => f.Name == "power-cut")!;
        foreach (string member in (string[])["n1", "n2"])
        {
            var again = new WorldRecord();
            var lost = new List<string>();
            _ = SimRun.Run(
                seed,
                CoreHunt.Options with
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
    public void A_world_without_faults_and_with_one_client_holds_every_promise()
    {
        foreach (var options in (SimOptions[])[CoreHunt.Options, ServedHunt.Options, OptionsOf(WorldKind.Cas)])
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
