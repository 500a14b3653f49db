using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// A lock or an election for callers without a session, such as HTTP clients. It is held for a lease time, and any client of its user
/// can renew or release it with the token.
/// </summary>
internal sealed class LeasedLock(PartitionClient client, string name, PrimitiveKind kind = PrimitiveKind.Lock)
{
    private readonly DataRows _rows = new(client, kind, name);

    /// <summary>Returns the token, or null if another caller still holds the lock. A canceled call acquires nothing.</summary>
    public async Task<long?> TryAcquireAsync(string? who, TimeSpan wait, TimeSpan lease, CancellationToken cancellationToken)
    {
        var queue = new WaitQueueClient(client, kind, name, OperationTable.NameOf(kind)) { HolderName = who };
        var grant = await queue.TryEnterAsync<ExclusiveGrant>(wait, cancellationToken).ConfigureAwait(false);
        if (grant is null)
            return null;
        await using var given = grant.ConfigureAwait(false); // releases the lock unless it becomes a lease
        var waiter = grant.Fence.Waiter!;
        cancellationToken.ThrowIfCancellationRequested();
        bool isLeased = await SendAsync(WaitQueueOperation.Lease, "lease", w =>
            {
                w.Int64(waiter.JoinNumber);
                w.Int64(waiter.Token);
                w.Int64(TimesToLive.Millis(lease));
            })
            .ConfigureAwait(false);
        if (!isLeased)
            throw new QuorateLostException($"The {OperationTable.NameOf(kind)} \"{name}\" was lost before its lease began. Try again.");
        waiter.Drop();
        return waiter.Token;
    }

    /// <summary>Restarts the lease. Returns false if this token no longer holds the lock.</summary>
    public Task<bool> RenewAsync(long token, TimeSpan lease) => SendAsync(WaitQueueOperation.Renew, "renew", w =>
        {
            w.Int64(token);
            w.Int64(TimesToLive.Millis(lease));
        });

    /// <summary>Releases the lock. Returns false if this token no longer holds it.</summary>
    public Task<bool> ReleaseAsync(long token) => SendAsync(WaitQueueOperation.Return, "release", w => w.Int64(token));

    private async Task<bool> SendAsync(WaitQueueOperation operation, string verb, Action<ByteWriter> arguments)
    {
        var call = client.Calls.Begin(_rows);
        arguments(call.Arguments);
        bool done = await call.Start((DataOperation)operation, verb, CancellationToken.None).ConfigureAwait(false);
        call.Recycle();
        return done;
    }
}
