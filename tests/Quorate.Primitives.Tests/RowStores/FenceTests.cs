using System.Text;
using Quorate.Primitives.Fencing;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests how one partition validates fences (primitives.md §4). "group@lock" names a lock in another partition.</summary>
public sealed class FenceTests
{
    private const long Holder = 2;
    private Partition _partition = new() { InitialZxid = 1L << 32 };

    [Fact]
    public void An_earlier_holder_is_refused_once_a_later_token_is_marked()
    {
        Assert.Equal(AnswerCode.Done, Mark("orders", 5));
        Assert.Equal(AnswerCode.Done, Set("orders", 5));
        Assert.Equal(AnswerCode.Done, Mark("orders", 9));
        Assert.Equal(AnswerCode.No, Set("orders", 9, condition: DataCondition.IsAbsent));
        Assert.Equal(AnswerCode.Fenced, Set("orders", 5));
        Assert.Equal(AnswerCode.Fenced, Set("orders", 5, map: "another map"));
        Assert.Equal(AnswerCode.Fenced, Mark("orders", 5));
        Assert.Equal(AnswerCode.Done, Mark("Orders", 1));
        Assert.Equal(AnswerCode.Done, Mark("orders", 1, PrimitiveKind.Election));
        _partition.Restore(100);
        _partition.ChangeLeader();
        Assert.Equal(AnswerCode.Fenced, Set("orders", 8));
        Assert.Equal(AnswerCode.Done, Set("orders", 9));
    }

    [Theory]
    [InlineData("orders", 5, (byte)PrimitiveKind.Semaphore)]
    [InlineData("orders", 0, (byte)PrimitiveKind.Lock)]
    [InlineData("", 5, (byte)PrimitiveKind.Lock)]
    [InlineData("@orders", 5, (byte)PrimitiveKind.Lock)]
    [InlineData("east@", 5, (byte)PrimitiveKind.Lock)]
    [InlineData("default@east@orders", 5, (byte)PrimitiveKind.Lock)]
    public void A_malformed_fence_is_rejected(string name, long token, byte kind)
    {
        Assert.Equal(AnswerCode.Invalid, Mark(name, token, (PrimitiveKind)kind));
        Assert.Equal(AnswerCode.Invalid, Set(name, token, (PrimitiveKind)kind));
        Assert.Empty(_partition.Watched);
    }

    [Theory]
    [InlineData((byte)PrimitiveKind.Lock, false), InlineData((byte)PrimitiveKind.Lock, true)]
    [InlineData((byte)PrimitiveKind.ReaderWriterLock, false), InlineData((byte)PrimitiveKind.Election, false)]
    public void A_token_above_the_holders_cannot_be_marked(byte kindOfLock, bool isLeaderless)
    {
        var kind = (PrimitiveKind)kindOfLock;
        _partition = new Partition { IsLeaderless = isLeaderless };
        long token = Acquire("night", kind);
        Acquire("day", kind); // the version after the token exists now
        Assert.Equal(AnswerCode.Invalid, Mark("night", token + 1, kind));
        Assert.Equal(AnswerCode.Invalid, Confirm("night", token + 1, default, kind: kind));
        Assert.Equal(AnswerCode.Unconfirmed, Set("night", token + 1, kind));
        Assert.Equal(AnswerCode.Done, Confirm("night", token, default, kind: kind));
        Assert.Equal(AnswerCode.Done, Set("night", token, kind));
    }

    [Fact]
    public void A_token_of_a_free_lock_can_be_marked_up_to_the_last_version()
    {
        Assert.Equal(AnswerCode.Invalid, Mark("night", _partition.Zxid + 1));
        Assert.Equal(AnswerCode.Done, Mark("night", _partition.Zxid));
        Assert.Equal(AnswerCode.Done, Mark("night", Acquire("night")));
    }

