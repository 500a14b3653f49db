using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Until when a member answers for the partitions that it holds, and a client believes in what it got there.</summary>
public class HoldTests
{
    /// <summary>A proof that a follower may serve is three heartbeats old when it comes, and must last for one more.</summary>
    [Fact]
    public void Who_follows_serves_a_partition_in_which_nothing_happens()
    {
        var world = new NeighborWorld(3);
        world.Form(3);
        foreach (var client in world.Clients)
            client.AtOnce = 0;
        world.Until(() => world.Members.All(static m => m.Member.Groups!.All.All(static p => p.Sessions.Serving)), "the first proofs come");
        for (int i = 0; i < 60; i++)
        {
            world.Run(50_000);
            Assert.All(world.Members, static m => Assert.All(m.Member.Groups!.All, static p => Assert.True(p.Sessions.Serving)));
        }
    }

    /// <summary>Its followers go on serving, so that the next client is let in at once.</summary>
    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab")]
    public void A_partition_rests_while_nobody_has_a_session_there(string protocol)
    {
        var world = new NeighborWorld(3);
        world.Form(1, protocol);
        var client = world.Clients[0];
        client.AtOnce = 0;
        world.Run(4_000_000); // by now the one leads that should
        var follower = world.Members.First(m => m != world.LeaderOf(client.Partition)).Member.Groups!.All[0];
        ulong term = follower.Status.Term;
        int withClient = ProofsInTwoSeconds();
        client.Close();
        world.Until(() => follower.Sessions.Table.Sessions.Count == 0, "its session is closed");
        world.Run(200_000);
        Assert.InRange(2 * ProofsInTwoSeconds(), withClient - 3, withClient + 3);
        Assert.Equal(term, follower.Status.Term);

        int ProofsInTwoSeconds() =>
            Enumerable
                .Range(0, 400)
                .Select(_ =>
                {
                    world.Run(5_000);
                    Assert.True(follower.Sessions is { Serving: true, IsSilent: false });
                    return follower.Status.MayServeUntilMicros;
                })
                .Distinct()
                .Count();
    }

    /// <summary>The ping of a client that slept, too, waits in the socket. Its lock has another owner (partitions.md §2).</summary>
    [Fact]
    public void A_member_that_slept_answers_in_no_partition_before_it_has_read()
    {
        var world = new NeighborWorld(3);
        world.Form(3);
        var member = world.Members[1];
        world.Until(
            () => member.Member.Groups!.All.Count(static p => p.Sessions is { Serving: true, IsSilent: false }) == 3,
            "the member serves in every partition"
        );
        var now = member.Now;
        member.Member.BeginTurn(new Instant(now.Micros + 1_000_000, now.WallMillis + 1_000));
        Assert.All(member.Member.Groups!.All, static p => Assert.True(p.Sessions is { Serving: false } or { IsSilent: true }));
    }

    /// <summary>Did one connection serve for all partitions, its answers would keep a lock that its owner has lost elsewhere.</summary>
    [Fact]
    public void Who_serves_a_partition_no_more_lets_its_clients_go_and_no_others()
    {
        var world = new NeighborWorld(3);
        world.Form(2);
        var (lost, other) = (world.Clients[0], world.Clients[1]);
        var last = world.MemberOf(lost);
        foreach (var member in world.Members.Where(m => m != last))
            world.Break(member, lost.Partition);
        world.Until(
            () =>
            {
                Assert.True(other.IsServed, "the other partition's client was hung up");
                return !lost.IsServed;
            },
            "its client is hung up"
        );
        Assert.False(last.Member.Groups!.Find(lost.Partition)!.Sessions.Serving);
        world.OthersWrite(10, lost.Partition);
    }

    /// <summary>Who is cut off may believe in its lock for so long, and the next group of that name gives it to others.</summary>
    [Fact]
    public void A_name_is_free_when_no_client_can_believe_in_what_it_held_there()
    {
        var world = new NeighborWorld(3);
        world.Form(1);
        world.Delete();
        world.Until(() => world.Members.All(static m => m.Member.Groups!.All.Count == 0), "all have ended it");
        long from = world.Schedule.NowMicros;
        world.Until(() => world.Group is null, "its name is free");
        Assert.True(world.Schedule.NowMicros - from >= SimMember.LongestTimeoutMillis * Instant.MicrosPerMilli);
    }

    [Fact]
    public void Every_deletion_of_a_name_waits_for_its_own_clients()
    {
        var world = new NeighborWorld(1);
        world.Start();
        for (int round = 0; round < 4; round++)
        {
            world.Operator.Create("shop", "raft", 1);
            world.Until(() => world.Group is { State: GroupState.Listed }, "the group is listed");
            long from = world.Schedule.NowMicros;
            world.Operator.Delete("shop");
            world.Until(() => world.Group is null, "its name is free");
            Assert.InRange(world.Schedule.NowMicros - from, SimMember.LongestTimeoutMillis * Instant.MicrosPerMilli, long.MaxValue);
        }
    }
}
