using Quorate.Client.Core;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// Loads group partitions with many concurrent counter increments and reads during faults. Each increment returns the new count, so
/// linearizability is checked in linear time.
/// </summary>
internal sealed class BusyUsers
{
    private const int Counters = 4, MachinesEach = 2, TimeoutMillis = 3_000;

    private static readonly byte[][] s_names = [.. Enumerable.Range(0, Counters).Select(static i => new[] { (byte)'n', (byte)('0' + i) })];

    private readonly ServedWorld _world;
    private readonly SortedDictionary<int, VersionedRegister[]> _counters = [];
    private readonly List<User> _users = [];

    /// <param name="world">Where.</param>
    /// <param name="newClock">Of a machine.</param>
    /// <param name="partitions">Those that they use.</param>
    /// <param name="seed">Of what they do by chance.</param>
    public BusyUsers(ServedWorld world, Func<SimClock> newClock, IEnumerable<int> partitions, ulong seed)
    {
        _world = world;
        var chance = new Prng(seed ^ 0xB0A);
        int max = 16 << (int)chance.Below(4); // with more a member has too much to do, and they wait longer each time
        foreach (int partition in partitions)
        {
            _counters.Add(partition, [.. s_names.Select(static _ => new VersionedRegister(valued: false))]);
            int window = (int)chance.Between(max / 2, max + 1);
            for (int i = 0; i < MachinesEach; i++)
                _users.Add(new User(this, _users.Count + 1, newClock(), partition, window, chance.Next()));
        }
    }

    /// <summary>Operations that were answered, or given up.</summary>
    public long Operations { get; private set; }

    /// <summary>Everybody has all answers, and has read all counters once more since.</summary>
    public bool AreDone => _users.TrueForAll(static u => u.IsDone);

    public string Status => string.Join(", ", _users.Where(static u => !u.IsDone));

    public void Leave()
    {
        foreach (var user in _users) user.Leave();
    }

    /// <summary>One order explains all that was answered.</summary>
    public void Check()
    {
        foreach (var (partition, counters) in _counters)
            for (int i = 0; i < Counters; i++)
                if (counters[i].Check() is { } reason)
                    throw new BreachException("Linearizable", $"no order explains counter {i} of partition {partition}: {reason}");
    }

    private void Over(int partition, int counter, bool writes, long called, long returned, long seen)
    {
        Operations++;
        _counters[partition][counter].Add(new VersionedOperation(0, writes, 0, -1, called, returned, true, seen));
    }

    /// <summary>One machine with one session.</summary>
    private sealed class User : IEventLog
    {
        private readonly BusyUsers _all;
        private readonly int _number, _partition, _window;
        private readonly Turns _turns;
        private readonly ClientCore _core;
        private readonly Stack<Addition> _additions = [];
        private readonly Stack<CounterRead> _looks = [];
        private Prng _random;
        private int _open, _seenAtEnd;
        private bool _hasWorked, _leaves;

        public User(BusyUsers all, int number, SimClock clock, int partition, int window, ulong seed)
        {
            (_all, _number, _partition, _window, _random) = (all, number, partition, window, new Prng(seed));
            _turns = new Turns(this, all._world.Fabric, clock);
            _core = new ClientCore(_turns.Network, new ClientSettings
            {
                Servers = all._world.ClientAddresses, Name = "busy" + number, SessionTimeoutMillis = TimeoutMillis, Partition = partition,
                Seed = seed,
            }, this);
            _turns.WakeAt(all._world.Schedule.NowMicros + 1);
        }

        public bool IsDone => _seenAtEnd == Counters;

        public override string ToString() => $"busy{_number} of partition {_partition} waits for {_open} answers";

        public void Leave()
        {
            _leaves = true;
            _core.Close();
            _turns.WakeAt(_all._world.Schedule.NowMicros + 1);
        }

        public void Log(LogEvent kind, int level, string text)
        {
            if (_all._world.Trace.Verbose) _all._world.Trace.Line(_all._world.Schedule.NowMicros, "busy" + _number, text);
        }

