using System.Buffers.Binary;
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Tests the roles of a partition and of the root in a transaction that spans several partitions (transactions.md §2, §3).
/// </summary>
public sealed class CrossPartitionTransactionTests
{
    private const long Ada = 7,
        Bob = 8,
        Member = 9;
    private static readonly TransactionId s_id = new(Ada, 1),
        s_other = new(Bob, 1);

    [Fact]
    public void A_prepared_change_takes_effect_when_it_is_committed_and_not_before()
    {
        var partition = new Partition();
        Put(partition, "a", 5);
        Prepare(partition, Ada, s_id, [Check("a", 0, isThere: true), Set("b", 1), Set("a", 6)]);
        Assert.Equal(AnswerCode.Locked, Get(partition, "a"));
        Assert.Equal(AnswerCode.Locked, Get(partition, "b")); // the row does not exist yet, but the transaction may create it
        Assert.Equal(AnswerCode.No, Get(partition, "c"));
        Finish(partition, Ada, s_id, commits: true);
        Assert.Equal((6, 1), (ValueOf(partition, "a"), ValueOf(partition, "b")));
        Assert.Equal(0, partition.Leader.Store.LockOf([0]));
    }

    [Fact]
    public void A_renewal_by_its_own_session_makes_a_prepared_transaction_recent_and_leaves_no_row()
    {
        var partition = new Partition();
        Prepare(partition, Ada, s_id, [Set("a", 1)]);
        long prepared = partition.Zxid;
        Assert.Equal(AnswerCode.No, Renew(partition, Bob, s_id));
        Assert.Equal([s_id], PreparedUpTo(partition, prepared));
        Assert.Equal(AnswerCode.Done, Renew(partition, Ada, s_id));
        Assert.Empty(PreparedUpTo(partition, prepared));
        Assert.Equal([s_id], PreparedUpTo(partition, long.MaxValue));
        Finish(partition, Ada, s_id, commits: true);
        Assert.Equal(AnswerCode.No, Renew(partition, Ada, s_id));
        Assert.False(partition.Leader.HasPrepared);
    }

    [Theory, InlineData(5_000, 5_000), InlineData(10_000, 10_000), InlineData(int.MaxValue, 10_000)]
    public void A_renewal_keeps_a_transaction_prepared_for_the_requested_time(int requested, int granted)
    {
        var partition = new Partition();
        Prepare(partition, Ada, s_id, [Set("a", 1)]);
        Assert.Equal(AnswerCode.Done, Renew(partition, Ada, s_id, requested));
        partition.ClockMillis += granted - 1;
        partition.Settle();
        Assert.Empty(PreparedUpTo(partition, long.MaxValue));
        partition.ClockMillis += 1_000;
        partition.Settle();
        Assert.Equal([s_id], PreparedUpTo(partition, long.MaxValue));
        Renew(partition, Ada, s_id, requested);
        Finish(partition, Ada, s_id, commits: false);
        Assert.False(partition.Leader.HasPrepared);
    }

    [Fact]
    public void An_aborted_transaction_leaves_no_change_and_no_lock()
    {
        var partition = new Partition();
        Put(partition, "a", 5);
        ulong before = partition.Leader.Digest;
        Prepare(partition, Ada, s_id, [Set("a", 6), Set("b", 1)]);
        Finish(partition, Ada, s_id, commits: false);
        Assert.Equal(5, ValueOf(partition, "a"));
        Assert.Equal(AnswerCode.No, Get(partition, "b"));
        Assert.False(partition.Leader.IsPrepared(s_id));
        Assert.NotEqual(before, partition.Leader.Digest); // the sessions' last command numbers have changed
        Prepare(partition, Bob, s_other, [Set("a", 7)]);
        Finish(partition, Bob, s_other, commits: true);
        Assert.Equal(7, ValueOf(partition, "a"));
    }

    [Fact]
    public void A_write_to_a_row_that_a_transaction_has_read_waits_and_keeps_its_number()
    {
        var partition = new Partition();
        Put(partition, "a", 5);
        Prepare(partition, Ada, s_id, [Check("a", 0, isThere: true)]);
        Assert.Equal(AnswerCode.Done, Get(partition, "a")); // the transaction only reads the row
        var code = AnswerCode.Done;
        long number = partition.Send(Bob, PrimitiveKind.Map, "m", 1, w => TestChange.Write([Set("a", 9)], w), a => code = a.Code);
        partition.Settle();
        Assert.Equal(AnswerCode.Locked, code);
        Assert.Equal(5, ValueOf(partition, "a"));
        Finish(partition, Ada, s_id, commits: true);
        partition.Send(Bob, PrimitiveKind.Map, "m", 1, w => TestChange.Write([Set("a", 9)], w), a => code = a.Code, number: number);
        partition.Settle();
        Assert.Equal((AnswerCode.Done, 9), (code, ValueOf(partition, "a")));
    }

