using Quorate.Client;

namespace Quorate.Http.Data;

/// <summary>Changes one entry of a map atomically with the check of a request's preconditions.</summary>
internal sealed class EntryChange(QuorateMap<string, byte[]> map, string key, EntryCondition condition)
{
    private const int MaxAttempts = 32;

    /// <summary>Returns the new version, or null if the condition does not hold.</summary>
    public Task<long?> SetAsync(byte[] value, TimeSpan? life) =>
        condition switch
        {
            { IsNone: true } => SetAlwaysAsync(value, life),
            { IsAbsent: true } => TrySetAsync(value, life, null),
            { Version: { } known } => TrySetAsync(value, life, known),
            _ => CompareAndChangeAsync(version => TrySetAsync(value, life, version)),
        };

    /// <summary>Returns false if the entry does not exist, or the condition does not hold.</summary>
    public async Task<bool> RemoveAsync()
    {
        if (condition.IsNone)
            return await map.RemoveAsync(key).ConfigureAwait(false);
        if (condition.Version is { } known)
            return await map.TryRemoveAsync(key, known).ConfigureAwait(false);
        // Versions are positive, so 0 reports that there was nothing to remove.
        return await CompareAndChangeAsync(async version =>
                    version is not { } read ? 0
                    : await map.TryRemoveAsync(key, read).ConfigureAwait(false) ? read
                    : null
                )
                .ConfigureAwait(false) > 0;
    }

    private async Task<long?> SetAlwaysAsync(byte[] value, TimeSpan? life) =>
        await (life is { } span ? map.SetAsync(key, value, span) : map.SetAsync(key, value)).ConfigureAwait(false);

    private async Task<long?> TrySetAsync(byte[] value, TimeSpan? life, long? version) =>
        (version, life) switch
        {
            (null, null) => await map.TryAddAsync(key, value).ConfigureAwait(false),
            (null, { } span) => await map.TryAddAsync(key, value, span).ConfigureAwait(false),
            ({ } known, null) => await map.TryUpdateAsync(key, value, known).ConfigureAwait(false),
            ({ } known, { } span) => await ((ConnectedMap<string, byte[]>)map)
                .TryUpdateAsync(key, value, known, span)
                .ConfigureAwait(false),
        };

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
