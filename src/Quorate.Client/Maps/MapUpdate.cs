using Quorate.Wire;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>Implements UpdateAsync: a read, the callback, and a write that requires the version that was read.</summary>
internal readonly struct MapUpdate<TKey, TValue>(
    ConnectedMap<TKey, TValue> map,
    TKey key,
    Func<Entry<TKey, TValue>?, TValue> change,
    long ttl
)
    where TKey : notnull
{
    private readonly int _generation = map.Client.Generation;

    public async Task<Entry<TKey, TValue>> RunAsync(CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(change);
        map.Client.Interceptor?.NoteCaller();
        var owner = map.Client.Group.Owner;
        using var running = owner.Updates.Begin(HashCode.Combine(map.Name, key));
        if ((running.Overlaps || !owner.Turns.IsIdle) && map.FindKey(key) is not null)
            return await UpdateInTurnAsync(running.Overlaps, null, cancellationToken).ConfigureAwait(false);
        var entry = await map.GetAsync(key, cancellationToken).ConfigureAwait(false);
        var value = Compute(entry);
        await map.CheckOverwriteAsync(key, cancellationToken).ConfigureAwait(false);
        var call = Begin(value, entry?.Version);
        long sentAt = BootClock.Micros();
        return await map.Rows.ChangeAsync(call, "update", cancellationToken).ConfigureAwait(false)
            ? new(key, value, map.EndWrite(call))
            : await UpdateInTurnAsync(false, (call.EndRefused(), sentAt), cancellationToken).ConfigureAwait(false);
    }

    private async Task<Entry<TKey, TValue>> UpdateInTurnAsync(
        bool overlaps,
        (bool IsBusy, long SentAt)? refusal,
        CancellationToken cancellationToken
    )
    {
        using var turn = new ContendedUpdate(map.Client.Group.Owner, map.Rows, map.FindKey(key)!);
        while (true)
        {
            var carried = refusal is var (isBusy, refusedAt)
                ? await turn.RetryAsync(isBusy, refusedAt, _generation, cancellationToken).ConfigureAwait(false)
                : await turn.BeginAsync(overlaps, _generation, cancellationToken).ConfigureAwait(false);
            var view = refusal is not null || turn.IsReserved ? map.AfterCommand : map;
            var (value, read) = await ComputeAsync(view, carried, cancellationToken).ConfigureAwait(false);
            await view.CheckOverwriteAsync(key, cancellationToken).ConfigureAwait(false);
            if (turn.Ticket is null)
                return await RaceAsync(turn, value, read, cancellationToken).ConfigureAwait(false);
            var call = Begin(value, read);
            long sentAt = BootClock.Micros();
            if (await turn.SendAsync(call, cancellationToken).ConfigureAwait(false))
            {
                turn.OnCommitted(call.Version, _generation);
                return new(key, value, map.EndWrite(call));
            }
            refusal = (call.EndRefused(), sentAt);
        }
    }

    /// <summary>Retries at once with the entry in each refusal. With a read in between, it would lose to writers that do so.</summary>
    private async Task<Entry<TKey, TValue>> RaceAsync(ContendedUpdate turn, TValue value, long? read, CancellationToken token)
    {
        while (true)
        {
            var call = Begin(value, read);
            if (await turn.SendAsync(call, token).ConfigureAwait(false))
            {
                turn.OnCommitted(call.Version, _generation);
                return new(key, value, map.EndWrite(call));
            }
            var current = map.ReadCurrentEntry(call, key);
            call.Recycle();
            (value, read) = (Compute(current), current?.Version);
            await map.CheckOverwriteAsync(key, token).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the new value, and the version of the entry from which it was computed.</summary>
    private async ValueTask<(TValue Value, long? Version)> ComputeAsync(
        ConnectedMap<TKey, TValue> view,
        CommittedRow? carried,
        CancellationToken token
    )
    {
        token.ThrowIfCancellationRequested();
        Entry<TKey, TValue>? entry;
        try
        {
            entry = carried is null
                ? await view.GetAsync(key, token).ConfigureAwait(false)
                : new(key, map.ValueOf(key, carried.Value).Value, carried.Version);
            return (Compute(entry), entry?.Version);
        }
        catch (Exception) when (carried is not null && !token.IsCancellationRequested)
        {
            // The carried value may be stale, which alone could have caused the exception.
            entry = await view.GetAsync(key, token).ConfigureAwait(false);
            if (entry?.Version == carried.Version)
                throw;
            return (Compute(entry), entry?.Version);
        }
    }

    private TValue Compute(Entry<TKey, TValue>? entry)
    {
        var value = change(entry);
        while (map.Client.Interceptor?.Conflicts(map.Rows.OperationName("update"), map.Name) == true)
            value = change(entry);
        return value;
    }

    private DataCall Begin(TValue value, long? version)
    {
        var call = map.Begin(key, value, version is null ? DataCondition.IsAbsent : DataCondition.HasVersion, version ?? 0, ttl);
        call.Generation = _generation;
        call.Ticket = 0;
        return call;
    }
}
