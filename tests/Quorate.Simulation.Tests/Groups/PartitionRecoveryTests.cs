using Quorate.Simulation.Recovery;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>`quorate recover --group` in a cluster that keeps running (partitions.md §4.7).</summary>
[Trait("Tier", "Slow")]
public class PartitionRecoveryTests
{
    [Theory, InlineData("raft", 0), InlineData("zab", 100), InlineData("multi-paxos", 200)]
    public void A_partition_continues_from_its_last_copy(string protocol, ulong firstSeed) =>
        SeedRange.Run(firstSeed, 1, 60, seed => new PartitionRecoverySimulation(protocol, seed).Run());
}
