using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>An ephemeral entry, and the handle that its caller disposes to remove it.</summary>
internal sealed class RegisteredRow(PartitionClient client, DataRows rows, KeyFamily family, byte[] key, byte[] value)
    : Registration(rows.Kind, rows.NameBytes),
        IAsyncDisposable,
        IOpenCall
{
    private readonly TaskCompletionSource _created = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _removed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RegisteredValue _value = new(value);

    /// <summary>The partition's session, or null while the call is being routed.</summary>
    private volatile PartitionSession? _at;

    private volatile bool _isDisposed;

    /// <summary>Gets the session that keeps the entry in existence, or null if there is none.</summary>
    public PartitionSession? Session => IsWanted ? _at : null;

    public async Task RegisterAsync(CancellationToken cancellationToken)
    {
        client.Interceptor?.NoteCaller();
        client.Group.Owner.Registrations.Add(rows, key, this);
        try
        {
            using (cancellationToken.UnsafeRegister(static row => ((RegisteredRow)row!).TakeBack(), this))
                await CreateInTimeAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            client.Group.Owner.Registrations.Remove(rows, key, this);
            throw;
        }
        if (_isDisposed)
            throw new OperationCanceledException(cancellationToken);
        client.Interceptor?.OnRegistered(this, rows);
    }

    /// <summary>Removes an entry that the caller has not received yet, because it may be waiting for a blocked thread pool.</summary>
    private void TakeBack()
    {
        if (_created.Task.IsCompletedSuccessfully)
            _ = DisposeAsync().AsTask();
    }

    private Task<IAsyncDisposable> CreateInTimeAsync(CancellationToken cancellationToken) =>
        Deadline.RunAsync(
            rows.Timeout,
            CreateAsync,
            () =>
                throw (
                    _at is { Core.IsServed: true } || WasSent
                        ? OutcomeUnknown("the operation timeout passed")
                        : client.TimedOut(rows.ToString(), rows.Timeout!.Value)
                ),
            cancellationToken
        );

    private async Task<IAsyncDisposable> CreateAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        CheckSize(_value.TakeLatest());
        WaitsIndefinitely = cancellationToken.CanBeCanceled;
        KeySlot = rows.SlotOf(key);
        if (!client.TryPost(this, Begin))
            _created.TrySetException(client.Closed());
        using var canceling = cancellationToken.UnsafeRegister(static (row, token) => ((RegisteredRow)row!).Cancel(token), this);
        await _created.Task.ConfigureAwait(false);
        return this;
    }

    /// <inheritdoc cref="QuorateRegistration{TValue}.UpdateAsync"/>
    public async Task UpdateAsync(byte[] next, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        CheckSize(next);
        var stored = _value.SetAsync(next);
        _at?.TryPost(SendUpdate); // a registration that is being routed is created with its latest value
        var timeout = rows.Timeout ?? (cancellationToken.CanBeCanceled ? null : client.Group.Owner.SessionTimeout);
        if (await Deadline.RunAsync(timeout, stored.WaitAsync, UpdateUnanswered, cancellationToken).ConfigureAwait(false) is { } failure)
            throw failure;
    }

    private void SendUpdate(PartitionSession at)
    {
        if (_at == at)
            at.Core.Registrations.Update(this);
    }

    private QuorateOutcomeUnknownException UpdateUnanswered() =>
        new($"The update of a registered entry of {rows} was not answered in time. The client stores the value when a member responds.");

    /// <summary>Determines whether this is the registration of a key, and has ended neither by its disposal nor with its fence.</summary>
    public bool Is(DataRows view, ReadOnlySpan<byte> other) =>
        !_isDisposed && !rows.IsFenceOver && new PrimitiveName(view) == new PrimitiveName(rows) && other.SequenceEqual(key);

    /// <summary>Removes the entry. Like releasing a grant, it does not wait for an unreachable cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        EndUpdates(new ObjectDisposedException(nameof(QuorateRegistration<>), $"The registration in {rows} was disposed."));
        Interlocked.MemoryBarrier(); // either a registration that is being routed again sees it, or its thread is seen here
        if (_at?.TryPost(at => at.UnregisterAndNotify(this, _removed)) != true)
            _removed.TrySetResult();
        await _removed.Task.ConfigureAwait(false);
        rows.MarkChanged(rows.CachedHashOf(key));
    }

    private bool IsWanted => !_isDisposed && _created.Task is { IsCompleted: false } or { IsCompletedSuccessfully: true };

    protected internal override bool HasFenceEnded => rows.IsFenceOver;

    protected internal override bool HasNewValue => _value.HasUnsent;

    protected internal override void WriteCreate(ByteWriter into) => WriteSet(_value.TakeLatest(), into);

    private void CheckSize(byte[] bytes)
    {
        var arguments = new ByteWriter();
        WriteSet(bytes, arguments);
        RequestSize.Check(arguments.Length, "The key and value have");
    }

    private void WriteSet(byte[] bytes, ByteWriter into)
    {
        rows.WriteFence(into);
        new DataChange
        {
            Action = DataAction.Set,
            Version = family.Code,
            Key = key,
            Value = bytes,
            IsOwned = true,
        }.WriteAsList(into);
    }

    /// <summary>Sends no fence: the version protects a later holder's entry, and the session's end would remove this one as well.</summary>
    protected internal override void WriteRemove(ByteWriter into, long version)
    {
        default(FenceMark).Write(into);
        new DataChange
        {
            Action = DataAction.Remove,
            Condition = DataCondition.HasVersion,
            Version = version,
            Key = key,
        }.WriteAsList(into);
    }

    protected internal override void OnCreated()
    {
        rows.MarkChanged(rows.CachedHashOf(key));
        _value.OnStored();
        _created.TrySetResult();
    }

    protected internal override void OnUpdateRefused(AnswerCode code, string reason) => _value.OnRefused(rows.Refusal(code, reason));

    protected internal override void OnRefused(AnswerCode code, string reason)
    {
        var refusal = rows.Refusal(code, reason);
        if (_created.TrySetException(refusal))
            return;
        client.LogEntryLost($"a registered entry of {rows} could not be restored, and its registration has ended: {refusal.Message}");
    }

    protected internal override void OnDelayed(string reason) =>
        client.LogEntryLost(
            $"a registered entry of {rows} expired with its session, and will be restored when the members have space: {reason}"
        );

    protected internal override void OnEnded()
    {
        if (TryRestart())
            return;
        if (_at!.Core.IsClosed && !_created.TrySetException(client.Closed()) && _at.Core.IsDeleted) // otherwise the caller gets the error
            client.LogEntryLost($"a registered entry of {rows} was deleted along with its partition group");
        Finish();
    }

    protected internal override void OnUnavailable(string reason)
    {
        if (TryRestart())
            return;
        var failure = WasSent && _at is { Core.IsClosed: false } ? OutcomeUnknown(reason) : client.Unavailable(_at, reason);
        if (!_created.TrySetException(failure) && WasCreated)
            client.LogEntryLost($"a registered entry of {rows} could not be restored: {failure.Message}");
        Finish();
    }

    private void Finish()
    {
        EndUpdates(
            client.Group.Owner.HasEnded
                ? ConnectedClient.Closed()
                : new QuorateLostException($"Cannot update a registered entry of {rows}: its registration has ended. Register it again.")
        );
        _removed.TrySetResult();
    }

    private void EndUpdates(Exception reason)
    {
        client.Group.Owner.Registrations.Remove(rows, key, this);
        _value.OnEnded(reason);
    }

    /// <summary>Waits for the successor of a lost partition or a replaced cluster, and creates the entry there.</summary>
    private bool TryRestart()
    {
        WaitsIndefinitely |= WasCreated;
        if (!IsWanted || !client.TryRepost(_at, this, Begin))
            return false;
        _at = null;
        return true;
    }

    private QuorateOutcomeUnknownException OutcomeUnknown(string reason) =>
        new(
            $"The outcome of registering an entry of {rows} is unknown: {reason}. If the entry was written, it replaced the key's previous "
                + "value. The entry will then be removed when the client reconnects or its session ends."
        );

    private void Begin(PartitionSession at)
    {
        at.Track(this);
        _at = at;
        Interlocked.MemoryBarrier();
        if (IsWanted)
            at.Core.Registrations.Register(this);
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => _at == at && (IsTracked || !_created.Task.IsCompleted);

    void IOpenCall.Restart(PartitionSession at)
    {
        CurrentCommand = null;
        IsCreated = false;
        _created.TrySetException(WasSent ? OutcomeUnknown("the client was interrupted") : at.Interrupted());
        IsTracked = IsWanted;
        if (IsTracked)
            at.Core.Registrations.Register(this);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_created.TrySetCanceled(cancellationToken))
            client.End(this, at => at.Core.Registrations.Unregister(this));
    }
}
