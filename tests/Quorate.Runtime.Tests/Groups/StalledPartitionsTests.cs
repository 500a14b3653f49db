using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Groups;

/// <summary>Tests the message for operators about partitions whose members are mostly unreachable.</summary>
public class StalledPartitionsTests
{
    private static GroupRow Group(string protocol, params byte[][] partitions) =>
        new()
        {
            Name = "orders",
            State = GroupState.Listed,
            Protocol = protocol,
            PartitionCount = partitions.Length,
            Replicas = 0,
            Epoch = 1,
            Partitions =
            [
                .. partitions.Select(
                    (members, i) =>
                        new GroupPartition(
                            i + 7,
                            new ClusterConfiguration(members.Select(id => new ConfiguredMember(new ReplicaId(id), id, true, $"h{id}:1"))),
                            members
                        )
                ),
            ],
        };

    private static string Of(GroupRow group, byte[] away, (byte Member, int Partition)? closed = null) =>
        StalledPartitions.Of(group, id => away.Contains(id.Value), (id, partition) => closed == (id.Value, partition));

    [Fact]
    public void Partitions_without_a_majority_name_the_members_to_start()
    {
        var group = Group("raft", [1, 2, 3], [1, 4, 5], [2, 4, 5], [2]);
        Assert.Equal("", Of(group, [4]));
        Assert.Equal("partitions 8, 9 wait for members that are away: start 4, 5", Of(group, [4, 5]));
        Assert.Equal("partition 10 waits for member 2, which is away: start it", Of(group, [2]));
        Assert.Equal("", Of(Group("primary-backup", [1, 2, 3]), [1, 2])); // its catalog row reports this, and the last replica serves alone
    }

    [Fact]
    public void A_deleted_group_waits_for_the_members_that_have_not_confirmed_the_deletion()
    {
        var group = Group("raft", [1, 2, 3]) with { State = GroupState.Leaving };
        GroupRow ConfirmedBy(params byte[] members) => group with { Partitions = [group.Partitions[0] with { Reported = members }] };
        Assert.Equal("partition 7 waits for members that are away: start 2, 3", Of(ConfirmedBy(1), [2, 3]));
        Assert.Equal("", Of(ConfirmedBy(1, 2), [2, 3]));
        Assert.Equal("", Of(ConfirmedBy(), [3]));
    }

    [Fact]
    public void A_replica_that_its_member_has_closed_does_not_count()
    {
        var group = Group("raft", [1, 2, 3]);
        Assert.Equal("partition 7 waits for member 3, which is away: start it", Of(group, [3], (1, 7)));
        Assert.Equal("", Of(group, [], (1, 7)));
    }
}
