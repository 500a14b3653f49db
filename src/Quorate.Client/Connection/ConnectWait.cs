using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Waits until the client has a session with a member.</summary>
internal sealed class ConnectWait(PartitionClient client) : ConnectCall, IOpenCall
{
    private readonly TaskCompletionSource _served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PartitionSession? _at;

    /// <summary>Waits as every call does: for the operation timeout, until the token is canceled, or for the session timeout.</summary>
    public static Task WaitAsync(PartitionClient client, CancellationToken cancellationToken) =>
        client.WithTimeoutAsync("", token => new ConnectWait(client).RunAsync(token), cancellationToken);

    private async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        WaitsIndefinitely = cancellationToken.CanBeCanceled;
        if (!client.TryPost(this, Begin))
            _served.TrySetException(client.Closed());
        using var canceling = cancellationToken.UnsafeRegister(static (call, canceled) => ((ConnectWait)call!).Cancel(canceled), this);
        await _served.Task.ConfigureAwait(false);
        return true;
    }

    protected internal override void OnServed() => _served.TrySetResult();

    protected internal override void OnUnavailable(string reason)
    {
        if (client.TryRepost(_at, this, Begin))
            _at = null;
        else
            _served.TrySetException(client.Unavailable(null, reason));
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_served.TrySetCanceled(cancellationToken))
            client.End(this, at => at.Core.Connects.Cancel(this));
    }

    bool IOpenCall.IsOpenAt(PartitionSession at) => _at == at && !_served.Task.IsCompleted;

    void IOpenCall.Restart(PartitionSession at) => at.Core.Connects.Add(this);

    private void Begin(PartitionSession at)
    {
        at.Track(this);
        _at = at;
        at.Core.Connects.Add(this);
    }
}
