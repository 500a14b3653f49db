using Quorate.Runtime.Memory;
using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Logs and replay stay within the memory budget, although no snapshot becomes due by its own rule (storage.md §3.4).</summary>
[Trait("Tier", "Slow")]
public class LogMemoryTests
{
    private const long Never = 1L << 40;

    private static GroupCluster ClusterWith(long budget)
    {
        var cluster = new GroupCluster(3) { SnapshotBytes = Never, TrailingBytes = Never };
        foreach (var member in cluster.Members)
            member.Memory = new MemoryLimits(budget, MemoryLimits.Max);
        return cluster;
    }

    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos"), FullData("primary-backup")]
    public void The_logs_of_a_memory_group_share_one_limit_and_a_restarted_member_catches_up(string protocol)
    {
        var cluster = ClusterWith(16 * MemoryLimits.Mebibyte);
        cluster.Form(3, protocol, storage: GroupRow.Memory);
        foreach (var client in cluster.Clients)
            (client.ValueBytes, client.Concurrency, client.PauseMicros) = (8_000, 4, 100);
        cluster.Until(
            () =>
            {
                Assert.All(cluster.Members, static m => Assert.Equal(0, m.Member.Groups!.ExcessLogBytes));
                return cluster.Clients.Sum(static client => client.Written) > 3_000;
            },
            "three times the limit is written"
        );
        foreach (var client in cluster.Clients)
            client.PauseMicros = 20_000;
        cluster.Members[0].Kill();
        cluster.Members[0].Start();
        cluster.Until(
            () => cluster.Members[0].Member.Groups is { All.Count: 3 } groups && groups.All.All(static p => p.Sessions.Serving),
            "the restarted member has caught up"
        );
    }

    [Fact]
    public void Partitions_that_were_filled_and_emptied_in_turn_do_not_pass_through_their_peaks_together_after_a_restart()
    {
        const long Budget = 2_000_000;
        var cluster = ClusterWith(Budget);
        cluster.Form(4);
        foreach (var client in cluster.Clients)
        {
            client.Keys = 150;
            foreach (int bytes in (int[])[8_000, 8])
            {
                long before = client.Written;
                client.ValueBytes = bytes;
                cluster.Until(() => client.Written > before + 170, "every key is overwritten");
            }
        }
        var member = cluster.Members[0];
        member.Kill();
        member.Start();
        cluster.Until(
            () => member.Member.Groups is { All.Count: 4 } groups && groups.All.All(static p => p.Sessions.Serving),
            "the restarted member serves"
        );
        Assert.InRange(member.Member.Groups!.All.Sum(static p => p.Host!.Peak.Bytes), 1, Budget);
        Assert.Contains(cluster.LogLines, static note => note.Contains("snapshot at index", StringComparison.Ordinal));
    }

    [Fact]
    public void A_group_is_refused_if_a_member_has_no_memory_for_its_partitions()
    {
        var cluster = ClusterWith(16 * MemoryLimits.Mebibyte);
        cluster.Form(2);
        var admission = cluster.Members[0].Member.Groups!.Admission;
        Assert.Null(WhyNot(30));
        Assert.Contains("a member would hold 33 partitions, and a memory budget of 16 MiB allows 32", WhyNot(31), StringComparison.Ordinal);

        string? WhyNot(int partitions)
        {
            var w = new ByteWriter();
            w.Text("more");
            w.Text("raft");
            w.Int32(partitions);
            w.Int32(3);
            return admission.Validate(GroupOperation.Create, new ByteReader(w.Written));
        }
    }
}
