using Quorate.Primitives.Queues;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores.Queues;

/// <summary>
/// Compares random commands with <see cref="WorkQueueModel"/>, while sessions end, timers expire, leaders lose their pending changes and
/// snapshots are restored. Commands are either prepared ahead or evaluated when they are applied.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class WorkQueueModelTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_work_queue_matches_two_lists(bool isLeaderless)
    {
        var seen = new Dictionary<string, int>();
        int seeds = (int)Amounts.Of(16, 40);
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
            new ModelRun(isLeaderless, seed, seen).Execute(400);
        string[] expected =
        [
            "given",
            "waited",
            "canceled",
            "failed",
            "completed",
            "refused",
            "late",
            "retried",
            "extended",
            "expired",
            "delayed",
            "dead",
            "admitted",
            "added many",
            "reported",
            "removed",
            "requeued",
        ];
        Assert.All(expected, what =>
            Assert.True(seen.GetValueOrDefault(what) > seeds / 4, $"{what}: {seen.GetValueOrDefault(what)} times")
        );
    }

    private sealed class ModelRun
    {
        private readonly Partition _partition;
        private readonly WorkQueueModel _queue = new();
        private readonly Dictionary<string, int> _seen;
        private readonly List<long> _sessions = [1, 2, 3];
        private readonly List<(long Id, long Token)> _given = [];
        private readonly List<(long Session, long Number)> _takes = [];
        private readonly int _adds;
        private Prng _prng;
        private long _nextSession = 4;

        public ModelRun(bool isLeaderless, ulong seed, Dictionary<string, int> seen)
        {
            (_prng, _seen) = (new Prng(seed), seen);
            _adds = seed % 2 == 0 ? 25 : 12; // in every second run items wait, and in the others takers wait
            _partition = new Partition { IsLeaderless = isLeaderless, Applied = Check };
        }

        public void Execute(int steps)
        {
            for (int i = 0; i < steps; i++)
                Step();
            Drain();
            foreach (long session in _sessions)
                _partition.End(session);
            _partition.Settle();
            Assert.Empty(_partition.Watched);
        }

        private void Step()
        {
            switch (_prng.Below(108))
            {
                case >= 106:
                    AddMany();
                    break;
                case >= 104 when _given.Count > 0:
                    Report();
                    break;
                case >= 100 when _queue.Items.Count > 0:
                    RemoveOrRequeue();
                    break;
                case var n when n < _adds:
                    Add();
                    break;
                case < 30:
                    Put();
                    break;
                case < 45:
                    Take();
                    break;
                case < 55 when _takes.Count > 0:
                    Leave();
                    break;
                case < 67 when _given.Count > 0:
                    Complete();
                    break;
                case < 70 when _given.Count > 0:
                    Retry();
                    break;
                case < 72 when _given.Count > 0:
                    Extend();
                    break;
                case < 73:
                    Clear();
                    break;
                case < 76:
                    EndSession();
                    break;
                case < 80:
                    _partition.ClockMillis += _prng.Below(3) == 0 ? _prng.Below(5000) : _prng.Below(100);
                    break;
                case < 88:
                    RunDue(1 + (int)_prng.Below(3));
                    break;
                case < 90:
                    ChangeLeader();
                    break;
                case < 91:
                    _partition.Restore(1 + (int)_prng.Below(2000), (int)_prng.Below(2));
                    break;
                default:
                    _partition.Apply(1 + (int)_prng.Below(8), 1 + (int)_prng.Below(4));
                    break;
            }
        }

        private void Send(long session, QueueOperation operation, Action<ByteWriter> arguments, Action<Answer> then)
        {
            long clock = _partition.ClockMillis;
            _partition.Send(
                session,
                PrimitiveKind.WorkQueue,
                "mails",
                (byte)operation,
                w =>
                {
                    if (operation != QueueOperation.Leave)
                        default(FenceMark).Write(w);
                    arguments(w);
                },
                answer =>
                {
                    _queue.Clock = clock;
                    then(answer);
                }
            );
        }

        private long AnySession() => _sessions[(int)_prng.Below(_sessions.Count)];

        private QueuePart AnyPart() => _prng.Below(4) == 0 ? QueuePart.DeadLetters : QueuePart.Items;

        private void Saw(string what) => _seen[what] = _seen.GetValueOrDefault(what) + 1;

        private void Expect(bool done, Answer answer, string what)
        {
            Assert.Equal(done ? AnswerCode.Done : AnswerCode.No, answer.Code);
            Saw(done ? what : "refused");
        }

        private void Add()
        {
            var part = AnyPart();
            long delay = _prng.Below(3) == 0 ? 1 + _prng.Below(5000) : 0;
            byte[] value = new byte[_prng.Below(10) == 0 ? 5000 : _prng.Below(30)];
            Array.Fill(value, (byte)_prng.Next());
            Send(
                AnySession(),
                QueueOperation.Add,
                w =>
                {
                    w.Byte((byte)part);
                    w.Int64(delay);
                    w.Sized(value);
                },
                answer =>
                {
                    Assert.Equal(AnswerCode.Done, answer.Code);
                    Assert.Equal(_queue.Add(answer.Zxid, part, delay, value), answer.Fields.Int64());
                }
            );
        }

        private void AddMany()
        {
            byte[][] values = [.. Enumerable.Range(0, (int)_prng.Below(5)).Select(i => new byte[] { (byte)i })];
            Send(
                AnySession(),
                QueueOperation.AddMany,
                w =>
                {
                    w.Int32(values.Length);
                    foreach (byte[] value in values)
                        w.Sized(value);
                },
                answer =>
                {
                    foreach (byte[] value in values)
                        _queue.Add(answer.Zxid, QueuePart.Items, 0, value);
                    Expect(true, answer, "added many");
                }
            );
        }

        private void Report()
        {
            var (id, token) = _given[^(1 + (int)_prng.Below(Math.Min(_given.Count, 3)))];
            string error = $"error {_prng.Below(100)}";
            Send(
                AnySession(),
                QueueOperation.Report,
                w =>
                {
                    WriteClaim(w, id, token);
                    w.Text(error);
                },
                answer => Expect(_queue.Report(id, token, error), answer, "reported")
            );
        }

        private void RemoveOrRequeue()
        {
            long id = _queue.Items[(int)_prng.Below(_queue.Items.Count)].Id;
            var part = AnyPart();
            if (_prng.Below(3) > 0)
            {
                Send(AnySession(), QueueOperation.Requeue, w => w.Int64(id), a => Expect(_queue.Requeue(id, a.Zxid), a, "requeued"));
                return;
            }
            Send(
                AnySession(),
                QueueOperation.Remove,
                w =>
                {
                    w.Byte((byte)part);
                    w.Int64(id);
                },
                answer => Expect(_queue.Remove(part, id, answer.Zxid), answer, "removed")
            );
        }

        private void CheckListing(QueuePart part)
        {
            var r = new ByteReader(_partition.Query(PrimitiveKind.WorkQueue, "mails", (byte)QueueOperation.List, w =>
                {
                    default(FenceMark).Write(w);
                    w.Byte((byte)part);
                    w.Int64(0);
                }));
            Assert.Equal((AnswerCode.Done, _queue.CountOf(part)), ((AnswerCode)r.Byte(), r.Int32()));
            foreach (var item in _queue.Items.Where(i => i.Part == part))
            {
                var listed = ListedItem.Read(ref r);
                Assert.Equal(
                    (item.Id, _queue.StatusOf(item), item.Attempts, item.Error),
                    (listed.Id, listed.Status, listed.Attempts, System.Text.Encoding.UTF8.GetString(listed.Error))
                );
                Assert.True(listed.Value.SequenceEqual(item.Value));
            }
        }

        private void Put()
        {
            int capacity = _prng.Below(10) == 0 ? 20 : 5;
            byte[] value = new byte[_prng.Below(30)];
            var producer = new WorkQueueModel.Producer { Session = AnySession(), Value = value };
            Send(
                producer.Session,
                QueueOperation.Put,
                w =>
                {
                    w.Int32(capacity);
                    w.Sized(value);
                },
                answer =>
                {
                    producer.Number = answer.Number;
                    bool fits = _queue.Put(producer, capacity, answer.Zxid);
                    Assert.Equal((AnswerCode.Done, fits ? answer.Zxid : 0), (answer.Code, answer.Fields.Int64()));
                    if (!fits)
                        _takes.Add((producer.Session, producer.Number));
                }
            );
        }

        private void Take()
        {
            long ttl = _prng.Below(2) == 0 ? 0 : 1 + _prng.Below(1000);
            var terms = new TakeTerms(AnyPart(), ttl, 1 + (int)_prng.Below(3), _prng.Below(3000));
            var taker = new WorkQueueModel.Taker { Session = AnySession(), Terms = terms };
            Send(taker.Session, QueueOperation.Take, terms.Write, answer =>
            {
                taker.Number = answer.Number;
                _queue.Take(taker, answer.Zxid);
                Assert.Equal(AnswerCode.Done, answer.Code);
                var r = answer.Fields;
                Assert.Equal(taker.Token, r.Int64());
                r.Sized();
                if (taker.Token != 0)
                    Compare(taker, TakenItem.ReadAfterToken(taker.Token, ref r));
                Assert.True(r.Ok && r.AtEnd);
                Saw(taker.Token != 0 ? "given" : "waited");
                _takes.Add((taker.Session, taker.Number));
            });
        }

        private void Leave()
        {
            int i = (int)_prng.Below(_takes.Count);
            var (session, number) = _takes[i];
            _takes.RemoveAt(i);
            bool hasFailed = _prng.Below(3) > 0;
            if (_sessions.Contains(session))
                Leave(session, number, hasFailed);
        }

        private void Leave(long session, long number, bool hasFailed) =>
            Send(
                session,
                QueueOperation.Leave,
                w =>
                {
                    w.Int64(number);
                    w.Bool(hasFailed);
                },
                answer =>
                {
                    Assert.Equal(_queue.Leave(session, number, hasFailed, answer.Zxid) ? AnswerCode.Done : AnswerCode.NotHeld, answer.Code);
                    Saw(hasFailed ? "failed" : "canceled");
                }
            );

        /// <summary>Completes an item from any session, sometimes with an outdated token.</summary>
        private void Complete()
        {
            var (id, token) = _given[_prng.Below(2) == 0 ? _given.Count - 1 : (int)_prng.Below(_given.Count)];
            Send(
                AnySession(),
                QueueOperation.Complete,
                w => WriteClaim(w, id, token),
                answer =>
                {
                    bool isHeld = _queue.Takers.Exists(t => t.Token == token && !t.HasEnded);
                    Expect(_queue.Complete(id, token, answer.Zxid), answer, isHeld ? "completed" : "late");
                }
            );
        }

        private void Retry()
        {
            var (id, token) = _given[^(1 + (int)_prng.Below(Math.Min(_given.Count, 3)))];
            long delay = _prng.Below(2) * _prng.Below(3000);
            Send(
                AnySession(),
                QueueOperation.Retry,
                w =>
                {
                    WriteClaim(w, id, token);
                    w.Int64(delay);
                },
                answer => Expect(_queue.Retry(id, token, delay, answer.Zxid), answer, "retried")
            );
        }

        private void Extend()
        {
            var (id, token) = _given[^(1 + (int)_prng.Below(Math.Min(_given.Count, 3)))];
            Send(
                AnySession(),
                QueueOperation.Extend,
                w => WriteClaim(w, id, token),
                answer => Expect(_queue.Extend(id, token), answer, "extended")
            );
        }

        private void Clear()
        {
            if (_prng.Below(4) > 0)
                return;
            var part = AnyPart();
            Send(
                AnySession(),
                QueueOperation.Clear,
                w => w.Byte((byte)part),
                answer =>
                {
                    Assert.Equal(_queue.CountOf(part), answer.Fields.Int64());
                    _queue.Clear(part, answer.Zxid);
                }
            );
        }

        private static void WriteClaim(ByteWriter w, long id, long token)
        {
            w.Int64(id);
            w.Int64(token);
        }

        private void EndSession()
        {
            int i = (int)_prng.Below(_sessions.Count);
            long session = _sessions[i];
            _sessions[i] = _nextSession++;
            _partition.End(session);
        }

        private void ChangeLeader()
        {
            foreach (var lost in _partition.ChangeLeader((int)_prng.Below(3)))
                if (lost.Transaction is null)
                    _sessions.Add(lost.Session); // the end of this session was lost
        }

        private int RunDue(int most)
        {
            var requests = new List<byte[]>();
            if (_partition.Leader.HasDue(_partition.ClockMillis))
                _partition.Leader.CollectDue(most, requests);
            long clock = _partition.ClockMillis;
            foreach (byte[] request in requests)
            {
                _partition.Prepare(0, request, answer =>
                {
                    _queue.Clock = clock;
                    ApplyDueRequest(request, answer.Zxid);
                });
            }
            return requests.Count;
        }

        /// <summary>Applies a background request, such as the end of a row, to the model.</summary>
        private void ApplyDueRequest(byte[] request, long zxid)
        {
            var r = new ByteReader(request);
            r.Int32();
            var due = r.Sized();
            if (due.SequenceEqual(RowKeys.RunningTime))
                FindExpired();
            else if (RowKeys.TrySplit(RowKeys.OfDue(due), out _, out _, out var key))
            {
                if (key[0] == (byte)QueueRow.Head && key[1] == (byte)QueuePart.Room)
                    _queue.AdmitProducer(zxid);
                if (key[0] == (byte)QueueRow.Delayed)
                    _queue.NotifyDelayOver(QueueKeys.NumberOf(key), zxid);
                if (key[0] != (byte)QueueRow.Taker)
                    return;
                var numbers = new ByteReader(key[1..]);
                long session = System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(numbers.Int64());
                _queue.NotifyEnd(session, QueueKeys.TakeOf(key), zxid);
                if (_queue.CountOf(QueuePart.DeadLetters) > 0)
                    Saw("dead");
            }
        }

        /// <summary>Finds the rows that expired, and asserts that none expired early.</summary>
        private void FindExpired()
        {
            foreach (var taker in _queue.Takers.Where(t => t is { HasEnded: false, Until: > 0 }))
            {
                if (HasRow(TakerKey(taker)))
                    continue;
                Assert.True(
                    taker.Until <= _queue.Clock,
                    $"a taker expired after only {_queue.Clock - taker.Until + taker.Terms.TtlMillis} ms"
                );
                _queue.End(taker);
                Saw("expired");
            }
            foreach (var item in _queue.Items.Where(i => i.Until > 0))
            {
                byte[] key = new byte[QueueKeys.NumberedBytes];
                QueueKeys.Write(key, QueueRow.Delayed, item.Part, item.Id);
                if (HasRow(key))
                    continue;
                Assert.True(item.Until <= _queue.Clock, $"a delay ended {item.Until - _queue.Clock} ms early");
                item.Until = -1;
                Saw("delayed");
            }
        }

        private static byte[] TakerKey(WorkQueueModel.Taker taker) => TakerKey(taker.Session, taker.Number);

        private static byte[] TakerKey(long session, long number)
        {
            byte[] key = new byte[QueueKeys.TakerBytes];
            QueueKeys.WriteTaker(key, session, number);
            return key;
        }

        private bool HasRow(byte[] key) => _partition.Leader.Store.TryGetRow(PrimitiveKind.WorkQueue, "mails"u8, key, out _);

        /// <summary>Checks after each entry that the takers' rows and the number of items match the model.</summary>
        private void Check(Answer answer)
        {
            if (answer.Entry.Transaction is null)
            {
                foreach (var taker in _queue.Takers.Where(t => t.Session == answer.Entry.Session))
                    _queue.End(taker);
                foreach (var producer in _queue.Producers.Where(a => a.Session == answer.Entry.Session))
                    producer.HasEnded = true;
            }
            foreach (var producer in _queue.Producers.Where(a => !a.HasEnded))
            {
                byte[] key = TakerKey(producer.Session, producer.Number);
                Assert.True(_partition.Leader.Store.TryGetRow(PrimitiveKind.WorkQueue, "mails"u8, key, out var row));
                Assert.Equal(producer.Token, new ByteReader(row.Value).Int64());
                if (producer.Token != 0)
                    Saw("admitted");
            }
            foreach (var part in Enum.GetValues<QueuePart>())
            {
                var r = new ByteReader(_partition.Query(PrimitiveKind.WorkQueue, "mails", (byte)QueueOperation.Count, w =>
                    {
                        default(FenceMark).Write(w);
                        w.Byte((byte)part);
                    }));
                Assert.Equal((AnswerCode.Done, _queue.CountOf(part)), ((AnswerCode)r.Byte(), r.Int64()));
                if (answer.Zxid % 8 == 0)
                    CheckListing(part);
            }
            foreach (var taker in _queue.Takers.Where(t => !t.HasEnded))
            {
                Assert.True(_partition.Leader.Store.TryGetRow(PrimitiveKind.WorkQueue, "mails"u8, TakerKey(taker), out var row));
                var r = new ByteReader(row.Value);
                Compare(taker, TakenItem.Read(ref r));
            }
        }

        private void Compare(WorkQueueModel.Taker taker, TakenItem taken)
        {
            Assert.Equal((taker.Token, taker.Item?.Id ?? 0, taker.Attempt), (taken.Token, taken.Id, taken.Attempt));
            Assert.Equal(taker.Terms, taken.Terms);
            if (taker.Item is null)
                return;
            Assert.Equal(taker.Item.Value.Length <= 4096, taken.HasValue);
            if (taken.HasValue)
                Assert.Equal(taker.Item.Value, taken.Value.ToArray());
            if (!_given.Contains((taken.Id, taken.Token)))
                _given.Add((taken.Id, taken.Token));
        }

        /// <summary>Ends all sessions, and checks that every item can still be taken and completed, however often it failed.</summary>
        private void Drain()
        {
            foreach (long session in _sessions)
                _partition.End(session);
            _sessions.Clear();
            _sessions.Add(_nextSession++);
            while (_queue.Items.Count > 0)
            {
                _partition.ClockMillis += 100_000;
                do _partition.Apply(int.MaxValue);
                while (RunDue(100) > 0);
                foreach (var item in _queue.Items.Where(i => i.CanBeTaken).ToArray())
                {
                    var taker = new WorkQueueModel.Taker { Session = _sessions[0], Terms = new TakeTerms(item.Part, 0, 1, 0) };
                    Send(taker.Session, QueueOperation.Take, taker.Terms.Write, answer =>
                    {
                        taker.Number = answer.Number;
                        _queue.Take(taker, answer.Zxid);
                        Assert.NotNull(taker.Item);
                    });
                    _partition.Apply(int.MaxValue);
                    var (id, token) = (taker.Item!.Id, taker.Token);
                    Send(
                        taker.Session,
                        QueueOperation.Complete,
                        w => WriteClaim(w, id, token),
                        answer => Expect(_queue.Complete(id, token, answer.Zxid), answer, "completed")
                    );
                    _partition.Apply(int.MaxValue);
                }
            }
        }
    }
}
