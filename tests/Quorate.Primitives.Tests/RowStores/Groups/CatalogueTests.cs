using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>The life of a partition group, as the catalogue judges it (partitions.md §4).</summary>
public sealed class CatalogueTests
{
    private readonly CatalogueGround _ground = new();

    [Fact]
    public void A_group_is_wanted_then_offered_and_serves_when_all_members_are_ready()
    {
        var made = _ground.Create("Orders", "Multi-Paxos", 2, 3);
        Assert.Equal((AnswerCode.Done, made.Zxid), (made.Code, made.Fields.Int64()));
        var wanted = _ground.Group("Orders");
        Assert.Equal((GroupState.Wanted, "multi-paxos", 1u), (wanted.State, wanted.Protocol, wanted.Epoch));
        Assert.Equal((2, 3), (wanted.PartitionCount, wanted.Replicas));
        Assert.Equal(AnswerCode.Done, _ground.Offer("orders", 2, wanted.Version).Code);
        Assert.Equal([1, 2], _ground.Group("Orders").Partitions.Select(p => p.Number));
        foreach (var (partition, member) in new (int, byte)[] { (1, 1), (1, 2), (1, 3), (2, 3), (2, 2) })
        {
            Assert.Equal(AnswerCode.Done, _ground.Ready(partition, member).Code);
            Assert.Equal(AnswerCode.Done, _ground.Ready(partition, member).Code);
            Assert.Equal(GroupState.Offered, _ground.Group("Orders").State);
        }
        _ground.Ready(2, 1);
        Assert.Equal(GroupState.Listed, _ground.Group("Orders").State);
        long version = _ground.Group("Orders").Version;
        Assert.Equal(AnswerCode.Done, _ground.Ready(2, 1).Code);
        Assert.Equal(version, _ground.Group("Orders").Version);
    }

    [Theory]
    [InlineData("", "raft", 1, 0, "1 to 64 letters")]
    [InlineData("a:b", "raft", 1, 0, "1 to 64 letters")]
    [InlineData("größe", "raft", 1, 0, "1 to 64 letters")]
    [InlineData("12345678901234567890123456789012345678901234567890123456789012345", "raft", 1, 0, "1 to 64 letters")]
    [InlineData("Default", "raft", 1, 0, "every cluster has")]
    [InlineData("shop", "pbft", 1, 0, "one of raft, multi-paxos, zab")]
    [InlineData("shop", "raft", 0, 0, "1 to 256 partitions")]
    [InlineData("shop", "raft", 257, 0, "1 to 256 partitions")]
    [InlineData("shop", "raft", 1, -1, "1 to 9 replicas")]
    [InlineData("shop", "raft", 1, 10, "1 to 9 replicas")]
    [InlineData("ORDERS", "raft", 1, 0, "a group \"orders\" already")]
    public void What_cannot_be_a_group_is_refused_with_the_reason(string name, string protocol, int partitions, int replicas, string why)
    {
        _ground.Create("orders");
        Assert.Contains(why, _ground.Create(name, protocol, partitions, replicas).Reason, StringComparison.Ordinal);
        Assert.Equal(["orders"], _ground.All.Select(g => g.Name));
    }

    [Theory]
    [InlineData("Memory", "")]
    [InlineData("disk", "")]
    [InlineData("mapped", "")]
    [InlineData("tape", "\"disk\", \"mapped\" or \"memory\", and not \"tape\"")]
    public void A_group_has_a_storage_level_that_is_known(string storage, string why)
    {
        Assert.Contains(why, _ground.Create("cache", storage: storage).Reason, StringComparison.Ordinal);
        Assert.Equal(why.Length == 0 ? [storage.ToLowerInvariant()] : [], _ground.All.Select(g => g.Storage));
    }

    /// <summary>
    /// 1 A member was chosen and wrote the founding down. 2 It comes back with an empty directory, which knows nothing of that.
    /// </summary>
    [Fact]
    public void A_group_keeps_the_labels_that_it_asks_for()
    {
        Label[] labels = [new("rack", "r3"), new("zone", "a"), new("zone", "b")];
        _ground.Create("here", labels: labels);
        _ground.Offer("here", 1);
        Assert.Equal(labels, _ground.Group("here").Labels);
    }

