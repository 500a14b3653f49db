using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Simulation.Typed;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// Machines that compete for one lock in a group whose members can lose their state. If all members lose it, the group restarts empty. Even
/// then, the lock must not be granted while another client considers it held, and no token may repeat (partitions.md §4.6).
/// </summary>
internal sealed class VolatileGroupUsers
{
    private const int Users = 2;

    private readonly ServedWorld _world;
    private readonly HolderChecker _holders = new();
    private readonly List<User> _users = [];

    /// <summary>Creates the users. <paramref name="partition"/> returns the lock's current partition, or 0 while there is none.</summary>
    public VolatileGroupUsers(ServedWorld world, Func<SimClock> newClock, Func<int> partition, ulong seed)
    {
        _world = world;
        for (int i = 1; i <= Users; i++)
            _users.Add(new User(this, i, newClock(), partition, seed ^ (ulong)i));
    }

    public long Grants => _holders.Grants;

    /// <summary>Pauses the current holder, so that it is not notified of a loss. Returns false if the lock is free.</summary>
    public bool StopHolder(long micros) => _users.Exists(user => user.StopIfHolder(micros));

    public void Leave()
    {
        foreach (var user in _users)
            user.Leave();
    }

    /// <summary>One machine, which creates a new client for each successive partition.</summary>
    private sealed class User : ClientTurns, IEventLog
    {
        private const int TimeoutMillis = 10_000;

        private readonly VolatileGroupUsers _all;
        private readonly int _number;
        private readonly Func<int> _partition;
        private Prng _random;
        private ClientCore? _core;
        private LockAttempt? _attempt;
        private int _at;
        private long _actsAt;
        private bool _leaves;

        public User(VolatileGroupUsers all, int number, SimClock clock, Func<int> partition, ulong seed)
            : base(all._world.Fabric, clock)
        {
            (_all, _number, _partition, _random) = (all, number, partition, new Prng(seed));
            WakeSoon();
        }

        public bool StopIfHolder(long micros)
        {
            if (_attempt is not { IsHeld: true })
                return false;
            PausedUntil = Micros + micros;
            return true;
        }

        public void Leave()
        {
            _leaves = true;
            _core?.Close();
            WakeSoon();
        }

        public void Log(LogEvent kind, Severity level, string text) => TraceLine(text);

        private void TraceLine(string text)
        {
            if (Fabric.Trace.Verbose)
                Fabric.Trace.Line(Micros, "m" + _number, text);
        }

        /// <summary>Acquires the lock and releases it later. It switches to the new partition after the group restarts.</summary>
        private void Act(Instant now)
        {
            if (_leaves || now.Micros < _actsAt)
                return;
            _actsAt = now.Micros + _random.Between(50_000, 400_000);
            if (_core is null or { IsStopped: true } && _partition() is not 0 and var next && next != _at)
                Connect(next);
            if (_core is not { IsStopped: false, IsClosed: false } core)
                return;
            if (_attempt is null or { State: WaiterState.Out })
            {
                _attempt = new LockAttempt(this, core, _at) { WaitDeadline = Instant.Never, WaitsIndefinitely = true };
                core.Waiters.Enter(_attempt);
            }
            else if (_attempt.State == WaiterState.Held)
                _attempt.Release();
        }

        private void Connect(int partition)
        {
            _at = partition;
            _attempt = null;
            _core = new ClientCore(
                Network,
                new ClientSettings
                {
                    Servers = _all._world.ClientAddresses,
                    Name = "m" + _number,
                    SessionTimeoutMillis = TimeoutMillis,
                    Partition = partition,
                    Seed = _random.Next(),
                },
                this
            );
        }

        protected override void Begin(Instant now) => _core?.BeginTurn(now);

        protected override long Poll(Instant now)
        {
            Act(now);
            long wake = _leaves ? Instant.Never : _actsAt;
            return _core is { } core ? Math.Min(wake, core.Poll(now)) : wake;
        }

        /// <summary>A request for the lock.</summary>
        private sealed class LockAttempt(User user, ClientCore core, int partition) : Waiter(PrimitiveKind.Lock, "night"u8.ToArray())
        {
            private Holding? _holding;

            public bool IsHeld => State == WaiterState.Held && user.Now.Micros < core.LostAt;

            public void Release()
            {
                Forget();
                core.Waiters.Leave(this);
            }

            protected internal override void OnGranted()
            {
                // Sessions in different partitions may have the same id.
                var entry = new SimWaiterId(core.SessionId, JoinNumber + ((long)partition << 32));
                _holding = new Holding(user._number, entry, Token, () => IsHeld);
                user.TraceLine($"holds the lock of partition {partition}: {_holding}");
                user._all._holders.Granted(0, _holding);
            }

            protected internal override void OnEnded(WaitFailure end, string reason) =>
                user.TraceLine($"is not given the lock: {end} {reason}");

            protected internal override void OnLost()
            {
                user.TraceLine("has lost the lock");
                Forget();
            }

            protected internal override void OnUnavailable(string reason) => user.TraceLine($"gives up on the lock: {reason}");

            protected internal override void OnLeft() => user.TraceLine("has left");

            private void Forget()
            {
                if (_holding is not null)
                    user._all._holders.Over(0, _holding);
                _holding = null;
            }
        }
    }
}
