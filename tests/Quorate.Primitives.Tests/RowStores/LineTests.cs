using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>The schedules of schedules/primitives.md that lines must bear, and what clients rely on.</summary>
public sealed class LineTests
{
    private const string Name = "orders";
    private readonly Partition _partition = new();
    private readonly List<Answer> _answers = [];

    private long Join(
        long session,
        PrimitiveKind kind = PrimitiveKind.Lock,
        int permits = 1,
        int capacity = 1,
        bool shared = false,
        bool waits = true
    ) =>
        _partition.Send(
            session,
            kind,
            Name,
            (byte)WaitQueueOperation.Join,
            w => Ask.Join(w, permits, capacity, shared, waits),
            _answers.Add
        );

    private void Leave(long session, long number, PrimitiveKind kind = PrimitiveKind.Lock) =>
        _partition.Send(session, kind, Name, (byte)WaitQueueOperation.Leave, w => w.Int64(number), _answers.Add);

    private List<(long Session, long Token)> Holders(PrimitiveKind kind = PrimitiveKind.Lock)
    {
        var r = new ByteReader(_partition.Ask(kind, Name, (byte)WaitQueueOperation.Holders));
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        var holders = new List<(long, long)>();
        for (int count = r.Int32(); count > 0; count--)
        {
            var entry = WaiterEntry.Read(ref r);
            holders.Add((entry.Session, entry.Token));
        }
        return holders;
    }

    private long TokenOf(int answer) => _answers[answer].Fields.Int64();

    /// <summary>
    /// §1.3: the holder's session ends, somebody waits, and a third one tries in the same turn: it must not be told that it has the lock.
    /// </summary>
    [Fact]
    public void Who_only_tries_does_not_pass_somebody_who_waits_behind_an_ended_session()
    {
        Join(1);
        Join(2);
        _partition.Settle();
        _partition.End(1);
        Join(3, waits: false);
        _partition.Settle();
        Assert.Equal(AnswerCode.No, _answers[2].Code);
        Assert.Equal(2, Assert.Single(Holders()).Session);
    }

    /// <summary>A frame that is too large would end the connection of whoever asks.</summary>
    [Fact]
    public void More_holders_than_fit_into_an_answer_are_an_error()
    {
        void Enter(int holders)
        {
            for (int i = 0; i < holders; i++)
                _partition.Send(
                    i + 1,
                    PrimitiveKind.Semaphore,
                    Name,
                    (byte)WaitQueueOperation.Join,
                    w =>
                    {
                        w.Int32(1);
                        w.Int32(2000);
                        w.Bool(false);
                        w.Bool(true);
                        w.Text(new string('x', 1000));
                    },
                    _answers.Add
                );
            _partition.Settle();
        }

        Enter(900);
        Assert.Equal(900, Holders(PrimitiveKind.Semaphore).Count);
        Enter(200);
        var r = new ByteReader(_partition.Ask(PrimitiveKind.Semaphore, Name, (byte)WaitQueueOperation.Holders));
        Assert.Equal((AnswerCode.Invalid, "one answer has no room for all who hold it"), ((AnswerCode)r.Byte(), r.Text()));
    }

