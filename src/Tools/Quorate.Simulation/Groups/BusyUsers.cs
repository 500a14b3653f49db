using Quorate.Client.Core;
using Quorate.Simulation.Checkers;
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
    private const int Counters = 4,
        MachinesEach = 2,
        TimeoutMillis = 3_000;

    private static readonly byte[][] s_names = [.. Enumerable.Range(0, Counters).Select(static i => new[] { (byte)'n', (byte)('0' + i) })];

    private readonly ServedWorld _world;
    private readonly SortedDictionary<int, VersionedRegister[]> _counters = [];
    private readonly List<User> _users = [];

    public BusyUsers(ServedWorld world, Func<SimClock> newClock, IEnumerable<int> partitions, ulong seed)
    {
        _world = world;
        var chance = new Prng(seed ^ 0xB0A);
        int max = 16 << (int)chance.Below(4); // larger windows overload the members, so that latency keeps growing
        foreach (int partition in partitions)
        {
            _counters.Add(partition, [.. s_names.Select(static _ => new VersionedRegister(valued: false))]);
            int window = (int)chance.Between(max / 2, max + 1);
            for (int i = 0; i < MachinesEach; i++)
                _users.Add(new User(this, _users.Count + 1, newClock(), partition, window, chance.Next()));
        }
    }

    /// <summary>The number of operations that were answered or abandoned.</summary>
    public long Operations { get; private set; }

    /// <summary>Whether every user has received all answers and then read all counters once more.</summary>
    public bool AreDone => _users.TrueForAll(static u => u.IsDone);

    public string Status => string.Join(", ", _users.Where(static u => !u.IsDone));

    public void Leave()
    {
        foreach (var user in _users)
            user.Leave();
    }

    /// <summary>Checks that the history of every counter is linearizable.</summary>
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
    private sealed class User : SingleCoreClient
    {
        private readonly BusyUsers _all;
        private readonly int _partition,
            _window;
        private readonly Stack<Addition> _additions = [];
        private readonly Stack<CounterRead> _reads = [];
        private Prng _random;
        private int _open,
            _seenAtEnd;
        private bool _hasWorked,
            _leaves;

        public User(BusyUsers all, int number, SimClock clock, int partition, int window, ulong seed)
            : base(
                all._world.Fabric,
                clock,
                "busy" + number,
                new ClientSettings
                {
                    Servers = all._world.ClientAddresses,
                    Name = "busy" + number,
                    SessionTimeoutMillis = TimeoutMillis,
                    Partition = partition,
                    Seed = seed,
                }
            )
        {
            (_all, _partition, _window, _random) = (all, partition, window, new Prng(seed));
            WakeSoon();
        }

        public bool IsDone => _seenAtEnd == Counters;

        public override string ToString() => $"{TraceName} of partition {_partition} waits for {_open} answers";

        public void Leave()
        {
            _leaves = true;
            Core.Close();
            WakeSoon();
        }

        /// <summary>Fills the window with requests. Each answer triggers another turn.</summary>
        private void Act()
        {
            if (_leaves)
                return;
            if (!_all._world.Loaded && !_hasWorked)
            {
                WakeAt(Micros + 10_000);
                return;
            }
            _hasWorked = true;
            if (!_all._world.Loaded)
            {
                if (_open == 0 && !IsDone)
                    Read(_seenAtEnd);
                return;
            }
            if (_open > _window / 2)
                return; // refill in batches
            while (_open < _window)
            {
                int counter = (int)_random.Below(Counters);
                if (_random.Below(4) == 0)
                    Read(counter);
                else
                    Add(counter);
            }
        }

        private void Add(int counter)
        {
            _open++;
            if (!_additions.TryPop(out var addition))
                addition = new Addition(this);
            addition.Begin(counter);
            Core.Commands.Submit(addition);
        }

        private void Read(int counter)
        {
            _open++;
            if (!_reads.TryPop(out var read))
                read = new CounterRead(this);
            read.Begin(counter);
            Core.Queries.Submit(read);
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

            public void Begin(int counter) =>
                (_counter, _called, Name, WaitsIndefinitely) = (counter, user._all._world.NextOrder(), s_names[counter], true);

            internal override void Write(ByteWriter into)
            {
                default(FenceMark).Write(into);
                into.Int32(1);
                new DataChange
                {
                    Action = DataAction.Add,
                    Condition = DataCondition.Always,
                    Key = [],
                    Value = s_one,
                }.Write(into);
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
                if (_isLast)
                    user._seenAtEnd++;
                user._reads.Push(this);
            }

            protected internal override void OnUnavailable(string reason)
            {
                user._open--;
                user._reads.Push(this);
            }
        }

        protected override long Poll(Instant now)
        {
            Act();
            return Core.Poll(now);
        }
    }
}
