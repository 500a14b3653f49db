using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests a root that lost its record of a group, after an operator accepted the loss (partitions.md §4.4).</summary>
public class LostCatalogTests
{
    [Fact]
    public void Partitions_that_the_catalog_has_lost_keep_running_and_their_numbers_are_not_reused()
    {
        var cluster = new GroupCluster(3) { SnapshotBytes = 1 << 30 };
        cluster.Form(2);
        cluster.LoseCatalog();
        var next = cluster.CreateGroup("bank");
        Assert.Equal(GroupState.Listed, next.State);
        cluster.AwaitWrites(10);
        Assert.All(cluster.Members, m => Assert.Equal(3, m.Member.Groups!.All.Count));
        Assert.True(next.Partitions[0].Number > cluster.Clients[^1].Partition + 1);
    }

    [Fact]
    public void The_name_of_a_group_that_the_catalog_has_lost_stays_taken()
    {
        var cluster = new GroupCluster(3) { SnapshotBytes = 1 << 30 };
        cluster.Form(1);
        cluster.LoseCatalog();
        Assert.Contains("of an earlier group of this name", cluster.CreateGroup("shop").Trouble, StringComparison.Ordinal);
        cluster.AwaitWrites(10);
    }
}
