using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Health;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.History;

/// <summary>Tests older copies that meet further mistakes or failures (storage.md §6.5).</summary>
[Trait("Tier", "Slow")]
public class OlderCopyTests
{
    [Theory, InlineData(1), InlineData(ReplacedDirectories.MaxPerMember + 1)]
    public void A_copy_is_recognized_although_its_member_has_run_empty(int emptyStarts)
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Write(minWrites: 1);
        cluster.Kill(3);
        var copy = CopyAndRestart(cluster, 2);
        cluster.Write();
        for (int i = 0; i < emptyStarts; i++)
        {
            cluster.RestartOn([new SimDisk(20 + (ulong)i)], 2);
            cluster.Run(1_000_000);
        }
        cluster.Kill(1, 2);
        cluster.Start(1);

        cluster.RestartOn([copy], 2);

        cluster.Until(() => cluster[2].Member.HasOlderCopy, "the copy is recognized", 5_000_000);
        Assert.Contains("member 2 is an older copy", cluster[1].Member.MembershipWarnings().First());
    }

    [Fact]
    public void The_newest_directory_is_accepted_after_its_member_has_run_empty()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Write(minWrites: 1);
        cluster.Kill(3);
        cluster.Write();
        var newest = cluster.RestartOn([new SimDisk(20)], 2);
        cluster.Run(1_000_000);

        cluster.RestartOn(newest, 2);

        cluster.Write();
        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("older copy"));
    }

    [Theory, InlineData("raft", 1), InlineData("zab", 2), InlineData(GroupRow.PrimaryBackup, 1)]
    public void A_copy_is_kept_while_a_partition_needs_its_member(string protocol, int replicas)
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        int partition = cluster.CreateGroup(protocol, replicas);
        var holder = cluster.Members.First(m => m.Member.FindPartition(partition) is not null);
        var copy = CopyAndRestart(cluster, holder.Number);
        cluster.Write(partition);

        var newest = cluster.RestartOn([copy], holder.Number);

        cluster.Keep(() => holder.Alive, "CopyWaits", 8_000_000);
        Assert.Contains("but group shop cannot continue without this member", holder.Member.MembershipWarnings().First());
        cluster.RestartOn(newest, holder.Number);
        cluster.Write(partition);
    }

    [Fact]
    public void A_copy_that_lacks_the_last_write_of_an_idle_cluster_is_recognized_after_all_were_killed()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        int partition = cluster.CreateGroup("raft", replicas: 1);
        var holder = cluster.Members.First(m => m.Member.FindPartition(partition) is not null);
        cluster.Run(2_000_000);
        var copy = holder.Disk.Copy(7);
        cluster.Write(partition, minWrites: 1);
        cluster.Run(11_000_000);
        cluster.Kill();
        holder.Disk = copy;

        cluster.Start();

        cluster.Until(() => holder.Member.HasOlderCopy, "the copy is recognized", 1_000_000);
    }

    /// <summary>Member 3 never met the forgotten start. Its requests arrive as entries, or in a snapshot if there are many.</summary>
    [Theory, InlineData(1), InlineData(60)]
    public void A_copy_recognizes_itself_by_the_requests_of_a_forgotten_start(int writes)
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Write(minWrites: 1);
        cluster.Kill(3);
        var copy = CopyAndRestart(cluster, 2);
        cluster.Write(minWrites: writes, valueBytes: 10 * writes, at: 2);
        cluster.Kill(2);
        cluster.StartReady(3);
        cluster.Kill(1);

        cluster.RestartOn([copy], 2);

        cluster.Until(() => cluster[2].Member.HasOlderCopy, "the copy is recognized", 5_000_000);
        cluster.Keep(() => !OperatedCluster.Serves(cluster[2]), "CopyWaits", 2_000_000);
        cluster.Start(1);
        cluster.Until(() => !cluster[2].Alive, "the copy is discarded", 10_000_000);
    }

    [Theory]
    [InlineData(5, 6, false), InlineData(6, 6, false), InlineData(7, 6, true)]
    [InlineData(5, DirectoryIds.OneLoss + 6, false), InlineData(6, DirectoryIds.OneLoss + 6, true)]
    [InlineData(DirectoryIds.OneLoss + 5, 6, true)]
    public void A_reboot_does_not_hide_a_forgotten_start(ulong logged, ulong present, bool isForgotten) =>
        Assert.Equal(isForgotten, DirectoryIds.IsForgotten(logged, present));

    private static SimDisk CopyAndRestart(OperatedCluster cluster, int id)
    {
        cluster.Kill(id);
        var copy = cluster[id].Disk.Copy(7);
        cluster.StartReady(id);
        return copy;
    }
}