    [Fact]
    public void A_token_of_another_partition_is_never_compared_with_this_partitions_version()
    {
        long far = _partition.Zxid << 8;
        Assert.Equal(AnswerCode.Unconfirmed, Mark("east@night", far));
        Assert.Equal(AnswerCode.Unconfirmed, Mark("east@night", 7));
        Assert.Equal(AnswerCode.Done, Confirm("east@night", far, Held(far)));
        Assert.Equal(AnswerCode.Done, Mark("EAST@night", far));
        Assert.Equal(AnswerCode.Fenced, Get("East@night", far - 1));
        Assert.Equal(AnswerCode.Unconfirmed, Get("east@night", far + 1));
    }

    [Fact]
    public void Without_a_trusted_leader_no_member_can_vouch_for_a_token()
    {
        _partition = new Partition { IsLeaderless = true };
        long token = Acquire("night");
        Assert.Equal(AnswerCode.Invalid, Confirm("night", token + 50, Held(token + 50)));
        Assert.Equal(AnswerCode.Invalid, Confirm("east@night", 1, default));
        Assert.Equal(AnswerCode.Done, Mark("night", token));
    }

    [Fact]
    public void At_the_limit_no_mark_is_evicted_and_past_it_the_oldest_is()
    {
        Assert.Equal(100_000, new RowStoreLimits().FenceMarks);
        KeepOnly(3);
        foreach (string name in "east@a east@b east@c".Split(' '))
            Assert.Equal(AnswerCode.Done, Confirm(name, 7, Held(7)));
        Assert.Equal(AnswerCode.Done, Confirm("east@a", 8, Held(8))); // this mark becomes the newest
        Assert.Equal(AnswerCode.Done, Set("east@b", 7));
        int rows = CountRows();
        Assert.Equal(AnswerCode.Done, Confirm("east@d", 7, Held(7)));
        Assert.Equal(AnswerCode.Unconfirmed, Set("east@b", 7));
        Assert.Equal(AnswerCode.Done, Set("east@a", 8));
        Assert.Equal(AnswerCode.Done, Set("east@c", 7));
        Assert.Equal(rows, CountRows());
    }

    [Fact]
    public void After_an_eviction_only_the_current_holder_passes()
    {
        KeepOnly(1);
        long far = _partition.Zxid << 8,
            local = Acquire("night");
        Assert.Equal(AnswerCode.Done, Confirm("east@night", far, Held(far)));
        Assert.Equal(AnswerCode.Done, Mark("night", local));
        Assert.Equal(AnswerCode.Done, Confirm("quiet@night", 3, Held(3)));
        Assert.Equal(AnswerCode.Fenced, Mark("night", local - 1));
        Assert.Equal(AnswerCode.Done, Set("night", local));
        Assert.Equal(AnswerCode.Fenced, Confirm("east@night", far - 1, new FenceFloor(far + 9, IsHeld: false)));
        Assert.Equal(AnswerCode.Fenced, Set("east@night", far - 1));
    }

    [Fact]
    public void A_floor_from_before_an_evicted_mark_is_not_used()
    {
        KeepOnly(1);
        long askedAt = _partition.Zxid;
        Assert.Equal(AnswerCode.Done, Confirm("east@night", 9, Held(9)));
        Assert.Equal(AnswerCode.Done, Confirm("east@day", 9, Held(9)));
        Assert.Equal(AnswerCode.Busy, Confirm("east@night", 5, Held(5), askedAt));
        Assert.Equal(AnswerCode.Unconfirmed, Set("east@night", 5));
    }

    [Fact]
    public void A_prepared_transaction_finishes_after_its_mark_was_evicted()
    {
        KeepOnly(1);
        var id = new TransactionId(1, 1);
        Assert.Equal(AnswerCode.Done, Mark("night", 20));
        Assert.Equal(AnswerCode.Done, Prepare(id, "night", 20));
        Assert.Equal(AnswerCode.Done, Mark("day", Acquire("day")));
        long next = Acquire("night");
        Assert.Equal(AnswerCode.Locked, Mark("night", next));
        Assert.Equal(AnswerCode.Done, CrossPartitionTransactionTests.Finish(_partition, 1, id, commits: true));
        Assert.Contains(_partition.Watched.Keys, static key => key.StartsWith("Map m ", StringComparison.Ordinal));
        Assert.Equal(AnswerCode.Done, Mark("night", next));
    }

