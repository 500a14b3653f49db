using Quorate.Protocols.Pbft;

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Tests the set of voters (pbft.md §17 H6, H7) and the quorum sizes (§1).</summary>
public class MembershipTests
{
    private static ConfiguredMember Member(int id, ulong directory = 0) =>
        new(new ReplicaId((byte)id), directory == 0 ? (ulong)id : directory, true, "");

    private static readonly ClusterConfiguration s_four = new([Member(1), Member(2), Member(3), Member(4)]);

    private static MembershipTable Table => new(Membership.Initial(s_four), 4, 8);

    [Theory]
    [
        InlineData(1, 0, 1, 1),
        InlineData(3, 0, 2, 1),
        InlineData(4, 1, 3, 2),
        InlineData(5, 1, 4, 2),
        InlineData(6, 1, 4, 2),
        InlineData(7, 2, 5, 3),
        InlineData(8, 2, 6, 3),
        InlineData(9, 2, 6, 3)
    ]
    public void Any_two_quorums_share_a_correct_member(int voters, int faults, int quorum, int weak)
    {
        Assert.Equal(
            (faults, quorum, weak),
            (Quorums.Byzantine.Faults(voters), Quorums.Byzantine.Quorum(voters), Quorums.Byzantine.Weak(voters))
        );
        Assert.True(2 * quorum - voters > faults && voters - faults >= quorum);
    }

    [Fact]
    public void Two_approvals_schedule_a_change_after_a_future_checkpoint()
    {
        var table = Table;
        var wanted = s_four.With(Member(4, 40)); // the member lost its disk, so it has a new directory and key
        Assert.Equal(ApprovalOutcome.Counted, table.Apply(5, 1, new Approval(0, wanted)));
        Assert.Equal(ApprovalOutcome.Counted, table.Apply(6, 1, new Approval(0, wanted)));
        Assert.Equal(ApprovalOutcome.Scheduled, table.Apply(7, 3, new Approval(0, wanted)));
        Assert.Equal(16, table.Membership.Latest.Above); // the first checkpoint at or after 7 + 8
        Assert.Equal(0u, table.Membership.ElectorateAt(16)!.Number);
        Assert.Equal(1u, table.Membership.ElectorateAt(17)!.Number);
    }

    [Fact]
    public void Invalid_approvals_are_void()
    {
        var wanted = s_four.Without(new ReplicaId(4));
        Assert.Equal(ApprovalOutcome.Void, Table.Apply(5, 99, new Approval(0, wanted))); // not from a voter
        Assert.Equal(ApprovalOutcome.Void, Table.Apply(5, 1, new Approval(1, wanted))); // for another configuration
        Assert.Equal(ApprovalOutcome.Void, Table.Apply(5, 1, new Approval(0, wanted.With(Member(5))))); // two steps at once
        Assert.Equal(ApprovalOutcome.Void, Table.Apply(5, 1, new Approval(0, s_four))); // no step at all
        var table = Table;
        table.Apply(5, 1, new Approval(0, wanted));
        table.Apply(5, 2, new Approval(0, wanted));
        Assert.Equal(ApprovalOutcome.Void, table.Apply(9, 1, new Approval(1, s_four.With(Member(5))))); // the previous change is not in effect yet
    }

    [Fact]
    public void The_table_is_part_of_every_snapshot()
    {
        var table = Table;
        table.Apply(5, 1, new Approval(0, s_four.With(Member(5))));
        var w = new ByteWriter();
        table.Write(w);
        var r = new ByteReader(w.Written);
        var back = MembershipTable.Read(ref r, 4, 8)!;
        Assert.Equal(ApprovalOutcome.Scheduled, back.Apply(6, 2, new Approval(0, s_four.With(Member(5)))));
    }

    [Fact]
    public void A_flooding_origin_delays_only_itself()
    {
        var queues = new RequestQueues();
        for (byte i = 0; i < 50; i++)
            queues.Add(NewRequest(1, i), 0, 1_000);
        queues.Add(NewRequest(2, 0), 0, 1_000);
        queues.Add(NewRequest(3, 0), 0, 1_000);
        Assert.True(queues.BytesOf(1) <= 1_000);
        Assert.Equal([1UL, 2, 3, 1], queues.Take(4 * NewRequest(1, 0).Length).Select(e => e.Origin));
        Assert.False(queues.Add(NewRequest(2, 0), 0, 1_000));
        queues.Execute(NewRequest(2, 0).Id, 9, 0);
        Assert.False(queues.Add(NewRequest(2, 0), 0, 1_000)); // executed recently
        queues.ForgetExecuted(9);
        Assert.True(queues.Add(NewRequest(2, 0), 0, 1_000));
    }

    private static Envelope NewRequest(ulong origin, byte what) =>
        new(EnvelopeKind.Request, origin, Protocols.Pbft.Digest.Of([what]), new byte[] { what }, new byte[8]);
}
