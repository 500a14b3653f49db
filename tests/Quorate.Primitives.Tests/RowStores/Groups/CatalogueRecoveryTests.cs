using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>
/// Members are gone for good: a new cluster begins with what is left (partitions.md §4.7), or a group ends by force (§4.8).
/// </summary>
public sealed class CatalogueRecoveryTests
{
    /// <summary>So many epochs the lost members may have begun unheard.</summary>
    private const uint Unknown = 1 << 17;

    private readonly CatalogueGround _ground = new();

    /// <summary>1 Member 2 has a copy of partition 1 and none of partition 2. 2 The first goes on, the second begins again empty.</summary>
    [Fact]
    public void A_partition_with_a_copy_goes_on_and_another_one_begins_again_above_all_that_was_named()
    {
        var made = _ground.Begin("orders", 2);
        BeginNumbers(highest: 900, leftOut: 5);
        var formed = new ClusterConfiguration([new ConfiguredMember(new ReplicaId(2), 22, true, "host2:1")]);
        Assert.Equal(AnswerCode.Done, BeginAnew("orders", (1, formed)).Code);
        var (first, second) = (_ground.Group("orders").Partitions[0], _ground.Group("orders").Partitions[1]);
        Assert.Equal((1, GroupState.Listed, 22ul), (first.Number, first.State, first.Present.Members.Single().Directory));
        Assert.Equal(made.EpochOf(made.Partitions[0]), _ground.Group("orders").EpochOf(first));
        Assert.Equal((2, GroupState.Leaving, true), (second.Number, second.State, second.HasEnded));
        Assert.Equal(AnswerCode.Done, Renew(2).Code);
        var next = _ground.Group("orders").Partitions[1];
        Assert.True(next.Number > 2 + 5 && next.Epoch > 900 + Unknown, $"partition {next.Number} in epoch {next.Epoch}");
        for (byte m = 1; m <= 3; m++)
            Assert.Equal(AnswerCode.Done, _ground.Ready(next.Number, m).Code);
        Assert.Equal(GroupState.Listed, _ground.Group("orders").Partitions[1].State);
    }

    /// <summary>The lost members may have made the group "later", and given out tokens in it.</summary>
    [Fact]
    public void A_name_that_was_not_known_begins_above_what_the_lost_members_can_have_named()
    {
        _ground.Begin("orders");
        BeginNumbers(highest: 70, leftOut: 1);
        Assert.True(_ground.Begin("later").Epoch > 70 + Unknown);
    }

    /// <summary>1 Its leader says how far its epochs are. 2 All its members are lost, and nobody has a copy.</summary>
    [Fact]
    public void A_partition_on_lost_disks_begins_above_what_its_leader_named()
    {
        _ground.Begin("orders");
        Assert.Equal(
            AnswerCode.Done,
            _ground
                .Say(GroupOperation.Epoch, static w =>
                {
                    w.Int32(1);
                    w.UInt32(500_000);
                })
                .Code
        );
        BeginNumbers(highest: 3, leftOut: 1);
        BeginAnew("orders");
        Assert.Equal(AnswerCode.Done, Renew(1).Code);
        Assert.True(_ground.Group("orders").Partitions[0].Epoch > 500_000 + Unknown);
    }

    [Fact]
    public void A_group_that_was_being_deleted_needs_nobodys_word_any_more()
    {
        _ground.Begin("orders");
        _ground.Delete("orders");
        Assert.Contains("may still serve", _ground.Forget("orders").Reason, StringComparison.Ordinal);
        BeginNumbers(highest: 0, leftOut: 1);
        BeginAnew("orders");
        Assert.Equal(AnswerCode.Done, _ground.Forget("orders").Code);
    }

    [Fact]
    public void Only_what_was_deleted_by_force_ends_without_its_members()
    {
        uint before = _ground.Begin("orders").Epoch;
        _ground.Delete("orders");
        Assert.Contains("was not deleted by force", Abandon(1).Reason, StringComparison.Ordinal);
        Assert.Equal(
            AnswerCode.Done,
            _ground
                .Say(GroupOperation.Delete, static w =>
                {
                    w.Text("orders");
                    w.Bool(true);
                })
                .Code
        );
        Assert.Equal(AnswerCode.Done, Abandon(1).Code);
        Assert.Equal(AnswerCode.Done, _ground.Forget("orders").Code);
        Assert.True(_ground.Begin("orders").Epoch > before + Unknown, "who was cut off may still name epochs");
    }

    [Fact]
    public void Recovery_reads_the_epochs_of_more_deleted_groups_than_the_row_budget_allows()
    {
        const int Budget = 200,
            Highest = 900_000;
        var ground = new CatalogueGround(limits: new RowStoreLimits { RowBudget = Budget });
        for (int i = 0; i <= Budget; i++)
        {
            string name = $"g{1000 + i}";
            int partition = ground.Begin(name).Partitions[0].Number;
            ground.Delete(name);
            for (byte member = 1; member <= 3; member++)
                ground.Over(partition, member, i == Budget ? Highest : 5u);
            Assert.Equal(AnswerCode.Done, ground.Forget(name).Code);
        }
        var answer = ground.Say(GroupOperation.BeginAnew, static w =>
        {
            w.Text("");
            w.Int32(0);
            w.UInt32(0);
            w.UInt32(Unknown);
        });
        Assert.Equal((AnswerCode.Done, ""), (answer.Code, answer.Reason));
        Assert.True(ground.Begin("orders").Epoch > Highest + Unknown);
    }

    private Answer Abandon(int partition) => _ground.Say(GroupOperation.Abandon, w =>
        {
            w.Int32(partition);
            w.Int64(_ground.Group("orders").Version);
        });

    private Answer Renew(int partition) => _ground.Say(GroupOperation.Renew, w =>
        {
            w.Int32(partition);
            w.Int64(_ground.Group("orders").Version);
            w.Sized(CatalogueGround.Three.Encode());
        });

    private void BeginNumbers(uint highest, int leftOut) =>
        Assert.Equal(
            AnswerCode.Done,
            _ground
                .Say(GroupOperation.BeginAnew, w =>
                {
                    w.Text("");
                    w.Int32(leftOut);
                    w.UInt32(highest);
                    w.UInt32(Unknown);
                })
                .Code
        );

    private Answer BeginAnew(string group, params (int Partition, ClusterConfiguration Formed)[] kept) =>
        _ground.Say(GroupOperation.BeginAnew, w =>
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