    [Fact]
    public void A_transaction_prepared_under_the_initial_rules_holds_and_releases_its_mark()
    {
        var id = new TransactionId(1, 1);
        _partition.Level = RulesLevel.Initial;
        Assert.Equal(AnswerCode.Done, Mark("East@night", 20));
        Assert.Equal(AnswerCode.Done, Prepare(id, "East@night", 20));
        _partition.Level = Since.ConfirmedFences;
        Assert.Equal(AnswerCode.Busy, Confirm("east@night", 30, Held(30)));
        Assert.Equal(AnswerCode.Done, CrossPartitionTransactionTests.Finish(_partition, 1, id, commits: true));
        Assert.Equal(AnswerCode.Done, Confirm("east@night", 30, Held(30)));
    }

    [Fact]
    public void Old_spellings_are_merged_by_their_maximum()
    {
        MarkUnderInitialRules(
            ("east@night", 5),
            ("eaST@night", 9),
            ("East@night", 7),
            ("East@Night", 50),
            ("Eastern@night", 60),
            ("night", 3),
            ("Default@night", 4)
        );
        var free = new FenceFloor(100, IsHeld: false);
        Assert.Equal(AnswerCode.Fenced, Confirm("east@night", 7, free));
        Assert.Equal(AnswerCode.Done, Set("EAST@night", 9));
        Assert.Equal(AnswerCode.Fenced, Mark("night", 3));
        Assert.Equal(AnswerCode.Done, Set("night", 4));
    }

    [Theory]
    [InlineData(OldSpellings.MaxSpellings, (byte)AnswerCode.Done), InlineData(OldSpellings.MaxSpellings + 1, (byte)AnswerCode.Fenced)]
    public void Too_many_old_spellings_count_as_an_evicted_mark(int spellings, byte expected)
    {
        MarkUnderInitialRules([
            .. Enumerable
                .Range(0, spellings)
                .Select(static bits =>
                    (string.Concat("orders".Select((c, i) => (bits >> i & 1) == 0 ? c : char.ToUpperInvariant(c))) + "@night", 5L)
                ),
        ]);
        Assert.Equal((AnswerCode)expected, Confirm("orders@night", 5, new FenceFloor(100, IsHeld: false)));
        Assert.Equal(AnswerCode.Done, Confirm("orders@night", 120, Held(120)));
    }

    [Fact]
    public void An_old_mark_of_a_made_up_token_no_longer_shuts_out_the_holder()
    {
        _partition.Level = RulesLevel.Initial;
        long token = Acquire("night");
        Acquire("day");
        MarkUnderInitialRules(("night", token + 1), ("east@night", token));
        Assert.Equal(AnswerCode.Done, Mark("night", token));
        Assert.Equal(AnswerCode.Done, Confirm("east@night", 3, Held(3)));
    }

    [Fact]
    public void Entries_of_the_initial_level_follow_the_initial_rules()
    {
        _partition = NewPartition(maxMarks: 1, isLeaderless: true);
        _partition.Level = RulesLevel.Initial;
        Assert.Equal(AnswerCode.Done, Set("night", 5));
        Assert.Equal(AnswerCode.Invalid, Mark("east@night", _partition.Zxid + 1));
        Assert.Equal(AnswerCode.Done, Mark("east@night", 700));
        Assert.Equal(AnswerCode.Done, Mark("East@night", 600));
        Assert.Equal(AnswerCode.Fenced, Set("night", 699));
        Assert.Equal(AnswerCode.Done, Set("night", 700));

        _partition.Level = Since.ConfirmedFences;
        Assert.Equal(AnswerCode.Fenced, Mark("night", 700)); // this may be the mark that was evicted
        Assert.Equal(AnswerCode.Done, Mark("night", Acquire("night")));
    }

