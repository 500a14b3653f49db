using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// A lock for somebody who has no session: it is held for a time that its holder renews, under the token alone, through whichever client.
/// </summary>
internal sealed class LeasedLock(PartitionClient client, string name)
{
    private readonly DataRows _rows = new(client, PrimitiveKind.Lock, name);

    /// <summary>Answers with the token; null: somebody else still holds it. Cancelled, nothing was taken.</summary>
    public async Task<long?> TryAcquireAsync(string? who, TimeSpan wait, TimeSpan lease, CancellationToken cancellationToken)
    {
        var line = new ClientLine(client, PrimitiveKind.Lock, name, "lock") { Who = who };
        var grant = await line.TryEnterAsync<ExclusiveGrant>(wait, cancellationToken).ConfigureAwait(false);
        if (grant is null) return null;
        await using var given = grant.ConfigureAwait(false); // unless the members know it by its token
        var place = grant.Fence.Place!;
        cancellationToken.ThrowIfCancellationRequested();
        bool isLeased = await AskAsync(LineOperation.Lease, "lease", w =>
        {
            w.Int64(place.Number);
            w.Int64(place.Token);
            w.Int64(Lives.Millis(lease));
        }).ConfigureAwait(false);
        if (!isLeased) throw new QuorateLostException($"the lock \"{name}\" was lost at once: try again");
        place.Drop();
        return place.Token;
    }

    /// <summary>Its time begins anew. False: it is not held by this token any more.</summary>
    public Task<bool> RenewAsync(long token, TimeSpan lease) => AskAsync(LineOperation.Renew, "renew", w =>
    {
        w.Int64(token);
        w.Int64(Lives.Millis(lease));
    });

    /// <summary>False: it was not held by this token any more.</summary>
    public Task<bool> ReleaseAsync(long token) => AskAsync(LineOperation.Return, "release", w => w.Int64(token));

    private async Task<bool> AskAsync(LineOperation operation, string told, Action<ByteWriter> arguments)
    {
        var call = client.Calls.Begin(_rows);
        arguments(call.Arguments);
        bool done = await call.Start((DataOperation)operation, told, CancellationToken.None).ConfigureAwait(false);
        call.Recycle();
        return done;
    }
}
