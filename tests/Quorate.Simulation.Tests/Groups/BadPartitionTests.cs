using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Checks that a failure of one partition does not affect the other partitions or the root (partitions.md §5).</summary>
[Trait("Tier", "Slow")]
public class BadPartitionTests(ITestOutputHelper? output = null)
{
    private const int Writes = 100;

    /// <summary>The highest latency allowed in a healthy partition. An election would take ten times as long.</summary>
    private const long MaxHealthyLatencyMicros = 50_000;

    [Fact]
    public void An_invariant_violation_closes_its_partition_at_one_member_only()
    {
        var cluster = new GroupCluster(3) { TimeoutMicros = 5_000_000 };
        cluster.Form(4);
        int bad = cluster.Clients[0].Partition;
        var member = cluster.LeaderOf(bad);
        cluster.Break(member, bad);
        cluster.Until(() => member.Member.Groups!.FindClosed(bad) is not null, "the partition is closed");
        cluster.AwaitWrites(Writes); // the other members still serve the failed partition
        Assert.True(member.Alive && member.Member.Sessions.Serving);
        Assert.Equal(3, member.Member.Groups!.All.Count);
        string logLine = Assert.Single(cluster.LogLines, n => n.Contains(GroupCluster.Planted, StringComparison.Ordinal));
        output?.WriteLine(logLine);
        Assert.Contains($"group shop, partition {bad}: the rule {GroupCluster.Planted} is broken", logLine, StringComparison.Ordinal);
    }

    [Fact]
    public void A_closed_partition_is_reported_until_its_member_restarts()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(4);
        int bad = cluster.Clients[0].Partition;
        var member = cluster.LeaderOf(bad);
        string trouble = $"partition {bad} is closed at member {member.Number}: the rule {GroupCluster.Planted} is broken";
        cluster.Break(member, bad);
        cluster.Until(() => cluster.Group!.Trouble.StartsWith(trouble, StringComparison.Ordinal), trouble);
        Assert.True(GroupHealth.Of(member.Member, cluster.Group!).Problems.HasFlag(GroupProblems.ClosedReplica));
        Restart(); // the same records violate the invariant again
        cluster.Until(() => member.Member.Groups!.FindClosed(bad) is not null, "the partition is closed again");
        cluster.AwaitWrites(Writes);
        Assert.StartsWith(trouble, cluster.Group!.Trouble, StringComparison.Ordinal);
        cluster.Repair(member, bad);
        Restart();
        cluster.Until(() => member.Member.Groups!.Find(bad) is { Sessions.Serving: true }, "the partition serves again");
        cluster.Until(() => cluster.Group!.Trouble.Length == 0, "the group reports no problem");

