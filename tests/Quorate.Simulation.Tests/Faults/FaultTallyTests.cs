using Quorate.Simulation.Faults;
using Quorate.Simulation.Tests.Core;
using Quorate.Simulation.Tests.Served;

namespace Quorate.Simulation.Tests.Faults;

public class FaultTallyTests
{
    [Fact, Trait("Tier", "Slow")]
    public void A_total_is_the_sum_of_the_kinds_that_count()
    {
        var one = SimRun.Run(7, CoreSimulationTests.Options);
        var other = SimRun.Run(7, ServedSimulationTests.Options);
        var both = new FaultTally();
        both.Add(one.FaultsByKind);
        both.Add(other.FaultsByKind);
        Assert.True(one.Faults > 0 && other.Faults > 0);
        Assert.Equal(one.Faults + other.Faults, both.Total);
        Assert.Equal(both.Total, FaultTally.Kinds.Where(FaultTally.IsInTotal).Sum(k => both[k]));
    }

    /// <summary>Each fault is counted in at least one phase, and no phase has more than the total.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void Each_fault_is_counted_in_a_phase()
    {
        var tally = new FaultTally();
        for (ulong seed = 1; seed <= 10; seed++)
            tally.Add(SimRun.Run(seed, CoreSimulationTests.Options).FaultsByKind);
        foreach (var kind in FaultTally.Kinds)
        {
            var phases = Enum.GetValues<FaultPhase>().Select(p => tally.Of(kind, p)).ToList();
            Assert.True(
                phases.Sum() >= tally[kind] && phases.Max() <= tally[kind],
                $"{kind}: {tally[kind]} in phases {string.Join(", ", phases)}"
            );
        }
        Assert.All(Enum.GetValues<FaultPhase>(), p => Assert.Contains(FaultTally.Kinds, k => tally.Of(k, p) > 0));
    }

    [Fact]
    public void Fault_kinds_have_readable_names() => Assert.Equal("power cut of all", FaultTally.NameOf(FaultKind.PowerCutOfAll));
}
