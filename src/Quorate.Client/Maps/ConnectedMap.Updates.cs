using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Implements UpdateAsync: a read, the callback, and a write that requires the version that was read.</summary>
internal sealed partial class ConnectedMap<TKey, TValue>
{
    /// <summary>Gets the view for a read that follows the answer to a command. It shows that command's state or a later one.</summary>
    private ConnectedMap<TKey, TValue> AfterCommand => field ??= new(client, rows.WithReads(ReadConsistency.Session), keys, range);

    private async Task<Entry<TKey, TValue>> UpdateAsync(
        TKey key,
        Func<Entry<TKey, TValue>?, TValue> change,
        long ttl,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(change);
        client.Interceptor?.NoteCaller();
        var update = new Update(key, change, ttl, client.Generation);
        var owner = client.Group.Owner;
        using var running = owner.Updates.Begin(HashCode.Combine(Name, key));
        if ((running.Overlaps || !owner.Turns.IsIdle) && FindKey(key) is not null)
            return await UpdateInTurnAsync(update, running.Overlaps, null, cancellationToken).ConfigureAwait(false);
        var entry = await GetAsync(key, cancellationToken).ConfigureAwait(false);
        var value = Compute(update, entry);
        var call = Begin(update, value, entry?.Version);
        long sentAt = ClientClock.Micros();
        return await rows.ChangeAsync(call, "update", cancellationToken).ConfigureAwait(false)
            ? new(key, value, EndWrite(call))
            : await UpdateInTurnAsync(update, false, (call.EndRefused(), sentAt), cancellationToken).ConfigureAwait(false);
    }

    private async Task<Entry<TKey, TValue>> UpdateInTurnAsync(
        Update update,
        bool overlaps,
        (bool IsBusy, long SentAt)? refusal,
        CancellationToken cancellationToken
    )
    {
        using var turn = new ContendedUpdate(client.Group.Owner, rows, keys.BytesOf(update.Key));
        while (true)
        {
            var carried = refusal is var (isBusy, refusedAt)
                ? await turn.RetryAsync(isBusy, refusedAt, update.Generation, cancellationToken).ConfigureAwait(false)
                : await turn.BeginAsync(overlaps, update.Generation, cancellationToken).ConfigureAwait(false);
            var view = refusal is not null || turn.IsReserved ? AfterCommand : this;
            var (value, read) = await view.ComputeAsync(update, carried, cancellationToken).ConfigureAwait(false);
            if (turn.Ticket is null)
                return await RaceAsync(update, turn, value, read, cancellationToken).ConfigureAwait(false);
            var call = Begin(update, value, read);
            long sentAt = ClientClock.Micros();
            if (await turn.SendAsync(call, cancellationToken).ConfigureAwait(false))
            {
                turn.OnCommitted(call.Version, update.Generation);
                return new(update.Key, value, EndWrite(call));
            }
            refusal = (call.EndRefused(), sentAt);
        }
    }

    /// <summary>Retries at once with the entry in each refusal. With a read in between, it would lose to writers that do so.</summary>
    private async Task<Entry<TKey, TValue>> RaceAsync(
        Update update,
        ContendedUpdate turn,
        TValue value,
        long? read,
        CancellationToken token
    )
    {
        while (true)
        {
            var call = Begin(update, value, read);
            if (await turn.SendAsync(call, token).ConfigureAwait(false))
            {
                turn.OnCommitted(call.Version, update.Generation);
                return new(update.Key, value, EndWrite(call));
            }
            var current = ReadCurrentEntry(call, update.Key);
            call.Recycle();
            (value, read) = (Compute(update, current), current?.Version);
        }
    }

    /// <summary>Returns the new value, and the version of the entry from which it was computed.</summary>
    private async ValueTask<(TValue Value, long? Version)> ComputeAsync(Update update, CommittedRow? carried, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        Entry<TKey, TValue>? entry;
        try
        {
            entry = carried is null
                ? await GetAsync(update.Key, token).ConfigureAwait(false)
                : new(update.Key, ValueOf(update.Key, carried.Value).Value, carried.Version);
            return (Compute(update, entry), entry?.Version);
        }
        catch (Exception) when (carried is not null && !token.IsCancellationRequested)
        {
            // The carried value may be stale, which alone could have caused the exception.
            entry = await GetAsync(update.Key, token).ConfigureAwait(false);
            if (entry?.Version == carried.Version)
                throw;
            return (Compute(update, entry), entry?.Version);
        }
    }

    private TValue Compute(in Update update, Entry<TKey, TValue>? entry)
    {
        var value = update.Change(entry);
        while (client.Interceptor?.Conflicts(rows.OperationName("update"), Name) == true)
            value = update.Change(entry);
        return value;
    }

    private DataCall Begin(in Update update, TValue value, long? version)
    {
        var call = Begin(update.Key, value, version is null ? DataCondition.IsAbsent : DataCondition.HasVersion, version ?? 0, update.Ttl);
        call.Generation = update.Generation;
        call.Ticket = 0;
        return call;
    }

    private readonly record struct Update(TKey Key, Func<Entry<TKey, TValue>?, TValue> Change, long Ttl, int Generation);
}
