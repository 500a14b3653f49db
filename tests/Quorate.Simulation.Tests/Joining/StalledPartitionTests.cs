using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests the moves beside partitions without a quorum (joining.md §5). Members 1 and 2 of five are lost.</summary>
public class StalledPartitionTests
{
    [Theory, InlineData(3, 4, true), InlineData(4, 4, false), InlineData(4, 2, true)]
    public void Only_moves_with_a_quorum_count_toward_the_limit(int moves, int thirdHolder, bool startsAnother)
    {
        var moving = Enumerable
            .Range(1, moves)
            .Select(number => new GroupPartition(number, Members(1, 3, thirdHolder), []) { Incoming = Member(5), Outgoing = Member(1) });

        Assert.Equal(startsAnother, NextMove([.. moving, new(moves + 1, Members(1, 3, 4), [])]) is not null);
    }

    [Theory]
    [InlineData(new[] { 1, 3, 4 }, true), InlineData(new[] { 1, 2, 3 }, false)]
    [InlineData(new[] { 3, 4 }, true), InlineData(new[] { 1, 3 }, false)]
    public void Only_a_partition_with_a_quorum_gets_a_new_replica(int[] holders, bool moves) =>
        Assert.Equal(moves, NextMove([new(1, Members(holders), [])]) is not null);

    private static Move? NextMove(GroupPartition[] partitions)
    {
        var group = new GroupRow
        {
            Name = "shop",
            State = GroupState.Listed,
            Protocol = "raft",
            PartitionCount = partitions.Length,
            Replicas = 3,
            Epoch = 1,
            Partitions = partitions,
        };
        var members = new MemberAvailability(Members(1, 2, 3, 4, 5), static id => id.Value <= 2 ? long.MaxValue : 0)
        {
            SkipsStalled = true,
            Level = Since.VoterTarget,
        };
        return new MovePlanner([group], members).Next();
    }

    private static ConfiguredMember Member(int id) => new(new ReplicaId((byte)id), (ulong)id, true, $"host{id}:7101");

    private static ClusterConfiguration Members(params int[] ids) => new(ids.Order().Select(Member));
}