    [Fact]
    public void A_later_holder_waits_for_a_transaction_that_was_prepared_under_the_bare_name()
    {
        var id = new TransactionId(1, 1);
        Assert.Equal(AnswerCode.Done, Confirm("night", 20, Held(20), group: "East"));
        Assert.Equal(AnswerCode.Done, Prepare(id, "night", 20));
        Assert.Equal(AnswerCode.Busy, Confirm("east@night", 30, Held(30)));
        Assert.Equal(AnswerCode.Done, CrossPartitionTransactionTests.Finish(_partition, 1, id, commits: true));
        Assert.Equal(AnswerCode.Done, Confirm("east@night", 30, Held(30)));
        Assert.Equal(AnswerCode.Unconfirmed, Set("night", 20));
        Assert.Equal(AnswerCode.Fenced, Confirm("night", 20, Held(20), group: "East")); // its floor is outdated
    }

    [Fact]
    public void An_old_mark_under_the_bare_name_refuses_earlier_holders_of_a_group()
    {
        MarkUnderInitialRules(("night", 20));
        Assert.Equal(AnswerCode.Fenced, Confirm("night", 19, new FenceFloor(5, IsHeld: false)));
        Assert.Equal(AnswerCode.Done, Confirm("night", 20, Held(20), group: "East"));
        Assert.Equal((AnswerCode.Done, AnswerCode.Fenced), (Set("night", 20), Set("east@night", 19)));
    }

    [Fact]
    public void A_floor_from_before_an_alias_replaced_the_mark_is_not_used()
    {
        long askedAt = _partition.Zxid;
        Assert.Equal(AnswerCode.Done, Confirm("night", 9, Held(9)));
        Assert.Equal(AnswerCode.Done, Confirm("night", 20, Held(20), group: "East"));
        Assert.Equal(AnswerCode.Busy, Confirm("night", 5, Held(5), askedAt));
        Assert.Equal(AnswerCode.Fenced, Confirm("night", 5, Held(9)));
        Assert.Equal(AnswerCode.Done, Confirm("night", 9, Held(9)));
    }

    [Fact]
    public void Aliases_count_as_marks_and_are_evicted()
    {
        KeepOnly(3);
        foreach (string name in "a b".Split(' '))
            Assert.Equal(AnswerCode.Done, Confirm(name, 7, Held(7), group: "East"));
        int rows = CountRows();
        foreach (string name in "c d d e".Split(' '))
            Assert.Equal(AnswerCode.Done, Confirm(name, _partition.Zxid, Held(_partition.Zxid), group: "East"));
        Assert.Equal(rows, CountRows());
    }

    [Theory, InlineData("east@night"), InlineData("night")]
    public void Overlapping_transactions_do_not_starve_the_next_holder(string earlier)
    {
        Assert.Equal(AnswerCode.Done, Confirm(earlier, 5, Held(5), group: earlier == "night" ? "east" : null));
        Assert.Equal(AnswerCode.Done, Prepare(new(1, 1), earlier, 5));
        Assert.Equal(AnswerCode.Unconfirmed, Mark("east@night", 9));
        Assert.Equal(AnswerCode.Busy, Confirm("east@night", 9, Held(9)));
        Assert.Equal(AnswerCode.Locked, Mark("east@night", 9));
        Assert.Equal(AnswerCode.No, Prepare(new(1, 2), earlier, 5, key: 2));
        Assert.Equal(AnswerCode.Done, Finish(new(1, 1)));
        Assert.Equal(AnswerCode.Done, Confirm("east@night", 9, Held(9)));
        Assert.Equal(AnswerCode.Done, Prepare(new(1, 3), "east@night", 9));
    }