    /// <summary>Whoever knows no labels reads a group that names none, and wrote this.</summary>
    [Fact]
    public void The_row_of_a_group_without_labels_is_as_it_was_before_there_were_any()
    {
        _ground.Create("a");
        string row =
            "01000000"
            + "61"
            + "01"
            + "04000000"
            + "72616674"
            + "01000000"
            + "00000000"
            + "01000000"
            + "00000000"
            + "00000000"
            + "00000000"
            + "00";
        Assert.Equal(row, Convert.ToHexStringLower(_ground.Group("a").Encode()));
        Assert.Empty(GroupRow.Decode(Convert.FromHexString(row))!.Labels);
    }

    [Fact]
    public void Labels_that_are_none_or_out_of_order_make_no_group()
    {
        Assert.Equal(AnswerCode.Invalid, _ground.Create("here", labels: [new("zone", "a b")]).Code);
        Assert.Equal(AnswerCode.Invalid, _ground.Create("here", labels: [new("zone", "b"), new("zone", "a")]).Code);
        Assert.Equal(AnswerCode.Invalid, _ground.Create("here", labels: [new("zone", "a"), new("zone", "a")]).Code);
        Assert.Empty(_ground.All);
    }

    [Fact]
    public void Only_the_directory_that_was_chosen_is_ready_or_over()
    {
        _ground.Create("orders");
        _ground.Offer("orders", 1);
        _ground.Ready(1, 1);
        _ground.Ready(1, 2);
        Assert.Equal(AnswerCode.No, _ground.Ready(1, 3, directory: 33).Code);
        Assert.Equal(AnswerCode.No, _ground.Ready(1, 4).Code);
        Assert.Equal(GroupState.Offered, _ground.Group("orders").State);
        _ground.Ready(1, 3);
        _ground.Delete("orders");
        Assert.Equal(AnswerCode.No, _ground.Over(1, 3, 5, directory: 33).Code);
        Assert.Empty(_ground.Group("orders").Partitions[0].Reported);
    }

    [Fact]
    public void A_stuck_offer_is_replaced_under_new_numbers_and_the_old_ones_are_gone()
    {
        _ground.Create("orders", partitions: 3);
        long planned = _ground.Group("orders").Version;
        _ground.Offer("orders", 3, planned);
        _ground.Ready(1, 1);
        Assert.Equal(AnswerCode.No, _ground.Offer("orders", 3, planned).Code);
        Assert.Equal(AnswerCode.Done, _ground.Offer("orders", 3).Code);
        Assert.Equal([4, 5, 6], _ground.Group("orders").Partitions.Select(p => p.Number));
        Assert.Equal(AnswerCode.No, _ground.Ready(1, 2).Code);
        Assert.Equal([false, true, true, true, false, false, false, false], Enumerable.Range(0, 8).Select(_ground.Head.IsGone));
        Assert.All(_ground.Group("orders").Partitions, p => Assert.Empty(p.Reported));
    }

    [Fact]
    public void Why_no_plan_is_possible_stands_with_the_group_until_there_is_one()
    {
        _ground.Create("orders");
        Assert.Equal(AnswerCode.Done, _ground.Offer("orders", 0, why: "start member 3").Code);
        long version = _ground.Group("orders").Version;
        _ground.Offer("orders", 0, why: "start member 3");
        Assert.Equal(("start member 3", version), (_ground.Group("orders").Trouble, _ground.Group("orders").Version));
        _ground.Offer("orders", 1);
        Assert.Equal("", _ground.Group("orders").Trouble);
    }

