using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Simulation.Typed.Queues;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.ReadWrite;

/// <summary>
/// A caller that uses a read-write lock and often downgrades from writer to reader. At the end, it does so once more without a timeout.
/// </summary>
internal sealed class SharedLockUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    private static readonly byte[] s_name = "shared"u8.ToArray();

    private SharedWaiter? _waiter;
    private bool _hasShared;

    protected override bool HasFinished => _hasShared;

    public override void Vanish() => _waiter?.Forget();

    protected override void Ask() => Enter(isShared: Random.Chance(0.4));

    protected override void SendFinalRequest() => Enter(isShared: false);

    /// <summary>Stops waiting, or downgrades or releases the lock.</summary>
    protected override void OnTimeout()
    {
        if (_waiter is not { } place)
            return;
        if (place is { IsHeld: true, IsShared: false } && (IsFinishing || Random.Chance(0.7)))
        {
            _waiter = new SharedWaiter(this, isShared: true) { IsUnrepeatable = true, WaitsIndefinitely = true };
            // The user may release the lock before the downgrade is acknowledged.
            Wait(
                IsFinishing ? Instant.Never
                : Random.Chance(0.3) ? Random.Below(3_000)
                : HoldMicros()
            );
            place.Become(_waiter);
            return;
        }
        place.Forget();
        Client.Core.Waiters.Leave(place);
        End(place);
    }

    private void Enter(bool isShared)
    {
        bool tries = !IsFinishing && Random.Chance(0.2);
        _waiter = new SharedWaiter(this, isShared) { WaitDeadline = tries ? 0 : Instant.Never, WaitsIndefinitely = WaitsIndefinitely };
        Wait(
            IsFinishing ? Instant.Never
            : Random.Chance(0.2) ? Random.Below(3_000)
            : Random.Below(3_000_000)
        );
        Client.Enter(_waiter);
    }

    private void Granted(SharedWaiter place)
    {
        if (place != _waiter)
            return;
        _hasShared |= IsFinishing && place.WasWriter;
        Wait(HoldMicros());
    }

    private void End(SharedWaiter place)
    {
        if (place != _waiter)
            return;
        _waiter = null;
        Over();
    }

    private long HoldMicros() =>
        IsFinishing ? Random.Below(2_000)
        : Random.Chance(0.03) ? Random.Below(World.Plan.LongestRest)
        : Random.Below(20_000);

    /// <summary>The caller's waiter, from request to release. It remains the same across a downgrade.</summary>
    private sealed class SharedWaiter : Waiter
    {
        private readonly SharedLockUser _user;
        private Holding? _holding;

        public SharedWaiter(SharedLockUser user, bool isShared)
            : base(PrimitiveKind.ReaderWriterLock, s_name)
        {
            _user = user;
            IsShared = isShared;
        }

        /// <summary>Whether this waiter resulted from a downgrade.</summary>
        public bool WasWriter { get; private set; }

        /// <summary>Whether the client considers the lock held, by its own clock.</summary>
        public bool IsHeld => State == WaiterState.Held && _user.Client.Now.Micros < _user.Client.Core.LostAt;

        private SimWaiterId Entry => new(_user.Client.Core.SessionId, JoinNumber);

        /// <summary>
        /// Downgrades to a reader, which holds the lock even before the acknowledgment, because no writer may come in between.
        /// </summary>
        public void Become(SharedWaiter reader)
        {
            reader.WasWriter = true;
            _user.Client.Share(this, reader);
            reader._holding = new Holding(_user.Client.Number, reader.Entry, reader.Token, () => reader.IsHeld) { IsShared = true };
            _user.World.Shared.Became(_holding!, reader._holding);
            _holding = null;
        }

        public void Forget()
        {
            if (_holding is not null)
                _user.World.Shared.Over(_holding);
            _holding = null;
        }

        protected internal override void OnGranted()
        {
            if (WasWriter)
                _user.World.Shared.OnShared(_holding!);
            else
            {
                _holding = new Holding(_user.Client.Number, Entry, Token, () => IsHeld) { IsShared = IsShared };
                _user.World.Shared.Granted(_holding);
            }
            _user.Client.TraceLine($"{(WasWriter ? "reads on" : IsShared ? "reads" : "writes")}: {_holding}");
            _user.Granted(this);
        }

        protected internal override void OnEnded(WaitFailure end, string reason)
        {
            _user.Client.TraceLine($"is not given the {(IsShared ? "read" : "write")} lock: {end} {reason}");
            if (end == WaitFailure.Invalid || (WasWriter && end == WaitFailure.Lost))
                throw new BreachException("AnswersFit", $"client {_user.Client.Number} is refused the shared lock: {end} {reason}");
            Forget();
            _user.End(this);
        }

        protected internal override void OnLost()
        {
            _user.World.Stats.LocksLost++;
            Forget();
            _user.End(this);
        }

        protected internal override void OnUnavailable(string reason)
        {
            _user.World.Stats.Unavailable++;
            _user.End(this);
        }
    }
}
