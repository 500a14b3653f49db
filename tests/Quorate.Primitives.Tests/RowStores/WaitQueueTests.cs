using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests wait queues with the schedules of schedules/primitives.md, and the guarantees that clients rely on.</summary>
public sealed class WaitQueueTests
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
            w => WaitQueueArguments.Join(w, permits, capacity, shared, waits),
            _answers.Add
        );

    private void Leave(long session, long number, PrimitiveKind kind = PrimitiveKind.Lock) =>
        _partition.Send(session, kind, Name, (byte)WaitQueueOperation.Leave, w => w.Int64(number), _answers.Add);

    private List<(long Session, long Token)> Holders(PrimitiveKind kind = PrimitiveKind.Lock)
    {
        var r = new ByteReader(_partition.Query(kind, Name, (byte)WaitQueueOperation.Holders));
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
    /// §1.3: the holder's session ends while a second session waits. A third one that tries in the same turn must not get the lock.
    /// </summary>
    [Fact]
    public void A_try_does_not_overtake_a_waiter_behind_an_ended_session()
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

    /// <summary>An oversized frame would close the caller's connection.</summary>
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
        var r = new ByteReader(_partition.Query(PrimitiveKind.Semaphore, Name, (byte)WaitQueueOperation.Holders));
        Assert.Equal((AnswerCode.Invalid, "one answer has no room for all who hold it"), ((AnswerCode)r.Byte(), r.Text()));
    }

    [Fact]
    public void A_leased_lock_outlives_its_session_and_expires_with_its_lease()
    {
        long join = Join(1);
        _partition.Settle();
        long token = TokenOf(0);
        AnswerCode Send(long session, WaitQueueOperation operation, params long[] numbers)
        {
            var code = AnswerCode.Busy;
            _partition.Send(session, PrimitiveKind.Lock, Name, (byte)operation, w => Array.ForEach(numbers, w.Int64), a => code = a.Code);
            _partition.Settle();
            return code;
        }

        Assert.Equal(AnswerCode.No, Send(1, WaitQueueOperation.Lease, join, token + 1, 1000));
        // A grant that belongs to a session cannot be returned as a lease.
        Assert.Equal(AnswerCode.No, Send(1, WaitQueueOperation.Return, token));
        Assert.Equal(AnswerCode.Done, Send(1, WaitQueueOperation.Lease, join, token, 1000));
        Join(2);
        _partition.End(1);
        _partition.ClockMillis += 900;
        _partition.Settle();
        Assert.Equal((1, token), Assert.Single(Holders()));
        Assert.Equal(AnswerCode.Done, Send(3, WaitQueueOperation.Renew, token, 1000));
        _partition.ClockMillis += 900;
        _partition.Settle();
        Assert.Equal((1, token), Assert.Single(Holders()));
        _partition.ClockMillis += 200;
        _partition.Settle();
        Assert.Equal(2, Assert.Single(Holders()).Session);
        Assert.Equal(
            (AnswerCode.No, AnswerCode.No),
            (Send(3, WaitQueueOperation.Renew, token, 1000), Send(3, WaitQueueOperation.Return, token))
        );
    }

    /// <summary>Without waiters, the lock is free as soon as the queue has processed the end of the holder's session.</summary>
    [Fact]
    public void A_lock_is_free_when_its_queue_has_processed_the_end_of_the_session()
    {
        Join(1);
        _partition.End(1);
        Join(2, waits: false);
        _partition.Settle();
        Join(2, waits: false);
        _partition.Settle();
        Assert.Equal([AnswerCode.Done, AnswerCode.No, AnswerCode.Done], _answers.Select(a => a.Code));
    }

    /// <summary>
    /// §1.11: three of five permits are held. One session waits for four, and another behind it for one. Then the capacity falls to three.
    /// </summary>
    [Fact]
    public void A_waiter_that_can_never_fit_is_removed_and_blocks_no_other()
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

    /// <summary>§1.11: a large request at the head is canceled, and the next one has fit all along.</summary>
    [Fact]
    public void A_canceled_waiter_unblocks_the_waiters_behind_it()
    {
        const PrimitiveKind Semaphore = PrimitiveKind.Semaphore;
        Join(1, Semaphore, permits: 2, capacity: 3);
        long heavy = Join(2, Semaphore, permits: 2, capacity: 3);
        Join(3, Semaphore, capacity: 3);
        Leave(2, heavy, Semaphore);
        _partition.Settle();
        Assert.Equal([1L, 3L], Holders(Semaphore).Select(h => h.Session));
    }

    /// <summary>§1.11: a larger capacity also grants the requests that already wait.</summary>
    [Fact]
    public void A_larger_capacity_grants_the_waiting_requests()
    {
        const PrimitiveKind Semaphore = PrimitiveKind.Semaphore;
        Join(1, Semaphore);
        Join(2, Semaphore);
        Join(3, Semaphore, capacity: 2, waits: false);
        _partition.Settle();
        Assert.Equal([1L, 2L], Holders(Semaphore).Select(h => h.Session));
    }

    /// <summary>§1.17: the follower's release has no wait queues at all, but its rows equal the leader's.</summary>
    [Fact]
    public void Replicas_of_two_releases_have_the_same_rows()
    {
        var old = new PartitionStateMachine(new DataTree(), new RowStore(new()));
        var partition = new Partition(follower: old);
        for (long session = 1; session < 6; session++)
            partition.Send(session, PrimitiveKind.Lock, Name, (byte)WaitQueueOperation.Join, w => WaitQueueArguments.Join(w));
        partition.Apply(3);
        partition.End(1);
        partition.End(3);
        partition.Settle(); // this compares both replicas after each entry
        Assert.Equal(5 - 2, partition.Watched.Keys.Count(k => k.Length == $"Lock {Name} ".Length + 2 * 17));
    }

    /// <summary>A request that waited gets the version of its grant as its token, not the version of its join (primitives.md §3).</summary>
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

    /// <summary>A client that cancels leaves before it knows whether it was granted (primitives.md §3).</summary>
    [Fact]
    public void A_waiter_can_leave_before_its_join_is_answered()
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

    /// <summary>Thousands of readers wait behind a writer. No single log entry grants them all, but all are granted eventually.</summary>
    [Fact]
    public void Many_waiting_readers_are_granted_in_batches()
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
    /// The work that remains after a session ends is part of the state, so the next leader does it, even after restoring a snapshot.
    /// </summary>
    [Fact]
    public void A_waiter_behind_an_ended_session_is_granted_under_the_next_leader()
    {
        Join(1);
        Join(2);
        _partition.End(1);
        _partition.Apply(3);
        Assert.Equal(1, _partition.RunDue());
        _partition.ChangeLeader();
        _partition.Restore(100);
        _partition.ChangeLeader(); // the restored replica leads
        Assert.Equal(1, _partition.RunDue());
        _partition.ChangeLeader();
        _partition.ChangeLeader(); // the same replica leads again, without its pending changes
        Assert.Empty(Holders());
        _partition.Settle();
        Assert.Equal(2, Assert.Single(Holders()).Session);
    }

    [Theory]
    [InlineData(PrimitiveKind.Lock, 2, 1, false, "only a semaphore has permits")]
    [InlineData(PrimitiveKind.Election, 1, 1, true, "only a read-write lock can be shared")]
    [InlineData(PrimitiveKind.Semaphore, 0, 1, false, "permits are counted from 1")]
    public void An_invalid_join_is_refused(object kind, int permits, int capacity, bool shared, string reason)
    {
        Join(1, (PrimitiveKind)kind, permits, capacity, shared);
        _partition.Settle();
        Assert.Equal(reason, Assert.Single(_answers).Reason);
        Assert.Empty(_partition.Watched);
    }
}