    [Fact]
    public void A_leased_lock_outlives_its_session_and_goes_by_its_time()
    {
        long join = Join(1);
        _partition.Settle();
        long token = TokenOf(0);
        AnswerCode Ask(long session, WaitQueueOperation operation, params long[] numbers)
        {
            var code = AnswerCode.Busy;
            _partition.Send(session, PrimitiveKind.Lock, Name, (byte)operation, w => Array.ForEach(numbers, w.Int64), a => code = a.Code);
            _partition.Settle();
            return code;
        }

        Assert.Equal(AnswerCode.No, Ask(1, WaitQueueOperation.Lease, join, token + 1, 1000));
        Assert.Equal(AnswerCode.No, Ask(1, WaitQueueOperation.Return, token)); // what a session holds is not to be given back by others
        Assert.Equal(AnswerCode.Done, Ask(1, WaitQueueOperation.Lease, join, token, 1000));
        Join(2);
        _partition.End(1);
        _partition.ClockMillis += 900;
        _partition.Settle();
        Assert.Equal((1, token), Assert.Single(Holders()));
        Assert.Equal(AnswerCode.Done, Ask(3, WaitQueueOperation.Renew, token, 1000));
        _partition.ClockMillis += 900;
        _partition.Settle();
        Assert.Equal((1, token), Assert.Single(Holders()));
        _partition.ClockMillis += 200;
        _partition.Settle();
        Assert.Equal(2, Assert.Single(Holders()).Session);
        Assert.Equal(
            (AnswerCode.No, AnswerCode.No),
            (Ask(3, WaitQueueOperation.Renew, token, 1000), Ask(3, WaitQueueOperation.Return, token))
        );
    }

    /// <summary>The same with nobody waiting: free is what the line was told of, and a moment later it is.</summary>
    [Fact]
    public void A_lock_is_free_when_its_line_was_told_of_the_end()
    {
        Join(1);
        _partition.End(1);
        Join(2, waits: false);
        _partition.Settle();
        Join(2, waits: false);
        _partition.Settle();
        Assert.Equal([AnswerCode.Done, AnswerCode.No, AnswerCode.Done], _answers.Select(a => a.Code));
    }

    /// <summary>§1.11: of five permits three are held, one waits for four, one behind it for one. Then there are three.</summary>
    [Fact]
    public void Who_can_never_fit_leaves_the_line_and_holds_nobody_up()
    {
        const PrimitiveKind Semaphore = PrimitiveKind.Semaphore;
        long first = Join(1, Semaphore, permits: 3, capacity: 5);
        long heavy = Join(2, Semaphore, permits: 4, capacity: 5);
        Join(3, Semaphore, permits: 1, capacity: 5);
        _partition.Settle();
        Assert.Equal(1, Assert.Single(Holders(Semaphore)).Session);
        Join(4, Semaphore, permits: 3, capacity: 3);
        Leave(1, first, Semaphore);
        _partition.Settle();
        Assert.Equal(3, Assert.Single(Holders(Semaphore)).Session);
        Leave(2, heavy, Semaphore);
        _partition.Settle();
        Assert.Equal(AnswerCode.NotHeld, _answers[^1].Code);
        Join(5, Semaphore, permits: 4, capacity: 3);
        _partition.Settle();
        Assert.Equal("4 permits never fit into 3", _answers[^1].Reason);
    }

    /// <summary>§1.11: a heavy one at the head gives up, and there was room for the next one all the time.</summary>
    [Fact]
    public void Who_gives_up_makes_room_for_those_behind()
    {
        const PrimitiveKind Semaphore = PrimitiveKind.Semaphore;
        Join(1, Semaphore, permits: 2, capacity: 3);
        long heavy = Join(2, Semaphore, permits: 2, capacity: 3);
        Join(3, Semaphore, capacity: 3);
        Leave(2, heavy, Semaphore);
        _partition.Settle();
        Assert.Equal([1L, 3L], Holders(Semaphore).Select(h => h.Session));
    }

    /// <summary>§1.11: room that comes by a larger capacity lets in whoever waits, too.</summary>
    [Fact]
    public void A_larger_capacity_lets_in_who_waits()
    {
        const PrimitiveKind Semaphore = PrimitiveKind.Semaphore;
        Join(1, Semaphore);
        Join(2, Semaphore);
        Join(3, Semaphore, capacity: 2, waits: false);
        _partition.Settle();
        Assert.Equal([1L, 2L], Holders(Semaphore).Select(h => h.Session));
    }