        void Restart()
        {
            member.Kill();
            member.Start();
        }
    }

    [Fact]
    public void A_partition_without_a_quorum_reports_the_members_that_it_waits_for()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(3, replicas: 1);
        int bad = cluster.Clients[0].Partition;
        var member = cluster.LeaderOf(bad);
        member.Kill();
        string trouble = $"partition {bad} waits for member {member.Number}, which is away: start it";
        cluster.Until(() => cluster.Group!.Trouble == trouble, trouble);
        cluster.AwaitWrites(Writes, bad);
        member.Start();
        cluster.Until(() => cluster.Group!.Trouble.Length == 0, "the group reports no problem");
    }

    [Fact]
    public void Leadership_is_not_transferred_to_a_member_where_the_partition_is_closed()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(3);
        foreach (var each in cluster.Clients)
            each.PauseMicros = 10_000;
        cluster.Run(3_000_000); // wait until the preferred leaders lead
        int bad = cluster.Clients[0].Partition;
        var (member, client) = (cluster.LeaderOf(bad), cluster.Clients[0]);
        cluster.Break(member, bad);
        cluster.Until(() => member.Member.Groups!.FindClosed(bad) is not null, "the partition is closed");
        cluster.AwaitWrites(1);
        cluster.Run(500_000);
        client.LongestMicros = 0;
        cluster.Run(4_000_000);
        output?.WriteLine($"the longest write took {client.LongestMicros} us");
        Assert.InRange(client.LongestMicros, 1, MaxHealthyLatencyMicros);
    }

    /// <summary>
    /// The partition is either idle, so that no snapshot is due, or closed at the other two members, so that it has no quorum.
    /// </summary>
    [Theory, InlineData(false), InlineData(true)]
    public void A_stalled_partition_does_not_fill_the_shared_disk(bool hasNoQuorum)
    {
        const long capacity = 6 * 1024 * 1024;
        var cluster = new GroupCluster(3);
        foreach (var member in cluster.Members)
            member.Disk.Capacity = capacity;
        cluster.Form(4);
        int stalled = cluster.Clients[0].Partition;
        foreach (var client in cluster.Clients)
            (client.ValueBytes, client.PauseMicros) = (12 * 1024, 4_000);
        cluster.Until(() => cluster.ClientOf(stalled).Written > 60, "the partition has a log");
        cluster.ClientOf(stalled).Concurrency = hasNoQuorum ? 1 : 0;
        var last = cluster.LeaderOf(stalled);
        if (hasNoQuorum)
            foreach (var member in cluster.Members.Where(m => m != last))
                cluster.Break(member, stalled);
        long from = last.Store!.Journal.BytesWritten;
        long wanted = (hasNoQuorum ? 10 : 4) * capacity;
        cluster.Until(() => last.Store.Journal.BytesWritten - from > wanted, "several times the disk's capacity is written");
        output?.WriteLine($"{last.Store.Journal.BytesWritten - from} bytes written, {last.Disk.UsedBytes} in use");
        Assert.DoesNotContain(cluster.LogLines, static n => n.Contains("is full", StringComparison.Ordinal));
        Assert.Equal(hasNoQuorum, !cluster.ClientOf(stalled).IsServed);
    }

    /// <summary>The other members have disk space and continue to write.</summary>
    [Fact]
    public void A_member_whose_disk_is_full_leads_no_partition()
    {
        var cluster = new GroupCluster(3) { TimeoutMicros = 30_000_000 };
        cluster.Form(4);
        foreach (var client in cluster.Clients)
            (client.ValueBytes, client.PauseMicros) = (12 * 1024, 4_000);
        var full = cluster.LeaderOf(cluster.Clients[0].Partition);
        full.Disk.Capacity = full.Disk.UsedBytes;
        cluster.Until(() => full.Member.Sessions.LowSpace, "the member's disk is full");
        foreach (var client in cluster.Clients)
            client.PauseMicros = 50_000;
        cluster.Until(() => full.Member.Groups!.All.All(static p => p.Status.Role != Role.Leader), "other members lead all partitions");
        cluster.AwaitWrites(Writes);
        Assert.True(full.Alive && full.Member.Sessions.LowSpace);
        // Including the member whose disk is full.
        Assert.All(cluster.Members, static m => Assert.Equal(0, m.Member.Health.Survey.OfRoot().MayFail));
    }

    [Fact]
    public void A_partition_with_a_full_window_blocks_no_other_partition()
    {
        var cluster = new GroupCluster(3) { TimeoutMicros = 5_000_000 };
        cluster.Form(4);
        var client = cluster.Clients[0];
        var last = cluster.MemberOf(client);
        (client.Concurrency, client.ValueBytes) = (2, 8 * 1024); // a third write would be refused as busy, and the client would back off
        var others = cluster.Members.Where(m => m != last).ToArray();
        foreach (var member in others)
            cluster.Break(member, client.Partition);
        cluster.Until(
            () =>
                others.All(m => m.Member.Groups!.FindClosed(client.Partition) is not null)
                && !last.Member.Groups!.Find(client.Partition)!.Sessions.WindowOpen,
            "the partition's window is full"
        );
        foreach (var other in cluster.Clients)
            other.LongestMicros = 0;
        cluster.AwaitWrites(Writes, client.Partition);
        Assert.All(cluster.Clients.Skip(1), static c => Assert.InRange(c.LongestMicros, 1, MaxHealthyLatencyMicros));
    }

    [Fact]
    public void An_overloaded_partition_does_not_delay_the_others()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(4);
        var slow = cluster.Clients[0];
        (slow.Concurrency, slow.ValueBytes, slow.Keys, slow.PauseMicros) = (500, 16 * 1024, 500, 0);
        cluster.Run(50_000);
        foreach (var client in cluster.Clients)
            client.LongestMicros = 0;
        cluster.AwaitWrites(Writes, slow.Partition);
        output?.WriteLine(
            $"{slow.LongestMicros} us in the overloaded partition, {cluster.Clients.Skip(1).Max(static c => c.LongestMicros)} us elsewhere"
        );
        Assert.All(cluster.Clients.Skip(1), c => Assert.InRange(c.LongestMicros, 1, MaxHealthyLatencyMicros));
        cluster.Until(() => slow.LongestMicros > MaxHealthyLatencyMicros, "the overloaded partition is slow");
    }

    [Fact]
    public void A_damaged_partition_without_other_copies_is_the_only_one_that_stays_closed()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(3, replicas: 1);
        int bad = cluster.Clients[0].Partition;
        var member = cluster.LeaderOf(bad);
        foreach (var client in cluster.Clients)
            client.Concurrency = 0;
        cluster.Run(500_000); // damage to the last batch would look like a torn write
        member.Kill();
        GroupCluster.Damage(member, bad);
        member.Start();
        foreach (var client in cluster.Clients)
            client.Concurrency = 1;
        cluster.AwaitWrites(Writes, bad);
        Assert.Equal(bad, Assert.Single(member.Member.Groups!.Closed).Number);
        Assert.True(member.Member.Sessions.Serving && !cluster.ClientOf(bad).IsServed);
        cluster.Until(() => cluster.Group!.Trouble.Length > 0, "the group reports the damage");
        string trouble = cluster.Group!.Trouble;
        output?.WriteLine(trouble);
        Assert.StartsWith($"partition {bad} is closed at member {member.Number}: entries", trouble, StringComparison.Ordinal);
        cluster.Recreate();
        Assert.Empty(member.Member.Groups!.Closed);
    }
}
