using Quorate.Primitives.Locks;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Compares random commands with <see cref="WaitQueueModel"/>, while sessions end, leaders lose their pending changes and snapshots are
/// restored. Commands are either prepared ahead or evaluated when they are applied.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class WaitQueueModelTests
{
    private const string Name = "orders";

    public static TheoryData<object, bool> Kinds()
    {
        var data = new TheoryData<object, bool>();
        foreach (var kind in new[] { PrimitiveKind.Lock, PrimitiveKind.ReaderWriterLock, PrimitiveKind.Semaphore, PrimitiveKind.Election })
        {
            data.Add(kind, false);
            data.Add(kind, true);
        }
        return data;
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_wait_queue_matches_a_list(object kind, bool isLeaderless)
    {
        long granted = 0,
            waited = 0,
            refused = 0,
            promoted = 0;
        // The planted bugs of reader-writer locks need all seeds.
        int seeds = Amounts.Full || (kind is PrimitiveKind.ReaderWriterLock && !isLeaderless) ? 25 : 8;
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var run = new ModelRun((PrimitiveKind)kind, isLeaderless, seed);
            run.Execute(400);
            (granted, waited, refused) = (granted + run.Granted, waited + run.Waited, refused + run.Refused);
            promoted += run.Promoted;
        }
        Assert.Equal(kind is PrimitiveKind.Election, promoted > 4 * seeds);
        Assert.True(
            granted > 2 * seeds && waited > 8 * seeds && refused > 4 * seeds,
            $"some outcomes are too rare: {granted} granted at once, {waited} waited, {refused} refused"
        );
    }

    [Fact]
    public void About_50000_candidates_can_be_listed_and_searched()
    {
        var partition = new Partition();
        Assert.Equal((AnswerCode.Done, AnswerCode.No), Add(49_990));
        Assert.Equal((AnswerCode.Invalid, AnswerCode.Invalid), Add(11));

        (AnswerCode Listing, AnswerCode Search) Add(int candidates)
        {
            var search = AnswerCode.Done;
            for (int i = 0; i < candidates; i++)
                partition.Send(1, PrimitiveKind.Election, Name, (byte)WaitQueueOperation.Join, w => WaitQueueArguments.Join(w));
            partition.Send(1, PrimitiveKind.Election, Name, (byte)WaitQueueOperation.Evict, w => w.Text("none"), a => search = a.Code);
            partition.Settle();
            return ((AnswerCode)partition.Query(PrimitiveKind.Election, Name, (byte)WaitQueueOperation.Candidates)[0], search);
        }
    }

    private sealed class ModelRun
    {
        private readonly PrimitiveKind _kind;
        private readonly Partition _partition;
        private readonly WaitQueueModel _model;
        private readonly List<long> _sessions = [1, 2, 3];
        private readonly List<(long Session, long Number)> _joined = [];
        private readonly int _joins;
        private Prng _prng;
        private long _nextSession = 4,
            _lastToken;
        private int _capacity = 3;

        public long Granted,
            Waited,
            Refused,
            Promoted;

        public ModelRun(PrimitiveKind kind, bool isLeaderless, ulong seed)
        {
            (_kind, _prng, _model) = (kind, new Prng(seed), new WaitQueueModel(kind));
            _joins = seed % 2 == 0 ? 45 : 20; // in every second run the queues are short, and most joins are granted at once
            _partition = new Partition { IsLeaderless = isLeaderless, Applied = Check };
        }

        public void Execute(int steps)
        {
            for (int i = 0; i < steps; i++)
                Step();
            _partition.Settle();
            Assert.False(_model.HasGrantableWaiter, "a waiter that could be granted is still waiting");
            foreach (long session in _sessions)
                _partition.End(session);
            _partition.Settle();
            Assert.Equal(1, _partition.Leader.Store.Count); // the "was used" row
            Assert.Empty(_partition.Watched);
        }

        private void Step()
        {
            switch (_prng.Below(100))
            {
                case var n when n < _joins:
                    Join();
                    break;
                case < 65 when _joined.Count > 0:
                    Leave();
                    break;
                case < 70 when _joined.Count > 0 && _kind == PrimitiveKind.ReaderWriterLock:
                    Share();
                    break;
                case < 70 when _kind == PrimitiveKind.Election:
                    Displace();
                    break;
                case < 74:
                    EndSession();
                    break;
                case < 84:
                    _partition.RunDue(1 + (int)_prng.Below(3));
                    break;
                case < 86:
                    ChangeLeader();
                    break;
                case < 88:
                    _partition.Restore(1 + (int)_prng.Below(2000), (int)_prng.Below(2));
                    break;
                default:
                    _partition.Apply(1 + (int)_prng.Below(8), 1 + (int)_prng.Below(4));
                    break;
            }
        }

        private void Join()
        {
            long session = _sessions[(int)_prng.Below(_sessions.Count)];
            bool isSemaphore = _kind == PrimitiveKind.Semaphore,
                waits = _prng.Below(3) > 0;
            if (isSemaphore && _prng.Below(20) == 0)
                _capacity = 1 + (int)_prng.Below(5);
            int capacity = isSemaphore ? _capacity : 1,
                permits = isSemaphore ? 1 + (int)_prng.Below(capacity) : 1;
            bool shared = _kind == PrimitiveKind.ReaderWriterLock && _prng.Below(3) > 0;
            var waiter = new WaitQueueModel.Waiter
            {
                Session = session,
                Permits = permits,
                Shared = shared,
                Name = AnyName(),
            };
            waiter.Number = _partition.Send(
                session,
                _kind,
                Name,
                (byte)WaitQueueOperation.Join,
                w => WaitQueueArguments.Join(w, permits, capacity, shared, waits, waiter.Name),
                answer =>
                {
                    waiter.Number = answer.Number;
                    long? expected = _model.Join(waiter, capacity, waits, answer.Zxid);
                    Assert.Equal(expected is null ? AnswerCode.No : AnswerCode.Done, answer.Code);
                    if (expected is not null)
                        Assert.Equal(expected, answer.Fields.Int64());
                    if (expected is null)
                        Refused++;
                    else if (expected == 0)
                        Waited++;
                    else
                        Granted++;
                }
            );
            _joined.Add((session, waiter.Number));
        }

        private void Leave()
        {
            var (session, number) = Joined();
            if (!_sessions.Contains(session))
                return;
            _partition.Send(
                session,
                _kind,
                Name,
                (byte)WaitQueueOperation.Leave,
                w => w.Int64(number),
                answer => Assert.Equal(_model.Leave(session, number, answer.Zxid) ? AnswerCode.Done : AnswerCode.NotHeld, answer.Code)
            );
        }

        private void Share()
        {
            var (session, number) = Joined();
            if (!_sessions.Contains(session))
                return;
            _partition.Send(
                session,
                _kind,
                Name,
                (byte)WaitQueueOperation.Share,
                w => w.Int64(number),
                answer => Assert.Equal(_model.Share(session, number, answer.Zxid) ? AnswerCode.Done : AnswerCode.NotHeld, answer.Code)
            );
        }

        private string AnyName() => _kind == PrimitiveKind.Election ? $"candidate {_prng.Below(5)}" : "a test";

        private void Displace()
        {
            string name = AnyName();
            bool evicts = _prng.Below(3) == 0;
            var operation = evicts ? WaitQueueOperation.Evict : WaitQueueOperation.Transfer;
            _partition.Send(
                _sessions[0],
                _kind,
                Name,
                (byte)operation,
                w => w.Text(name),
                answer =>
                {
                    bool isFound = evicts ? _model.Evict(name) : _model.Transfer(name, answer.Zxid);
                    Assert.Equal(isFound ? AnswerCode.Done : AnswerCode.No, answer.Code);
                }
            );
        }

        /// <summary>Compares the candidates, whether the leader is asked to resign, and the floor that its fence relies on.</summary>
        private void CheckElection()
        {
            var r = new ByteReader(_partition.Query(_kind, Name, (byte)WaitQueueOperation.Candidates));
            Assert.Equal((AnswerCode.Done, _model.Candidates.Count), ((AnswerCode)r.Byte(), r.Int32()));
            foreach (var waiter in _model.Candidates)
                Assert.Equal((waiter.Token != 0, waiter.Name), (r.Bool(), r.Text()));
            var floor = _partition.Leader.FloorOf(_kind, "orders"u8, _partition.Zxid);
            var leader = _model.Holders.SingleOrDefault();
            Assert.Equal(new FenceFloor(leader?.Token ?? _partition.Zxid + 1, IsHeld: leader is not null), floor);
            if (leader is null)
                return;
            byte[] key = new byte[WaitQueueKeys.EntryBytes];
            WaitQueueKeys.WriteEntry(key, leader.Session, leader.Number);
            Assert.True(_partition.Leader.Store.TryGetRow(_kind, "orders"u8, key, out var row));
            Assert.Equal(leader.Displaced, WaiterEntry.FlagsOf(row.Value).HasFlag(EntryFlags.Displaced));
            if (WaiterEntry.FlagsOf(row.Value).HasFlag(EntryFlags.Promoted))
                Promoted++;
        }

        private (long Session, long Number) Joined()
        {
            int i = _prng.Below(2) == 0 ? _joined.Count - 1 : (int)_prng.Below(_joined.Count);
            var joined = _joined[i];
            _joined.RemoveAt(i);
            return joined;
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

        /// <summary>Checks after each entry that the holders match the model, and that tokens never decrease.</summary>
        private void Check(Answer answer)
        {
            if (answer.Entry.Transaction is null)
                _model.End(answer.Entry.Session);
            else if (answer.Entry.Session == 0)
                _model.NotifyEnd(answer.Zxid);
            if (_kind == PrimitiveKind.Election)
                CheckElection();
            var r = new ByteReader(_partition.Query(_kind, Name, (byte)WaitQueueOperation.Holders));
            Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
            var holders = new List<(long, long, long)>();
            long newest = 0;
            for (int count = r.Int32(); count > 0; count--)
            {
                var entry = WaiterEntry.Read(ref r);
                holders.Add((entry.Session, entry.Number, entry.Token));
                newest = Math.Max(newest, entry.Token);
            }
            Assert.True(r.Ok && r.AtEnd);
            Assert.Equal(_model.Holders.Select(h => (h.Session, h.Number, h.Token)), holders);
            if (newest == 0)
                return;
            Assert.True(newest >= _lastToken || _kind is PrimitiveKind.Semaphore or PrimitiveKind.ReaderWriterLock, "a token decreased");
            _lastToken = newest;
        }
    }
}

/// <summary>Writes the arguments of wait queue operations.</summary>
internal static class WaitQueueArguments
{
    public static void Join(ByteWriter w, int permits = 1, int capacity = 1, bool shared = false, bool waits = true, string name = "a test")
    {
        w.Int32(permits);
        w.Int32(capacity);
        w.Bool(shared);
        w.Bool(waits);
        w.Text(name);
    }
}
