using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>The root lost what it had written of a group, and went on by an operator's word (partitions.md §4.4).</summary>
public class LostCatalogueTests
{
    [Fact]
    public void Partitions_that_the_catalogue_has_lost_live_on_and_nobody_gets_their_numbers()
    {
        var world = new NeighborWorld(3) { SnapshotBytes = 1 << 30 };
        world.Form(2);
        world.LoseCatalog();
        var next = world.Make("bank");
        Assert.Equal(GroupState.Listed, next.State);
        world.OthersWrite(10);
        Assert.All(world.Members, m => Assert.Equal(3, m.Member.Groups!.All.Count));
        Assert.True(next.Partitions[0].Number > world.Clients[^1].Partition + 1);
    }

    [Fact]
    public void Their_groups_name_stays_taken()
    {
        var world = new NeighborWorld(3) { SnapshotBytes = 1 << 30 };
        world.Form(1);
        world.LoseCatalog();
        Assert.Contains("of an earlier group of this name", world.Make("shop").Trouble, StringComparison.Ordinal);
        world.OthersWrite(10);
    }
}
