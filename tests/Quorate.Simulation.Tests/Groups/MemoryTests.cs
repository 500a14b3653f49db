using Quorate.Runtime.Memory;
using Quorate.Simulation.Groups;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Clients write continuously to three partitions, while each member has its own small memory budget (sessions.md §4.5).</summary>
[Trait("Tier", "Slow")]
public class MemoryTests
{
    [Theory, InlineData(1UL, "raft"), FullData(2UL, "zab"), FullData(3UL, "multi-paxos")]
    public void Writes_stop_at_the_smallest_reachable_budget_and_a_member_that_was_away_still_catches_up(ulong seed, string protocol)
    {
        var (cluster, chance) = (new GroupCluster(3, seed), new Prng(seed));
        var small = cluster.Members[(int)chance.Below(3)];
        foreach (var member in cluster.Members)
            member.Memory = new MemoryLimits(chance.Between(1_500_000, 1_800_000) + (member == small ? 0 : 1_000_000), MemoryLimits.Max);
        cluster.Form(3, protocol);
        foreach (var client in cluster.Clients)
            (client.Keys, client.ValueBytes) = (int.MaxValue, 8_000);
        AssertWritesStop();
        Assert.Equal(small, Assert.Single(cluster.Members, static m => m.Member.Memory.Level == MemoryLevel.Full));
        // A member stays full until its usage is 1/64 below the limit.
        Assert.InRange(small.Member.Memory.Used, small.Memory.Data / 64 * 63, small.Memory.Data + 300_000);

        small.Kill();
        long before = Written();
        cluster.Until(() => Written() > before + 30, "writes continue without the full member");
        AssertWritesStop();
        small.Start();
        var other = cluster.Members.First(m => m != small);
        cluster.Until(
            () =>
                small.Member.Groups is { All.Count: 3 } groups
                && groups.All.All(partition =>
                    partition.Sessions.Serving
                    && partition.Sessions.Machine.Digest == other.Member.Groups!.Find(partition.Number)!.Sessions.Machine.Digest
                ),
            "the restarted member has caught up beyond its budget"
        );
        Assert.True(small.Member.Memory.Used > small.Memory.Data + 300_000);

        long Written() => cluster.Clients.Sum(static client => client.Written);

        void AssertWritesStop()
        {
            cluster.Until(
                () => cluster.Members.Any(static m => m is { Alive: true, Member.Memory.Level: MemoryLevel.Full }),
                "a member is full"
            );
            cluster.Run(1_000_000);
            long written = Written();
            cluster.Run(1_000_000);
            Assert.Equal(written, Written());
        }
    }
}
