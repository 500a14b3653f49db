using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Tests.Support;
using Quorate.Simulation;

namespace Quorate.Runtime.Tests;

/// <summary>Tests the formation of a cluster from imported data (import.md §3).</summary>
public class ImportFormationTests
{
    private static readonly ServerFiles s_newest = new("newest", 5, 0x4_0000_0010),
        s_behind = new("behind", 4, 0x4_0000_0001),
        s_uncommitted = new("uncommitted", 4, 0x4_0000_0020, AcceptedEpoch: 700_000),
        s_empty = new("");

    [Theory]
    [InlineData("raft", 1, 2, 3)]
    [InlineData("raft", 3, 2, 1)]
    [InlineData("zab", 2, 3, 1)]
    [InlineData("multi-paxos", 3, 1, 2)]
    [InlineData("totem", 2, 1, 3)]
    public void The_highest_epoch_wins_and_no_member_is_indispensable(string protocol, params int[] order)
    {
        var cluster = new ImportCluster(s_empty, s_uncommitted, s_newest) { Protocol = protocol };
        foreach (int id in order[..2])
            cluster.Start(id).Network.Run(500);
        cluster.Start(order[2]).Network.Until(() => cluster[1].Member.Store.Identity.Formed);
        cluster[3].Kill();
        cluster.AssertServes("newest");
        Assert.True(cluster[1].Member.Sessions.Table.Epoch > s_uncommitted.AcceptedEpoch);
        cluster.Resume(2).Write("later");
        cluster.Start(3).AssertServes("newest", "later");
        cluster[2].Kill();
        cluster[2].Disk = new SimDisk(9);
        cluster.Start(2).AssertServes("newest", "later");
    }

    [Theory]
    [Trait("Tier", "Slow")]
    [FullData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void A_crash_at_any_disk_operation_loses_nothing(int victim, bool losesPower)
    {
        for (int operations = 0; ; operations++)
        {
            var cluster = new ImportCluster(s_behind, s_empty, s_newest).Start([.. Enumerable.Range(1, 3).Except([victim])]);
            cluster[victim].LosesPower = losesPower;
            cluster[victim].Disk.CrashAfter(operations);
            try
            {
                cluster.Start(victim).Network.Until(() => cluster[victim].Member.Serving);
                Assert.True(operations > 50, $"only {operations} operations");
                return;
            }
            catch (SimCrash)
            {
                cluster[victim].Kill();
            }
            cluster.Start(victim).AssertServes("newest");
            Assert.True(cluster[victim].Member.Store.Journal.Partition(0).Promise.Term > s_newest.Epoch);
            Assert.True(cluster.Resume(victim).IsAttached);
        }
    }

    [Fact]
    public void A_transfer_starts_again_when_the_source_restarts_with_newer_files()
    {
        var large = s_newest with { Text = new string('a', 3 * SeedTransfer.ChunkBytes) };
        var cluster = new ImportCluster(s_behind, s_empty, large).Start(1, 2, 3);
        cluster.Network.Until(() => cluster[2].Disk.HasFolder(".seed.part"));
        cluster[3].Kill();
        cluster[3].Files = large = new ServerFiles(large.Text + "b", 6, 0x6_0000_0001);
        cluster.Start(3).AssertServes(large.Text);
    }

    [Fact]
    public void A_damaged_seed_stops_its_receiver_before_the_cluster_forms()
    {
        var cluster = new ImportCluster(s_newest, s_empty, s_newest).Start(1, 2, 3);
        cluster[1].Disk.FlipBit(cluster[1].Disk.Paths.Single(static path => path.EndsWith(".seed", StringComparison.Ordinal)), 20);
        AssertStops(cluster, 2, "damaged");
    }

    [Fact]
    public void An_abandoned_session_has_a_full_timeout_after_the_cluster_serves()
    {
        var cluster = new ImportCluster(s_newest, s_newest, s_newest).Start(1, 2);
        cluster.Network.Run(3 * ImportCluster.TimeoutMillis);
        cluster.Start(3).AssertServes("newest");
        Assert.DoesNotContain(cluster[2].LogLines, static line => line.StartsWith("fetching", StringComparison.Ordinal));
        cluster.Network.Run(ImportCluster.TimeoutMillis);
        Assert.Empty(cluster[1].Machine.Ended);
        cluster.Network.Until(() => cluster[1].Machine.Ended.Contains(ImportCluster.Session));
    }

    [Theory]
    [FullData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_member_that_does_not_import_delays_formation(int id, bool withQuorum)
    {
        var cluster = new ImportCluster(s_newest, s_newest, s_newest) { WithQuorum = withQuorum };
        cluster[id].Files = null;
        cluster.Start(1, 2, 3).AssertWaits($"member {id} was started without --import");
        cluster[id].Kill();
        cluster[id].Files = s_empty;
        cluster.Start(id).AssertServes("newest");
    }

    [Fact]
    public void Members_without_data_form_no_cluster() =>
        new ImportCluster(s_empty, s_empty, s_empty).Start(1, 2, 3).AssertWaits("no voting member has found");

    [Fact]
    public void A_majority_forms_only_if_those_with_data_are_a_quorum()
    {
        ImportCluster[] clusters =
        [
            new(s_behind, s_empty, s_newest) { WithQuorum = true },
            new(s_behind, s_behind, s_newest)
            {
                WithQuorum = true,
                Protocol = "zab",
                Quorums = "weights:1=1,2=1,3=3",
            },
        ];
        foreach (var cluster in clusters)
        {
            cluster.Start(1, 2).AssertWaits("not a quorum");
            cluster.Start(3).AssertServes("newest");
        }
    }

    [Fact]
    public void A_late_member_discards_an_uncommitted_tail_but_not_a_later_epoch()
    {
        var cluster = new ImportCluster(s_behind, s_newest, new("ran again", 6, 0x6_0000_0001)) { WithQuorum = true };
        cluster.Start(1, 2).AssertServes("newest");
        AssertStops(cluster.Start(3), 3, "moved past the import");
        cluster[3].Files = new("tail", 5, 0x5_0000_0001, AcceptedEpoch: 6);
        cluster.Start(3).AssertServes("newest");
        ulong directory = cluster[3].Member.Store.Identity.Directory;
        cluster.Network.Until(() => cluster[1].Member.Sessions.Configuration.IsVoter(new ReplicaId(3), directory));
    }

    [Fact]
    public void A_member_with_data_does_not_join_a_cluster_that_formed_empty()
    {
        var cluster = new ImportCluster(null, null, s_newest) { WithQuorum = true };
        cluster.Start(1, 2).AssertServes();
        AssertStops(cluster.Start(3), 3, "without ZooKeeper's data");
    }

    private static void AssertStops(ImportCluster cluster, int id, string reason)
    {
        cluster.Network.Until(() => cluster[id].Member.ForcedStop is not null);
        Assert.Contains(reason, cluster[id].Member.ForcedStop!.Message, StringComparison.Ordinal);
        Assert.False(cluster[id].Member.Store.Identity.Formed);
        cluster[id].Kill();
    }
}