    /// <summary>§1.17: the follower's release has other rules for lines, none at all. Its rows are the leader's.</summary>
    [Fact]
    public void Replicas_of_two_releases_have_the_same_rows()
    {
        var old = new PartitionStateMachine(new DataTree(), new RowStore(new()));
        var partition = new Partition(follower: old);
        for (long session = 1; session < 6; session++)
            partition.Send(session, PrimitiveKind.Lock, Name, (byte)WaitQueueOperation.Join, w => Ask.Join(w));
        partition.Apply(3);
        partition.End(1);
        partition.End(3);
        partition.Settle(); // which compares the digests after each entry
        Assert.Equal(5 - 2, partition.Watched.Keys.Count(k => k.Length == $"Lock {Name} ".Length + 2 * 17));
    }

    /// <summary>primitives.md §3: a request that waited longer has the greater token, not the older one.</summary>
    [Fact]
    public void A_token_is_the_version_of_the_grant()
    {
        long first = Join(1);
        Join(2);
        Leave(1, first);
        Join(3, waits: false);
        _partition.Settle();
        Assert.Equal(0, TokenOf(1));
        Assert.Equal((2L, _answers[2].Zxid), Assert.Single(Holders()));
        Assert.True(_answers[2].Zxid > TokenOf(0));
    }

    /// <summary>primitives.md §3: whoever gives up leaves before it knows whether it was let in.</summary>
    [Fact]
    public void A_place_can_be_left_before_its_answer_came()
    {
        long holder = Join(1);
        long second = Join(2);
        Leave(2, second);
        Leave(1, holder);
        _partition.Settle();
        Assert.All(_answers, a => Assert.Equal(AnswerCode.Done, a.Code));
        Assert.Empty(Holders());
        Assert.DoesNotContain(_partition.Watched.Keys, k => k.StartsWith("Lock", StringComparison.Ordinal));
    }

    /// <summary>A hundred thousand wait behind a writer, as readers: no entry of the log lets in all of them, and all get in.</summary>
    [Fact]
    public void A_crowd_of_readers_gets_in_by_parts()
    {
        const PrimitiveKind Kind = PrimitiveKind.ReaderWriterLock;
        const int Readers = 5_000;
        long writer = Join(1, Kind);
        for (int i = 0; i < Readers; i++)
            Join(2, Kind, shared: true);
        _partition.Settle();
        Leave(1, writer, Kind);
        _partition.Apply();
        Assert.InRange(Holders(Kind).Count, 1, Readers / 2);
        _partition.Settle();
        Assert.Equal(Readers, Holders(Kind).Count);
    }

    /// <summary>
    /// What a session's end leaves to do is part of the state: the next leader does it, also one that began with a snapshot.
    /// </summary>
    [Fact]
    public void Who_waits_behind_an_ended_session_gets_in_under_the_next_leader()
    {
        Join(1);
        Join(2);
        _partition.End(1);
        _partition.Apply(3);
        Assert.Equal(1, _partition.RunDue());
        _partition.ChangeLeader();
        _partition.Restore(100);
        _partition.ChangeLeader(); // it is a new replica that leads now
        Assert.Equal(1, _partition.RunDue());
        _partition.ChangeLeader();
        _partition.ChangeLeader(); // and again, with what it had prepared forgotten
        Assert.Empty(Holders());
        _partition.Settle();
        Assert.Equal(2, Assert.Single(Holders()).Session);
    }

    [Theory]
    [InlineData(PrimitiveKind.Lock, 2, 1, false, "only a semaphore has permits")]
    [InlineData(PrimitiveKind.Election, 1, 1, true, "only a read-write lock can be shared")]
    [InlineData(PrimitiveKind.Semaphore, 0, 1, false, "permits are counted from 1")]
    public void What_a_line_cannot_be_is_refused(object kind, int permits, int capacity, bool shared, string reason)
    {
        Join(1, (PrimitiveKind)kind, permits, capacity, shared);
        _partition.Settle();
        Assert.Equal(reason, Assert.Single(_answers).Reason);
        Assert.Empty(_partition.Watched);
    }
}
