using Quorate.Runtime.Bootstrap;
using Quorate.Wire;

namespace Quorate.Runtime.Tests;

/// <summary>Checks the limits that the Restore section of docs/run/backup.md states for a restore without --above.</summary>
public sealed class RecoveryEpochsTests
{
    private const uint LargestDrawn = 255 * 256;

    [Theory]
    [InlineData("raft", 50, 50_000)]
    [InlineData("zab", 50, 50_000)]
    [InlineData("multi-paxos", 3, 500 * 256)]
    public void A_restore_stays_above_the_documented_number_of_partition_recoveries(string protocol, int recoveries, uint leaderEpochs)
    {
        var group = GroupOf(protocol);
        var partition = new GroupPartition(1, ClusterConfiguration.None, []);
        ulong term = 100_000; // at the backup; the catalog's bound is as low as it can be
        ulong restored = new EpochJump(0, RecoveryEpochs.GroupJump).TermAfter(group.Epoch, term);
        for (int i = 0; i < recoveries; i++)
        {
            partition = partition with { LastEpoch = group.Epoch + (uint)term + group.EpochsAhead }; // as high as it can be
            term = RecoveryEpochs.OfPartition(group, partition, above: 0).TermAfter(group.Epoch, term);
            Assert.True(group.Epoch + term >= partition.LastEpoch + group.EpochsAhead);
        }
        Assert.True(restored > term + leaderEpochs, $"term {restored} after {term}");
    }

    [Fact]
    public void Tokens_of_groups_stay_exact_as_floating_point_numbers_through_three_restores()
    {
        var group = GroupOf("multi-paxos");
        long epochs = 3L * (group.EpochsAhead + RecoveryEpochs.GroupJump + LargestDrawn + 255);
        Assert.True(epochs << 32 < 1L << 53);
    }

    [Fact]
    public void After_the_largest_estimate_the_tokens_of_500_more_restores_can_be_named()
    {
        long epochs = 500L * (65_536 + RecoveryEpochs.GroupJump + LargestDrawn + 255);
        Assert.True(RecoveryEpochs.LargestEstimate + (epochs << 32) < RecoveryEpochs.LargestToken);
    }

    private static GroupRow GroupOf(string protocol) =>
        new()
        {
            Name = "orders",
            State = GroupState.Listed,
            Protocol = protocol,
            PartitionCount = 1,
            Replicas = 3,
            Epoch = 1,
        };
}
