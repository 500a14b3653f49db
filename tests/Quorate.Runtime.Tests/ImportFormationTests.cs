using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Tests.Harness;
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
        var stage = new ImportStage(s_empty, s_uncommitted, s_newest) { Protocol = protocol };
        foreach (int id in order[..2])
            stage.Start(id).Network.Run(500);
        stage.Start(order[2]).Network.Until(() => stage[1].Member.Store.Identity.Formed);
        stage[3].Kill();
        stage.AssertServes("newest");
        Assert.True(stage[1].Member.Sessions.Table.Epoch > s_uncommitted.AcceptedEpoch);
        stage.Resume(2).Write("later");
        stage.Start(3).AssertServes("newest", "later");
        stage[2].Kill();
        stage[2].Disk = new SimDisk(9);
        stage.Start(2).AssertServes("newest", "later");
    }

    [Theory]
    [Trait("Tier", "Slow")]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void A_crash_at_any_disk_operation_loses_nothing(int victim, bool losesPower)
    {
        for (int operations = 0; ; operations++)
        {
            var stage = new ImportStage(s_behind, s_empty, s_newest).Start([.. Enumerable.Range(1, 3).Except([victim])]);
            stage[victim].LosesPower = losesPower;
            stage[victim].Disk.CrashAfter(operations);
            try
            {
                stage.Start(victim).Network.Until(() => stage[victim].Member.Serving);
                Assert.True(operations > 50, $"only {operations} operations");
                return;
            }
            catch (SimCrash)
            {
                stage[victim].Kill();
            }
            stage.Start(victim).AssertServes("newest");
            Assert.True(stage[victim].Member.Store.Journal.Partition(0).Promise.Term > s_newest.Epoch);
            Assert.True(stage.Resume(victim).Welcomed);
        }
    }

    [Fact]
    public void A_transfer_starts_again_when_the_source_restarts_with_newer_files()
    {
        var large = s_newest with { Text = new string('a', 3 * SeedTransfer.ChunkBytes) };
        var stage = new ImportStage(s_behind, s_empty, large).Start(1, 2, 3);
        stage.Network.Until(() => stage[2].Disk.HasFolder(".seed.part"));
        stage[3].Kill();
        stage[3].Files = large = new ServerFiles(large.Text + "b", 6, 0x6_0000_0001);
        stage.Start(3).AssertServes(large.Text);
    }

    [Fact]
    public void A_damaged_seed_stops_its_receiver_before_the_cluster_forms()
    {
        var stage = new ImportStage(s_newest, s_empty, s_newest).Start(1, 2, 3);
        stage[1].Disk.FlipBit(stage[1].Disk.Paths.Single(static path => path.EndsWith(".seed", StringComparison.Ordinal)), 20);
        AssertStops(stage, 2, "damaged");
    }

    [Fact]
    public void An_abandoned_session_has_a_full_timeout_after_the_cluster_serves()
    {
        var stage = new ImportStage(s_newest, s_newest, s_newest).Start(1, 2);
        stage.Network.Run(3 * ImportStage.TimeoutMillis);
        stage.Start(3).AssertServes("newest");
        Assert.DoesNotContain(stage[2].Notes, static line => line.StartsWith("fetching", StringComparison.Ordinal));
        stage.Network.Run(ImportStage.TimeoutMillis);
        Assert.Empty(stage[1].Machine.Ended);
        stage.Network.Until(() => stage[1].Machine.Ended.Contains(ImportStage.Session));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_member_that_does_not_import_delays_formation(int id, bool withQuorum)
    {
        var stage = new ImportStage(s_newest, s_newest, s_newest) { WithQuorum = withQuorum };
        stage[id].Files = null;
        stage.Start(1, 2, 3).AssertWaits($"member {id} was started without --import");
        stage[id].Kill();
        stage[id].Files = s_empty;
        stage.Start(id).AssertServes("newest");
    }

    [Fact]
    public void Members_without_data_form_no_cluster() =>
        new ImportStage(s_empty, s_empty, s_empty).Start(1, 2, 3).AssertWaits("no voting member has found");

    [Fact]
    public void A_majority_forms_only_if_those_with_data_are_a_quorum()
    {
        ImportStage[] stages =
        [
            new(s_behind, s_empty, s_newest) { WithQuorum = true },
            new(s_behind, s_behind, s_newest)
            {
                WithQuorum = true,
                Protocol = "zab",
                Quorums = "weights:1=1,2=1,3=3",
            },
        ];
        foreach (var stage in stages)
        {
            stage.Start(1, 2).AssertWaits("not a quorum");
            stage.Start(3).AssertServes("newest");
        }
    }

    [Fact]
    public void A_late_member_discards_an_uncommitted_tail_but_not_a_later_epoch()
    {
        var stage = new ImportStage(s_behind, s_newest, new("ran again", 6, 0x6_0000_0001)) { WithQuorum = true };
        stage.Start(1, 2).AssertServes("newest");
        AssertStops(stage.Start(3), 3, "moved past the import");
        stage[3].Files = new("tail", 5, 0x5_0000_0001, AcceptedEpoch: 6);
        stage.Start(3).AssertServes("newest");
        ulong directory = stage[3].Member.Store.Identity.Directory;
        stage.Network.Until(() => stage[1].Member.Sessions.Configuration.IsVoter(new ReplicaId(3), directory));
    }

    [Fact]
    public void A_member_with_data_does_not_join_a_cluster_that_formed_empty()
    {
        var stage = new ImportStage(null, null, s_newest) { WithQuorum = true };
        stage.Start(1, 2).AssertServes();
        AssertStops(stage.Start(3), 3, "without ZooKeeper's data");
    }

    private static void AssertStops(ImportStage stage, int id, string reason)
    {
        stage.Network.Until(() => stage[id].Member.Failed is not null);
        Assert.Contains(reason, stage[id].Member.Failed!.Message, StringComparison.Ordinal);
        Assert.False(stage[id].Member.Store.Identity.Formed);
        stage[id].Kill();
    }
}
