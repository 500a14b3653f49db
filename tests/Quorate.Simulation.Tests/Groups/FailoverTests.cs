using Quorate.Runtime.Groups;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Tests how the other members share the partitions that a failed member led, and in which order that member catches up after it returns
/// (partitions.md §5, §6).
/// </summary>
[Trait("Tier", "Slow")]
public class FailoverTests
{
    private const long UnlimitedBytes = 64 * 1024 * 1024;
    private const int Writes = 400;

    /// <summary>ZAB elects by member id, an order on which all members must agree, so its winner transfers leadership afterward.</summary>
    [Theory]
    [InlineData("raft", true), FullData("multi-paxos", true), InlineData(GroupRow.PrimaryBackup, true), InlineData("zab", false)]
    public void The_remaining_members_share_the_partitions_that_a_killed_member_led(string protocol, bool atOnce)
    {
        var cluster = new GroupCluster(3);
        cluster.Form(6, protocol);
        foreach (var client in cluster.Clients)
            client.Concurrency = 0;
        cluster.Until(() => cluster.Group!.Partitions.All(IsLedAsPreferred), "no transfer is due");
        var (killed, others) = (cluster.Members[0], cluster.Members.Skip(1).ToList());
        killed.Kill();
        cluster.Until(() => others.Sum(Leads) == 6, "all partitions have leaders");
        if (!atOnce)
            cluster.Until(() => others.TrueForAll(static m => Leads(m) == 3), "leadership is balanced");
        Assert.Equal([3, 3], others.Select(Leads));
        int changes = cluster.LogLines.Count(IsNewLeader);
        cluster.Run(5_000_000);
        Assert.Equal(changes, cluster.LogLines.Count(IsNewLeader));

        static bool IsNewLeader(string note) => note.Contains("leading: term", StringComparison.Ordinal);

        bool IsLedAsPreferred(GroupPartition row) =>
            cluster
                .Members.Single(m => m.Member.Options.Self == Placement.Preferred(row))
                .Member.Groups!.Find(row.Number)!
                .Sessions.Leading;
    }

    /// <summary>Three partitions have equal backlogs for the same link, and only the last one has a client.</summary>
    [Fact]
    public void Entries_are_sent_first_for_partitions_with_clients()
    {
        var cluster = new GroupCluster(3)
        {
            SnapshotBytes = UnlimitedBytes,
            TrailingBytes = UnlimitedBytes,
            RecentBytes = UnlimitedBytes,
        };
        var (away, leader, partitions) = LeaveBehind(cluster, Writes);
        var (idle, used) = (partitions[..^1], partitions[^1]);
        foreach (int p in idle)
            cluster.ClientOf(p).Close();
        cluster.Run(200_000);
        away.Start();
        // Idle partitions skip every other heartbeat. The pause lets the member answer the first heartbeats of all three together.
        cluster.Until(
            () => away.Member.Groups!.All.All(static p => p.Host!.Begun) && away.Member.Mesh.IsUp(leader.Member.Options.Self),
            "the member is linked to the leader",
            stepMicros: 100
        );
        away.PausedUntil = cluster.Schedule.NowMicros + 100_000;
        long before = idle.Sum(p => Received(away, p));
        cluster.Until(
            () => Received(away, used) >= Applied(leader, used),
            "the member has caught up in the partition with a client",
            stepMicros: 100
        );
        Assert.InRange(idle.Sum(p => Received(away, p)) - before, Writes / 10, Writes); // the idle partitions get a fifth of the link
        cluster.Until(() => partitions.All(p => Applied(away, p) >= Applied(leader, p)), "the member has caught up in all partitions");
    }

