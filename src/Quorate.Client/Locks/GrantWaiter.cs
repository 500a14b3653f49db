using System.Diagnostics.CodeAnalysis;
using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// A waiter in a wait queue, with the caller that awaits its grant. The grant refers to the waiter but not the reverse, so that the garbage
/// collector can find a grant that was never disposed.
/// </summary>
internal class GrantWaiter(PartitionClient client, PrimitiveKind kind, string name) : Waiter(kind, Encoding.UTF8.GetBytes(name)), IOpenCall
{
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LossSignal _lost = new(client.Log);

    /// <summary>The caller's wait. It is cleared on success, because its task would keep the grant reachable.</summary>
    private volatile TaskCompletionSource<Grant?>? _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile Lease? _lease;

    /// <summary>The partition's session, or null while the call is being routed.</summary>
    private volatile PartitionSession? _at;

    private volatile Task _firstUses = Task.CompletedTask;
    private CancellationTokenSource? _ended;
    private int _end;
    private volatile bool _wasReleased;

    /// <summary>Whether a cancellation has released the grant before its caller received it.</summary>
    private volatile bool _isTakenBack;

    public string NameText { get; } = name;

    /// <summary>Gets the name of the lock's group as the cluster spells it, so that all holders have the same fence name.</summary>
    public string Group { get; private set; } = client.GroupName;

    public required Func<GrantWaiter, Grant> CreateGrant { get; init; }

    /// <summary>Gets the <see cref="ClusterIdentity.Generation"/> in which it was granted.</summary>
    public int GrantedIn { get; private set; }

    public PartitionClient Client => client;

    public ClientLog Log => client.Log;

    public CancellationToken Lost => _lost.Token;

    /// <summary>Creates a token that stops work at a loss, and that no callback on <see cref="Lost"/> may delay.</summary>
    public CancellationToken CreateLostToken() => _lost.CreateSeparateToken();

    /// <summary>Gets a token that is canceled when the grant is lost or released. Its callbacks may run on the client's thread.</summary>
    public CancellationToken Ended
    {
        get
        {
            var ended = LazyInitializer.EnsureInitialized(ref _ended, static () => new CancellationTokenSource());
            return Volatile.Read(ref _end) != 0 ? new CancellationToken(canceled: true) : ended.Token;
        }
    }

    /// <summary>Gets the view of a queue through which the caller waits. Its fence limits the wait.</summary>
    public DataRows? View { get; init; }

    protected internal override bool HasFenceEnded => View is { IsFenceOver: true };

    public bool IsHeld => Volatile.Read(ref _end) == 0 && !_lost.HasFired && _lease is { IsAlive: true } && BootClock.Micros() < HeldUntil;

    /// <summary>Gets the time on the <see cref="BootClock"/> at which the grant ends unless it is extended, or 0 if it has ended.</summary>
    public long EndsAt => IsHeld ? Math.Clamp(_lease!.Until, 0, HeldUntil) : 0;

    /// <summary>Gets whether it has ended without being released, even if <see cref="Lost"/> has not fired yet.</summary>
    public bool IsLost => !IsHeld && !_wasReleased;

    private bool IsAwaited => _granted is { Task.IsCompleted: false };

    /// <summary>Waits for the grant, under this operation name in traces. Returns null if other callers still hold it.</summary>
    public Task<Grant?> EnterAsync(string operation, CancellationToken cancellationToken) =>
        client.Interceptor?.WaitAsync(this, operation, cancellationToken) ?? WaitAsync(operation, cancellationToken);

    /// <summary>Waits as <see cref="EnterAsync"/> does, past the interceptor of a test.</summary>
    [SuppressMessage("Usage", "CA1816", Justification = "No caller receives a grant that was taken back.")]
    public async Task<Grant?> WaitAsync(string operation, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var measurement = Telemetry.Begin(operation, NameText, client);
        var granted = _granted!.Task; // read before posting, because the grant clears the field
        if (!client.TryPost(this, BeginAt))
            _granted?.TrySetException(client.Closed());
        try
        {
            using var canceling = cancellationToken.UnsafeRegister(static (waiter, token) => ((GrantWaiter)waiter!).Cancel(token), this);
            using var fenced = (View?.FenceEnded ?? default).UnsafeRegister(static entered => ((GrantWaiter)entered!).OnFenceEnded(), this);
            Blocking.Wait(granted);
            var grant = await granted.ConfigureAwait(false);
            canceling.Dispose(); // waits for a cancellation that is in progress
            if (_isTakenBack)
            {
                GC.SuppressFinalize(grant!);
                throw new OperationCanceledException(cancellationToken);
            }
            if (grant is not null)
                measurement.Granted(Token);
            return grant;
        }
        catch (Exception failed)
        {
            measurement.Failed(failed);
            throw;
        }
    }

