using System.Text;
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Primitives.Transactions;
using Quorate.Wire;
using static Quorate.Primitives.Tests.RowStores.CrossPartitionTransactionTests;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Checks that the members' own work does not depend on how many rows clients have created (transactions.md §2, §4).</summary>
public sealed class TransactionLimitTests
{
    private const long Ada = 7,
        Bob = 8,
        Member = 9;
    private static readonly TransactionId s_id = new(Ada, 1);
    private static readonly RowStoreLimits s_small = new() { RowBudget = 1_000, AbortsPerSession = 4 };

    [Fact]
    public void The_largest_transaction_that_can_be_prepared_can_be_finished()
    {
        var partition = With(s_small);
        Assert.Equal(AnswerCode.Invalid, TryPrepare(partition, Ada, s_id, Sets("k", 101)).Code);
        Prepare(partition, Ada, s_id, Sets("k", 100));
        Assert.Equal(AnswerCode.Done, Finish(partition, Ada, s_id, commits: true));
        Assert.Equal((0, 99), (ValueOf(partition, "k0"), ValueOf(partition, "k99")));
        Assert.Equal(AnswerCode.Done, Get(partition, "k99"));
    }

    [Theory]
    [InlineData(true, RowKeys.MaxKeyBytes, true)]
    [InlineData(true, RowKeys.MaxKeyBytes + 1, false)]
    [InlineData(false, RowKeys.MaxKeyBytes - PrimitiveRequest.MaxNameBytes - 3, true)]
    [InlineData(false, RowKeys.MaxKeyBytes - PrimitiveRequest.MaxNameBytes - 2, false)]
    public void The_longest_name_and_key_can_be_prepared_once_all_members_are_upgraded(bool isUpgraded, int keyBytes, bool fits)
    {
        string name = new('n', PrimitiveRequest.MaxNameBytes);
        var set = Set(new string('k', keyBytes), 1);
        var partition = new Partition { Level = isUpgraded ? Since.BoundedTransactions : RulesLevel.Initial };
        Assert.Equal(fits ? AnswerCode.Done : AnswerCode.Invalid, Ask(partition, Ada, TransactionOperation.Prepare, w =>
            {
                s_id.Write(w);
                w.Bool(false);
                w.Int32(1);
                WritePart(w, name, set);
            }).Code);
        partition.Restore(100_000);
        partition.ChangeLeader();
        Assert.Equal(AnswerCode.Done, Finish(partition, Ada, s_id, commits: true));
        byte[] answer = partition.Query(PrimitiveKind.Map, name, (byte)DataOperation.Get, w =>
        {
            default(FenceMark).Write(w);
            w.Sized(set.Key);
        });
        Assert.Equal(fits ? AnswerCode.Done : AnswerCode.No, (AnswerCode)answer[0]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_change_without_an_effect_is_busy_while_another_transaction_holds_its_row(bool expires)
    {
        var partition = new Partition();
        var check = new TestChange(DataAction.Check, "a"u8.ToArray(), []);
        var change = expires ? check with { Action = DataAction.Expire } : check;
        Prepare(partition, Ada, s_id, expires ? [check] : [Set("a", 1), check]);
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), TryPrepare(partition, Bob, new(Bob, 1), [change]));
        Assert.Equal(AnswerCode.Done, Finish(partition, Ada, s_id, commits: true));
        Prepare(partition, Bob, new(Bob, 2), [change]);
    }

    /// <summary>Each lock and each change repeats the long name, so finishing takes twice the bytes of preparing.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_that_exceeds_one_entry_is_finished_in_several_and_never_seen_in_part(bool commits)
    {
        const int count = 1_500;
        string name = new('n', PrimitiveRequest.MaxNameBytes);
        var partition = new Partition { Level = RulesLevel.Initial }; // as an older release has left it
        var adds = Sets("k", count).Select(static set => set with { Action = DataAction.Add }).ToArray();
        Assert.Equal(AnswerCode.Done, Ask(partition, Ada, TransactionOperation.Prepare, w =>
            {
                s_id.Write(w);
                w.Bool(false);
                w.Int32(2);
                WritePart(w, name, adds);
                WritePart(w, "last", Set("a", 1)); // an entry omits only the name of its last primitive
            }).Code);
        if (commits)
            Assert.Equal(AnswerCode.Invalid, Finish(partition, Ada, s_id, commits));
        partition.Level = Since.BoundedTransactions;
        Assert.Equal(AnswerCode.No, Finish(partition, Ada, s_id, commits));
        do
        {
            AssertNothingOrAll(mayWait: true);
            partition.Restore(100_000);
            partition.ChangeLeader();
            // The first outcome stays in effect.
        } while (Finish(partition, Member, s_id, !commits, TransactionOperation.Resolve) == AnswerCode.No);
        Assert.False(partition.Leader.IsPrepared(s_id));
        AssertNothingOrAll(mayWait: false);

        void AssertNothingOrAll(bool mayWait)
        {
            for (int i = 0; i < count; i++)
            {
                byte[] answer = partition.Query(PrimitiveKind.Map, name, (byte)DataOperation.Get, w =>
                {
                    default(FenceMark).Write(w);
                    w.Sized(adds[i].Key);
                });
                if (mayWait && (AnswerCode)answer[0] == AnswerCode.Locked)
                    continue;
                Assert.Equal(commits ? AnswerCode.Done : AnswerCode.No, (AnswerCode)answer[0]);
                if (commits)
                    Assert.Equal(i, BitConverter.ToInt64(answer.AsSpan(^8)));
            }
        }
    }