    [Fact]
    public void Transactions_share_a_row_for_reading_but_not_for_writing()
    {
        var partition = new Partition();
        Put(partition, "a", 5);
        Prepare(partition, Ada, s_id, [Check("a", 0, isThere: true)]);
        Prepare(partition, Bob, s_other, [Check("a", 0, isThere: true)]);
        var third = new TransactionId(Bob, 2);
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), TryPrepare(partition, Bob, third, [Set("a", 1)]));
        Finish(partition, Ada, s_id, commits: true);
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), TryPrepare(partition, Bob, third, [Set("a", 1)]));
        Finish(partition, Bob, s_other, commits: false);
        Assert.Equal(AnswerCode.Done, TryPrepare(partition, Bob, third, [Set("a", 1)]).Code);
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), TryPrepare(partition, Ada, new(Ada, 2), [Check("a", 0, isThere: true)]));
    }

    [Fact]
    public void An_entry_whose_session_ends_waits_for_the_decision()
    {
        foreach (bool commits in new[] { true, false })
        {
            var partition = new Partition();
            partition.Send(Bob, PrimitiveKind.Map, "m", 1, w =>
                TestChange.Write([Set("a", 5, isOwned: true), Set("b", 5, isOwned: true)], w)
            );
            partition.Settle();
            Prepare(partition, Ada, s_id, [Check("a", 0, isThere: true), Set("c", 1)]);
            partition.End(Bob);
            Assert.Equal(AnswerCode.Locked, Change(partition, Ada, Set("a", 6))); // the leader has prepared the end of the session
            partition.Settle();
            Assert.Equal((AnswerCode.Done, AnswerCode.No), (Get(partition, "a"), Get(partition, "b")));
            partition.Restore(100);
            partition.ChangeLeader();
            Finish(partition, Member, s_id, commits, TransactionOperation.Resolve);
            Assert.Equal((AnswerCode.No, AnswerCode.No), (Get(partition, "a"), Get(partition, "b")));
            Assert.Equal(commits ? AnswerCode.Done : AnswerCode.No, Get(partition, "c"));
        }
    }

    [Fact]
    public void A_time_to_live_waits_for_the_decision()
    {
        var partition = new Partition();
        partition.Send(Bob, PrimitiveKind.Map, "m", 1, w => TestChange.Write([Set("a", 5, ttlMillis: 1_000)], w));
        partition.Settle();
        Prepare(partition, Ada, s_id, [Check("a", 0, isThere: true)]);
        partition.ClockMillis += 5_000;
        partition.Settle();
        Assert.Equal(AnswerCode.Done, Get(partition, "a"));
        Finish(partition, Ada, s_id, commits: true);
        partition.ClockMillis += 100;
        partition.Settle();
        Assert.Equal(AnswerCode.No, Get(partition, "a"));
    }

    [Fact]
    public void Only_the_preparing_session_and_the_members_can_finish_a_transaction()
    {
        var partition = new Partition();
        Prepare(partition, Ada, s_id, [Set("a", 1)]);
        Assert.Equal(AnswerCode.No, Finish(partition, Bob, s_id, commits: true));
        Assert.Equal(AnswerCode.Locked, Get(partition, "a"));
        Assert.Equal(AnswerCode.Done, Finish(partition, Bob, s_id, commits: true, TransactionOperation.Resolve));
        Assert.Equal(AnswerCode.Done, Finish(partition, Ada, s_id, commits: false)); // the transaction is already finished
        Assert.Equal(1, ValueOf(partition, "a"));
    }

    [Fact]
    public void The_mark_of_the_next_holder_waits_for_a_prepared_transaction()
    {
        var partition = new Partition { InitialZxid = 100 };
        Mark(partition, 20);
        Assert.Equal(AnswerCode.Done, TryPrepare(partition, Ada, s_id, [Set("a", 1)], new TestMark("night", 20)).Code);
        Assert.Equal(AnswerCode.Locked, Mark(partition, 30));
        Finish(partition, Ada, s_id, commits: true);
        Assert.Equal(AnswerCode.Done, Mark(partition, 30));
        Assert.Equal((AnswerCode.No, AnswerCode.Fenced), TryPrepare(partition, Ada, new(Ada, 2), [Set("a", 2)], new TestMark("night", 20)));
        Assert.Equal(1, ValueOf(partition, "a"));

        AnswerCode Mark(Partition at, long token)
        {
            var code = AnswerCode.Invalid;
            at.Send(Bob, PrimitiveKind.Map, "m", (byte)DataOperation.Mark, w => TestMark.Write(new("night", token), w), a => code = a.Code);
            at.Settle();
            return code;
        }
    }

    [Fact]
    public void A_page_ends_before_a_row_that_is_about_to_change()
    {
        var partition = new Partition();
        foreach (string key in new[] { "a", "b", "d" })
            Put(partition, key, 1);
        Prepare(partition, Ada, s_id, [Set("c", 1)]);
        Assert.Equal((2, true), Page(partition, "", backwards: false));
        Assert.Equal((1, true), Page(partition, "", backwards: true));
        Assert.Equal((1, false), Page(partition, "d", backwards: false));
        Assert.Equal(AnswerCode.Locked, (AnswerCode)ReadPage(partition, "c", backwards: false)[0]);
        Assert.Equal(AnswerCode.Done, Change(partition, Bob, new TestChange(DataAction.RemoveRange, "a"u8.ToArray(), [])));
        Assert.Equal(AnswerCode.Locked, Change(partition, Bob, new TestChange(DataAction.RemoveRange, "a"u8.ToArray(), [])));
        Assert.Equal((AnswerCode.No, AnswerCode.Done), (Get(partition, "b"), Get(partition, "d")));
    }

    [Fact]
    public void A_transaction_that_was_reported_as_aborted_is_never_committed()
    {
        var root = NewRoot();
        Assert.Equal(Ada, Ask(root, Ada, TransactionOperation.Begin).Fields.Int64());
        Assert.Equal(AnswerCode.No, Ask(root, Member, TransactionOperation.Ask, s_id.Write).Code);
        Assert.Equal(AnswerCode.No, Decide(root, Ada, s_id, 3).Code);
        var next = s_id with { Number = 2 };
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, next, 3, 4).Code);
        Assert.Equal(AnswerCode.Done, Ask(root, Member, TransactionOperation.Ask, next.Write).Code);
        root.End(Ada);
        root.Settle();
        Assert.Equal(AnswerCode.Done, Ask(root, Member, TransactionOperation.Ask, next.Write).Code);
        Assert.Equal(AnswerCode.Done, Ask(root, Bob, TransactionOperation.Begin).Code);
        Assert.Equal(AnswerCode.No, Decide(root, Bob, s_id with { Number = 5 }, 3).Code); // only Ada's session may decide
        foreach (int partition in new[] { 3, 4 })
            Ask(root, Member, TransactionOperation.Finished, w =>
            {
                next.Write(w);
                w.Int32(partition);
            });
        // A client that lost its session may still ask.
        Assert.Equal(AnswerCode.Done, Ask(root, Member, TransactionOperation.Ask, next.Write).Code);
        root.ClockMillis += 700_000;
        root.Settle();
        Assert.Equal(AnswerCode.No, Ask(root, Member, TransactionOperation.Ask, next.Write).Code);
    }

    [Fact]
    public void A_restored_replica_respects_the_locks()
    {
        var partition = new Partition();
        Put(partition, "a", 5);
        Prepare(partition, Ada, s_id, [Set("a", 6)]);
        partition.Restore(100);
        partition.ChangeLeader();
        Assert.Equal((AnswerCode.Locked, AnswerCode.Locked), (Get(partition, "a"), Change(partition, Bob, Set("a", 7))));
        Finish(partition, Member, s_id, commits: true, TransactionOperation.Resolve);
        Assert.Equal(6, ValueOf(partition, "a"));
        Put(partition, "a", 7);
        Finish(partition, Member, s_id, commits: true, TransactionOperation.Resolve); // the transaction is already finished
        Assert.Equal(7, ValueOf(partition, "a"));
    }

    [Fact]
    public void A_decision_is_known_until_each_partition_has_finished_it()
    {
        var root = NewRoot();
        Ask(root, Ada, TransactionOperation.Begin);
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, s_id, 3, 4).Code);
        root.End(Ada);
        Ask(root, Member, TransactionOperation.Finished, w =>
        {
            s_id.Write(w);
            w.Int32(3);
        });
        root.ClockMillis += 3_600_000; // the other partition has no quorum for an hour
        root.Settle();
        Assert.Equal(AnswerCode.Done, Ask(root, Member, TransactionOperation.Ask, s_id.Write).Code);
    }

    [Fact]
    public void An_outcome_that_has_just_expired_is_forgotten_and_not_aborted()
    {
        var root = NewRoot();
        long before = Ask(root, Ada, TransactionOperation.Begin).Zxid;
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, s_id, isAsked: true).Code);
        root.ClockMillis += 700_000;
        root.Apply(root.RunDue()); // the outcome is deleted, and the due list has not run yet
        var answer = Ask(root, Bob, TransactionOperation.Ask, w =>
        {
            s_id.Write(w);
            w.Int64(before);
        });
        Assert.Equal((AnswerCode.No, true), (answer.Code, answer.Fields.Bool()));
    }

    [Fact]
    public void Another_query_does_not_turn_a_forgotten_commit_into_an_abort()
    {
        var root = NewRoot();
        long before = Ask(root, Ada, TransactionOperation.Begin).Zxid;
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, s_id, isAsked: true).Code);
        root.ClockMillis += 700_000;
        root.Settle();
        Assert.Equal(AnswerCode.No, Ask(root, Bob, TransactionOperation.Ask, s_id.Write).Code); // without a version
        var answer = Ask(root, Ada, TransactionOperation.Ask, w =>
        {
            s_id.Write(w);
            w.Int64(before);
        });
        Assert.Equal((AnswerCode.No, true), (answer.Code, answer.Fields.Bool()));
    }

    [Fact]
    public void An_outcome_that_a_client_may_query_is_kept_for_ten_minutes_and_then_forgotten()
    {
        var root = NewRoot();
        long before = Ask(root, Ada, TransactionOperation.Begin).Zxid;
        var (second, third, late) = (s_id with { Number = 2 }, s_id with { Number = 3 }, s_id with { Number = 4 });
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, s_id, isAsked: true).Code); // the whole transaction is in the root
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, second, isAsked: true, 3).Code);
        Ask(root, Ada, TransactionOperation.Settle, w =>
        {
            w.Int32(1);
            second.Write(w);
        });
        Assert.Equal((AnswerCode.Done, AnswerCode.Done), (Outcome(s_id).Code, Outcome(second).Code));
        Assert.Equal((AnswerCode.No, false), Reported(Outcome(third)));
        root.ClockMillis += 700_000;
        root.Settle();
        root.ChangeLeader();
        Assert.Equal((AnswerCode.No, true), Reported(Outcome(s_id)));
        Assert.Equal((AnswerCode.No, false), Reported(Outcome(third))); // the abort was reported earlier
        Assert.Equal((AnswerCode.No, true), Reported(Outcome(late))); // the root cannot rule out that it committed
        Assert.Equal(AnswerCode.No, Decide(root, Ada, late, 3).Code);
        before = Ask(root, Ada, TransactionOperation.Begin).Zxid;
        Assert.Equal((AnswerCode.No, false), Reported(Outcome(s_id with { Number = 5 })));

        Answer Outcome(TransactionId id) => Ask(root, Bob, TransactionOperation.Ask, w =>
            {
                id.Write(w);
                w.Int64(before);
            });

        static (AnswerCode, bool IsForgotten) Reported(Answer answer) => (answer.Code, answer.Fields.Bool());
    }

    /// <summary>Creates a root whose catalog has the partitions 1 to 4.</summary>
    internal static Partition NewRoot(RowStoreLimits? limits = null)
    {
        var catalog = new TestCatalog(limits: limits);
        catalog.Begin("bank", partitions: 4);
        return catalog.Root;
    }

    internal static TestChange Set(string key, long value, bool isOwned = false, long ttlMillis = 0) =>
        new(DataAction.Set, System.Text.Encoding.ASCII.GetBytes(key), BitConverter.GetBytes(value))
        {
            IsOwned = isOwned,
            TtlMillis = ttlMillis,
        };

    internal static TestChange Check(string key, long version, bool isThere) =>
        new(
            DataAction.Check,
            System.Text.Encoding.ASCII.GetBytes(key),
            [],
            isThere ? DataCondition.Exists : DataCondition.HasVersion,
            version
        );

    private static void Put(Partition partition, string key, long value) =>
        Assert.Equal(AnswerCode.Done, Change(partition, Bob, Set(key, value)));

    internal static AnswerCode Change(Partition partition, long session, TestChange change)
    {
        var code = AnswerCode.Invalid;
        partition.Send(session, PrimitiveKind.Map, "m", 1, w => TestChange.Write([change], w), a => code = a.Code);
        partition.Apply(int.MaxValue);
        return code;
    }

    internal static void Prepare(Partition partition, long session, TransactionId id, TestChange[] changes) =>
        Assert.Equal(AnswerCode.Done, TryPrepare(partition, session, id, changes).Code);

    internal static (AnswerCode Code, AnswerCode Part) TryPrepare(
        Partition partition,
        long session,
        TransactionId id,
        TestChange[] changes,
        TestMark? mark = null
    )
    {
        var answer = Ask(partition, session, TransactionOperation.Prepare, w =>
        {
            id.Write(w);
            w.Bool(false);
            w.Int32(changes.Length);
            foreach (var change in changes)
            {
                var arguments = new ByteWriter();
                TestChange.Write([change], arguments, mark);
                new TransactionPart
                {
                    Kind = PrimitiveKind.Map,
                    Name = "m"u8,
                    Operation = 1,
                    Arguments = arguments.Written,
                }.Write(w);
            }
        });
        return (answer.Code, answer.Code == AnswerCode.No ? (AnswerCode)answer.Bytes[13] : default);
    }

    internal static AnswerCode Finish(
        Partition partition,
        long session,
        TransactionId id,
        bool commits,
        TransactionOperation operation = TransactionOperation.Finish
    ) => Ask(partition, session, operation, w =>
        {
            id.Write(w);
            w.Bool(commits);
        }).Code;

    internal static AnswerCode Renew(Partition partition, long session, TransactionId id, int millis = 0) =>
        Ask(partition, session, TransactionOperation.Renew, w =>
        {
            id.Write(w);
            w.Int32(millis);
        }).Code;

    internal static List<TransactionId> PreparedUpTo(Partition partition, long version)
    {
        List<TransactionId> found = [];
        partition.Leader.CollectPrepared(version, found);
        return found;
    }

    internal static Answer Decide(Partition root, long session, TransactionId id, params int[] partitions) =>
        Decide(root, session, id, isAsked: false, partitions);

    internal static Answer Decide(Partition root, long session, TransactionId id, bool isAsked, params int[] partitions) =>
        Ask(root, session, TransactionOperation.Decide, w =>
        {
            id.Write(w);
            w.Bool(isAsked);
            w.Int32(partitions.Length);
            foreach (int partition in partitions)
                w.Int32(partition);
            w.Int32(0);
        });

    internal static Answer Ask(Partition partition, long session, TransactionOperation operation, Action<ByteWriter>? arguments = null)
    {
        Answer? answer = null;
        partition.Send(session, PrimitiveKind.Transaction, "transactions", (byte)operation, arguments, a => answer = a);
        partition.Settle();
        return answer!;
    }

    internal static AnswerCode Get(Partition partition, string key) => (AnswerCode)partition.Query(PrimitiveKind.Map, "m", 2, w =>
            {
                default(FenceMark).Write(w);
                w.Text(key);
            })[0];

    internal static long ValueOf(Partition partition, string key) =>
        partition.Leader.Store.TryGetRow(PrimitiveKind.Map, "m"u8, System.Text.Encoding.ASCII.GetBytes(key), out var row)
            ? BinaryPrimitives.ReadInt64LittleEndian(row.Value)
            : -1;

    private static (int Count, bool More) Page(Partition partition, string first, bool backwards)
    {
        byte[] answer = ReadPage(partition, first, backwards);
        Assert.Equal(AnswerCode.Done, (AnswerCode)answer[0]);
        return (BitConverter.ToInt32(answer, 1), answer[^1] != 0);
    }

    private static byte[] ReadPage(Partition partition, string first, bool backwards) => partition.Query(PrimitiveKind.Map, "m", 3, w =>
        {
            default(FenceMark).Write(w);
            w.Text(first);
            w.Text("");
            w.Bool(backwards);
            w.Bool(true);
            w.Int32(100);
        });
}
