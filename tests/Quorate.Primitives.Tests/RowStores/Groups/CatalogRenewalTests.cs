using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>Tests the restart of a partition whose members kept it only in memory and have lost it (partitions.md §4.6).</summary>
public sealed class CatalogRenewalTests
{
    private readonly TestCatalog _catalog = new();

    /// <summary>
    /// 1. All three members restart with new directory ids. 2. The third may still lead alone until it has also removed its replica. 3. The
    /// tokens of the new partition are above all tokens of the old one.
    /// </summary>
    [Theory, InlineData(GroupRow.Memory), InlineData(GroupRow.Mapped)]
    public void A_lost_partition_restarts_when_each_member_has_removed_its_replica(string storage)
    {
        var created = _catalog.Begin("cache", 3, storage: storage);
        Assert.Equal(AnswerCode.Done, Lose(2).Code);
        Assert.Equal([GroupState.Listed, GroupState.Leaving, GroupState.Listed], States);
        Assert.Equal(AnswerCode.Done, _catalog.Over(2, 1, 5, directory: 11).Code);
        Assert.Equal(AnswerCode.Done, _catalog.Over(2, 2, 5, directory: 12).Code);
        Assert.Contains("may still serve", Renew(2).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, _catalog.Over(2, 3, 5, directory: 13).Code);
        Assert.Equal(AnswerCode.Done, Renew(2).Code);
        Assert.Equal([1, 4, 3], _catalog.Group("cache").Partitions.Select(p => p.Number));
        Assert.Equal([GroupState.Listed, GroupState.Offered, GroupState.Listed], States);
        Assert.Equal([false, true, false, false], new[] { 1, 2, 3, 4 }.Select(_catalog.Head.IsGone));
        for (byte m = 1; m <= 3; m++)
            Assert.Equal(AnswerCode.Done, _catalog.Ready(4, m).Code);
        Assert.Equal([GroupState.Listed, GroupState.Listed, GroupState.Listed], States);
        var next = _catalog.Group("cache");
        Assert.Equal(created.Epoch, next.EpochOf(next.Partitions[0]));
        Assert.True(next.EpochOf(next.Partitions[1]) > created.Epoch + created.EpochsAhead, $"epoch {next.Partitions[1].Epoch}");
    }

    [Fact]
    public void A_stuck_offer_is_repeated_under_another_number()
    {
        _catalog.Begin("cache", 1, storage: GroupRow.Memory);
        Lose(1);
        for (byte m = 1; m <= 3; m++)
            _catalog.Over(1, m, 1, directory: 10u + m);
        Renew(1);
        _catalog.Ready(2, 1);
        Assert.Equal(AnswerCode.Done, Renew(2).Code);
        Assert.Equal((3, 0), (_catalog.Group("cache").Partitions[0].Number, _catalog.Group("cache").Partitions[0].Reported.Count));
        Assert.Equal(AnswerCode.No, _catalog.Ready(2, 2).Code);
        _catalog.Delete("cache");
        for (byte m = 1; m <= 3; m++)
            _catalog.Over(3, m, 1);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("cache").Code);
        Assert.Equal([true, true, true, false], new[] { 1, 2, 3, 4 }.Select(_catalog.Head.IsGone));
    }

    /// <summary>Restarted members report an epoch that is too low, because they have lost the later ones.</summary>
    [Fact]
    public void The_successor_of_an_in_memory_group_starts_above_all_its_epochs()
    {
        uint ahead = _catalog.Begin("cache", 1, storage: GroupRow.Memory).EpochsAhead,
            far = 3 * ahead;
        Assert.Equal(AnswerCode.No, ReportEpoch(1, 7).Code);
        Assert.Equal(AnswerCode.Done, ReportEpoch(1, far).Code);
        Assert.Equal(AnswerCode.No, ReportEpoch(1, far).Code);
        _catalog.Delete("cache");
        for (byte m = 1; m <= 3; m++)
            _catalog.Over(1, m, 1, directory: 10u + m);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("cache").Code);
        Assert.True(_catalog.Begin("cache").Epoch > far + ahead);
    }

    [Fact]
    public void A_partition_on_disk_is_never_declared_lost()
    {
        _catalog.Begin("orders");
        Assert.Contains("is on disks", Lose(1).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.No, Renew(1).Code);
        Assert.Equal([GroupState.Listed], [_catalog.Group("orders").Partitions[0].State]);
    }

    private IEnumerable<GroupState> States => _catalog.Group("cache").Partitions.Select(p => p.State);

    private Answer Lose(int partition) => _catalog.Send(GroupOperation.Lost, w =>
        {
            w.Int32(partition);
            w.Int64(_catalog.All[0].Version);
        });

    private Answer Renew(int partition) => _catalog.Send(GroupOperation.Renew, w =>
        {
            w.Int32(partition);
            w.Int64(_catalog.All[0].Version);
            w.Sized(TestCatalog.Three.Encode());
        });

    private Answer ReportEpoch(int partition, uint epoch) => _catalog.Send(GroupOperation.Epoch, w =>
        {
            w.Int32(partition);
            w.UInt32(epoch);
        });
}