    [Fact]
    public void A_lock_that_was_released_and_taken_by_another_is_not_released_again()
    {
        var partition = With(new RowStoreLimits { FinishBytes = 1 }); // one step per entry
        Prepare(partition, Ada, s_id, [Set("a", 1), Set("a", 2)]);
        while (Get(partition, "a") == AnswerCode.Locked)
            Assert.Equal(AnswerCode.No, Finish(partition, Ada, s_id, commits: true));
        Assert.Equal(2, ValueOf(partition, "a"));
        Prepare(partition, Bob, new(Bob, 1), [Set("a", 3)]);
        Assert.Equal(AnswerCode.Done, Finish(partition, Ada, s_id, commits: true));
        Assert.Equal(AnswerCode.Locked, Get(partition, "a"));
    }

    /// <summary>The leader walks the session's rows or the locks, whichever are fewer.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(1_500)]
    public void A_session_ends_while_more_rows_are_locked_than_the_budget(int owned)
    {
        var partition = With(s_small);
        for (int i = 0; i < owned; i++)
            Change(partition, Bob, Set($"owned{i}", 1, isOwned: true));
        Change(partition, Bob, Set("z", 1, isOwned: true));
        for (int i = 0; i < 12; i++)
            Prepare(partition, Ada, new(Ada, 2 + i), Sets($"t{i}-", 100));
        Prepare(partition, Ada, s_id, [Check("z", 0, isThere: true)]);
        partition.End(Bob);
        Assert.Equal((AnswerCode.No, AnswerCode.Busy), TryPrepare(partition, Ada, new(Ada, 99), [Set("z", 2)]));
        Assert.Equal((AnswerCode.No, AnswerCode.Done), (Get(partition, "owned0"), Get(partition, "z")));
        Finish(partition, Ada, s_id, commits: true);
        Assert.Equal(AnswerCode.No, Get(partition, "z"));
    }

    [Fact]
    public void Rows_expire_behind_any_number_of_locked_ones()
    {
        var partition = new Partition();
        var locked = Sets("k", 2_500).Select(static set => set with { TtlMillis = 1_000 }).ToArray();
        partition.Send(Bob, PrimitiveKind.Map, "m", 1, w => TestChange.Write([.. locked, Set("late", 1, ttlMillis: 2_000)], w));
        partition.Settle();
        Prepare(partition, Ada, s_id, [.. locked.Select(static set => Check(Encoding.ASCII.GetString(set.Key), 0, isThere: true))]);
        partition.ClockMillis += 5_000;
        partition.Settle();
        Assert.Equal((AnswerCode.Done, AnswerCode.No), (Get(partition, "k0"), Get(partition, "late")));
        Finish(partition, Ada, s_id, commits: true);
        partition.ClockMillis += 100;
        partition.Settle();
        Assert.Equal((AnswerCode.No, AnswerCode.No), (Get(partition, "k0"), Get(partition, "k999")));
    }

    [Fact, Trait("Tier", "Slow")]
    public void Unfinished_decisions_are_found_among_more_rows_than_the_budget()
    {
        var root = NewRoot(s_small);
        Ask(root, Ada, TransactionOperation.Begin);
        for (int i = 1; i <= UnfinishedDecisions.MaxExamined; i++)
            Decide(root, Ada, new(Ada, i), isAsked: true);
        var last = new TransactionId(Ada, UnfinishedDecisions.MaxExamined + 1);
        Decide(root, Ada, last, 2);
        var unfinished = new UnfinishedDecisions(root.Leader.Store);
        for (int round = 0; round < 2; round++)
        {
            var found = new List<Decided>();
            unfinished.Collect(long.MaxValue, found);
            Assert.Empty(found);
            unfinished.Collect(long.MaxValue, found);
            Assert.Equal(new Decided(last, 2), Assert.Single(found));
        }
    }

