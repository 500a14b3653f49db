using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>An ephemeral entry, and the handle that its caller disposes to remove it.</summary>
internal sealed class RegisteredRow(PartitionClient client, DataRows rows, KeyFamily family, byte[] key, byte[] value)
    : Registration(rows.Kind, rows.NameBytes), IAsyncDisposable
{
    private readonly TaskCompletionSource _made = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _gone = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The partition's session, or null while the call is being routed.</summary>
    private volatile ClientThread? _at;

    private volatile bool _isDisposed;

    public Task<IAsyncDisposable> RegisterAsync(CancellationToken cancellationToken) => Deadline.RunAsync(rows.Timeout, MakeAsync,
        () => throw (_at is { Core.IsServed: true } || WasSent ? OutcomeUnknown("the operation timeout passed")
            : client.TimedOut(rows.ToString(), rows.Timeout!.Value)), cancellationToken);

    private async Task<IAsyncDisposable> MakeAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var arguments = new ByteWriter();
        WriteMaking(arguments);
        RequestSize.Check(arguments.Length, "The key and value have");
        WaitsIndefinitely = cancellationToken.CanBeCanceled;
        if (!client.TryPost(this, Begin)) _made.TrySetException(client.Closed());
        using var cancelling = cancellationToken.UnsafeRegister(
            static (row, cancelled) => ((RegisteredRow)row!).Cancel(cancelled), this);
        await _made.Task.ConfigureAwait(false);
        return this;
    }

    /// <summary>Removes the entry. Like releasing a grant, it does not wait for an unreachable cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        Interlocked.MemoryBarrier(); // either a registration that is being routed again sees it, or its thread is seen here
        if (_at?.TryPost(at => at.UnregisterAndNotify(this, _gone)) != true) _gone.TrySetResult();
        await _gone.Task.ConfigureAwait(false);
    }

    private bool IsWanted => !_isDisposed && _made.Task is { IsCompleted: false } or { IsCompletedSuccessfully: true };

    protected internal override bool IsFenceOver => rows.IsFenceOver;

    protected internal override void WriteMaking(ByteWriter into)
    {
        rows.WriteFence(into);
        Write(into, new DataChange { Action = DataAction.Set, Version = family.Code, Key = key, Value = value, IsOwned = true });
    }

    /// <summary>Sends no fence: the version protects a later holder's entry, and the session's end would remove this one as well.</summary>
    protected internal override void WriteRemoving(ByteWriter into, long version)
    {
        default(FenceMark).Write(into);
        Write(into, new DataChange { Action = DataAction.Remove, Condition = DataCondition.HasVersion, Version = version, Key = key });
    }

    protected internal override void OnMade() => _made.TrySetResult();

    protected internal override void OnRefused(AnswerCode code, string reason)
    {
        var refusal = rows.Refusal(code, reason);
        if (_made.TrySetException(refusal)) return;
        client.LogEntryLost($"a registered entry of {rows} could not be restored, and its registration has ended: {refusal.Message}");
    }

    protected internal override void OnDelayed(string reason) =>
        client.LogEntryLost($"a registered entry of {rows} expired with its session, and is restored when the members have space: {reason}");

    protected internal override void OnGone()
    {
        if (TryBeginAgain()) return;
        if (_at!.Core.IsClosed && !_made.TrySetException(client.Closed()) && _at.Core.IsDeleted) // otherwise the caller gets the error
            client.LogEntryLost($"a registered entry of {rows} was deleted with its group");
        _gone.TrySetResult();
    }

    protected internal override void OnUnavailable(string reason)
    {
        if (TryBeginAgain()) return;
        var failure = WasSent && _at is { Core.IsClosed: false } ? OutcomeUnknown(reason) : client.Unavailable(_at, reason);
        if (!_made.TrySetException(failure) && WasThere)
            client.LogEntryLost($"a registered entry of {rows} could not be restored: {failure.Message}");
        _gone.TrySetResult();
    }

    /// <summary>An entry that was never made waits for a lost partition. One that was made continues only in a replaced cluster.</summary>
    private bool TryBeginAgain()
    {
        if (!IsWanted || (WasThere && _at is not { Core.IsReplaced: true }) || !client.TryRepost(_at, this, Begin)) return false;
        _at = null;
        return true;
    }

    private QuorateOutcomeUnknownException OutcomeUnknown(string reason) => new(
        $"An entry of {rows} may have been registered, but no answer came: {reason}. If so, it has replaced the key's earlier value, "
        + "and is removed when the client reconnects or its session ends.");

    private void Begin(ClientThread at)
    {
        _at = at;
        Interlocked.MemoryBarrier();
        if (IsWanted) at.Core.Registrations.Register(this);
    }

    private static void Write(ByteWriter into, in DataChange change)
    {
        into.Int32(1);
        change.Write(into);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_made.TrySetCanceled(cancellationToken)) client.End(this, at => at.Core.Registrations.Unregister(this));
    }
}
