using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>Tests how the catalog validates the move of a replica (partitions.md §4.3). Partition 1 is on members 1 to 3.</summary>
public sealed class CatalogMoveTests
{
    private readonly TestCatalog _catalog = new();

    public CatalogMoveTests() => _catalog.Begin("orders");

    private GroupPartition Partition => _catalog.Group("orders").Partitions[0];

    private static ConfiguredMember Member(int id, int directory = 0, bool votes = true) =>
        new(new ReplicaId((byte)id), (ulong)(directory == 0 ? id : directory), votes, $"host{id}:1");

    private Answer Move(ConfiguredMember? coming, int going, long? version = null) => _catalog.Send(GroupOperation.Move, w =>
        {
            w.Int32(1);
            w.Int64(version ?? _catalog.Group("orders").Version);
            w.Sized((coming is null ? ClusterConfiguration.None : new ClusterConfiguration([coming])).Encode());
            w.Byte((byte)going);
        });

    private Answer Moved(long index, params ConfiguredMember[] members) => Moved(Partition.Moves, index, members);

    private Answer Moved(int move, long index, params ConfiguredMember[] members) => _catalog.Send(GroupOperation.Moved, w =>
        {
            w.Int32(1);
            w.Int32(move);
            w.Int64(index);
            w.Sized(new ClusterConfiguration(members).Encode());
        });

    private Answer Stray(int member, int directory) => _catalog.Send(GroupOperation.Stray, w =>
        {
            w.Int32(1);
            w.Byte((byte)member);
            w.UInt64((ulong)directory);
        });

    private Answer SetReplicas(string name, int replicas) => _catalog.Send(GroupOperation.SetReplicas, w =>
        {
            w.Text(name);
            w.Int32(replicas);
        });

    [Fact]
    public void The_replica_count_changes_within_its_limits_and_a_refusal_changes_nothing()
    {
        Assert.Equal(AnswerCode.Done, SetReplicas("orders", GroupRow.MaxReplicas).Code);
        _catalog.Create("presence", GroupRow.Gossip);
        _catalog.Create("wanted");
        long version = _catalog.Group("orders").Version;
        Assert.Contains("replicas, and not", SetReplicas("orders", GroupRow.MaxReplicas + 1).Reason, StringComparison.Ordinal);
        Assert.Contains("replicas, and not", SetReplicas("orders", -1).Reason, StringComparison.Ordinal);
        Assert.Contains("use that spelling", SetReplicas("Orders", 1).Reason, StringComparison.Ordinal);
        Assert.Contains("no such group", SetReplicas("other", 1).Reason, StringComparison.Ordinal);
        Assert.Contains("gossip group", SetReplicas("presence", 1).Reason, StringComparison.Ordinal);
        Assert.Contains("still being created", SetReplicas("wanted", 1).Reason, StringComparison.Ordinal);
        Assert.Equal((GroupRow.MaxReplicas, version), (_catalog.Group("orders").Replicas, _catalog.Group("orders").Version));
    }

    [Fact]
    public void A_new_group_inherits_a_drain_even_if_a_newer_gossip_group_sorts_first()
    {
        _catalog.Send(GroupOperation.Drain, static w => w.Bytes([3, 1]));
        _catalog.Create("a", GroupRow.Gossip);
        _catalog.Create("next");
        Assert.Equal([3], _catalog.Group("next").Drained);
    }

    [Fact]
    public void A_member_takes_a_partition_back_only_under_its_next_directory_id()
    {
        Assert.Equal(AnswerCode.Done, Move(null, 3).Code);
        Assert.Equal(AnswerCode.Done, Moved(5, Member(1), Member(2)).Code);
        Assert.Equal(AnswerCode.Invalid, Move(Member(3), 0).Code);
        Assert.Equal(4ul, Partition.DirectoryOf(new ReplicaId(3), 3));
        Assert.Equal(AnswerCode.Done, Move(Member(3, directory: 4), 0).Code);
        Assert.Equal(AnswerCode.No, Moved(7, Member(1), Member(2), Member(3)).Code);
        Assert.Equal(AnswerCode.Done, Moved(7, Member(1), Member(2), Member(3, directory: 4)).Code);
    }