    [Fact]
    public void Records_of_aborts_are_bounded_and_aborts_stay_final()
    {
        var root = NewRoot(s_small);
        var aborted = new List<TransactionId>();
        for (int number = 1; number <= 50; number++)
        {
            var id = new TransactionId(Ask(root, Ada, TransactionOperation.Begin).Fields.Int64(), number);
            Assert.Equal(AnswerCode.No, Ask(root, Bob, TransactionOperation.Ask, id.Write).Code);
            aborted.Add(id);
            Assert.Equal(number % (s_small.AbortsPerSession + 1), CountDecisions(root));
        }
        long decider = Ask(root, Ada, TransactionOperation.Begin).Fields.Int64();
        Assert.All(aborted, id => Assert.Equal(AnswerCode.No, Decide(root, Ada, id, 1).Code));
        Assert.Equal(AnswerCode.No, Decide(root, Bob, new(decider, 51), 1).Code);
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, new(decider, 51), 1).Code);
    }

    [Fact]
    public void A_decision_names_existing_partitions_once_each()
    {
        var catalog = new TestCatalog();
        catalog.Begin("bank", partitions: 2);
        catalog.Create("dropped");
        catalog.Offer("dropped", 1);
        catalog.Delete("dropped");
        var root = catalog.Root;
        Ask(root, Ada, TransactionOperation.Begin);
        Assert.Contains("no group has partition 4", Decide(root, Ada, s_id, 1, 4).Reason, StringComparison.Ordinal);
        Assert.Contains("no group has partition 0", Decide(root, Ada, s_id, 0).Reason, StringComparison.Ordinal);
        Assert.Contains("partition 2 twice", Decide(root, Ada, s_id, 2, 1, 2).Reason, StringComparison.Ordinal);
        Assert.Contains("at most 4096", Decide(root, Ada, s_id, new int[Decisions.MaxPartitions + 1]).Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.No, Decide(root, Ada, s_id, 1, 3).Code); // partition 3 was deleted
        Assert.Equal(0, CountDecisions(root));
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, s_id, 2, 1).Code);
    }

    /// <summary>Without a leader and under the initial rules, a replica stores any list, as older releases did.</summary>
    [Fact]
    public void One_report_removes_all_partitions_that_never_existed_from_an_old_decision()
    {
        var root = new Partition { IsLeaderless = true, Level = RulesLevel.Initial };
        Ask(root, Ada, TransactionOperation.Begin);
        Assert.Equal(AnswerCode.Done, Decide(root, Ada, s_id, [0, 0, -1, .. Enumerable.Range(1, 2 * Decisions.MaxPartitions)]).Code);
        var found = new List<Decided>();
        new UnfinishedDecisions(root.Leader.Store).Collect(long.MaxValue, found);
        Assert.Equal(found.Distinct(), found);

        root.Level = Since.CheckedDecisions;
        ReportFinished(root, 0);
        found.Clear();
        new UnfinishedDecisions(root.Leader.Store).Collect(long.MaxValue, found);
        Assert.Empty(found);
        Assert.Equal(AnswerCode.Done, Ask(root, Bob, TransactionOperation.Ask, s_id.Write).Code);
    }

    [Fact]
    public void A_report_for_an_unlisted_partition_keeps_the_listed_ones()
    {
        var root = NewRoot();
        Ask(root, Ada, TransactionOperation.Begin);
        Decide(root, Ada, s_id, 1, 2);
        ReportFinished(root, 99);
        var found = new List<Decided>();
        new UnfinishedDecisions(root.Leader.Store).Collect(long.MaxValue, found);
        Assert.Equal([new(s_id, 1), new(s_id, 2)], found);
    }

    [Fact]
    public void The_due_list_is_not_bound_by_the_budget()
    {
        var partition = With(s_small);
        for (int session = 100; session < 200; session++)
            partition.Send(session, PrimitiveKind.Barrier, "gate", (byte)BarrierOperation.Arrive, static w => w.Int32(100));
        partition.Settle();
        var scan = partition.Leader.Store.RowsOf(PrimitiveKind.Barrier, "gate"u8).Scan([]);
        int passed = 0;
        while (scan.TryNext(out var row))
            passed += row.Owner != 0 && BitConverter.ToInt64(row.Value) != 0 ? 1 : 0;
        Assert.Equal(100, passed);
    }

    internal static void WritePart(ByteWriter into, string name, params TestChange[] changes)
    {
        var arguments = new ByteWriter();
        TestChange.Write(changes, arguments);
        new TransactionPart
        {
            Kind = PrimitiveKind.Map,
            Name = Encoding.ASCII.GetBytes(name),
            Operation = 1,
            Arguments = arguments.Written,
        }.Write(into);
    }

    private static void ReportFinished(Partition root, int partition) => Ask(root, Member, TransactionOperation.Finished, w =>
        {
            s_id.Write(w);
            w.Int32(partition);
        });

    private static int CountDecisions(Partition root)
    {
        int count = 0;
        var scan = root.Leader.Store.RowsOf(PrimitiveKind.Transaction, TransactionLog.Key).Scan([]);
        while (scan.TryNext(out var row) && Decisions.TryReadKey(row.Key, out _))
            count++;
        return count;
    }

    private static Partition With(RowStoreLimits limits) =>
        new(new PartitionStateMachine(limits: limits), new PartitionStateMachine(limits: limits));

    private static TestChange[] Sets(string prefix, int count) => [.. Enumerable.Range(0, count).Select(i => Set($"{prefix}{i}", i))];
}
