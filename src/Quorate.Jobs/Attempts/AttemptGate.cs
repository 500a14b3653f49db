using System.Diagnostics.CodeAnalysis;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Specifies which other attempts may run in the same instance.</summary>
internal enum Isolation
{
    None,

    /// <summary>The attempts that follow a crash take turns, so that its cause does not interrupt the same jobs again.</summary>
    InTurn,

    /// <summary>No other attempt runs, so that a crash has only one possible cause.</summary>
    Alone,
}

/// <summary>Admits the attempts of all jobs of an instance.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class AttemptGate
{
    /// <summary>Limits the wait for a turn, and the time for which an attempt that waits to be alone holds back new ones.</summary>
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(30);

    /// <summary>New attempts then start for this long, because the one that keeps running may be waiting for them.</summary>
    private static readonly TimeSpan s_drainInterval = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ChangeSignal _changed = new();
    private int _running;
    private int _draining;
    private Admission? _lone;

    /// <summary>Waits until an attempt may start. An attempt that finds no other keeps them out until it calls <see cref="Admission.Share"/>.</summary>
    public async Task<Admission> EnterAsync(Isolation isolation, CancellationToken cancellationToken)
    {
        bool hasTurn = isolation == Isolation.InTurn && await _turn.WaitAsync(s_maxDelay, cancellationToken).ConfigureAwait(false);
        try
        {
            var admission = new Admission(this, isolation, hasTurn);
            if (isolation == Isolation.Alone)
                await AdmitAloneAsync(admission, cancellationToken).ConfigureAwait(false);
            else
                await TryAdmitAsync(admission, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
            return admission;
        }
        catch when (hasTurn)
        {
            _turn.Release();
            throw;
        }
    }

    private async Task AdmitAloneAsync(Admission admission, CancellationToken cancellationToken)
    {
        while (!await TryDrainAsync(admission, cancellationToken).ConfigureAwait(false))
            if (
                Volatile.Read(ref _lone)?.Isolation != Isolation.Alone
                && await TryAdmitAsync(admission, s_drainInterval, cancellationToken).ConfigureAwait(false)
            )
                return;
    }

    private async Task<bool> TryDrainAsync(Admission admission, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _draining);
        try
        {
            return await TryAdmitAsync(admission, s_maxDelay, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _draining);
            _changed.Raise();
        }
    }

    private async Task<bool> TryAdmitAsync(Admission admission, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = new TimeLimit(timeout, cancellationToken);
        for (var changed = _changed.Next; !TryAdmit(admission); changed = _changed.Next)
        {
            await TimeLimit.WaitAsync(changed, Timeout.InfiniteTimeSpan, limit.Token).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            if (limit.Token.IsCancellationRequested)
                return false;
        }
        return true;
    }

    private bool TryAdmit(Admission admission)
    {
        lock (_lock)
        {
            if (admission.Isolation == Isolation.Alone ? _running > 0 : Volatile.Read(ref _draining) > 0)
                return false;
            if (_lone is not null)
            {
                _lone.Wanted.TrySetResult();
                return false;
            }
            if (_running++ == 0)
                _lone = admission;
            return true;
        }
    }

    private void Release(Admission admission, bool hasEnded)
    {
        lock (_lock)
        {
            if (_lone == admission)
                _lone = null;
            if (hasEnded)
                _running--;
        }
        _changed.Raise();
    }

    /// <summary>The permission of one attempt to run.</summary>
    internal sealed class Admission(AttemptGate gate, Isolation isolation, bool hasTurn) : IDisposable
    {
        public Isolation Isolation => isolation;

        /// <summary>Gets whether this attempt keeps all others out.</summary>
        public bool IsAlone => Volatile.Read(ref gate._lone) == this;

        /// <summary>Gets the signal that another attempt waits for <see cref="Share"/>.</summary>
        public TaskCompletionSource Wanted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Share() => gate.Release(this, hasEnded: false);

        public void Dispose()
        {
            if (hasTurn)
                gate._turn.Release();
            gate.Release(this, hasEnded: true);
        }
    }
}