    /// <summary>The first requested snapshot is sent at once. Of the two that wait, the one whose partition has a client is next.</summary>
    [Fact]
    public void Snapshots_are_sent_first_for_partitions_with_clients()
    {
        for (int used = 0; used < 3; used++)
        {
            var cluster = new GroupCluster(3);
            var (away, leader, partitions) = LeaveBehind(cluster, writes: 30);
            leader.Disk.Stall(DiskQueue.Reads, cluster.Schedule.NowMicros + 1_500_000); // stall the first transfer
            away.Start();
            cluster.Until(() => Sent(cluster, leader, away).Count == 1, "the first snapshot is being sent");
            cluster.Run(200_000);
            foreach (int idle in partitions.Where((_, i) => i != used))
                cluster.ClientOf(idle).Close();
            cluster.Until(() => Sent(cluster, leader, away).Count == 3, "all snapshots are sent");
            Assert.DoesNotContain($"partition {partitions[used]}:", Sent(cluster, leader, away)[2], StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// 1. A snapshot waits behind another one. 2. Its partition stores a newer snapshot. 3. The newer one is sent instead.
    /// </summary>
    [Fact]
    public void The_newest_snapshot_is_chosen_when_a_queued_transfer_starts()
    {
        var cluster = new GroupCluster(3) { RecentBytes = UnlimitedBytes }; // the stall must not hold up entries that are read to be applied
        var (away, leader, partitions) = LeaveBehind(cluster, writes: 100); // enough that each partition needs a snapshot at once
        leader.Disk.Stall(DiskQueue.Reads, cluster.Schedule.NowMicros + 1_500_000); // stall the first transfer
        away.Start();
        cluster.Until(() => Sent(cluster, leader, away).Count == 1, "the first snapshot is being sent");
        cluster.Run(200_000);
        string first = Sent(cluster, leader, away)[0];
        int second = partitions.First(p => !first.Contains($"partition {p}:", StringComparison.Ordinal));
        long older = Newest(second);
        cluster.ClientOf(second).Concurrency = 2;
        cluster.Until(() => Newest(second) > older, "a newer snapshot is stored");
        cluster.ClientOf(second).Concurrency = 0;
        cluster.Until(() => Sent(cluster, leader, away).Count >= 2, "the second snapshot is being sent");
        string next = Sent(cluster, leader, away)[1];
        Assert.Contains($"partition {second}: sending the snapshot at index {Newest(second)} ", next, StringComparison.Ordinal);

        long Newest(int partition) => leader.Store!.Snapshots.Newest(partition).Snapshot.Index;
    }

    /// <summary>Returns a member's log lines about the snapshots that it started to send.</summary>
    private static List<string> Sent(GroupCluster cluster, SimMember from, SimMember to) =>
        cluster.LogLines.FindAll(n =>
            n.StartsWith($"n{from.Number} group", StringComparison.Ordinal)
            && n.EndsWith($"bytes) to n{to.Number}", StringComparison.Ordinal)
        );

    /// <summary>Stops a member, and writes to the three partitions that another member leads.</summary>
    private static (SimMember Away, SimMember Leader, int[] Partitions) LeaveBehind(GroupCluster cluster, int writes)
    {
        cluster.Form(6);
        foreach (var client in cluster.Clients)
            client.Concurrency = 0;
        cluster.Until(() => cluster.Members.All(static m => Leads(m) == 2), "each member leads two partitions");
        var (away, leader) = (cluster.Members[2], cluster.Members[0]);
        away.Kill();
        cluster.Until(() => Leads(leader) == 3, "the leader leads three partitions");
        var clients = cluster.Clients.Where(c => leader.Member.Groups!.Find(c.Partition)!.Sessions.Leading).ToList();
        foreach (var c in clients)
            (c.Concurrency, c.ValueBytes, c.Keys, c.PauseMicros) = (2, 12 * 1024, writes, 0);
        var from = clients.ConvertAll(static c => c.Written);
        cluster.Until(
            () =>
            {
                // The partitions write at different rates. Each stops by itself, so that their backlogs are equal.
                foreach (var done in clients.Where((c, i) => c.Concurrency > 0 && c.Written >= from[i] + writes))
                    done.Concurrency = 0;
                return clients.TrueForAll(static c => c.Concurrency == 0);
            },
            "the clients have written",
            stepMicros: 500
        );
        cluster.Run(500_000);
        return (away, leader, [.. clients.Select(static c => c.Partition)]);
    }

    private static int Leads(SimMember member) => member.Member.Groups!.All.Count(static p => p.Sessions.Leading);

    private static long Received(SimMember member, int partition) => member.Store!.Journal.Find(partition)!.Map.Last;

    private static long Applied(SimMember member, int partition) => member.Member.Groups?.Find(partition)?.Sessions.AppliedIndex ?? 0;
}
