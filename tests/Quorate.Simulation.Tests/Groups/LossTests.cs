using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Partitions that lie in memory, and members that are gone for good (partitions.md §4.6).</summary>
public class LossTests
{
    /// <summary>1 Two members hold a partition. 2 One dies for good, and the other restarts. 3 An operator removes the dead one.</summary>
    [Theory, InlineData("raft"), InlineData("primary-backup")]
    public void A_partition_in_memory_begins_again_when_who_may_have_it_is_removed(string protocol)
    {
        var world = new NeighborWorld(3);
        world.Form(1, protocol, replicas: 2, storage: GroupRow.Memory);
        var former = world.Group!.Partitions[0];
        var holders = former.Present.Members.Select(m => world.Members[m.Id.Value - 1]).ToArray();
        var (gone, restarts) = (holders[0], holders[1]);
        gone.Kill();
        restarts.Kill();
        restarts.Start();
        world.Until(() => world.Group!.Trouble.Contains($"member {gone.Number}", StringComparison.Ordinal), "who may have it is named");
        Assert.Equal(former.Number, world.Group!.Partitions[0].Number);
        world.Remove(gone);
        world.Until(() => world.Group is { Partitions: [{ State: GroupState.Listed } next] } && next.Number > former.Number, "it is there");
        world.Until(() => world.Members.Count(static m => m.Alive && m.Member.Groups!.All is [{ Sessions.Serving: true }]) == 2,
            "it serves");
    }
}
