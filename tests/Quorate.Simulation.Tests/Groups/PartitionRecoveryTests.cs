namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests `quorate recover --group` in a cluster that keeps running (partitions.md §4.7).</summary>
[Trait("Tier", "Slow")]
public class PartitionRecoveryTests
{
    [Theory, InlineData("raft", 0), FullData("zab", 100), FullData("multi-paxos", 200)]
    public void A_partition_continues_from_its_last_copy(string protocol, ulong firstSeed) =>
        SeedRange.Run(firstSeed, 1, 60, seed => new PartitionRecoverySimulation(protocol, seed).Run());

    [Fact]
    public void A_raft_partition_that_regains_its_quorum_needs_no_recovery() => new PartitionRecoverySimulation("raft", 29).Run();

    /// <summary>Two of four voters are lost, and the leader proposes a configuration of three that can never be chosen.</summary>
    [Theory, InlineData(232), FullData(234)]
    public void A_configuration_that_was_only_proposed_does_not_prevent_the_recovery(ulong seed)
    {
        var simulation = new PartitionRecoverySimulation("multi-paxos", seed) { ChecksRefusal = false };
        simulation.Run();
        Assert.True(simulation.HadPendingChange, $"seed {seed} no longer reaches this case: choose another one");
    }
}