    [Fact]
    public void A_move_ends_when_the_new_member_is_reported_as_a_voter_and_the_old_one_as_removed()
    {
        long planned = _catalog.Group("orders").Version;
        Assert.Equal(AnswerCode.Done, Move(Member(4), 1, planned).Code);
        Assert.Equal(AnswerCode.No, Move(Member(5), 2, planned).Code);
        Assert.Contains("is moving", Move(Member(5), 2).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.No, Moved(5, Member(1), Member(2), Member(3)).Code);
        Assert.Equal(AnswerCode.No, Moved(6, Member(1), Member(2), Member(3), Member(4)).Code);
        Assert.Equal(AnswerCode.No, Moved(7, Member(2), Member(3), Member(4, votes: false)).Code);
        Assert.Equal(AnswerCode.No, Moved(7, Member(2), Member(3), Member(4, directory: 44)).Code);
        Assert.Empty(Partition.Left);
        Assert.Equal(AnswerCode.Done, Moved(8, Member(2), Member(3), Member(4)).Code);
        Assert.Equal([(new ReplicaId(1), 1ul)], Partition.Left);
        Assert.Equal([2, 3, 4], Partition.Present.Members.Select(m => (int)m.Id.Value));
        Assert.Equal((false, 3), (Partition.IsMoving, Partition.Formed.Find(new ReplicaId(1)) is null ? 0 : Partition.Formed.VoterCount));
        Assert.Equal(AnswerCode.No, Moved(8, Member(2), Member(3), Member(4)).Code);
    }

    [Fact]
    public void A_directory_that_gave_a_partition_up_never_gets_it_again()
    {
        Move(Member(4), 1);
        Moved(8, Member(2), Member(3), Member(4));
        Assert.Contains("under this directory id", Move(Member(1), 2).Reason, StringComparison.Ordinal);
        Assert.Contains("does not hold", Move(Member(5), 1).Reason, StringComparison.Ordinal);
        Assert.Contains("already", Move(Member(4), 2).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, Move(Member(1, directory: 11), 2).Code);
    }

    /// <summary>
    /// A report that the first move is complete is in flight when that move is canceled. It must not complete the second move.
    /// </summary>
    [Fact]
    public void A_canceled_move_ends_before_the_next_one_begins()
    {
        Move(Member(4), 1);
        Assert.Contains("cannot be called off", Move(null, 1).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, Move(null, 4).Code);
        Assert.Contains("is moving", Move(Member(5), 1).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.No, Moved(8, Member(2), Member(3), Member(4)).Code);
        Assert.Equal(AnswerCode.No, Moved(1, 12, Member(1), Member(2), Member(3)).Code);
        Assert.Equal(AnswerCode.Done, Moved(2, 12, Member(1), Member(2), Member(3)).Code);
        Assert.Equal([(new ReplicaId(4), 4ul)], Partition.Left);
        Assert.Equal(AnswerCode.Done, Move(Member(5), 1).Code);
        Assert.Equal(AnswerCode.No, Moved(11, Member(2), Member(3), Member(5)).Code);
    }

    /// <summary>Member 1 was being removed and lost its directory meanwhile, so the row names its old directory.</summary>
    [Fact]
    public void An_unlisted_replica_is_removed_only_when_the_catalog_does_not_need_it()
    {
        Move(Member(4), 1);
        Assert.Equal(AnswerCode.No, Stray(1, 11).Code);
        Assert.Equal(AnswerCode.No, Stray(4, 4).Code);
        Moved(8, Member(2), Member(3), Member(4));
        Assert.Equal(AnswerCode.Done, Stray(1, 11).Code);
        Assert.True(Partition.HasLeft(new ReplicaId(1), 11));
        Assert.Equal(AnswerCode.No, Stray(2, 2).Code);
    }

    /// <summary>
    /// 1. Member 3 votes again with another directory, whose reports count. 2. The group is deleted while a replica moves.
    /// </summary>
    [Fact]
    public void A_deleted_group_is_over_when_no_configuration_of_its_log_can_decide()
    {
        Assert.Equal(AnswerCode.Done, Moved(5, Member(1), Member(2), Member(3, directory: 33)).Code);
        Move(Member(4), 1);
        _catalog.Delete("orders");
        _catalog.Over(1, 1, 5);
        _catalog.Over(1, 2, 5);
        // Members 3 and 4 could still be a majority.
        Assert.Contains("may still serve", _catalog.Forget("orders").Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.No, _catalog.Over(1, 3, 5).Code);
        Assert.Equal(AnswerCode.Done, _catalog.Over(1, 3, 5, directory: 33).Code);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("orders").Code);
    }

    [Fact]
    public void Drain_and_balance_requests_apply_to_every_group()
    {
        void Drain(byte member, bool drains) => _catalog.Send(GroupOperation.Drain, w =>
            {
                w.Byte(member);
                w.Bool(drains);
            });
        Drain(3, true);
        Drain(2, true);
        _catalog.Create("mail");
        Drain(3, false);
        Assert.All(_catalog.All, g => Assert.Equal([2], g.Drained));
        _catalog.Send(GroupOperation.Balance, w => w.Bool(true));
        Assert.All(_catalog.All, g => Assert.True(g.Balances));
    }
}
