using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Tests.Joining;

namespace Quorate.Simulation.Tests.Served;

/// <summary>Checks that a turn without work allocates nothing. A member at low load runs a turn for every request.</summary>
[Trait("Tier", "Slow")]
public sealed class IdleTurnTests
{
    private const long SettleMicros = 2_000_000;

    [Theory, InlineData("raft", 3), InlineData("zab", 3), InlineData("multi-paxos", 3), InlineData("totem", 3), InlineData("pbft", 4)]
    public void A_member_allocates_nothing(string protocol, int members)
    {
        var cluster = new GroupCluster(members) { Protocol = protocol };
        cluster.Start();
        cluster.Until(() => cluster.Members.All(static member => member.Member.Serving), "all members serve");
        cluster.Run(SettleMicros);

        Assert.All(cluster.Members, AssertAllocatesNothing);
    }

    [Theory, InlineData("raft"), InlineData("primary-backup")]
    public void A_member_with_a_group_allocates_nothing(string protocol)
    {
        var cluster = new GroupCluster(3);
        cluster.Form(2, protocol);
        cluster.Run(SettleMicros);

        Assert.All(cluster.Members, AssertAllocatesNothing);
    }

    [Fact]
    public void A_member_that_joined_by_discovery_allocates_nothing()
    {
        var fleet = new Fleet();
        fleet.AddReady(4);
        fleet.UntilSettled(3);

        Assert.All(fleet.Members, AssertAllocatesNothing);
    }

    /// <summary>Repeats a turn at the same instant. The first turns finish the work that is due.</summary>
    private static void AssertAllocatesNothing(SimMember machine) =>
        Assert.Equal(0, Enumerable.Range(0, 10).Min(_ => BytesOfTurn(machine)));

    private static long BytesOfTurn(SimMember machine)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        machine.Member.BeginTurn(machine.Now);
        machine.Member.Poll(machine.Now);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
