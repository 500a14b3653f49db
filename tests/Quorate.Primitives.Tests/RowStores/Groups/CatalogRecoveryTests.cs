using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>
/// Tests the permanent loss of members: a new cluster starts from the remaining data (partitions.md §4.7), or a group is deleted by force
/// (§4.8).
/// </summary>
public sealed class CatalogRecoveryTests
{
    /// <summary>The number of epochs that the lost members may have started without reporting them.</summary>
    private const uint Unknown = 1 << 17;

    private readonly TestCatalog _catalog = new();

    /// <summary>Member 2 has a copy of partition 1 but not of partition 2. The first continues, and the second restarts empty.</summary>
    [Fact]
    public void A_partition_with_a_copy_continues_and_one_without_restarts_above_all_known_epochs()
    {
        var created = _catalog.Begin("orders", 2);
        BeginNumbers(highest: 900, leftOut: 5);
        var formed = new ClusterConfiguration([new ConfiguredMember(new ReplicaId(2), 22, true, "host2:1")]);
        Assert.Equal(AnswerCode.Done, BeginAnew("orders", (1, formed)).Code);
        var (first, second) = (_catalog.Group("orders").Partitions[0], _catalog.Group("orders").Partitions[1]);
        Assert.Equal((1, GroupState.Listed, 22ul), (first.Number, first.State, first.Present.Members.Single().Directory));
        Assert.Equal(created.EpochOf(created.Partitions[0]), _catalog.Group("orders").EpochOf(first));
        Assert.Equal((2, GroupState.Leaving, true), (second.Number, second.State, second.HasEnded));
        Assert.Equal(AnswerCode.Done, Renew(2).Code);
        var next = _catalog.Group("orders").Partitions[1];
        Assert.True(next.Number > 2 + 5 && next.Epoch > 900 + Unknown, $"partition {next.Number} in epoch {next.Epoch}");
        for (byte m = 1; m <= 3; m++)
            Assert.Equal(AnswerCode.Done, _catalog.Ready(next.Number, m).Code);
        Assert.Equal(GroupState.Listed, _catalog.Group("orders").Partitions[1].State);
    }

    /// <summary>The lost members may have created the group "later" and issued tokens in it.</summary>
    [Fact]
    public void An_unknown_group_name_starts_above_the_epochs_that_the_lost_members_may_have_used()
    {
        _catalog.Begin("orders");
        BeginNumbers(highest: 70, leftOut: 1);
        Assert.True(_catalog.Begin("later").Epoch > 70 + Unknown);
    }

    /// <summary>1. The partition's leader reports its highest epoch. 2. All its members are lost, and no copy remains.</summary>
    [Fact]
    public void A_partition_on_lost_disks_restarts_above_the_epoch_that_its_leader_reported()
    {
        _catalog.Begin("orders");
        Assert.Equal(
            AnswerCode.Done,
            _catalog
                .Send(GroupOperation.Epoch, static w =>
                {
                    w.Int32(1);
                    w.UInt32(500_000);
                })
                .Code
        );
        BeginNumbers(highest: 3, leftOut: 1);
        BeginAnew("orders");
        Assert.Equal(AnswerCode.Done, Renew(1).Code);
        Assert.True(_catalog.Group("orders").Partitions[0].Epoch > 500_000 + Unknown);
    }

    [Fact]
    public void A_group_that_was_being_deleted_needs_no_more_reports_after_a_recovery()
    {
        _catalog.Begin("orders");
        _catalog.Delete("orders");
        Assert.Contains("may still serve", _catalog.Forget("orders").Reason, StringComparison.Ordinal);
        BeginNumbers(highest: 0, leftOut: 1);
        BeginAnew("orders");
        Assert.Equal(AnswerCode.Done, _catalog.Forget("orders").Code);
    }

    [Fact]
    public void Only_a_group_that_was_deleted_by_force_ends_without_its_members()
    {
        uint before = _catalog.Begin("orders").Epoch;
        _catalog.Delete("orders");
        Assert.Contains("was not deleted by force", Abandon(1).Reason, StringComparison.Ordinal);
        Assert.Equal(
            AnswerCode.Done,
            _catalog
                .Send(GroupOperation.Delete, static w =>
                {
                    w.Text("orders");
                    w.Bool(true);
                })
                .Code
        );
        Assert.Equal(AnswerCode.Done, Abandon(1).Code);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("orders").Code);
        Assert.True(_catalog.Begin("orders").Epoch > before + Unknown, "an isolated member may still start epochs");
    }

    [Fact]
    public void Recovery_reads_the_epochs_of_more_deleted_groups_than_the_row_budget_allows()
    {
        const int Budget = 200,
            Highest = 900_000;
        var catalog = new TestCatalog(limits: new RowStoreLimits { RowBudget = Budget });
        for (int i = 0; i <= Budget; i++)
        {
            string name = $"g{1000 + i}";
            int partition = catalog.Begin(name).Partitions[0].Number;
            catalog.Delete(name);
            for (byte member = 1; member <= 3; member++)
                catalog.Over(partition, member, i == Budget ? Highest : 5u);
            Assert.Equal(AnswerCode.Done, catalog.Forget(name).Code);
        }
        var answer = catalog.Send(GroupOperation.BeginAnew, static w =>
        {
            w.Text("");
            w.Int32(0);
            w.UInt32(0);
            w.UInt32(Unknown);
        });
        Assert.Equal((AnswerCode.Done, ""), (answer.Code, answer.Reason));
        Assert.True(catalog.Begin("orders").Epoch > Highest + Unknown);
    }

    private Answer Abandon(int partition) => _catalog.Send(GroupOperation.Abandon, w =>
        {
            w.Int32(partition);
            w.Int64(_catalog.Group("orders").Version);
        });

    private Answer Renew(int partition) => _catalog.Send(GroupOperation.Renew, w =>
        {
            w.Int32(partition);
            w.Int64(_catalog.Group("orders").Version);
            w.Sized(TestCatalog.Three.Encode());
        });

    private void BeginNumbers(uint highest, int leftOut) =>
        Assert.Equal(
            AnswerCode.Done,
            _catalog
                .Send(GroupOperation.BeginAnew, w =>
                {
                    w.Text("");
                    w.Int32(leftOut);
                    w.UInt32(highest);
                    w.UInt32(Unknown);
                })
                .Code
        );

    private Answer BeginAnew(string group, params (int Partition, ClusterConfiguration Formed)[] kept) =>
        _catalog.Send(GroupOperation.BeginAnew, w =>
        {
            w.Text(group);
            w.Int32(kept.Length);
            foreach (var (partition, formed) in kept)
            {
                w.Int32(partition);
                w.Sized(formed.Encode());
                w.UInt64(7);
            }
        });
}
