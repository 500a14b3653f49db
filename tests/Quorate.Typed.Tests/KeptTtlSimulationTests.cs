using Quorate.Simulation;
using Quorate.Simulation.Served;

namespace Quorate.Typed.Tests;

/// <summary>Mixes writes that set, keep and remove times to live under faults, with a leader and without one (primitives.md §20).</summary>
[Trait("Tier", "Slow")]
public class KeptTtlSimulationTests
{
    [Theory, InlineData("raft"), FullData("totem"), FullData("pbft")]
    public void Only_entries_that_have_set_or_kept_a_time_to_live_expire(string protocol)
    {
        int wanted = Amounts.Full ? 10 : 1;
        int reports = 0;
        for (ulong seed = 1; seed <= 200 && reports < wanted; seed++)
        {
            var world = new ServedWorld(seed, new SimOptions { World = WorldKind.Typed, Protocol = protocol }) { KeepsTtls = true };
            world.Run();
            reports += world.Data.KeptTtls;
        }
        Assert.InRange(reports, wanted, int.MaxValue);
    }
}
