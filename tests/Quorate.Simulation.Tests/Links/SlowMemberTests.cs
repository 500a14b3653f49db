using Quorate.Simulation.Served;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Links.LinkCluster;

namespace Quorate.Simulation.Tests.Links;

/// <summary>Tests slow links between members (links.md §3, §6).</summary>
[Trait("Tier", "Slow")]
public class SlowMemberTests
{
    private const int ValueBytes = 10_000;
    private const int Keys = 40;
    private const long CatchUpRate = 500_000;

    /// <summary>Each write of the slow member's client crosses its link twice: to the leader, and back as an entry.</summary>
    [Theory]
    [InlineData("raft", false, 0), InlineData("raft", false, 100), InlineData("raft", true, 0)]
    [InlineData("zab", false, 0), InlineData("multi-paxos", false, 0), InlineData(GroupRow.PrimaryBackup, false, 0)]
    [FullData("zab", true, 0), FullData("multi-paxos", true, 0), FullData(GroupRow.PrimaryBackup, true, 0)]
    [FullData("zab", false, 100), FullData("multi-paxos", false, 100), FullData(GroupRow.PrimaryBackup, false, 100)]
    public void Large_entries_cause_no_election_and_disconnect_no_client(string protocol, bool isLeaderSlow, int delayMillis)
    {
        const int Bytes = 750_000;
        var cluster = new LinkCluster(protocol);
        var slow = isLeaderSlow ? cluster.Leader : cluster.Follower;
        var client = cluster.Connect(cluster.Follower);
        var idle = cluster.Connect(slow, "idle");
        cluster.Throttle(slow.Network, SlowRate, delayMillis * 1000);
        cluster.Schedule.RunFor(2 * Second);
        cluster.Log.Clear();
        ulong[] terms = Terms();
        long began = cluster.Now;

        cluster.Await(cluster.Put(client, 0, Bytes));
        cluster.Await(cluster.Put(client, 1, Bytes));
        cluster.Await(cluster.Put(idle, 2, 10));

        Assert.True(cluster.Count("lost the connection") == 0, cluster.Tail);
        Assert.Equal(terms, Terms());
        int crossings = isLeaderSlow ? 6 : 4;
        Assert.InRange(cluster.Now - began, 0, (crossings * Bytes * Second / SlowRate * 9 / 8) + 20 * delayMillis * 1000);
        if (!isLeaderSlow && protocol != GroupRow.PrimaryBackup)
            Assert.InRange(cluster.Fabric.ThrottledBytes, 0, (crossings * Bytes) + (Bytes * 3 / 4)); // no value is sent twice

        ulong[] Terms() => [.. cluster.Members.Select(m => cluster.ReplicaOf(m)!.Host!.Status.Term)];
    }

    [Theory]
    [InlineData("raft", 0), FullData("zab", 0), FullData("multi-paxos", 0), FullData(GroupRow.PrimaryBackup, 0)]
    [InlineData("totem", 0), InlineData("pbft", 0), InlineData("raft", 200)]
    [FullData("multi-paxos", 200)]
    public void A_member_catches_up_with_one_snapshot_while_writes_take_three_quarters_of_its_link(string protocol, int delayMillis)
    {
        var cluster = new LinkCluster(protocol, entryBytes: 56 * 1024, snapshotBytes: 64 * 1024);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Kill();
        if (protocol == "raft")
            away.Disk = cluster.NewDisk();
        cluster.Schedule.RunFor(2 * Second);
        var client = cluster.Connect(leader);
        for (int key = 0; key < 3 * Keys; key++)
            cluster.Await(cluster.Put(client, key % Keys, ValueBytes));
        cluster.Throttle(away.Network, CatchUpRate, delayMillis * 1000);
        cluster.Log.Clear();

        away.Start();
        client.Run(WriteSteadily(cluster, client));
        long Applied(SimMember member) => cluster.ReplicaOf(member)?.Sessions.AppliedIndex ?? 0;
        int lag = protocol == "pbft" ? 30 : 10 + delayMillis / 10; // with PBFT, it keeps fetching decisions in rounds
        // A ring cannot keep a member whose link delays the token, so Totem is only tested until the member is about to join (links.md §6).
        long Goal() => protocol == "totem" ? 5 * Keys : Applied(leader) - lag;
        cluster.Until(() => Applied(away) >= Goal() || cluster.Count("installing a snapshot") > 1);

        Assert.True(cluster.Count("installing a snapshot") == 1, cluster.Tail);
    }

    [Fact]
    public void The_log_is_not_kept_for_a_member_that_stays_silent()
    {
        var cluster = new LinkCluster(entryBytes: 56 * 1024, snapshotBytes: 64 * 1024);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        var client = LeaveBehindAndReturn(cluster, leader, away);
        away.PausedUntil = Instant.Never / 2;
        long held = leader.Store!.Journal.Partition(0).Map.BeginIndex;
        cluster.Until(() => leader.Store.Journal.Partition(0).Map.BeginIndex > held + Keys, Limits.CatchUpSilenceMicros + 5 * Second);
        cluster.Await(cluster.Put(client, 0, 1));
    }

    [Fact]
    public void The_log_is_not_kept_on_a_full_disk()
    {
        var cluster = new LinkCluster(entryBytes: 56 * 1024, snapshotBytes: 64 * 1024);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        LeaveBehindAndReturn(cluster, leader, away);
        var log = leader.Store!.Journal.Partition(0);
        long held = log.Map.BeginIndex;
        leader.Disk.Capacity = 0;
        cluster.Until(() => log.Map.BeginIndex >= log.NewestSnapshot.Index && log.Map.BeginIndex > held, 5 * Second);
    }

    /// <summary>Returns when the leader keeps a long log for a member whose link is slower than the writes.</summary>
    private static ScriptedCaller LeaveBehindAndReturn(LinkCluster cluster, SimMember leader, SimMember away)
    {
        away.Kill();
        var client = cluster.Connect(leader);
        for (int key = 0; key < Keys; key++)
            cluster.Await(cluster.Put(client, key, ValueBytes));
        cluster.Throttle(away.Network, CatchUpRate / 10);
        away.Start();
        client.Run(WriteSteadily(cluster, client));
        var log = leader.Store!.Journal.Partition(0);
        cluster.Until(() => log.NewestSnapshot.Index - log.Map.BeginIndex > 3 * Keys);
        return client;
    }

    private static IEnumerable<Step> WriteSteadily(LinkCluster cluster, ScriptedCaller client)
    {
        for (long key = 0; ; key++)
        {
            cluster.Put(client, key * 37 % Keys, ValueBytes);
            yield return client.Pause(ValueBytes * Second / (CatchUpRate * 3 / 4));
        }
    }
}
