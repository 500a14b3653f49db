using Quorate.Runtime.Health;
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
    [FullData("zab", false, 100), FullData("multi-paxos", false, 100), FullData(GroupRow.PrimaryBackup, false, 40)]
    public void Large_entries_cause_no_election_and_disconnect_no_client(string protocol, bool isLeaderSlow, int delayMillis)
    {
        const int Bytes = 750_000;
        var cluster = new LinkCluster(protocol);
        var slow = isLeaderSlow ? cluster.Leader : cluster.Follower;
        var client = cluster.Connect(cluster.Follower);
        var idle = cluster.Connect(slow, "idle");
        cluster.Throttle(slow.Network, SlowRate, delayMillis * 1000);
        cluster.Schedule.RunFor(2 * Second);
        long idleBytes = cluster.Fabric.ThrottledBytes; // the heartbeats of two seconds, in both directions
        cluster.Log.Clear();
        ulong[] terms = Terms();
        long began = cluster.Now;

        cluster.Await(cluster.Put(client, 0, Bytes));
        cluster.Await(cluster.Put(client, 1, Bytes));
        cluster.Await(cluster.Put(idle, 2, 10));

        Assert.True(cluster.Count("lost the connection") == 0, cluster.Tail);
        Assert.Equal(terms, Terms());
        int crossings = isLeaderSlow ? 6 : 4;
        long freeRate = SlowRate - (cluster.Partition == 0 ? 0 : idleBytes / 8); // a group has its own heartbeats
        Assert.InRange(cluster.Now - began, 0, (crossings * Bytes * Second / freeRate * 9 / 8) + 20 * delayMillis * 1000);
        long payload = cluster.Fabric.ThrottledBytes - idleBytes - (idleBytes * (cluster.Now - began) / (2 * Second));
        if (!isLeaderSlow)
            Assert.InRange(payload, (crossings * Bytes) - (Bytes / 2), (crossings * Bytes) + (Bytes / 2)); // each value is sent once

        ulong[] Terms() => [.. cluster.Members.Select(m => cluster.ReplicaOf(m)!.Host!.Status.Term)];
    }

    [Theory]
    [InlineData("raft", 0), FullData("zab", 0), FullData("multi-paxos", 0), FullData(GroupRow.PrimaryBackup, 0)]
    [InlineData("totem", 0), InlineData("pbft", 0), FullData("totem", 5), FullData("pbft", 12), InlineData(GroupRow.PrimaryBackup, 20)]
    [FullData("raft", 200), InlineData("zab", 200), FullData("multi-paxos", 200), FullData(GroupRow.PrimaryBackup, 200)]
    public void A_member_catches_up_with_one_snapshot_while_writes_take_three_quarters_of_its_link(string protocol, int delayMillis) =>
        CatchUp(WithSmallSnapshots(protocol, seed: 1), Keys, delayMillis);

    /// <summary>The delay varies the distance of the next checkpoint when the member rejoins. No seed rotates the primary.</summary>
    [Theory, InlineData(1), InlineData(2), InlineData(4), Trait("Tier", "Full")]
    public void A_PBFT_member_catches_up_with_any_small_delay(ulong seed)
    {
        for (int delayMillis = 0; delayMillis <= 15; delayMillis++)
            CatchUp(WithSmallSnapshots("pbft", seed), Keys, delayMillis);
    }

    [Theory, InlineData("raft"), InlineData("zab"), InlineData("multi-paxos")]
    public void No_other_member_is_safe_to_stop_during_a_long_catch_up(string protocol)
    {
        var cluster = new LinkCluster(protocol);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Kill();
        var client = cluster.Connect(leader);
        for (int key = 0; key < 5 * SlowRate / ValueBytes; key++)
            cluster.Await(cluster.Put(client, key, ValueBytes));
        cluster.Throttle(away.Network, SlowRate, 0);

        away.Start();
        cluster.Schedule.RunFor(4 * Second);

        Assert.Equal((true, false), (leader.Member.PeerView.HasAnnounced(away.Member.Options.Self), away.Member.Serving));
        Assert.Equal("the other voters are not a quorum", ClusterHealth.Of(leader.Member).UnsafeToStopReason);
        cluster.Until(() => away.Member.Health.Readiness.HasCaughtUp);
        Assert.False(away.Member.Health.Lag.IsBehindInRoot, "the member became ready before it announced that it had caught up");
        cluster.Until(() => ClusterHealth.Of(leader.Member).IsSafeToStop);
    }

    /// <summary>The segments, the snapshot interval and the state have the proportions of the defaults and 300 MiB.</summary>
    [Fact]
    public void A_log_that_spans_many_segments_is_kept_without_further_snapshots()
    {
        const int SegmentBytes = 288 * 1024;
        var cluster = new LinkCluster(entryBytes: SegmentBytes / 12, snapshotBytes: SegmentBytes);

        int writes = CatchUp(cluster, keys: 135, delayMillis: 0);

        int snapshots = cluster.Log.Count(line => line.Contains($" n{cluster.Leader.Number} ") && line.EndsWith(" stored"));
        Assert.InRange(snapshots, 1, writes * ValueBytes / (2 * SegmentBytes)); // usually every third segment
    }

    [Theory, InlineData("raft"), InlineData(GroupRow.PrimaryBackup)]
    public void A_member_that_returns_receives_a_large_entry_once(string protocol)
    {
        const int Bytes = 750_000;
        var cluster = new LinkCluster(protocol);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Kill();
        cluster.Schedule.RunFor(2 * Second);
        cluster.Await(cluster.Put(cluster.Connect(leader), 0, Bytes));
        long index = cluster.ReplicaOf(leader)!.Sessions.AppliedIndex;
        cluster.Throttle(away.Network, SlowRate);

        away.Start();
        cluster.Until(() => cluster.ReplicaOf(away)?.Sessions.AppliedIndex >= index);
        cluster.Schedule.RunFor(Bytes * Second / SlowRate);

        Assert.InRange(cluster.Fabric.ThrottledBytes, Bytes, Bytes * 3 / 2);
    }

    /// <summary>The link holds half a megabyte, so replies of the usual size would use two thirds of it.</summary>
    [Theory, InlineData("totem"), FullData("pbft")]
    public void A_member_fetches_at_more_than_three_quarters_of_a_fast_link_with_a_long_delay(string protocol)
    {
        const int Bytes = 40_000;
        const int Writes = 800;
        const long Rate = 5_000_000;
        var cluster = new LinkCluster(protocol, entryBytes: 56 * 1024);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Kill();
        cluster.Schedule.RunFor(2 * Second);
        var client = cluster.Connect(leader);
        for (int write = 0; write < Writes; write++)
            cluster.Await(cluster.Put(client, 0, Bytes));
        long end = leader.AppliedIndex;
        cluster.Throttle(away.Network, Rate, delayMicros: 50_000);

        away.Start();
        cluster.Until(() => away.AppliedIndex > end - (Writes * 7 / 8)); // the link's window has grown
        var (began, lacking) = (cluster.Now, leader.Store!.Journal.Partition(0).Map.BytesOf(away.AppliedIndex + 1, end));
        cluster.Until(() => away.AppliedIndex >= end);

        Assert.InRange(lacking * Second / (cluster.Now - began), Rate * 3 / 4, Rate);
    }

    [Fact]
    public void A_ZAB_member_that_is_catching_up_does_not_delay_an_election()
    {
        var cluster = new LinkCluster("zab", entryBytes: 56 * 1024, snapshotBytes: 64 * 1024);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        var other = cluster.Members.Single(m => m != leader && m != away);
        LeaveBehindAndReturn(cluster, leader, away);
        leader.PausedUntil = Instant.Never / 2;
        cluster.Until(() => other.Member.Status.Role == Role.Leader, Second);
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

    private static LinkCluster WithSmallSnapshots(string protocol, ulong seed) =>
        new(protocol, entryBytes: 56 * 1024, snapshotBytes: 64 * 1024, seed, Limits.ServeWithoutLeaderMicros);

    /// <summary>Lets a member return under steady writes, until it has kept up for two seconds. Returns the number of writes.</summary>
    private static int CatchUp(LinkCluster cluster, int keys, int delayMillis)
    {
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Kill();
        if (cluster is { Protocol: "raft", Partition: 0 })
            away.Disk = cluster.NewDisk();
        cluster.Schedule.RunFor(2 * Second);
        var client = cluster.Connect(leader);
        for (int key = 0; key < Limits.PbftWindow + Keys; key++)
            cluster.Await(cluster.Put(client, key % keys, ValueBytes));
        cluster.Throttle(away.Network, CatchUpRate, delayMillis * 1000);
        cluster.Log.Clear();
        List<CallResult> writes = [];
        long behindAt = cluster.Now;

        away.Start();
        client.Run(WriteSteadily(cluster, client, keys, writes));
        cluster.Until(() =>
        {
            behindAt = KeepsUp() ? behindAt : cluster.Now;
            return cluster.Now - behindAt >= 2 * Second || cluster.Count("installing a snapshot") > 1;
        });

        Assert.True(cluster.Count("installing a snapshot") == 1, cluster.Tail);
        Assert.DoesNotContain(writes, static write => write.IsOver() && !write.IsDone);
        return writes.Count;

        // A member whose round trip exceeds the timeouts of its protocol only follows the log.
        bool KeepsUp() =>
            cluster.ReplicaOf(away) is { Host: { } host, Sessions: var sessions }
            && sessions.AppliedIndex >= cluster.ReplicaOf(leader)!.Sessions.AppliedIndex - 10 - (delayMillis / 10)
            && (delayMillis > 100 || (sessions.Serving && host.Status.Role != Role.Learner))
            && writes is [.., var earlier, _, _, _, _, _, _, _, _]
            && earlier.IsDone;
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
        client.Run(WriteSteadily(cluster, client, Keys, []));
        var log = leader.Store!.Journal.Partition(0);
        cluster.Until(() => log.NewestSnapshot.Index - log.Map.BeginIndex > 3 * Keys);
        return client;
    }

    private static IEnumerable<Step> WriteSteadily(LinkCluster cluster, ScriptedCaller client, int keys, List<CallResult> writes)
    {
        for (long key = 0; ; key++)
        {
            writes.Add(cluster.Put(client, key * 37 % keys, ValueBytes));
            yield return client.Pause(ValueBytes * Second / (CatchUpRate * 3 / 4));
        }
    }
}
