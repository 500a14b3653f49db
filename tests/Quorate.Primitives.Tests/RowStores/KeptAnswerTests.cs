using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Tests that each command takes effect once, and which answers a member keeps for a client that reconnects (primitives.md §5).
/// </summary>
public sealed class KeptAnswerTests
{
    private readonly Partition _partition = new();

    private long Join(long session, long confirmed = 0, long number = 0, Action<Answer>? then = null) =>
        _partition.Send(
            session,
            PrimitiveKind.Lock,
            "a",
            (byte)WaitQueueOperation.Join,
            w => WaitQueueArguments.Join(w),
            then,
            confirmed,
            number
        );

    private List<long> Kept(long session)
    {
        var w = new ByteWriter();
        _partition.Follower.Store.WriteUnconfirmed(session, 0, w);
        var r = new ByteReader(w.Written);
        var numbers = new List<long>();
        for (int count = r.Int32(); count > 0; count--)
        {
            numbers.Add(r.Int64());
            Assert.True(r.Int64() > 0);
            Assert.Equal((byte)AnswerCode.Done, r.Sized()[0]);
        }
        Assert.True(r.Ok && r.AtEnd);
        return numbers;
    }

    /// <summary>
    /// §1.5: the client resends the commands above the last number. For the others, every unconfirmed answer is available.
    /// </summary>
    [Fact]
    public void Answers_are_kept_until_they_are_confirmed()
    {
        for (int i = 0; i < 4; i++)
            Join(7);
        Join(8);
        _partition.Apply(3);
        Assert.Equal(3, _partition.Leader.Store.LastNumberOf(7));
        Assert.Equal([1, 2, 3], Kept(7));
        Join(7, confirmed: 2);
        _partition.Settle();
        Assert.Equal([3, 4, 5], Kept(7));
        Assert.Equal([1], Kept(8));
        _partition.Restore(50);
        Assert.Equal([3, 4, 5], Kept(7));
        Assert.Equal(5, _partition.Follower.Store.LastNumberOf(7));
    }

    [Fact]
    public void An_idle_client_confirms_without_leaving_another_answer()
    {
        Join(7);
        Join(7);
        _partition.Send(7, PrimitiveKind.Session, "", 0, then: a => Assert.Equal(AnswerCode.Done, a.Code), confirmed: 2);
        _partition.Settle();
        Assert.Empty(Kept(7));
        Assert.Equal(3, _partition.Leader.Store.LastNumberOf(7));
    }

    [Fact]
    public void A_repeated_command_number_has_no_effect()
    {
        Join(7, number: 4);
        var codes = new List<AnswerCode>();
        Join(7, number: 4, then: a => codes.Add(a.Code)); // while the first is still pending
        _partition.Settle();
        Join(7, number: 4, then: a => codes.Add(a.Code));
        Join(7, number: 3, then: a => codes.Add(a.Code));
        _partition.Settle();
        Assert.Equal([AnswerCode.Invalid, AnswerCode.Invalid, AnswerCode.Invalid], codes);
        Assert.Equal([4], Kept(7));
        string end = Convert.ToHexString([0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 4]);
        Assert.Single(_partition.Watched.Keys, k => k.EndsWith(end, StringComparison.Ordinal));
    }

    [Fact]
    public void Nothing_is_kept_for_a_session_that_ended()
    {
        Join(7);
        _partition.End(7);
        _partition.Settle();
        Assert.Equal(0, _partition.Leader.Store.LastNumberOf(7));
        Assert.Equal(1, _partition.Leader.Store.Count); // the "was used" row
    }

    /// <summary>§1.18: every replica skips a transaction that was prepared for another version, and does not record its number.</summary>
    [Fact]
    public void A_transaction_for_another_version_is_skipped()
    {
        var machine = new PartitionStateMachine();
        var (request, transaction, result) = (new ByteWriter(), new ByteWriter(), new ByteWriter());
        request.Int32(PrimitiveRequest.Marker);
        request.Int64(1);
        request.Int64(0);
        request.Byte((byte)PrimitiveKind.Lock);
        request.Text("a");
        request.Byte((byte)WaitQueueOperation.Join);
        WaitQueueArguments.Join(request);
        machine.Prepare(new PrepareContext(1, 7, 0, 1 << 20, Zxid: 41), request.Written, transaction);
        machine.Apply(new ApplyContext(1, 42, 0, 7, true), transaction.Written, _partition, result);
        Assert.Equal(AnswerCode.Busy, (AnswerCode)result.Written[8]);
        Assert.Equal((0L, 0), (machine.Store.LastNumberOf(7), machine.Store.Count));
    }
}
