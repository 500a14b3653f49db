using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Compares random data operations with <see cref="DataModel"/>, while sessions end, leaders lose their pending changes, clocks jump and
/// snapshots are restored. Commands are either prepared ahead or evaluated when they are applied.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class DataModelTests
{
    private const string Name = "stock";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Data_operations_match_a_dictionary(bool isLeaderless)
    {
        var seen = new Dictionary<AnswerCode, int>();
        int expired = 0;
        int seeds = Amounts.Full || !isLeaderless ? 25 : 8;
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var run = new ModelRun(isLeaderless, seed, seen);
            run.Execute(400);
            expired += run.Expired;
        }
        Assert.True(expired > 4 * seeds, $"only {expired} rows expired");
        bool isEnough = seen[AnswerCode.Done] > 60 * seeds && seen[AnswerCode.No] > 40 * seeds && seen[AnswerCode.Invalid] > 4 * seeds;
        isEnough &= seen[AnswerCode.Unconfirmed] > 8 * seeds;
        Assert.True(isEnough && seen[AnswerCode.Fenced] > 8 * seeds, $"some answers are too rare: {string.Join(", ", seen)}");
    }

    private sealed class ModelRun
    {
        private readonly Partition _partition;
        private readonly DataModel _data = new();
        private readonly List<long> _sessions = [1, 2, 3];
        private readonly Dictionary<AnswerCode, int> _seen;
        private Prng _prng;
        private long _nextSession = 4;

        public int Expired { get; private set; }

        public ModelRun(bool isLeaderless, ulong seed, Dictionary<AnswerCode, int> seen)
        {
            (_prng, _seen) = (new Prng(seed), seen);
            _partition = new Partition
            {
                IsLeaderless = isLeaderless,
                Applied = Check,
                InitialZxid = 1L << 32,
            };
        }

        public void Execute(int steps)
        {
            for (int i = 0; i < steps; i++)
                Step();
            for (int i = 0; i < 50; i++)
                PassTime(); // every row with a time to live expires
            _partition.Settle();
            Assert.All(_data.Rows.Values, r => Assert.Equal(0, r.TtlMillis));
            foreach (long session in _sessions)
                _partition.End(session);
            _partition.Send(
                1000,
                PrimitiveKind.Map,
                Name,
                (byte)DataOperation.Change,
                w => TestChange.Write([new TestChange(DataAction.RemoveRange, [], [])], w),
                _ => _data.Rows.Clear()
            );
            _partition.End(1000);
            _partition.Apply(int.MaxValue);
            int marks = _data.Marks.Count; // each mark also has a row in the age order, and all share one head row
            int others = 1 + Math.Sign(_partition.Leader.Store.Stored.RunningTimeRow); // the "was used" row and the running time
            Assert.Equal(others + (marks == 0 ? 0 : 1 + 2 * marks), _partition.Leader.Store.Count);
            Assert.Empty(_partition.Watched);
        }

        private void Step()
        {
            switch (_prng.Below(100))
            {
                case < 60:
                    Change();
                    break;
                case < 63:
                    Mark();
                    break;
                case < 73:
                    PassTime();
                    break;
                case < 75:
                    EndSession();
                    break;
                case < 77:
                    ChangeLeader();
                    break;
                case < 79:
                    _partition.Restore(1 + (int)_prng.Below(2000), (int)_prng.Below(2));
                    break;
                default:
                    _partition.Apply(1 + (int)_prng.Below(8), 1 + (int)_prng.Below(4));
                    break;
            }
        }

        private void Change()
        {
            long session = _sessions[(int)_prng.Below(_sessions.Count)];
            var mark = _prng.Below(4) == 0 ? AnyMark() : null;
            long now = _partition.ClockMillis;
            List<TestChange> changes = [];
            for (long n = _prng.Below(3) == 0 ? 1 + _prng.Below(5) : 1; n > 0; n--)
                changes.Add(AnyChange());
            void Write(ByteWriter w) => TestChange.Write(changes, w, mark);
            _partition.Send(session, PrimitiveKind.Map, Name, (byte)DataOperation.Change, Write, answer =>
            {
                byte[] expected = _data.Refusal(mark) is { } code ? [(byte)code] : _data.Change(changes, session, answer.Zxid, now);
                _seen[answer.Code] = _seen.GetValueOrDefault(answer.Code) + 1;
                bool hasDetails = answer.Code is AnswerCode.Invalid or AnswerCode.Unconfirmed;
                Assert.Equal(expected, hasDetails ? answer.Bytes[8..9] : answer.Bytes[8..]);
            });
        }

        /// <summary>Chooses a token from a growing range, so that some tokens are stale.</summary>
        private TestMark AnyMark() => new("line " + _prng.Below(3), 1 + _partition.Zxid / 10 + _prng.Below(10));

        private void Mark()
        {
            var mark = AnyMark();
            _partition.Send(
                _sessions[0],
                PrimitiveKind.Map,
                Name,
                (byte)DataOperation.Mark,
                w => TestMark.Write(mark, w),
                answer =>
                {
                    Assert.Equal(_data.IsFenced(mark) ? AnswerCode.Fenced : AnswerCode.Done, answer.Code);
                    if (answer.Code == AnswerCode.Done)
                        _data.Marks[mark.Name] = mark.Token;
                }
            );
        }

        private TestChange AnyChange()
        {
            var action = _prng.Below(10) switch
            {
                < 4 => DataAction.Set,
                < 5 => DataAction.Remove,
                < 6 => DataAction.Expire,
                < 9 => DataAction.Add,
                _ => DataAction.RemoveRange,
            };
            byte[] value = action switch
            {
                DataAction.Add => BitConverter.GetBytes(_prng.Below(10) == 0 ? long.MaxValue - 5 : _prng.Below(9) - 4),
                DataAction.RemoveRange => Key(),
                _ => new byte[_prng.Below(2) * 8 + _prng.Below(20) / 19],
            };
            var condition = action == DataAction.RemoveRange ? DataCondition.Always : (DataCondition)_prng.Below(5);
            byte[] key = Key();
            long version = _data.Rows.GetValueOrDefault(key)?.Version ?? 0;
            bool isPending = condition == DataCondition.HasVersion && _prng.Below(3) == 0;
            if (isPending)
                version = _partition.Zxid + _partition.PendingEntries; // the version of the last pending command
            long ttl = _prng.Below(5) switch
            {
                0 => DataChange.KeepTtl,
                1 => 1 + _prng.Below(5_000),
                _ => 0,
            };
            return new TestChange(action, key, value, condition, version, _prng.Below(4) == 0, ttl);
        }

        private byte[] Key() => [.. Enumerable.Range(0, (int)_prng.Below(3)).Select(_ => (byte)(_prng.Below(3) * 127))];

        /// <summary>Advances the leader's monotonic clock steadily, and the wall clock erratically.</summary>
        private void PassTime()
        {
            for (long n = _prng.Below(5); n >= 0; n--)
            {
                _partition.ClockMillis += _prng.Below(2_500);
                _partition.TimeMillis += _prng.Below(5) == 0 ? 1_000_000_000_000 : _prng.Below(5_000);
                _partition.RunDue();
                _partition.Apply((int)n);
            }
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

        /// <summary>Checks after each entry that a random range matches the model, in either direction and page by page.</summary>
        private void Check(Answer answer)
        {
            if (answer.Entry.Transaction is null)
                _data.End(answer.Entry.Session);
            if (answer.Entry.Session == 0)
            {
                var gone = _data.Rows.Keys.Where(k => Get(k) == AnswerCode.No).ToList();
                Expired += gone.Count;
                _data.Expire(gone, _partition.ClockMillis);
            }
            byte[] first = Key(),
                until = Key();
            bool backwards = _prng.Below(2) == 0;
            int most = 1 + (int)_prng.Below(4);
            var expected = _data.Range(first, until);
            if (backwards)
                expected.Reverse();
            var read = DataTests.ReadAll(_partition, PrimitiveKind.Map, Name, first, until, backwards, most);
            Assert.Equal(expected, read.Select(r => r.Key));
            Assert.All(read, r => Assert.Equal((_data.Rows[r.Key].Version, _data.Rows[r.Key].Value), (r.Version, r.Value), Same));
            var mark = AnyMark();
            _partition.Leader.Store.Fences.AnnouncedLevel = static () => Since.ConfirmedFences;
            var present = _data.Rows.ContainsKey(first) ? AnswerCode.Done : AnswerCode.No;
            Assert.Equal(_data.Refusal(mark) ?? present, Get(first, mark));
            var counted = new ByteReader(DataTests.Query(_partition, PrimitiveKind.Map, Name, DataOperation.Count, w =>
                {
                    w.Sized(first);
                    w.Sized(until);
                }));
            Assert.Equal((AnswerCode.Done, expected.Count, 0), ((AnswerCode)counted.Byte(), counted.Int64(), counted.Sized().Length));
        }

        private AnswerCode Get(byte[] key, TestMark? mark = null) =>
            (AnswerCode)DataTests.Query(_partition, PrimitiveKind.Map, Name, DataOperation.Get, w => w.Sized(key), mark)[0];

        private static bool Same((long Version, byte[] Value) a, (long Version, byte[] Value) b) =>
            a.Version == b.Version && a.Value.AsSpan().SequenceEqual(b.Value);
    }
}
