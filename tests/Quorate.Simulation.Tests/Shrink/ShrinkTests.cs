using Quorate.Simulation.Scenarios;
using Quorate.Simulation.Shrink;

namespace Quorate.Simulation.Tests.Shrink;

/// <summary>Tests the parts of shrinking that need no planted bug. <c>ShrinkMutantTests</c> covers the rest.</summary>
[Trait("Tier", "Slow")]
public class ShrinkTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Delta_debugging_keeps_exactly_the_needed_elements(int needed)
    {
        var wanted = Enumerable.Range(1, needed).Select(i => i * 29).ToList();
        int tries = 0;
        var least = DeltaDebugger.Min(
            Enumerable.Range(0, 100).ToList(),
            part =>
            {
                tries++;
                return wanted.TrueForAll(part.Contains);
            },
            () => false
        );
        Assert.Equal(wanted, least);
        Assert.True(tries < 200, $"{tries} tries");
    }

    [Fact]
    public void A_stopped_search_returns_the_smallest_result_so_far()
    {
        int tries = 0;
        var least = DeltaDebugger.Min(
            Enumerable.Range(0, 64).ToList(),
            part =>
            {
                tries++;
                return part.Contains(0);
            },
            () => tries >= 4
        );
        Assert.Equal(4, tries);
        Assert.True(least.Count is > 1 and < 64 && least.Contains(0), $"{least.Count}");
    }

    [Theory, InlineData(WorldKind.Core), InlineData(WorldKind.Served), InlineData(WorldKind.Cas), InlineData(WorldKind.Served, "pbft")]
    public void A_scenario_file_reproduces_its_run(WorldKind kind, string protocol = "raft")
    {
        var options = ScriptTests.OptionsOf(kind) with { Protocol = protocol };
        for (ulong seed = 1; seed <= Amounts.Of(1, 4); seed++)
        {
            var record = new WorldRecord();
            var original = SimRun.Run(seed, options with { Record = record });
            string text = new SeededScenario(seed, options with { Script = record.Script() }, null).Write("a page: a sentence");
            var read = SeededScenario.Read(text);
            Assert.Null(read.Run(null, out var replayed));
            Assert.Equal(original.Hash, replayed.Hash);
            Assert.Equal(text, read.Write("a page: a sentence"));
            Assert.Equal((text, null), Scenario.Run(text));
        }
    }

    [Theory]
    [InlineData("world core seed=1 faults=10ms\nclient c1 asks nothing", "the scenario has no 'expect' line")]
    [InlineData("world core seed=1 faults=10ms\nexpect breach Linearizable", "expected a violation of Linearizable, but the run passed")]
    [InlineData("world moon seed=1 faults=10ms\nexpect holds", "unknown kind of world")]
    [InlineData("world core faults=10ms\nexpect holds", "seed= is missing")]
    [InlineData("world core seed=1 faults=10ms\nat noon crash n1\nexpect holds", "'noon' is not a time in seconds")]
    [InlineData("world core seed=1 faults=10ms\nkill n1\nexpect holds", "unknown command")]
    public void An_error_in_a_scenario_file_is_reported(string script, string wrong)
    {
        var (text, broken) = Scenario.Run(script + "\n");
        Assert.StartsWith(wrong, broken, StringComparison.Ordinal);
        Assert.Contains("  BROKEN: " + wrong, text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_fault_is_reported_and_not_ignored()
    {
        var (_, broken) = Scenario.Run("world core seed=1 faults=100ms\nat 0.01 earthquake n1\nexpect holds\n");
        Assert.Contains("earthquake", broken, StringComparison.Ordinal);
    }
}
