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
    private int _running;

    /// <summary>The place of one attempt at the gate.</summary>
    internal sealed class Admission(AttemptGate gate) : IDisposable
    {
        private bool _isRunning;
        private TimeLimit? _closure;

        public bool HasTurn { get; private set; }

        /// <summary>Gets whether no other attempt was running when this one entered the gate that it had closed.</summary>
        public bool IsAlone { get; private set; }

        /// <summary>Gets the token that ends the closure of the gate, or null if this attempt does not keep it closed.</summary>
        public CancellationToken? Closure => _closure?.Token;

        public async Task EnterAsync(CancellationToken cancellationToken)
        {
            await gate._door.WaitAsync(cancellationToken).ConfigureAwait(false);
            Enter();
            gate._door.Release();
        }

        /// <summary>Leaves the gate, and waits for the turn.</summary>
        public async Task<bool> TryTakeTurnAsync(TimeSpan timeout, CancellationToken cancellationToken)
        {
            Leave();
            return HasTurn = await gate._turn.WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
        }

        /// <summary>Keeps other attempts from starting until <see cref="Open"/> is called.</summary>
        public async Task CloseAsync(TimeSpan duration, TimeProvider time, CancellationToken cancellationToken)
        {
            await gate._door.WaitAsync(cancellationToken).ConfigureAwait(false);
            _closure = new(duration, time, CancellationToken.None);
        }

        /// <summary>Enters when the other attempts have left, or else at the end of the closure.</summary>
        public async Task EnterClosedAsync(CancellationToken cancellationToken)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(_closure!.Token, cancellationToken);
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
            if (Interlocked.Exchange(ref _closure, null) is not { } closure)
                return;
            gate._door.Release();
            closure.Dispose();
        }

        public void Dispose()
        {
            Open();
            if (HasTurn)
                gate._turn.Release();
            Leave();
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