    /// <summary>Who held something there learns of its loss by a version that is below all of the next group's.</summary>
    [Fact]
    public void A_deleted_name_is_free_when_its_members_have_ended_and_goes_on_above_their_epochs()
    {
        _ground.Begin("orders", 2);
        Assert.Contains("was not deleted", _ground.Over(1, 1, 9).Reason, StringComparison.Ordinal);
        Assert.Contains("is named \"orders\"", _ground.Delete("Orders").Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, _ground.Delete("orders").Code);
        Assert.Equal(AnswerCode.Done, _ground.Delete("orders").Code);
        Assert.Contains("being freed", _ground.Create("orders").Reason, StringComparison.Ordinal);
        _ground.Over(1, 1, 7);
        _ground.Over(1, 2, 12);
        _ground.Over(2, 1, 3);
        Assert.Contains("partition 2", _ground.Forget("orders").Reason, StringComparison.Ordinal);
        Assert.False(_ground.Head.IsGone(1));
        _ground.Over(2, 3, 4);
        Assert.Equal(AnswerCode.No, _ground.Forget("orders", version: 1).Code);
        Assert.Equal(AnswerCode.Done, _ground.Forget("orders").Code);
        Assert.Empty(_ground.All);
        Assert.True(_ground.Head.IsGone(1) && _ground.Head.IsGone(2) && !_ground.Head.IsGone(3));
        Assert.Equal(AnswerCode.Done, _ground.Over(1, 3, 5).Code);
        Assert.Contains("no partition 3", _ground.Over(3, 3, 5).Reason, StringComparison.Ordinal);
        var next = _ground.Begin("ORDERS");
        Assert.Equal((13u, 3), (next.Epoch, next.Partitions[0].Number));
    }

    [Fact]
    public void One_that_never_served_is_gone_at_once()
    {
        Assert.Equal(AnswerCode.No, _ground.Delete("orders").Code);
        _ground.Create("orders");
        Assert.Equal(AnswerCode.Done, _ground.Delete("orders").Code);
        _ground.Create("orders", partitions: 2);
        _ground.Offer("orders", 2);
        Assert.Equal(AnswerCode.Done, _ground.Delete("orders").Code);
        Assert.Empty(_ground.All);
        Assert.Equal((true, true, false, 0), (_ground.Head.IsGone(1), _ground.Head.IsGone(2), _ground.Head.IsGone(3), _ground.Head.Groups));
        Assert.Contains("cannot be deleted", _ground.Delete("default").Reason, StringComparison.Ordinal);
    }

    /// <summary>It had given numbers out up to 24, and lost that. To end one of the new partitions would else end an old one.</summary>
    [Fact]
    public void One_that_was_set_back_gives_no_number_out_that_somebody_holds()
    {
        _ground.Create("orders", partitions: 2);
        _ground.Offer("orders", 2, held: 25);
        int first = _ground.Group("orders").Partitions[0].Number;
        Assert.True(first > 25, $"{first}");
        _ground.Offer("orders", 2, held: 25);
        Assert.Equal(first + 2, _ground.Group("orders").Partitions[0].Number);
        Assert.True(_ground.Head.IsGone(first) && !_ground.Head.IsGone(24));
    }

    [Fact]
    public void There_is_one_catalogue_and_it_needs_a_leader()
    {
        string reason = "";
        _ground.Root.Send(1, PrimitiveKind.Groups, "other", (byte)GroupOperation.Delete, w => w.Text("orders"), a => reason = a.Reason);
        _ground.Root.Settle();
        Assert.Contains("has the name \"groups\"", reason, StringComparison.Ordinal);
        var ring = new Partition { JudgesAtApply = true };
        ring.Send(1, PrimitiveKind.Groups, "groups", (byte)GroupOperation.Delete, w => w.Text("orders"), a => reason = a.Reason);
        Assert.Contains("that one member leads", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Groups_are_read_in_order_of_their_names()
    {
        foreach (string name in new[] { "shop", "Bank", "orders" })
            _ground.Create(name);
        Assert.Equal(["Bank", "orders", "shop"], Read(""));
        Assert.Equal(["Bank"], Read("bank"));
        Assert.Empty(Read("mail"));
    }

    private List<string> Read(string name)
    {
        var r = new ByteReader(_ground.Root.Ask(PrimitiveKind.Groups, "groups", (byte)GroupOperation.Read, w => w.Text(name)));
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        var names = new List<string>();
        for (int left = r.Int32(); left > 0; left--)
            names.Add(GroupRow.Decode(r.Sized())!.Name);
        Assert.True(r.Ok && r.AtEnd);
        return names;
    }
}
