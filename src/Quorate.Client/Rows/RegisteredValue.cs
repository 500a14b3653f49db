namespace Quorate.Client;

/// <summary>
/// Holds the latest value of a registration, and completes its updates. Updates that wait for the same command share one result, so an
/// outage does not accumulate them. A result is the reason for a failure, or null.
/// </summary>
internal sealed class RegisteredValue(byte[] first)
{
    private readonly Lock _gate = new();
    private byte[] _stored = first;
    private Update? _sent;
    private Update? _unsent;
    private Exception? _ended;

    public bool HasUnsent
    {
        get
        {
            lock (_gate)
                return _unsent is not null;
        }
    }

    public Task<Exception?> SetAsync(byte[] value)
    {
        lock (_gate)
        {
            if (_ended is not null)
                return Task.FromResult<Exception?>(_ended);
            _unsent = new(value, _unsent?.Results ?? [new(TaskCreationOptions.RunContinuationsAsynchronously)]);
            return _unsent.Results[0].Task;
        }
    }

    /// <summary>Gets the latest value for a command. That command also completes the updates of one that was never answered.</summary>
    public byte[] TakeLatest()
    {
        lock (_gate)
        {
            if (_unsent is not null)
                (_sent, _unsent) = (new(_unsent.Value, [.. _sent?.Results ?? [], .. _unsent.Results]), null);
            return _sent?.Value ?? _stored;
        }
    }

    public void OnStored()
    {
        lock (_gate)
        {
            _stored = _sent?.Value ?? _stored;
            Complete(ref _sent, null);
        }
    }

    /// <summary>Fails all waiting updates, and returns to the stored value.</summary>
    public void OnRefused(Exception refusal)
    {
        lock (_gate)
        {
            Complete(ref _sent, refusal);
            Complete(ref _unsent, refusal);
        }
    }

    /// <summary>Fails all waiting and later updates.</summary>
    public void OnEnded(Exception reason)
    {
        lock (_gate)
            OnRefused(_ended ??= reason);
    }

    private static void Complete(ref Update? update, Exception? failure)
    {
        foreach (var result in update?.Results ?? [])
            result.TrySetResult(failure);
        update = null;
    }

    private sealed record Update(byte[] Value, TaskCompletionSource<Exception?>[] Results);
}
