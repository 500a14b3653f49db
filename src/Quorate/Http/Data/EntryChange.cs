using Quorate.Client;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>Changes one entry of a map atomically with the check of a request's preconditions.</summary>
internal sealed class EntryChange(ConnectedMap<string, byte[]> map, string key, EntryCondition condition)
{
    private const int MaxAttempts = 32;

    /// <summary>Returns the new version, or null if the condition does not hold.</summary>
    public Task<long?> SetAsync(byte[] value, long ttl) =>
        condition switch
        {
            { IsNone: true } => SetAlwaysAsync(value, ttl),
            { IsAbsent: true } => TrySetAsync(value, ttl, null),
            { Version: { } known } => TrySetAsync(value, ttl, known),
            _ => CompareAndChangeAsync(version => TrySetAsync(value, ttl, version)),
        };

    /// <summary>Returns false if the entry does not exist, or the condition does not hold.</summary>
    public Task<bool> RemoveAsync() =>
        ChangeExistingAsync(version => version is { } known ? map.TryRemoveAsync(key, known) : map.RemoveAsync(key));

    /// <inheritdoc cref="RemoveAsync"/>
    public Task<bool> SetTtlAsync(long ttl) => ChangeExistingAsync(version => map.SetTtlAsync(key, ttl, version, CancellationToken.None));

    /// <param name="tryChange">Changes the entry if it has a version, or with null if it exists.</param>
    private async Task<bool> ChangeExistingAsync(Func<long?, Task<bool>> tryChange)
    {
        if (condition.IsNone)
            return await tryChange(null).ConfigureAwait(false);
        if (condition.Version is { } known)
            return await tryChange(known).ConfigureAwait(false);
        // Versions are positive, so 0 reports that there was nothing to change.
        return await CompareAndChangeAsync(async version =>
                    version is not { } read ? 0
                    : await tryChange(read).ConfigureAwait(false) ? read
                    : null
                )
                .ConfigureAwait(false) > 0;
    }

    private async Task<long?> SetAlwaysAsync(byte[] value, long ttl) =>
        await map.SetAsync(key, value, ttl, CancellationToken.None).ConfigureAwait(false);

    private Task<long?> TrySetAsync(byte[] value, long ttl, long? version) =>
        version is { } known
            ? map.TrySetAsync(key, value, DataCondition.HasVersion, known, ttl, "update", CancellationToken.None)
            : map.TrySetAsync(key, value, DataCondition.IsAbsent, 0, ttl, "add", CancellationToken.None);

    /// <summary>Reads the entry, checks the condition, and changes that version. Repeats this if another writer came first.</summary>
    private async Task<long?> CompareAndChangeAsync(Func<long?, Task<long?>> tryChange)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            long? version = (await map.GetAsync(key).ConfigureAwait(false))?.Version;
            if (!condition.MatchHolds(version) || !condition.NoneMatchHolds(version))
                return null;
            if (await tryChange(version).ConfigureAwait(false) is { } result)
                return result;
        }
        throw new QuorateUnavailableException($"the entry was not changed after {MaxAttempts} conflicts with other writers; try again");
    }
}