    [Fact]
    public void A_made_up_token_delays_no_transaction_and_an_abandoned_mark_only_briefly()
    {
        Assert.Equal(AnswerCode.Done, Confirm("east@night", 5, Held(5)));
        Assert.Equal(AnswerCode.Done, Prepare(new(1, 1), "east@night", 5));
        Assert.Equal(AnswerCode.Unconfirmed, Mark("east@night", 9));
        Assert.Equal(AnswerCode.Invalid, Confirm("east@night", 9, Held(5)));
        Assert.Equal(AnswerCode.Done, Prepare(new(1, 2), "east@night", 5, key: 2));

        Assert.Equal(AnswerCode.Busy, Confirm("east@night", 9, Held(9)));
        _partition.ClockMillis += WaitingMarks.PriorityMillis - 1;
        Assert.Equal(AnswerCode.No, Prepare(new(1, 3), "east@night", 5, key: 3));
        _partition.ClockMillis++;
        Assert.Equal(AnswerCode.Done, Prepare(new(1, 4), "east@night", 5, key: 3));
    }

    private static FenceFloor Held(long token) => new(token, IsHeld: true);

    private static FenceMark FenceOf(string name, long token, PrimitiveKind kind = PrimitiveKind.Lock) =>
        new()
        {
            Kind = kind,
            Name = Encoding.Latin1.GetBytes(name.Replace('@', (char)FenceName.Separator)),
            Token = token,
        };

