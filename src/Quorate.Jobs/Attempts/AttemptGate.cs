using System.Diagnostics.CodeAnalysis;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Admits the attempts of all jobs of an instance. Only the attempt that has the turn can close it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no wait handles.")]
internal sealed class AttemptGate
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Its waiters pass in order, so the attempts that one closure has held back start before the next closure.</summary>
    private readonly SemaphoreSlim _door = new(1);
    private readonly ChangeSignal _left = new();
    private readonly ChangeSignal _asked = new();
    private int _running;
    private int _waiting;

    /// <summary>The place of one attempt at the gate.</summary>
    internal sealed class Admission(AttemptGate gate) : IDisposable
    {
        private bool _isRunning;
        private bool _isClosed;
        private TimeLimit? _limit;

        public bool HasTurn { get; private set; }

        /// <summary>Gets whether no other attempt was running when this one entered the gate that it had closed.</summary>
        public bool IsAlone { get; private set; }

        /// <summary>Gets the token that ends the turn and the closure, or null if this attempt holds back no other.</summary>
        public CancellationToken? Limit => _limit?.Token;

        public void StartLimit(TimeSpan duration, TimeProvider time) => _limit = new(duration, time, CancellationToken.None);

        public async Task EnterAsync(CancellationToken cancellationToken)
        {
            await gate._door.WaitAsync(cancellationToken).ConfigureAwait(false);
            Enter();
            gate._door.Release();
        }

        /// <summary>Leaves the gate, and waits for the turn.</summary>
        public async Task TakeTurnAsync(CancellationToken cancellationToken)
        {
            Leave();
            Interlocked.Increment(ref gate._waiting);
            try
            {
                gate._asked.Raise();
                await gate._turn.WaitAsync(cancellationToken).ConfigureAwait(false);
                HasTurn = true;
            }
            finally
            {
                Interlocked.Decrement(ref gate._waiting);
            }
        }

        /// <summary>Returns a task that ends when another attempt waits for the turn.</summary>
        public Task WhenTurnIsWanted()
        {
            var asked = gate._asked.Next;
            return Volatile.Read(ref gate._waiting) > 0 ? Task.CompletedTask : asked;
        }

        public void PassTurn()
        {
            if (!HasTurn)
                return;
            HasTurn = false;
            gate._turn.Release();
        }

        /// <summary>Keeps other attempts from starting until <see cref="Open"/> is called.</summary>
        public async Task CloseAsync(CancellationToken cancellationToken)
        {
            await gate._door.WaitAsync(cancellationToken).ConfigureAwait(false);
            _isClosed = true;
        }

        /// <summary>Enters when the other attempts have left, or else at the end of the limit.</summary>
        public async Task EnterClosedAsync(CancellationToken cancellationToken)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(_limit!.Token, cancellationToken);
            for (
                var left = gate._left.Next;
                Volatile.Read(ref gate._running) > 0 && !either.IsCancellationRequested;
                left = gate._left.Next
            )
                await TimeLimit.WaitAsync(left, Timeout.InfiniteTimeSpan, either.Token).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            IsAlone = Enter() == 1;
        }

        public void Open()
        {
            if (!_isClosed)
                return;
            _isClosed = false;
            gate._door.Release();
        }

        public void Dispose()
        {
            Open();
            PassTurn();
            Leave();
            _limit?.Dispose();
        }

        private int Enter()
        {
            _isRunning = true;
            return Interlocked.Increment(ref gate._running);
        }

        private void Leave()
        {
            if (!_isRunning)
                return;
            _isRunning = false;
            Interlocked.Decrement(ref gate._running);
            gate._left.Raise();
        }
    }
}