        /// <summary>Asks for what is due. An answer brings the next turn.</summary>
        private void Act()
        {
            if (_leaves) return;
            if (!_all._world.Loaded && !_hasWorked)
            {
                _turns.WakeAt(_all._world.Schedule.NowMicros + 10_000);
                return;
            }
            _hasWorked = true;
            if (!_all._world.Loaded)
            {
                if (_open == 0 && !IsDone) Read(_seenAtEnd);
                return;
            }
            if (_open > _window / 2) return; // many at once, so that each turn does much
            while (_open < _window)
            {
                int counter = (int)_random.Below(Counters);
                if (_random.Below(4) == 0) Read(counter);
                else Add(counter);
            }
        }

        private void Add(int counter)
        {
            _open++;
            if (!_additions.TryPop(out var addition)) addition = new Addition(this);
            addition.Begin(counter);
            _core.Commands.Submit(addition);
        }

        private void Read(int counter)
        {
            _open++;
            if (!_looks.TryPop(out var read)) read = new CounterRead(this);
            read.Begin(counter);
            _core.Queries.Submit(read);
        }

        private void Over(int counter, bool writes, long called, bool isKnown, long seen)
        {
            _open--;
            _all.Over(_partition, counter, writes, called, isKnown ? _all._world.NextOrder() : long.MaxValue, seen);
        }

        /// <summary>A command that increments a counter.</summary>
        private sealed class Addition(User user) : Command(PrimitiveKind.Counter, s_names[0], (byte)DataOperation.Change)
        {
            private static readonly byte[] s_one = BitConverter.GetBytes(1L);
            private int _counter;
            private long _called;

            internal override bool IsWanted => true;

            public void Begin(int counter)
            {
                (_counter, _called, Name, WaitsIndefinitely) = (counter, user._all._world.NextOrder(), s_names[counter], true);
            }

            internal override void Write(ByteWriter into)
            {
                default(FenceMark).Write(into);
                into.Int32(1);
                new DataChange { Action = DataAction.Add, Condition = DataCondition.Always, Key = [], Value = s_one }.Write(into);
            }

            internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
            {
                if (code == AnswerCode.NoRoom)
                {
                    OnUnavailable("");
                    return;
                }
                if (code != AnswerCode.Done)
                    throw new BreachException("AnswersFit", $"{user} is answered {code} for an addition: {rest.Text()}");
                user.Over(_counter, true, _called, true, rest.Int64());
                user._additions.Push(this);
            }

            protected internal override void OnUnavailable(string reason)
            {
                user._open--; // it never takes effect
                user._additions.Push(this);
            }

            protected internal override void OnOutcomeUnknown(string reason)
            {
                user.Over(_counter, true, _called, false, 0);
                user._additions.Push(this);
            }
        }

        /// <summary>A linearizable read.</summary>
        private sealed class CounterRead(User user) : Query(PrimitiveKind.Counter, s_names[0], (byte)DataOperation.Get)
        {
            private int _counter;
            private long _called;
            private bool _isLast;

            public void Begin(int counter)
            {
                (_counter, _called, Name, WaitsIndefinitely) = (counter, user._all._world.NextOrder(), s_names[counter], true);
                _isLast = !user._all._world.Loaded;
            }

            protected internal override void Write(ByteWriter into)
            {
                default(FenceMark).Write(into);
                into.Sized([]);
            }

            protected internal override void OnReply(AnswerCode code, ref ByteReader rest)
            {
                if (code is not (AnswerCode.Done or AnswerCode.No))
                    throw new BreachException("AnswersFit", $"{user} is answered {code} for a read: {rest.Text()}");
                long seen = 0;
                if (code == AnswerCode.Done)
                {
                    rest.Int64();
                    seen = BitConverter.ToInt64(rest.Sized());
                }
                user.Over(_counter, false, _called, true, seen);
                if (_isLast) user._seenAtEnd++;
                user._looks.Push(this);
            }

            protected internal override void OnUnavailable(string reason)
            {
                user._open--;
                user._looks.Push(this);
            }
        }

        /// <summary>Polls the client in its machine's turns.</summary>
        private sealed class Turns(User user, SimFabric fabric, SimClock clock) : ClientTurns(fabric, clock)
        {
            protected override void Begin(Instant now) => user._core.BeginTurn(now);

            protected override long Poll(Instant now)
            {
                user.Act();
                return user._core.Poll(now);
            }
        }
    }
}
