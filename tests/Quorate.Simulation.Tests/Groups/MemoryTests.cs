using Quorate.Runtime.Memory;
using Quorate.Simulation.Groups;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Clients write without end into three partitions, while each member has a small budget of its own (sessions.md §4.5).</summary>
[Trait("Tier", "Slow")]
public class MemoryTests
{
    [Theory, InlineData(1UL, "raft"), InlineData(2UL, "zab"), InlineData(3UL, "multi-paxos")]
    public void Writes_stop_at_the_smallest_reachable_budget_and_a_member_that_was_away_still_catches_up(ulong seed, string protocol)
    {
        var (world, chance) = (new NeighborWorld(3, seed), new Prng(seed));
        var small = world.Members[(int)chance.Below(3)];
        foreach (var member in world.Members)
            member.Memory = new MemoryLimits(chance.Between(1_500_000, 1_800_000) + (member == small ? 0 : 1_000_000), MemoryLimits.Max);
        world.Form(3, protocol);
        foreach (var client in world.Clients)
            (client.Keys, client.ValueBytes) = (int.MaxValue, 8_000);
        AssertWritesStop();
        Assert.Equal(small, Assert.Single(world.Members, static m => m.Member.Memory.Level == MemoryLevel.Full));
        Assert.InRange(small.Member.Memory.Used, small.Memory.Data / 64 * 63, small.Memory.Data + 300_000); // a level ends 1/64 lower

        small.Kill();
        long before = Written();
        world.Until(() => Written() > before + 30, "writes continue without the full member");
        AssertWritesStop();
        small.Start();
        var other = world.Members.First(m => m != small);
        world.Until(
            () =>
                small.Member.Groups is { All.Count: 3 } groups
                && groups.All.All(partition =>
                    partition.Sessions.Serving
                    && partition.Sessions.Machine.Digest == other.Member.Groups!.Find(partition.Number)!.Sessions.Machine.Digest
                ),
            "it has stored more than its budget"
        );
        Assert.True(small.Member.Memory.Used > small.Memory.Data + 300_000);

        long Written() => world.Clients.Sum(static client => client.Written);

        void AssertWritesStop()
        {
            world.Until(() => world.Members.Any(static m => m is { Alive: true, Member.Memory.Level: MemoryLevel.Full }), "one is full");
            world.Run(1_000_000);
            long written = Written();
            world.Run(1_000_000);
            Assert.Equal(written, Written());
        }
    }
}
