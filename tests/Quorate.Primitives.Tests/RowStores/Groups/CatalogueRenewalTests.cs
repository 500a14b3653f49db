using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>A partition that its members kept in memory alone, and have forgotten, begins anew (partitions.md §4.6).</summary>
public sealed class CatalogueRenewalTests
{
    private readonly CatalogueGround _ground = new();

    /// <summary>
    /// 1 All three members restart: their memory has other directories. 2 The third one may still lead alone until it has ended its
    /// replica, too. 3 The tokens of the new partition are above all that anybody can have got from the old one.
    /// </summary>
    [Theory, InlineData(GroupRow.Memory), InlineData(GroupRow.Mapped)]
    public void A_partition_that_all_forgot_begins_anew_when_each_has_ended_it(string storage)
    {
        var made = _ground.Begin("cache", 3, storage: storage);
        Assert.Equal(AnswerCode.Done, Lose(2).Code);
        Assert.Equal([GroupState.Listed, GroupState.Leaving, GroupState.Listed], States);
        Assert.Equal(AnswerCode.Done, _ground.Over(2, 1, 5, directory: 11).Code);
        Assert.Equal(AnswerCode.Done, _ground.Over(2, 2, 5, directory: 12).Code);
        Assert.Contains("may still serve", Renew(2).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, _ground.Over(2, 3, 5, directory: 13).Code);
        Assert.Equal(AnswerCode.Done, Renew(2).Code);
        Assert.Equal([1, 4, 3], _ground.Group("cache").Partitions.Select(p => p.Number));
        Assert.Equal([GroupState.Listed, GroupState.Offered, GroupState.Listed], States);
        Assert.Equal([false, true, false, false], new[] { 1, 2, 3, 4 }.Select(_ground.Head.IsGone));
        for (byte m = 1; m <= 3; m++)
            Assert.Equal(AnswerCode.Done, _ground.Ready(4, m).Code);
        Assert.Equal([GroupState.Listed, GroupState.Listed, GroupState.Listed], States);
        var next = _ground.Group("cache");
        Assert.Equal(made.Epoch, next.EpochOf(next.Partitions[0]));
        Assert.True(next.EpochOf(next.Partitions[1]) > made.Epoch + made.EpochsAhead, $"epoch {next.Partitions[1].Epoch}");
    }

    [Fact]
    public void An_offer_that_is_stuck_is_made_again_under_another_number()
    {
        _ground.Begin("cache", 1, storage: GroupRow.Memory);
        Lose(1);
        for (byte m = 1; m <= 3; m++)
            _ground.Over(1, m, 1, directory: 10u + m);
        Renew(1);
        _ground.Ready(2, 1);
        Assert.Equal(AnswerCode.Done, Renew(2).Code);
        Assert.Equal((3, 0), (_ground.Group("cache").Partitions[0].Number, _ground.Group("cache").Partitions[0].Reported.Count));
        Assert.Equal(AnswerCode.No, _ground.Ready(2, 2).Code);
        _ground.Delete("cache");
        for (byte m = 1; m <= 3; m++)
            _ground.Over(3, m, 1);
        Assert.Equal(AnswerCode.Done, _ground.Forget("cache").Code);
        Assert.Equal([true, true, true, false], new[] { 1, 2, 3, 4 }.Select(_ground.Head.IsGone));
    }

    /// <summary>Members that restarted say an epoch that is too low, for they have forgotten the others.</summary>
    [Fact]
    public void A_group_that_was_in_memory_is_followed_by_one_above_all_its_epochs()
    {
        uint ahead = _ground.Begin("cache", 1, storage: GroupRow.Memory).EpochsAhead,
            far = 3 * ahead;
        Assert.Equal(AnswerCode.No, Name(1, 7).Code);
        Assert.Equal(AnswerCode.Done, Name(1, far).Code);
        Assert.Equal(AnswerCode.No, Name(1, far).Code);
        _ground.Delete("cache");
        for (byte m = 1; m <= 3; m++)
            _ground.Over(1, m, 1, directory: 10u + m);
        Assert.Equal(AnswerCode.Done, _ground.Forget("cache").Code);
        Assert.True(_ground.Begin("cache").Epoch > far + ahead);
    }

    [Fact]
    public void What_is_on_disks_is_never_given_up()
    {
        _ground.Begin("orders");
        Assert.Contains("is on disks", Lose(1).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.No, Renew(1).Code);
        Assert.Equal([GroupState.Listed], [_ground.Group("orders").Partitions[0].State]);
    }

    private IEnumerable<GroupState> States => _ground.Group("cache").Partitions.Select(p => p.State);

    private Answer Lose(int partition) => _ground.Say(GroupOperation.Lost, w =>
        {
            w.Int32(partition);
            w.Int64(_ground.All[0].Version);
        });

    private Answer Renew(int partition) => _ground.Say(GroupOperation.Renew, w =>
        {
            w.Int32(partition);
            w.Int64(_ground.All[0].Version);
            w.Sized(CatalogueGround.Three.Encode());
        });

    private Answer Name(int partition, uint epoch) => _ground.Say(GroupOperation.Epoch, w =>
        {
            w.Int32(partition);
            w.UInt32(epoch);
        });
}
