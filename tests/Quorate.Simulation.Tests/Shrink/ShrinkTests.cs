using Quorate.Simulation.Scenarios;
using Quorate.Simulation.Shrink;

namespace Quorate.Simulation.Tests.Shrink;

/// <summary>The parts of shrinking that need no bug; with planted ones: <c>ShrinkMutantTests</c>.</summary>
[Trait("Tier", "Slow")]
public class ShrinkTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Of_a_list_that_shows_something_those_pieces_are_left_that_it_needs(int needed)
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
    public void A_search_that_is_ended_keeps_the_smallest_so_far()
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
    public void A_world_comes_back_from_its_scenario_file(WorldKind kind, string protocol = "raft")
    {
        var options = ScriptTests.OptionsOf(kind) with { Protocol = protocol };
        for (ulong seed = 1; seed <= 4; seed++)
        {
            var record = new WorldRecord();
            var drawn = SimRun.Run(seed, options with { Record = record });
            string text = new SeededScenario(seed, options with { Script = record.Script() }, null).Write("a page: a sentence");
            var read = SeededScenario.Read(text);
            Assert.Null(read.Run(null, out var said));
            Assert.Equal(drawn.Hash, said.Hash);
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
    public void What_a_file_says_wrong_is_said(string script, string wrong)
    {
        var (text, broken) = Scenario.Run(script + "\n");
        Assert.StartsWith(wrong, broken, StringComparison.Ordinal);
        Assert.Contains("  BROKEN: " + wrong, text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fault_that_no_world_knows_is_said_and_not_passed_over()
    {
        var (_, broken) = Scenario.Run("world core seed=1 faults=100ms\nat 0.01 earthquake n1\nexpect holds\n");
        Assert.Contains("earthquake", broken, StringComparison.Ordinal);
    }
}
