using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests how long a member serves its partitions, and how long a client may rely on a grant from them.</summary>
public class PartitionServingTests
{
    /// <summary>A follower's permission to serve is three heartbeats old when it arrives, and must last for one more.</summary>
    [Fact]
    public void A_follower_keeps_serving_an_idle_partition()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(3);
        foreach (var client in cluster.Clients)
            client.Concurrency = 0;
        cluster.Until(
            () => cluster.Members.All(static m => m.Member.Groups!.All.All(static p => p.Sessions.Serving)),
            "all replicas serve"
        );
        for (int i = 0; i < 60; i++)
        {
            cluster.Run(50_000);
            Assert.All(cluster.Members, static m => Assert.All(m.Member.Groups!.All, static p => Assert.True(p.Sessions.Serving)));
        }
    }

    /// <summary>The followers continue to serve, so that the next client connects at once.</summary>
    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab"), Trait("Tier", "Slow")]
    public void A_partition_without_sessions_halves_its_heartbeat_rate(string protocol)
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1, protocol);
        var client = cluster.Clients[0];
        client.Concurrency = 0;
        cluster.Run(4_000_000); // wait until the preferred leaders lead
        var follower = cluster.Members.First(m => m != cluster.LeaderOf(client.Partition)).Member.Groups!.All[0];
        ulong term = follower.Status.Term;
        int withClient = ProofsInTwoSeconds();
        client.Close();
        cluster.Until(() => follower.Sessions.Table.Sessions.Count == 0, "the client's session is closed");
        cluster.Run(200_000);
        Assert.InRange(2 * ProofsInTwoSeconds(), withClient - 3, withClient + 3);
        Assert.Equal(term, follower.Status.Term);

        int ProofsInTwoSeconds() =>
            Enumerable
                .Range(0, 400)
                .Select(_ =>
                {
                    cluster.Run(5_000);
                    Assert.True(follower.Sessions is { Serving: true, IsSilent: false });
                    return follower.Status.MayServeUntilMicros;
                })
                .Distinct()
                .Count();
    }

    /// <summary>
    /// The ping of a client that was also paused is waiting in the socket, and its lock has another owner by then (partitions.md §2).
    /// </summary>
    [Fact]
    public void A_member_that_was_paused_serves_no_partition_until_it_has_heard_from_the_leaders()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(3);
        var member = cluster.Members[1];
        cluster.Until(
            () => member.Member.Groups!.All.Count(static p => p.Sessions is { Serving: true, IsSilent: false }) == 3,
            "the member serves in every partition"
        );
        var now = member.Now;
        member.Member.BeginTurn(new Instant(now.Micros + 1_000_000, now.WallMillis + 1_000));
        Assert.All(member.Member.Groups!.All, static p => Assert.True(p.Sessions is { Serving: false } or { IsSilent: true }));
    }

    /// <summary>
    /// If one connection served all partitions, its responses would make the client rely on a lock that it lost in one of them.
    /// </summary>
    [Fact, Trait("Tier", "Slow")]
    public void A_member_that_stops_serving_a_partition_disconnects_only_the_clients_of_that_partition()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(2);
        var (lost, other) = (cluster.Clients[0], cluster.Clients[1]);
        var last = cluster.MemberOf(lost);
        foreach (var member in cluster.Members.Where(m => m != last))
            cluster.Break(member, lost.Partition);
        cluster.Until(
            () =>
            {
                Assert.True(other.IsServed, "the other partition's client was disconnected");
                return !lost.IsServed;
            },
            "the partition's client is disconnected"
        );
        Assert.False(last.Member.Groups!.Find(lost.Partition)!.Sessions.Serving);
        cluster.AwaitWrites(10, lost.Partition);
    }

    /// <summary>
    /// An isolated client may consider its lock held for that long, and the next group with this name could grant the lock again.
    /// </summary>
    [Fact]
    public void The_name_of_a_deleted_group_is_free_only_after_the_longest_session_timeout()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1);
        cluster.Delete();
        cluster.Until(() => cluster.Members.All(static m => m.Member.Groups!.All.Count == 0), "all members have removed their replicas");
        long from = cluster.Schedule.NowMicros;
        cluster.Until(() => cluster.Group is null, "the group's name is free");
        Assert.True(cluster.Schedule.NowMicros - from >= SimMember.LongestTimeoutMillis * Instant.MicrosPerMilli);
    }

    [Fact, Trait("Tier", "Slow")]
    public void Every_deletion_of_a_name_waits_for_its_own_clients()
    {
        var cluster = new GroupCluster(1);
        cluster.Start();
        for (int round = 0; round < 4; round++)
        {
            cluster.Operator.Create("shop", "raft", 1);
            cluster.Until(() => cluster.Group is { State: GroupState.Listed }, "the group is listed");
            long from = cluster.Schedule.NowMicros;
            cluster.Operator.Delete("shop");
            cluster.Until(() => cluster.Group is null, "the group's name is free");
            Assert.InRange(cluster.Schedule.NowMicros - from, SimMember.LongestTimeoutMillis * Instant.MicrosPerMilli, long.MaxValue);
        }
    }
}
