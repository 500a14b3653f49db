using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Tests rolling restarts and disk replacements by an operator who waits no longer than the documentation requires.</summary>
[Trait("Tier", "Slow")]
public class MaintenanceTests
{
    private static readonly string[] s_protocols = ["raft", "multi-paxos", "zab", GroupRow.PrimaryBackup];

    [Theory, InlineData("raft"), FullData("multi-paxos"), InlineData("zab"), FullData(GroupRow.PrimaryBackup)]
    public void A_rolling_restart_that_waits_for_ready_loses_nothing(string protocol) =>
        Run(protocol, GroupRow.Memory, MaintenanceGate.Ready, replacesDisks: false);

    [Theory, InlineData("raft"), InlineData("multi-paxos"), FullData("zab"), FullData(GroupRow.PrimaryBackup)]
    public void A_rolling_restart_that_waits_for_safe_to_stop_loses_nothing(string protocol) =>
        Run(protocol, GroupRow.Memory, MaintenanceGate.SafeToStop, replacesDisks: false);

    [Theory, InlineData("raft"), FullData("multi-paxos"), FullData("zab"), InlineData(GroupRow.PrimaryBackup)]
    public void Replacing_disks_and_waiting_for_ok_at_any_member_loses_nothing(string protocol) =>
        Run(protocol, GroupRow.Disk, MaintenanceGate.Healthy, replacesDisks: true);

    [Fact]
    public void Replacing_disks_and_waiting_for_ready_loses_nothing() => Run("raft", GroupRow.Mapped, MaintenanceGate.Ready, true);

    [Fact]
    public void A_rolling_restart_that_waits_for_ready_loses_no_gossip_entry() => SeedRange.Run(5_000, 1, 60, RestartWithGossip);

    [Fact]
    public void A_learner_blocks_no_gate_of_a_rolling_restart() => SeedRange.Run(6_000, 1, 60, static seed => RestartWithLearner(seed));

    /// <summary>
    /// Runs seeds until a killed member has passed some entries only to the member that is next to stop. The first seed is known to do so.
    /// </summary>
    [Fact]
    public void The_last_holder_of_a_killed_members_gossip_entries_is_not_safe_to_stop() =>
        Assert.Contains(Enumerable.Range(6_003, 300), static seed => RestartWithLearner((ulong)seed).HasMetLastCopy);

    private static MaintenanceSimulation RestartWithLearner(ulong seed)
    {
        // The small segments of simulated members are too small for a sixth member.
        var simulation = new MaintenanceSimulation(seed, s_protocols[seed % 4], GroupRow.Memory, hasGossip: true, maxMembers: 3);
        simulation.AddLearner();
        simulation.Maintain((MaintenanceGate)(seed % 3), replacesDisks: false);
        var learner = simulation.Cluster.Members[^1].Member;
        Assert.False(learner.Sessions.Configuration.Find(learner.Options.Self)!.Voter);
        return simulation;
    }

    internal static void RestartWithGossip(ulong seed)
    {
        var simulation = new MaintenanceSimulation(seed, "raft", GroupRow.Disk, hasGossip: true);
        simulation.Maintain(MaintenanceGate.Ready, replacesDisks: seed % 3 == 0);
        Assert.True(simulation.DroppedChanges > 0, $"seed {seed}: no change was dropped");
    }

    private static void Run(string protocol, string storage, MaintenanceGate gate, bool replacesDisks)
    {
        int first = 100 * Array.IndexOf(s_protocols, protocol) + 1000 * (int)gate;
        // The tests of planted bugs need both of Raft's seeds.
        int count = (int)Amounts.Of(protocol == "raft" ? 2u : 1u, 20);
        for (int seed = first; seed < first + count; seed++)
        {
            try
            {
                new MaintenanceSimulation((ulong)seed, protocol, storage).Maintain(gate, replacesDisks);
            }
            catch (BreachException breach)
            {
                Assert.Fail($"seed {seed}: {breach.Message}");
            }
        }
    }
}
