using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Groups;

/// <summary>Tests how the catalog validates the life cycle of a partition group (partitions.md §4).</summary>
public sealed class CatalogTests
{
    private readonly TestCatalog _catalog = new();

    [Fact]
    public void A_group_is_wanted_then_offered_and_serves_when_all_members_are_ready()
    {
        var created = _catalog.Create("Orders", "Multi-Paxos", 2, 3);
        Assert.Equal((AnswerCode.Done, created.Zxid), (created.Code, created.Fields.Int64()));
        var wanted = _catalog.Group("Orders");
        Assert.Equal((GroupState.Wanted, "multi-paxos", 1u), (wanted.State, wanted.Protocol, wanted.Epoch));
        Assert.Equal((2, 3), (wanted.PartitionCount, wanted.Replicas));
        Assert.Equal(AnswerCode.Done, _catalog.Offer("orders", 2, wanted.Version).Code);
        Assert.Equal([1, 2], _catalog.Group("Orders").Partitions.Select(p => p.Number));
        foreach (var (partition, member) in new (int, byte)[] { (1, 1), (1, 2), (1, 3), (2, 3), (2, 2) })
        {
            Assert.Equal(AnswerCode.Done, _catalog.Ready(partition, member).Code);
            Assert.Equal(AnswerCode.Done, _catalog.Ready(partition, member).Code);
            Assert.Equal(GroupState.Offered, _catalog.Group("Orders").State);
        }
        _catalog.Ready(2, 1);
        Assert.Equal(GroupState.Listed, _catalog.Group("Orders").State);
        long version = _catalog.Group("Orders").Version;
        Assert.Equal(AnswerCode.Done, _catalog.Ready(2, 1).Code);
        Assert.Equal(version, _catalog.Group("Orders").Version);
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
    public void An_invalid_group_is_refused_with_the_reason(string name, string protocol, int partitions, int replicas, string why)
    {
        _catalog.Create("orders");
        Assert.Contains(why, _catalog.Create(name, protocol, partitions, replicas).Reason, StringComparison.Ordinal);
        Assert.Equal(["orders"], _catalog.All.Select(g => g.Name));
    }

    [Theory]
    [InlineData("Memory", "")]
    [InlineData("disk", "")]
    [InlineData("mapped", "")]
    [InlineData("tape", "\"disk\", \"mapped\" or \"memory\", and not \"tape\"")]
    public void A_group_needs_a_known_storage_level(string storage, string why)
    {
        Assert.Contains(why, _catalog.Create("cache", storage: storage).Reason, StringComparison.Ordinal);
        Assert.Equal(why.Length == 0 ? [storage.ToLowerInvariant()] : [], _catalog.All.Select(g => g.Storage));
    }

    [Fact]
    public void A_group_keeps_its_requested_labels()
    {
        Label[] labels = [new("rack", "r3"), new("zone", "a"), new("zone", "b")];
        _catalog.Create("here", labels: labels);
        _catalog.Offer("here", 1);
        Assert.Equal(labels, _catalog.Group("here").Labels);
    }

    /// <summary>Releases without labels wrote this encoding, and must still be able to read it.</summary>
    [Fact]
    public void The_row_of_a_group_without_labels_keeps_its_original_encoding()
    {
        _catalog.Create("a");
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
        Assert.Equal(row, Convert.ToHexStringLower(_catalog.Group("a").Encode()));
        Assert.Empty(GroupRow.Decode(Convert.FromHexString(row))!.Labels);
    }

    [Fact]
    public void Invalid_or_unsorted_labels_are_refused()
    {
        Assert.Equal(AnswerCode.Invalid, _catalog.Create("here", labels: [new("zone", "a b")]).Code);
        Assert.Equal(AnswerCode.Invalid, _catalog.Create("here", labels: [new("zone", "b"), new("zone", "a")]).Code);
        Assert.Equal(AnswerCode.Invalid, _catalog.Create("here", labels: [new("zone", "a"), new("zone", "a")]).Code);
        Assert.Empty(_catalog.All);
    }

    [Fact]
    public void Only_the_chosen_directory_can_report_Ready_or_Over()
    {
        _catalog.Create("orders");
        _catalog.Offer("orders", 1);
        _catalog.Ready(1, 1);
        _catalog.Ready(1, 2);
        Assert.Equal(AnswerCode.No, _catalog.Ready(1, 3, directory: 33).Code);
        Assert.Equal(AnswerCode.No, _catalog.Ready(1, 4).Code);
        Assert.Equal(GroupState.Offered, _catalog.Group("orders").State);
        _catalog.Ready(1, 3);
        _catalog.Delete("orders");
        Assert.Equal(AnswerCode.No, _catalog.Over(1, 3, 5, directory: 33).Code);
        Assert.Empty(_catalog.Group("orders").Partitions[0].Reported);
    }

    [Fact]
    public void A_stuck_offer_is_replaced_under_new_numbers_and_the_old_ones_are_gone()
    {
        _catalog.Create("orders", partitions: 3);
        long planned = _catalog.Group("orders").Version;
        _catalog.Offer("orders", 3, planned);
        _catalog.Ready(1, 1);
        Assert.Equal(AnswerCode.No, _catalog.Offer("orders", 3, planned).Code);
        Assert.Equal(AnswerCode.Done, _catalog.Offer("orders", 3).Code);
        Assert.Equal([4, 5, 6], _catalog.Group("orders").Partitions.Select(p => p.Number));
        Assert.Equal(AnswerCode.No, _catalog.Ready(1, 2).Code);
        Assert.Equal([false, true, true, true, false, false, false, false], Enumerable.Range(0, 8).Select(_catalog.Head.IsGone));
        Assert.All(_catalog.Group("orders").Partitions, p => Assert.Empty(p.Reported));
    }

    [Fact]
    public void The_group_records_why_it_cannot_be_placed_until_it_can()
    {
        _catalog.Create("orders");
        Assert.Equal(AnswerCode.Done, _catalog.Offer("orders", 0, why: "start member 3").Code);
        long version = _catalog.Group("orders").Version;
        _catalog.Offer("orders", 0, why: "start member 3");
        Assert.Equal(("start member 3", version), (_catalog.Group("orders").Trouble, _catalog.Group("orders").Version));
        _catalog.Offer("orders", 1);
        Assert.Equal("", _catalog.Group("orders").Trouble);
    }

    /// <summary>A client detects the loss of its grant because its version is below all versions of the next group.</summary>
    [Fact]
    public void A_deleted_name_is_free_when_its_replicas_have_ended_and_is_reused_above_their_epochs()
    {
        _catalog.Begin("orders", 2);
        Assert.Contains("was not deleted", _catalog.Over(1, 1, 9).Reason, StringComparison.Ordinal);
        Assert.Contains("is named \"orders\"", _catalog.Delete("Orders").Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, _catalog.Delete("orders").Code);
        Assert.Equal(AnswerCode.Done, _catalog.Delete("orders").Code);
        Assert.Contains("being freed", _catalog.Create("orders").Reason, StringComparison.Ordinal);
        _catalog.Over(1, 1, 7);
        _catalog.Over(1, 2, 12);
        _catalog.Over(2, 1, 3);
        Assert.Contains("partition 2", _catalog.Forget("orders").Reason, StringComparison.Ordinal);
        Assert.False(_catalog.Head.IsGone(1));
        _catalog.Over(2, 3, 4);
        Assert.Equal(AnswerCode.No, _catalog.Forget("orders", version: 1).Code);
        Assert.Equal(AnswerCode.Done, _catalog.Forget("orders").Code);
        Assert.Empty(_catalog.All);
        Assert.True(_catalog.Head.IsGone(1) && _catalog.Head.IsGone(2) && !_catalog.Head.IsGone(3));
        Assert.Equal(AnswerCode.Done, _catalog.Over(1, 3, 5).Code);
        Assert.Contains("no partition 3", _catalog.Over(3, 3, 5).Reason, StringComparison.Ordinal);
        var next = _catalog.Begin("ORDERS");
        Assert.Equal((13u, 3), (next.Epoch, next.Partitions[0].Number));
    }

    [Fact]
    public void A_group_that_never_served_is_deleted_at_once()
    {
        Assert.Equal(AnswerCode.No, _catalog.Delete("orders").Code);
        _catalog.Create("orders");
        Assert.Equal(AnswerCode.Done, _catalog.Delete("orders").Code);
        _catalog.Create("orders", partitions: 2);
        _catalog.Offer("orders", 2);
        Assert.Equal(AnswerCode.Done, _catalog.Delete("orders").Code);
        Assert.Empty(_catalog.All);
        Assert.Equal(
            (true, true, false, 0),
            (_catalog.Head.IsGone(1), _catalog.Head.IsGone(2), _catalog.Head.IsGone(3), _catalog.Head.Groups)
        );
        Assert.Contains("cannot be deleted", _catalog.Delete("default").Reason, StringComparison.Ordinal);
    }

    /// <summary>
    /// The catalog had issued numbers up to 24 and lost that record. If it reused one, removing the new partition would remove an old one.
    /// </summary>
    [Fact]
    public void A_catalog_that_lost_entries_does_not_reuse_a_partition_number_that_a_member_holds()
    {
        _catalog.Create("orders", partitions: 2);
        _catalog.Offer("orders", 2, held: 25);
        int first = _catalog.Group("orders").Partitions[0].Number;
        Assert.True(first > 25, $"{first}");
        _catalog.Offer("orders", 2, held: 25);
        Assert.Equal(first + 2, _catalog.Group("orders").Partitions[0].Number);
        Assert.True(_catalog.Head.IsGone(first) && !_catalog.Head.IsGone(24));
    }

    [Fact]
    public void There_is_one_catalog_and_it_needs_a_leader()
    {
        string reason = "";
        _catalog.Root.Send(1, PrimitiveKind.Groups, "other", (byte)GroupOperation.Delete, w => w.Text("orders"), a => reason = a.Reason);
        _catalog.Root.Settle();
        Assert.Contains("has the name \"groups\"", reason, StringComparison.Ordinal);
        var ring = new Partition { IsLeaderless = true };
        ring.Send(1, PrimitiveKind.Groups, "groups", (byte)GroupOperation.Delete, w => w.Text("orders"), a => reason = a.Reason);
        Assert.Contains("that one member leads", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Groups_are_read_in_order_of_their_names()
    {
        foreach (string name in new[] { "shop", "Bank", "orders" })
            _catalog.Create(name);
        Assert.Equal(["Bank", "orders", "shop"], Read(""));
        Assert.Equal(["Bank"], Read("bank"));
        Assert.Empty(Read("mail"));
    }

    private List<string> Read(string name)
    {
        var r = new ByteReader(_catalog.Root.Query(PrimitiveKind.Groups, "groups", (byte)GroupOperation.Read, w => w.Text(name)));
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        var names = new List<string>();
        for (int left = r.Int32(); left > 0; left--)
            names.Add(GroupRow.Decode(r.Sized())!.Name);
        Assert.True(r.Ok && r.AtEnd);
        return names;
    }
}
