using Quorate.Primitives.Transactions;
using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Checks that a user without write permission delays writers only for a bounded time, and stores a bounded amount (access.md §5).
/// </summary>
public sealed class ReaderHoldTests
{
    private const long Reader = 7,
        Writer = 8;
    private readonly Partition _partition = new();

    [Fact]
    public void Overlapping_locks_of_readers_do_not_block_a_write_forever()
    {
        Assert.True(Prepare(1));
        Assert.Equal(AnswerCode.Locked, Change(_partition, Writer, Set("a", 1)));
        Pass(ReaderHolds.TurnMillis - 1);
        Assert.True(Prepare(2));
        End(1);
        Assert.Equal(AnswerCode.Locked, Change(_partition, Writer, Set("a", 1)));

        Pass(1);
        Assert.False(Prepare(3));
        Pass(ReaderHolds.PauseMillis);
        Assert.False(Prepare(3, key: "b")); // the write may need other rows too
        Assert.Equal(AnswerCode.Done, Finish(_partition, 99, new(Reader, 2), false, TransactionOperation.Resolve));
        Pass(ReaderHolds.PauseMillis - 1);
        Assert.False(Prepare(3));
        Assert.Equal(AnswerCode.Done, Change(_partition, Writer, Set("a", 1)));
        Assert.Equal(AnswerCode.Done, TryPrepare(_partition, Writer, new(Writer, 1), [Absent("c")]).Code); // writers never pause

        Pass(1);
        Assert.True(Prepare(3, key: "b"));
        Assert.True(Prepare(4, key: "b"));
    }

    [Fact]
    public void Readers_do_not_pause_while_no_write_waits()
    {
        for (int number = 1; number < 10; number++)
        {
            Assert.True(Prepare(number));
            Assert.Equal(AnswerCode.Done, Change(_partition, Writer, Set("b", number)));
            Pass(ReaderHolds.TurnMillis);
        }
    }

    [Fact]
    public void A_reader_renews_its_transaction_only_while_no_write_waits()
    {
        Assert.True(Prepare(1));
        for (int renewal = 0; renewal < 3; renewal++)
        {
            Pass(40_000); // together longer than a reader's transaction is counted without a renewal
            Assert.Equal(AnswerCode.Done, Renew(_partition, Reader, new(Reader, 1), millis: 5_000));
            Assert.Single(PreparedUpTo(_partition, long.MaxValue)); // it has got no extension
        }
        Assert.Equal(AnswerCode.Locked, Change(_partition, Writer, Set("a", 1)));
        Assert.Equal(AnswerCode.No, Renew(_partition, Reader, new(Reader, 1)));
    }

    [Fact]
    public void A_reader_cannot_keep_rows_reserved()
    {
        Assert.Equal(AnswerCode.Invalid, Reserve(Reader, 1).Code);
        long reader = Reserve(Reader, 0).Fields.Int64(),
            writer = Reserve(Writer, 0).Fields.Int64();
        for (long waited = 0; waited < ReaderHolds.TicketMillis; waited += 1_000)
        {
            Pass(1_000);
            Assert.Equal(AnswerCode.Done, Reserve(Reader, reader).Code);
            Assert.NotEqual(AnswerCode.Done, Reserve(Writer, writer).Code);
        }
        Pass(1);
        Assert.Contains("without write permission", Reserve(Reader, reader).Reason, StringComparison.Ordinal);
        Pass(Reservations.TtlMillis);
        Assert.Equal(AnswerCode.Done, Reserve(Writer, writer).Code);
    }

    [Fact]
    public void A_reader_never_passes_the_reservation_of_a_writer()
    {
        long reader = Reserve(Writer, 0).Fields.Int64();
        Assert.True(Prepare(1, ticket: reader));
        End(1);
        Pass(ReaderHolds.TicketMillis + 1);
        Assert.Equal(AnswerCode.Done, Reserve(Writer, reader + 1).Code);
        Assert.False(Prepare(2, ticket: reader));
        for (int i = 0; i <= Reservations.MaxRefusals; i++)
            Assert.False(Prepare(2)); // as a client that never reserves
    }

    [Fact, Trait("Tier", "Slow")]
    public void The_prepared_transactions_of_readers_are_bounded()
    {
        const int most = ReaderHolds.MaxBytes / ReaderHolds.MinBytes;
        for (int number = 0; number < most; number++)
            Assert.True(Prepare(number, key: $"k{number}"));
        Assert.False(Prepare(most));
        End(0);
        Assert.True(Prepare(most));
    }

    [Fact, Trait("Tier", "Slow")]
    public void The_decisions_of_readers_are_bounded_and_settling_frees_their_slot()
    {
        const int most = ReaderHolds.MaxBytes / ReaderHolds.MinBytes;
        Ask(_partition, Reader, TransactionOperation.Begin);
        Ask(_partition, Writer, TransactionOperation.Begin);
        for (int number = 0; number < most; number++)
            Assert.Equal(AnswerCode.Done, Decide(number, isAsked: number > 0).Code);
        Settle(1); // its outcome is still kept
        Assert.Contains("too many outcomes", Decide(most, isAsked: true).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, CrossPartitionTransactionTests.Decide(_partition, Writer, new(Writer, 1), isAsked: true).Code);
        Settle(0);
        Assert.Equal(AnswerCode.Done, Decide(most, isAsked: true).Code);
    }

    private static TransactionOperation ByReader(TransactionOperation operation) =>
        (TransactionOperation)((byte)operation | TransactionLog.ByReader);

    private static TestChange Absent(string key) =>
        new(DataAction.Check, System.Text.Encoding.ASCII.GetBytes(key), [], DataCondition.IsAbsent);

    private void Pass(long millis)
    {
        _partition.ClockMillis += millis;
        _partition.TimeMillis += millis;
        _partition.Settle();
    }

    /// <summary>Checks that a row is absent. Returns false if the reader must try again.</summary>
    private bool Prepare(long number, string key = "a", long? ticket = null)
    {
        var answer = Ask(_partition, Reader, ByReader(TransactionOperation.Prepare), w =>
        {
            new TransactionId(Reader, number).Write(w);
            w.Bool(false);
            w.Int32(1);
            TransactionLimitTests.WritePart(w, "m", Absent(key));
            if (ticket is { } given)
                w.Int64(given);
        });
        if (answer.Code == AnswerCode.Done)
            return true;
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), (answer.Code, (AnswerCode)answer.Bytes[13]));
        return false;
    }

    private void End(long number) => Assert.Equal(AnswerCode.Done, Finish(_partition, Reader, new(Reader, number), true));

    private Answer Reserve(long session, long ticket) =>
        Ask(_partition, session, session == Reader ? ByReader(TransactionOperation.Reserve) : TransactionOperation.Reserve, w =>
        {
            w.Int32(1);
            TransactionLimitTests.WritePart(w, "m", Set("a", 1));
            w.Int64(ticket);
        });

    private Answer Decide(long number, bool isAsked) => Ask(_partition, Reader, ByReader(TransactionOperation.Decide), w =>
        {
            new TransactionId(Reader, number).Write(w);
            w.Bool(isAsked);
            w.Int32(0);
            w.Int32(0);
        });

    private void Settle(long number) => Ask(_partition, Reader, TransactionOperation.Settle, w =>
        {
            w.Int32(1);
            new TransactionId(Reader, number).Write(w);
        });
}
