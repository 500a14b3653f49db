using Quorate.Primitives.Queues;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>Compares a queue with a sorted set of ids, while consumers cancel, crash, restore items, or use the older Complete.</summary>
public sealed class DequeueModelTests
{
    private const long Producer = 1;
    private readonly SortedSet<long> _items = [],
        _restored = [];
    private readonly List<long> _consumers = [];
    private Partition _partition = new();
    private long _lastSession = Producer;
    private int _exchanges;

    [Theory, InlineData(false), InlineData(true)]
    public void Items_leave_in_order_and_once(bool isLeaderless)
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var prng = new Prng(seed);
            _partition = new Partition { IsLeaderless = isLeaderless };
            for (int i = 0; i < 400; i++)
                Step(ref prng);
            _partition.Settle();
            foreach (long session in _consumers)
                _partition.End(session);
            _consumers.Clear();
            EndDelays();
            for (int left = _items.Count; left > 0; left--)
            {
                long session = Take();
                _partition.Settle();
                Dequeue(session);
            }
            _partition.Settle();
            Assert.Empty(_items);
            Assert.Empty(_partition.Watched);
        }
        Assert.True(_exchanges > 100, $"{_exchanges} exchanges");
    }

    [Theory, InlineData(115, true), InlineData(116, false)]
    public void The_answer_contains_only_a_small_value(int bytes, bool isContained)
    {
        Put(10, bytes);
        Put(10, bytes);
        Take();
        long session = Take();
        _partition.Settle();
        SendDequeue(session, answer => Assert.Equal(isContained ? LargeAnswers.KeptBytes - 1 : sizeof(long), answer.Fields.Remaining));
        _partition.Settle();
    }

    [Fact]
    public void The_earlier_level_refuses_a_dequeue_as_older_members_do()
    {
        _partition.Level = Since.OrderedDequeue - 1;
        SendDequeue(Take(), answer => Assert.Equal("a work queue has no such command", answer.Reason));
        _partition.Settle();
    }

    [Theory, InlineData(999, true, 1_000), InlineData(1_000, true, 1_000), InlineData(5, false, 1)]
    public void One_clear_releases_many_producers(int waiting, bool isLatest, long removed)
    {
        _partition.Level = isLatest ? RulesLevel.Latest : Since.OrderedDequeue - 1;
        for (int i = 0; i <= waiting; i++)
            Put(capacity: 1);
        Send(Producer, QueueOperation.Clear, w => w.Byte(0), answer => Assert.Equal(removed, answer.Fields.Int64()));
        _partition.Settle();
        Assert.Equal(waiting < removed ? 0 : 1, Count());
    }

    private void Step(ref Prng prng)
    {
        long session = _consumers.Count == 0 ? 0 : _consumers[(int)prng.Below(Math.Min(_consumers.Count, 6))];
        switch (prng.Below(100))
        {
            case < 15:
                Put(int.MaxValue);
                break;
            case < 33:
                _consumers.Add(Take());
                break;
            case < 55 when session != 0:
                Dequeue(session);
                break;
            case < 60 when session != 0:
                Complete(session);
                break;
            case < 71 when _consumers.Remove(session):
                Leave(session, hasFailed: prng.Chance(0.5));
                break;
            case < 77 when _consumers.Remove(session):
                _partition.End(session);
                break;
            case < 82:
                _partition.RunDue(1);
                break;
            case < 84:
                EndDelays();
                break;
            default:
                _partition.Apply(1 + (int)prng.Below(12));
                break;
        }
        Assert.Equal(_items.Count + _restored.Count, Count());
    }

    private void EndDelays()
    {
        _partition.Settle();
        for (int i = 0; i < 6; i++)
        {
            _partition.ClockMillis += QueueLimits.UnreadableDelayMillis;
            _partition.Settle();
        }
        _items.UnionWith(_restored);
        _restored.Clear();
    }

    private void Put(int capacity, int bytes = 1) =>
        Send(
            Producer,
            QueueOperation.Put,
            w =>
            {
                w.Int32(capacity);
                w.Sized(new byte[bytes]);
            },
            answer => _items.Add(answer.Zxid)
        );

    /// <returns>A new session, whose first command is the Take.</returns>
    private long Take()
    {
        Send(++_lastSession, QueueOperation.Take, new TakeTerms(QueuePart.Items, 0, int.MaxValue, 0).Write, null);
        return _lastSession;
    }

    private void Dequeue(long session)
    {
        long claimed = ClaimOf(session).Id;
        SendDequeue(session, answer =>
        {
            if (answer.Code == AnswerCode.No)
            {
                Assert.True(claimed == 0 || _items.Count == 0 || ClaimOf(session) is { Token: 0 } or { Terms.Part: QueuePart.Dequeued });
                return;
            }
            Assert.Equal((AnswerCode.Done, _items.Min), (answer.Code, answer.Fields.AtEnd ? claimed : answer.Fields.Int64()));
            Assert.True(_items.Remove(_items.Min));
            if (!answer.Fields.AtEnd)
                _exchanges++;
        });
    }

    private void SendDequeue(long session, Action<Answer> then) => SendWithToken(session, QueueOperation.Dequeue, 1, then);

    private void Complete(long session)
    {
        long id = ClaimOf(session).Id;
        SendWithToken(session, QueueOperation.Complete, id, answer => Assert.True(answer.Code == AnswerCode.No || _items.Remove(id)));
    }

    private void Leave(long session, bool hasFailed)
    {
        if (hasFailed)
            _partition.Apply(int.MaxValue);
        long restored = hasFailed && ClaimOf(session) is { Terms.Part: QueuePart.Dequeued } claim ? claim.Id : 0;
        Send(
            session,
            QueueOperation.Leave,
            w =>
            {
                w.Int64(1);
                w.Bool(hasFailed);
            },
            _ => Assert.True(restored == 0 || _restored.Add(restored))
        );
    }

    private TakenItem ClaimOf(long session)
    {
        byte[] key = new byte[QueueKeys.TakerBytes];
        QueueKeys.WriteTaker(key, session, 1);
        if (!_partition.Leader.Store.TryGetRow(PrimitiveKind.Queue, "q"u8, key, out var row))
            return default;
        var r = new ByteReader(row.Value.ToArray());
        return TakenItem.Read(ref r);
    }

    private long Count() =>
        new ByteReader(_partition.Query(PrimitiveKind.Queue, "q", (byte)QueueOperation.Count, w => w.UInt16(0)).AsSpan(1)).Int64();

    private void SendWithToken(long session, QueueOperation operation, long first, Action<Answer> then) =>
        Send(
            session,
            operation,
            w =>
            {
                w.Int64(first);
                w.Int64(ClaimOf(session).Token);
            },
            then
        );

    private void Send(long session, QueueOperation operation, Action<ByteWriter> arguments, Action<Answer>? then) =>
        _partition.Send(
            session,
            PrimitiveKind.Queue,
            "q",
            (byte)operation,
            w =>
            {
                if (operation != QueueOperation.Leave)
                    default(FenceMark).Write(w);
                arguments(w);
            },
            then
        );
}