    private static Partition NewPartition(int maxMarks, bool isLeaderless = false)
    {
        var limits = new RowStoreLimits { FenceMarks = maxMarks };
        return new(new PartitionStateMachine(limits: limits), new PartitionStateMachine(limits: limits))
        {
            InitialZxid = 1L << 32,
            IsLeaderless = isLeaderless,
        };
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Marks_stay_within_their_share_of_the_budget(bool isLeaderless)
    {
        _partition = new() { InitialZxid = 1L << 32, IsLeaderless = isLeaderless };
        var member = new BudgetedMember();
        _partition.Leader.Store.Upkeep.Host = member;
        long token = Acquire("held");
        Assert.Equal(AnswerCode.Done, Mark("held", token));
        for (int order = 0; order < 1_500; order++)
        {
            _partition.ClockMillis += 2;
            Assert.Equal(AnswerCode.Done, Mark($"order/{order}", Acquire($"order/{order}")));
            Assert.InRange(MarkBytes, 1, member.BudgetShare / 3);
        }
        Assert.True(MarkBytes > member.BudgetShare / 8, "recent marks were evicted");
        RunUpkeep();
        Assert.InRange(MarkBytes, member.BudgetShare / 32, member.BudgetShare / 16);
        Assert.Equal(AnswerCode.Fenced, Mark("held", token - 1));
        Assert.Equal(AnswerCode.Done, Set("held", token));

        long idle = _partition.Zxid;
        RunUpkeep();
        Assert.Equal(idle, _partition.Zxid);
    }

    [Fact]
    public void Marks_of_an_older_release_are_evicted_once_all_members_are_upgraded()
    {
        _partition.Level = Since.BoundedRecords - 1;
        var member = new BudgetedMember { AnnouncedLevel = _partition.Level, BudgetShare = 0 };
        _partition.Leader.Store.Upkeep.Host = member;
        for (int order = 0; order < 2 * FenceMarks.MaxTrimmed; order++)
            Mark($"order/{order}", 5);
        long full = MarkBytes;
        RunUpkeep();
        Assert.Equal(full, MarkBytes);

        member.AnnouncedLevel = Since.BoundedRecords;
        RunUpkeep();
        var store = _partition.Follower.Store;
        Assert.Equal(Since.BoundedRecords, store.Level);
        Assert.Equal(RowStoreLimits.Default.MinFenceMarks, store.Fences.Marks.Describe(store.RowsOf(PrimitiveKind.Map, "m"u8)).Count);
        Assert.Equal(AnswerCode.Fenced, Mark("order/0", 4));
    }

    private long MarkBytes => _partition.Follower.MemoryOf(MemoryPart.FenceMarks);

    private void RunUpkeep()
    {
        for (int second = 0; second < 6; second++)
        {
            _partition.ClockMillis += 1_000;
            _partition.Settle();
        }
    }

    private sealed class BudgetedMember : IUpkeepHost
    {
        public RulesLevel AnnouncedLevel { get; set; } = RulesLevel.Latest;
        public long BudgetShare { get; init; } = 512 * 1024;
        public bool HasHeadroom => true;
        public int ExcessInterestPercent => 0;
        public bool IsLogTimeAhead => false;
    }

    private void KeepOnly(int marks) => _partition = NewPartition(marks);

    private void MarkUnderInitialRules(params (string Name, long Token)[] marks)
    {
        _partition.Level = RulesLevel.Initial;
        foreach (var (name, token) in marks)
            Assert.Equal(AnswerCode.Done, Mark(name, token));
        _partition.Level = Since.ConfirmedFences;
    }

    private long Acquire(string name, PrimitiveKind kind = PrimitiveKind.Lock) =>
        Run(then => _partition.Send(Holder, kind, name, (byte)WaitQueueOperation.Join, static w => WaitQueueArguments.Join(w), then))
            .Fields.Int64();

    private AnswerCode Mark(string name, long token, PrimitiveKind kind = PrimitiveKind.Lock) =>
        Command(PrimitiveKind.Map, "stock", (byte)DataOperation.Mark, w => FenceOf(name, token, kind).Write(w));

    private AnswerCode Set(
        string name,
        long token,
        PrimitiveKind kind = PrimitiveKind.Lock,
        string map = "stock",
        DataCondition condition = DataCondition.Always
    ) => Command(PrimitiveKind.Map, map, (byte)DataOperation.Change, w => WriteSet(w, FenceOf(name, token, kind), condition));

    private AnswerCode Get(string name, long token) =>
        (AnswerCode)_partition.Query(PrimitiveKind.Map, "stock", (byte)DataOperation.Get, w =>
            {
                FenceOf(name, token).Write(w);
                w.Sized([1]);
            })[0];

    private AnswerCode Prepare(TransactionId id, string name, long token, byte key = 1) =>
        Command(PrimitiveKind.Transaction, "m", (byte)TransactionOperation.Prepare, w =>
        {
            var part = new ByteWriter();
            WriteSet(part, FenceOf(name, token), DataCondition.Always, key);
            id.Write(w);
            w.Bool(false);
            w.Int32(1);
            new TransactionPart
            {
                Kind = PrimitiveKind.Map,
                Name = "m"u8,
                Operation = (byte)DataOperation.Change,
                Arguments = part.Written,
            }.Write(w);
        });

    private AnswerCode Finish(TransactionId id) => Command(PrimitiveKind.Transaction, "m", (byte)TransactionOperation.Finish, w =>
        {
            id.Write(w);
            w.Bool(true);
        });

    private AnswerCode Confirm(
        string name,
        long token,
        FenceFloor floor,
        long? askedAt = null,
        PrimitiveKind kind = PrimitiveKind.Lock,
        string? group = null
    )
    {
        var w = new ByteWriter();
        new FenceConfirmation
        {
            Fence = FenceOf(name, token, kind),
            Floor = floor,
            AskedAt = askedAt ?? _partition.Zxid,
            Group = group,
        }.Write(w);
        return Run(then => _partition.Prepare(1, w.Written, then)).Code;
    }

    private static void WriteSet(ByteWriter w, in FenceMark fence, DataCondition condition, byte key = 1)
    {
        fence.Write(w);
        w.Int32(1);
        new TestChange(DataAction.Set, [key], [], condition).Write(w);
    }

    private AnswerCode Command(PrimitiveKind kind, string name, byte operation, Action<ByteWriter> arguments) =>
        Run(then => _partition.Send(1, kind, name, operation, arguments, then)).Code;

    private Answer Run(Action<Action<Answer>> send)
    {
        Answer? answer = null;
        send(a => answer = a);
        _partition.Settle();
        return answer!;
    }

    /// <summary>Counts the rows without the answers that are kept for the session.</summary>
    private int CountRows()
    {
        _partition.End(1);
        _partition.Settle();
        return _partition.Leader.Store.Count;
    }
}
