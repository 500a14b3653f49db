using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Creation of groups (partitions.md §4.2). All times are simulated.</summary>
[Trait("Tier", "Slow")]
public class CreationTests
{
    /// <summary>The small journal segments of the simulation cannot hold 64 partitions.</summary>
    private const int Partitions = 60;

    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab"), InlineData(GroupRow.PrimaryBackup)]
    public void A_large_group_serves_within_five_seconds_from_its_first_offer(string protocol)
    {
        var world = new NeighborWorld(3);
        world.Start();
        world.Operator.Create("shop", protocol, Partitions);
        world.Until(
            () => world.Members.All(static m => m.Member.Groups!.All.Count(static p => p.Sessions.Serving) == Partitions),
            "all serve"
        );
        Assert.InRange(world.Schedule.NowMicros, 0, 5_000_000);
        Assert.Equal(1, world.Group!.Partitions[0].Number);
    }

    [Fact]
    public void A_slow_disk_does_not_restart_the_creation()
    {
        var world = new NeighborWorld(3);
        world.Form(1);
        world.Members[1].Disk.Stall(DiskQueue.Reads, world.Schedule.NowMicros + 7_000_000);
        world.Clients[0].AtOnce = 0;
        Assert.Equal(2, world.Make("bank").Partitions[0].Number);
    }
}
