using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>The rules of the catalog that change with <see cref="Since.LargeGroups"/>.</summary>
public class CatalogLimitTests
{
    private readonly TestCatalog _catalog = new();

    [Theory, InlineData(5, 64), InlineData(6, 256)]
    public void The_partition_limit_depends_on_the_level(int level, int limit)
    {
        _catalog.Root.Level = (RulesLevel)level;
        Assert.Equal($"a group has 1 to {limit} partitions, and not {limit + 1}", _catalog.Create("wide", partitions: limit + 1).Reason);
        Assert.Equal(AnswerCode.Done, _catalog.Create("wide", partitions: limit).Code);
    }

    [Fact]
    public void One_command_reports_on_all_partitions_and_a_stale_report_does_not_void_the_others()
    {
        _catalog.Create("wide", partitions: 256);
        _catalog.Offer("wide", 256);
        int[] all = [.. Enumerable.Range(1, 256)];
        Assert.Equal(AnswerCode.Done, Report(GroupOperation.Ready, 1, all));
        Assert.Equal(AnswerCode.No, Report(GroupOperation.Ready, 2, [1, 999, .. all[1..]]));
        Report(GroupOperation.Ready, 3, all[1..]);
        Assert.Equal(GroupState.Offered, _catalog.Group("wide").State);
        Report(GroupOperation.Ready, 3, [1]);
        Assert.Equal(GroupState.Listed, _catalog.Group("wide").State);

        _catalog.Delete("wide");
        Report(GroupOperation.Over, 1, all);
        Report(GroupOperation.Over, 2, all);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("wide").Code);
        Assert.Equal(257u, _catalog.Begin("wide").Epoch);
    }

    [Fact]
    public void Older_rules_refuse_a_batch()
    {
        _catalog.Root.Level = Since.LargeGroups - 1;
        _catalog.Create("wide", partitions: 2);
        _catalog.Offer("wide", 2);
        Assert.Equal(AnswerCode.Invalid, Report(GroupOperation.Ready, 1, [1, 2]));
        Assert.All(_catalog.Group("wide").Partitions, static p => Assert.Empty(p.Reported));
    }

    [Theory, InlineData(5, 20u), InlineData(6, 1u)]
    public void A_forced_deletion_skips_epochs_once_for_all_partitions(int level, uint jumps)
    {
        _catalog.Root.Level = (RulesLevel)level;
        var group = _catalog.Begin("wide", 20);
        _catalog.Send(GroupOperation.Delete, static w =>
        {
            w.Text("wide");
            w.Bool(true);
        });
        foreach (var p in group.Partitions)
        {
            _catalog.Send(GroupOperation.Abandon, w =>
            {
                w.Int32(p.Number);
                w.Int64(_catalog.Group("wide").Version);
            });
        }
        _catalog.Forget("wide");
        Assert.Equal(group.LastEpochOf(group.Partitions[0]) + jumps * 131_072 + 1, _catalog.Begin("wide").Epoch);
    }

    private AnswerCode Report(GroupOperation operation, byte member, int[] partitions) =>
        _catalog
            .Send(operation, w =>
            {
                foreach (int partition in partitions)
                {
                    w.Int32(partition);
                    w.Byte(member);
                    w.UInt64(member);
                    if (operation == GroupOperation.Over)
                        w.UInt32((uint)partition);
                }
            })
            .Code;
}
