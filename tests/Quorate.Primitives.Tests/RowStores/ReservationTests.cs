using Quorate.Primitives.Transactions;
using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Checks that contending transactions take turns (transactions.md §6).</summary>
public sealed class ReservationTests
{
    private const long Ada = 7,
        Bob = 8,
        Eve = 9;

    [Fact]
    public void Transactions_take_turns_in_the_order_of_their_tickets()
    {
        var partition = new Partition();
        var first = Reserve(partition, Ada, 0, "a", "b");
        var second = Reserve(partition, Bob, 0, "b");
        Assert.Equal((AnswerCode.Done, AnswerCode.No), (first.Code, second.Code));
        long ada = first.Fields.Int64(),
            bob = second.Fields.Int64();
        var waits = Reserve(partition, Bob, bob, "b");
        Assert.Equal(AnswerCode.Locked, waits.Code);
        Assert.NotEqual(0, partition.Leader.Store.LockOf(waits.Bytes.AsSpan(9)));

        Assert.False(Run(partition, Bob, bob, "b"));
        Assert.False(Run(partition, Ada, null, "a")); // another transaction of the same client
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), TryPrepare(partition, Eve, new(Eve, 1), [Set("a", 1)]));
        Assert.True(Run(partition, Eve, null, "c"));
        Assert.Equal(AnswerCode.Done, Change(partition, Eve, Set("a", 1))); // not a transaction
        Assert.True(Run(partition, Ada, ada, "b"));

        Send(partition, Eve, TransactionOperation.Release, ada, "a", "b"); // Eve does not own this reservation
        Assert.False(Run(partition, Bob, bob, "b"));
        Send(partition, Ada, TransactionOperation.Release, ada, "a", "b");
        Assert.Equal(0, partition.Leader.Store.LockOf(waits.Bytes.AsSpan(9)));
        Assert.Equal(AnswerCode.Done, Reserve(partition, Bob, bob, "b").Code);
        Assert.True(Run(partition, Bob, bob, "b"));
    }

    [Fact]
    public void An_older_ticket_goes_first_although_it_arrives_later()
    {
        var partition = new Partition();
        Assert.Equal(AnswerCode.Done, Reserve(partition, Bob, 20, "a").Code);
        Assert.Equal(AnswerCode.Done, Reserve(partition, Ada, 10, "a").Code);
        Assert.Equal((false, true), (Run(partition, Bob, 20, "a"), Run(partition, Ada, 10, "a")));
    }

    [Fact]
    public void A_reservation_ends_with_its_session_or_its_time_to_live()
    {
        var partition = new Partition();
        Reserve(partition, Ada, 0, "a");
        Reserve(partition, Bob, 0, "b");
        partition.End(Ada);
        partition.ClockMillis += Reservations.TtlMillis - 1;
        partition.Settle();
        Assert.Equal((true, false), (Run(partition, Eve, null, "a"), Run(partition, Eve, null, "b")));
        partition.ClockMillis++;
        partition.Settle();
        Assert.True(Run(partition, Eve, null, "b"));
    }

    [Fact]
    public void A_new_leader_ends_a_reservation_within_its_time_to_live()
    {
        var partition = new Partition();
        partition.Settle();
        partition.ClockMillis += 20_000; // the first leader counts this time, but does not record it
        Reserve(partition, Ada, 0, "a");
        partition.ChangeLeader();
        partition.Settle();
        partition.ClockMillis += Reservations.TtlMillis - 1;
        partition.Settle();
        Assert.False(Run(partition, Eve, null, "a"));
        partition.ClockMillis++;
        partition.Settle();
        Assert.True(Run(partition, Eve, null, "a"));
    }

    [Fact]
    public void A_client_that_never_reserves_is_not_shut_out()
    {
        var partition = new Partition();
        Reserve(partition, Ada, 0, "a");
        Reserve(partition, Bob, 0, "b");
        for (int i = 0; i < Reservations.MaxRefusals; i++)
            Assert.Equal((false, false), (Run(partition, Eve, null, "a"), Run(partition, Bob, null, "a")));
        Assert.Equal((true, false), (Run(partition, Eve, null, "a"), Run(partition, Bob, null, "a")));
    }

    [Fact]
    public void Reservations_are_bounded_and_need_a_leader_and_the_new_rules()
    {
        string[] keys = [.. Enumerable.Range(0, TransactionLog.MaxReservedRows + 1).Select(static i => $"k{i}")];
        Assert.Equal(AnswerCode.Done, Reserve(new Partition(), Ada, 0, keys[1..]).Code);
        Assert.Equal(AnswerCode.Invalid, Reserve(new Partition(), Ada, 0, keys).Code);
        Assert.Equal(AnswerCode.Invalid, Reserve(new Partition { Level = RulesLevel.Initial }, Ada, 0, "a").Code);
        Assert.Equal(AnswerCode.Invalid, Reserve(new Partition { IsLeaderless = true }, Ada, 0, "a").Code);
    }

    [Fact]
    public void Only_readers_or_only_writers_share_a_row()
    {
        foreach (var older in Enum.GetValues<ReservationMode>())
        foreach (var younger in Enum.GetValues<ReservationMode>())
        {
            var partition = new Partition();
            Assert.True(Check(partition, TransactionOperation.Reserve, 10, older));

            Assert.Equal(older == ReservationMode.Read, Check(partition, TransactionOperation.Run, 20, default));
            Assert.Equal(older == ReservationMode.Write, Run(partition, Ada, 20, "a"));
            Assert.Equal(
                older == younger && older != ReservationMode.Exclusive,
                Check(partition, TransactionOperation.Reserve, 20, younger)
            );

            Send(partition, Ada, TransactionOperation.Release, 10, "a");
            Assert.True(Check(partition, TransactionOperation.Reserve, 20, younger));
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_reservation_is_exclusive_under_older_rules_or_with_an_unknown_mode(bool hasOlderRules)
    {
        var partition = new Partition { Level = hasOlderRules ? Since.SharedReservations - 1 : Since.SharedReservations };
        var mode = hasOlderRules ? ReservationMode.Write : ReservationMode.Write + 1;

        Assert.True(Check(partition, TransactionOperation.Reserve, 10, mode));

        Assert.False(Run(partition, Ada, 20, "a"));
    }

    /// <summary>Sends a command whose only part checks the row "a", and returns whether it is done.</summary>
    private static bool Check(Partition partition, TransactionOperation operation, long ticket, ReservationMode mode) =>
        Ask(partition, Ada, operation, w =>
        {
            w.Int32(1);
            TransactionLimitTests.WritePart(w, "m", new TestChange(DataAction.Check, [(byte)'a'], [(byte)mode]));
            w.Int64(ticket);
        }).Code == AnswerCode.Done;

    private static Answer Reserve(Partition partition, long session, long ticket, params string[] keys) =>
        Send(partition, session, TransactionOperation.Reserve, ticket, keys);

    /// <summary>Returns false if a reservation is in the way.</summary>
    private static bool Run(Partition partition, long session, long? ticket, string key)
    {
        var answer = Send(partition, session, TransactionOperation.Run, ticket, key);
        if (answer.Code == AnswerCode.Done)
            return true;
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), (answer.Code, (AnswerCode)answer.Bytes[13]));
        return false;
    }

    private static Answer Send(Partition partition, long session, TransactionOperation operation, long? ticket, params string[] keys) =>
        Ask(partition, session, operation, w =>
        {
            w.Int32(keys.Length);
            foreach (string key in keys)
                TransactionLimitTests.WritePart(w, "m", Set(key, 1));
            if (ticket is { } given)
                w.Int64(given);
        });
}