    /// <summary>Joins the wait queue, unless the wait was already canceled. Called on the partition's thread.</summary>
    protected virtual void Begin(PartitionSession at)
    {
        if (IsAwaited)
            at.Core.Waiters.Enter(this);
    }

    /// <summary>Gets whether it may wait for a lost partition to restart. A waiter that takes over a grant may not.</summary>
    protected virtual bool MayRestart => true;

    private bool TryRestart()
    {
        if (!MayRestart || !client.TryRepost(_at, this, BeginAt))
            return false;
        _at = null;
        WatchId = 0;
        return true;
    }

    private void BeginAt(PartitionSession at)
    {
        at.Track(this);
        _at = at;
        Begin(at);
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => _at == at && (State != WaiterState.Out || IsAwaited);

    void IOpenCall.Restart(PartitionSession at)
    {
        State = WaiterState.Out;
        CurrentCommand = null;
        if (!IsAwaited)
            OnLost();
        else if (IsUnrepeatable)
            EndWait(LostWhileWaiting("the client was interrupted"));
        else if (!client.Outlasts(at.Failure))
            EndWait(at.Interrupted());
        else
        {
            HeldUntil = Instant.Never;
            Begin(at);
        }
    }

    /// <summary>Transfers the grant to another waiter of this client. Returns false if it is no longer held.</summary>
    public bool TryHandOver(PartitionClient to)
    {
        if (to != client)
            throw new ArgumentException($"The {Kind} \"{NameText}\" is held by another client.");
        if (!IsHeld || !TryEnd())
            return false;
        _left.TrySetResult();
        return true;
    }

    /// <summary>Ends the wait because the caller's token was canceled. Called on any thread.</summary>
    protected virtual void Cancel(CancellationToken cancellationToken)
    {
        if (_granted?.TrySetCanceled(cancellationToken) == true)
            client.End(this, at => at.Core.Waiters.Leave(this));
        else if (_lease is not null && Kind is PrimitiveKind.Lock or PrimitiveKind.WorkQueue && WaitDeadline == Instant.Never)
        {
            _isTakenBack = true; // the caller may be waiting for a blocked thread pool, and must not keep others waiting too
            _ = ReleaseAsync();
        }
    }

    /// <summary>Ends the wait because the grant of its view's fence is over. Called on any thread.</summary>
    protected virtual void OnFenceEnded()
    {
        if (_granted?.TrySetException(View!.FenceLost()) == true)
            client.End(this, at => at.Core.Waiters.Leave(this));
    }

    /// <summary>Posts <see cref="WaiterTracker.Withdraw"/>. A waiter that has not started yet is rejected when it starts.</summary>
    protected void Withdraw() => _at?.TryPost(at => at.Core.Waiters.Withdraw(this));

    /// <summary>Releases the grant once. The task completes when the cluster confirms or is unreachable.</summary>
    public Task ReleaseAsync()
    {
        _wasReleased |= IsHeld;
        if (!TryEnd() && !IsDisplaced)
            return _left.Task;
        if (!_firstUses.IsCompleted)
            return ReleaseAfterFirstUsesAsync();
        PostRelease();
        return _left.Task;
    }

    /// <summary>Delays the release until a call in the grant's group, which first had to register the fence, has been posted.</summary>
    public void AddFirstUse(ConnectedGroup group, Task posted)
    {
        if (group != client.Group)
            return;
        lock (_left)
            _firstUses = _firstUses.IsCompleted ? posted : Task.WhenAll(_firstUses, posted);
    }

    private async Task ReleaseAfterFirstUsesAsync()
    {
        var timeout = TimeSpan.FromMicroseconds(PartitionSession.LeaveMicros);
        _ = PostReleaseAfterFirstUsesAsync(timeout);
        await _left.Task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A registration can wait for another partition, whose outage must not keep the grant held.</summary>
    private async Task PostReleaseAfterFirstUsesAsync(TimeSpan interval)
    {
        do await _firstUses.WaitAsync(interval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!_firstUses.IsCompleted && !client.Group.HasOutageBeside(_at!));
        PostRelease();
    }

    private void PostRelease()
    {
        try
        {
            if (client.TryPostAfterRouted(_at!, at => at.LeaveAndNotify(this, _left)))
                return;
        }
        catch (OutOfMemoryException)
        {
            _at!.Abandon(); // the grant would otherwise stay held for as long as the client runs
        }
        _left.TrySetResult();
    }

    /// <summary>Posts <see cref="WaiterTracker.Limit"/>.</summary>
    public void Limit(long begun)
    {
        _lost.Limit(Math.Min(BootClock.Micros() + MaxHoldMicros, begun + ReassignAfterMicros));
        _at!.TryPost(at => at.Core.Waiters.Limit(this, begun));
    }

    /// <summary>Forgets a grant that the members have already ended.</summary>
    public void Drop()
    {
        TryEnd();
        _left.TrySetResult();
        _at!.TryPost(at => at.Core.Waiters.Drop(this));
    }

    /// <summary>
    /// Releases a grant that was collected without being disposed. Code that kept only its Lost token may still work under it, so that
    /// token fires first. The release waits for its callbacks, but not for one that blocks.
    /// </summary>
    public void ReleaseUndisposed()
    {
        if (Volatile.Read(ref _end) != 0)
            return;
        try
        {
            client.LogUndisposed(
                $"the {Kind} \"{NameText}\" was never disposed. The garbage collector found the grant, "
                    + "so it is released now; use \"await using\" or RunAsync"
            );
            _lost.Fire(release: PostRelease);
            TryEnd();
            Deadline.After(TimeSpan.FromSeconds(1)).Token.UnsafeRegister(_ => PostRelease(), null);
        }
        catch (OutOfMemoryException)
        {
            _at!.Abandon(); // an exception in a finalizer would end the process
        }
    }

    [SuppressMessage("Usage", "CA1816", Justification = "No caller received this grant, so it will never be disposed.")]
    protected internal override void OnGranted()
    {
        var lease = _at!.Lease;
        Group = client.GroupName;
        GrantedIn = client.Generation;
        var grant = CreateGrant(this);
        _lease = lease;
        _lost.Arm(lease, HeldUntil);
        Telemetry.Held(1);
        bool isTaken = _granted!.TrySetResult(grant);
        _granted = null;
        if (isTaken)
            return;
        // The grant raced with the caller's cancellation, so release it.
        GC.SuppressFinalize(grant);
        TryEnd();
        _at.Core.Waiters.Leave(this);
    }

    protected internal override void OnEnded(WaitFailure end, string reason)
    {
        if (end == WaitFailure.Closed && TryRestart())
            return;
        if (end == WaitFailure.Taken)
            EndWait(null);
        else if (end == WaitFailure.Lost)
            EndWait(LostWhileWaiting(reason));
        else
            OnRefused(
                end switch
                {
                    WaitFailure.Closed => client.Closed(),
                    WaitFailure.Fenced => View!.FenceLost(),
                    WaitFailure.NotAllowed => RefusalTexts.NotAllowed(reason),
                    WaitFailure.Unavailable => new QuorateUnavailableException($"The {Kind} \"{NameText}\" is unavailable: {reason}"),
                    WaitFailure.NoRoom => CapacityErrors.Of(reason),
                    _ => new InvalidOperationException(
                        $"The cluster rejected the request for the {Kind} \"{NameText}\": {RefusalTexts.Reword(reason)}"
                    ),
                }
            );
    }

    protected internal override void OnLost()
    {
        Lose();
        _left.TrySetResult();
        _granted?.TrySetException(_at!.Core.IsClosed ? client.Closed() : LostWhileWaiting("")); // it was taking over another waiter's grant
    }

    protected internal override void OnDisplaced() => Lose();

    private void Lose()
    {
        _lost.Fire();
        TryEnd();
    }

    protected internal override void OnLeft() => _left.TrySetResult();

    /// <summary>Ends the caller's wait without a grant: with an exception, or otherwise with <see langword="null"/>.</summary>
    protected void EndWait(Exception? failure)
    {
        if (failure is null)
            _granted?.TrySetResult(null);
        else
            _granted?.TrySetException(failure);
    }

    /// <summary>Reports that the members have refused the waiter. It may still be leaving.</summary>
    protected virtual void OnRefused(Exception refusal) => EndWait(refusal);

    protected internal override void OnUnavailable(string reason) => _granted?.TrySetException(client.Unavailable(_at, reason));

    /// <summary>Creates the exception for a wait that ends because the session was lost.</summary>
    protected virtual Exception LostWhileWaiting(string reason) =>
        new QuorateLostException($"{SessionLost(reason)} while this client waited for the {Kind} \"{NameText}\".");

    protected static string SessionLost(string reason) => reason.Length > 0 ? $"The session was lost ({reason})" : "The session was lost";

    /// <summary>Marks the grant as released or lost. Returns false if it had already ended.</summary>
    private bool TryEnd()
    {
        if (Interlocked.Exchange(ref _end, 1) != 0)
            return false;
        _lost.Disarm();
        if (_lease is not null)
            Telemetry.Held(-1);
        try
        {
            Volatile.Read(ref _ended)?.Cancel();
        }
        catch (Exception failure) when (Shortage.HasCaused(failure))
        {
            RuntimeWorkarounds.OnPoolFailure(failure); // the members still refuse the fenced calls that could not be ended
        }
        return true;
    }
}
