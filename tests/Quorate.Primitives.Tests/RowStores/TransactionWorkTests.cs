using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Checks that the work of a transaction is linear in its size, whatever other transactions have locked, reserved or released.
/// </summary>
public sealed class TransactionWorkTests
{
    private const long Ada = 7,
        Bob = 8;
    private const int Changes = 4_000;

    /// <summary>A change counts as ten. Preparing validates it and writes its lock; finishing writes it and deletes the lock.</summary>
    private const int MostWorkPerChange = 30;

    private static readonly TransactionId s_id = new(Ada, 1);
    private readonly Partition _partition = new() { InitialZxid = 1L << 32 };

    private long Work => _partition.Leader.Store.RowsOf(PrimitiveKind.Transaction, TransactionLog.Key).Work;

    [Theory, InlineData(true), InlineData(false)]
    public void Preparing_and_finishing_take_constant_work_per_change(bool commits)
    {
        AssertLinear(() => Prepare(_partition, Ada, s_id, Sets(Changes)));
        AssertLinear(() => Assert.Equal(AnswerCode.Done, Finish(_partition, Ada, s_id, commits)));
    }

    [Fact]
    public void A_fence_that_many_transactions_share_is_locked_once()
    {
        var fence = new TestMark("night", 5);
        _partition.Send(Ada, PrimitiveKind.Map, "m", (byte)DataOperation.Mark, w => TestMark.Write(fence, w));
        for (int i = 0; i < 200; i++)
            Assert.Equal(AnswerCode.Done, TryPrepare(_partition, Bob, new(Bob, i), [Set($"b{i}", 1)], fence).Code);
        AssertLinear(() => Assert.Equal(AnswerCode.Done, TryPrepare(_partition, Ada, s_id, Sets(Changes), fence).Code));
    }

    [Fact]
    public void Released_reservations_of_other_rows_are_not_visited()
    {
        Send(Bob, TransactionOperation.Reserve, [Set("other", 1)], ticket: 1);
        Send(Ada, TransactionOperation.Reserve, Sets(TransactionLog.MaxReservedRows), ticket: 2);
        _partition.Apply(int.MaxValue);
        Send(Ada, TransactionOperation.Release, Sets(TransactionLog.MaxReservedRows), ticket: 2);
        var code = AnswerCode.Invalid;
        AssertLinear(() => Send(Ada, TransactionOperation.Run, Sets(Changes), ticket: 3, answer => code = answer.Code));
        _partition.Settle();
        Assert.Equal(AnswerCode.Done, code);
    }

    /// <summary>A client's next command usually arrives before the finish of its transaction is applied.</summary>
    [Fact]
    public void Clearing_a_map_right_after_a_transaction_is_bounded_and_makes_progress()
    {
        long removed = 0,
            before = CommitWithoutApplying();
        _partition.Send(Bob, PrimitiveKind.Map, "m", 1, static w => TestChange.Write([RemoveAll()], w), a => removed = a.Fields.Int64());
        Assert.InRange(Work - before, 0, RowStoreLimits.Default.RowBudget);
        _partition.Settle();
        Assert.InRange(removed, 1, Changes);
    }

    [Fact]
    public void A_command_with_many_scans_waits_until_the_finish_is_applied()
    {
        long before = CommitWithoutApplying();
        TestChange[] scans = [.. Enumerable.Repeat(RemoveAll() with { Value = [1] }, Changes)];
        var codes = new List<AnswerCode>();
        _partition.Send(Bob, PrimitiveKind.Map, "m", 1, w => TestChange.Write(scans, w), answer => codes.Add(answer.Code));
        Assert.InRange(Work - before, 0, 3 * RowStoreLimits.Default.RowBudget);
        _partition.Settle();
        _partition.Send(Bob, PrimitiveKind.Map, "m", 1, w => TestChange.Write(scans, w), answer => codes.Add(answer.Code));
        _partition.Settle();
        Assert.Equal([AnswerCode.Locked, AnswerCode.Done], codes);
    }

    private static TestChange RemoveAll() => new(DataAction.RemoveRange, [], []);

    private static TestChange[] Sets(int count) => [.. Enumerable.Range(0, count).Select(static i => Set($"k{i}", i))];

    /// <returns>The work so far.</returns>
    private long CommitWithoutApplying()
    {
        Prepare(_partition, Ada, s_id, Sets(Changes));
        _partition.Send(Ada, PrimitiveKind.Transaction, "m", (byte)TransactionOperation.Finish, static w =>
        {
            s_id.Write(w);
            w.Bool(true);
        });
        return Work;
    }

    private void Send(long session, TransactionOperation operation, TestChange[] changes, long ticket, Action<Answer>? then = null) =>
        _partition.Send(
            session,
            PrimitiveKind.Transaction,
            "m",
            (byte)operation,
            w =>
            {
                w.Int32(changes.Length);
                foreach (var change in changes)
                    TransactionLimitTests.WritePart(w, "m", change);
                w.Int64(ticket);
            },
            then
        );

    private void AssertLinear(Action command)
    {
        long before = Work;
        command();
        Assert.InRange(Work - before, Changes, Changes * MostWorkPerChange);
    }
}
