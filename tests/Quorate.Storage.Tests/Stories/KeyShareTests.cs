namespace Quorate.Storage.Tests.Stories;

/// <summary>A replica knows its share of a group's keys after a restart, without the catalog (keys.md §3).</summary>
public class KeyShareTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Key_shares_and_incarnations_survive_a_restart_in_any_combination(ulong seed)
    {
        var random = new Prng(seed);
        var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Open();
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
            g.Store.Assignments.Set(written[^1]);
        }
        while (g.Store.Assignments.Saved < g.Store.Assignments.Version)
            g.Pump(1_000);

        g.KillAndOpen();

        Assert.Equal(
            written.Select(static a => (a.Partition, a.Keys, a.Incarnation)),
            g.Store.Assignments.All.Select(static a => (a.Partition, a.Keys, a.Incarnation))
        );
    }
}
