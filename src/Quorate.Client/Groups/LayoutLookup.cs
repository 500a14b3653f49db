using Quorate.Client.Core;

namespace Quorate.Client;

/// <summary>Finds out whether a group is partitioned by key. It needs at most the root, and none of the group's partitions.</summary>
internal sealed class LayoutLookup(PartitionClient client) : Call
{
    private readonly TaskCompletionSource<KeyLayout?> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the layout of a primitive's group, or <see langword="null"/> if the group is partitioned by name.</summary>
    public static ValueTask<KeyLayout?> FindAsync(DataRows rows, CancellationToken cancellationToken)
    {
        var client = rows.Client;
        if (client.Session is { HasEnded: false, IsByKey: false })
            return new((KeyLayout?)null);
        return client.Group.Layout is { MayBeOutdated: false } layout ? new(layout) : new(QueryAsync(rows, cancellationToken));
    }

    private static Task<KeyLayout?> QueryAsync(DataRows rows, CancellationToken cancellationToken) =>
        Deadline.RunAsync(
            rows.Timeout,
            new LayoutLookup(rows.Client).RunAsync,
            () => throw rows.Client.TimedOut(rows.ToString(), rows.Timeout!.Value),
            cancellationToken
        );

    protected internal override void OnUnavailable(string reason) => _found.TrySetException(client.Unavailable(null, reason));

    private async Task<KeyLayout?> RunAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        WaitsIndefinitely = cancellationToken.CanBeCanceled;
        if (!client.TryPost(this, _ => _found.TrySetResult(client.Group.Layout)))
            _found.TrySetException(client.Closed());
        using var canceling = cancellationToken.UnsafeRegister(static (call, canceled) => ((LayoutLookup)call!).Cancel(canceled), this);
        return await _found.Task.ConfigureAwait(false);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        if (_found.TrySetCanceled(cancellationToken))
            client.End(this, static _ => { });
    }
}
