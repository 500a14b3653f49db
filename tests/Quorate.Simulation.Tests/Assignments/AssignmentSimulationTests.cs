using Quorate.Simulation.Assignments;

namespace Quorate.Simulation.Tests.Assignments;

/// <summary>Tests the invariants of assignments.md §1 under faults.</summary>
[Trait("Tier", "Slow")]
public class AssignmentSimulationTests
{
    [Theory]
    [InlineData("raft", 1), FullData("zab", 101), FullData("multi-paxos", 201)]
    public void Every_key_has_one_owner_and_moves_only_when_it_must(string protocol, ulong firstSeed)
    {
        var violations = new List<string>();
        for (ulong seed = firstSeed; seed < firstSeed + Amounts.Seeds(1, 100); seed++)
            if (Record.Exception(new AssignmentSimulation(protocol, seed).Run) is { } failure)
                violations.Add($"seed {seed}: {(failure is BreachException ? failure.Message : failure.ToString())}");
        Assert.True(violations is [], string.Join('\n', violations));
    }

    /// <summary>The second strike once shortened the rest, so that its instance was healthy while others were still failing.</summary>
    [Fact]
    public void Two_strikes_in_one_round_of_retries_move_no_key() => new AssignmentSimulation("raft", 63).Run();

    [Fact]
    public void An_assignment_with_a_failing_key_is_not_idle()
    {
        var fleet = new AssignmentSimulation("raft", 1).Fleet;
        fleet.Settle();
        fleet.All.ForEach(application => application.BadKey = fleet.Keys.Min);
        Assert.Equal("Idle", Assert.Throws<BreachException>(fleet.CheckIdle).Promise);
    }
}
