namespace Quorate.Storage.Tests;

/// <summary>A replica knows its share of a group's keys after a restart, without the catalog (keys.md §3).</summary>
public class KeyShareTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Key_shares_and_incarnations_survive_a_restart_in_any_combination(ulong seed)
    {
        var random = new Prng(seed);
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        List<ReplicaAssignment> written = [];
        for (int partition = 1; partition <= 20; partition++)
        {
            int partitions = 1 + (int)random.Below(256);
            written.Add(
                new ReplicaAssignment(partition, AssignmentState.Begun, "orders", "raft", 1, ClusterConfiguration.None)
                {
                    Keys = partition % 2 == 0 ? new KeyShare(partition == 2 ? 0 : (int)random.Below(partitions), partitions) : default,
                    Incarnation = partition % 3 == 0 ? 1 + (uint)random.Below(100) : 0,
                }
            );
            member.Store.Assignments.Set(written[^1]);
        }
        while (member.Store.Assignments.Saved < member.Store.Assignments.Version)
            member.Advance(1_000);

        member.KillAndOpen();

        Assert.Equal(
            written.Select(static a => (a.Partition, a.Keys, a.Incarnation)),
            member.Store.Assignments.All.Select(static a => (a.Partition, a.Keys, a.Incarnation))
        );
    }
}
