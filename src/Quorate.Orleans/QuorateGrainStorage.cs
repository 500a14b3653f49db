using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using StateKey = (string Type, string Key, string Name);

namespace Quorate.Orleans;

/// <summary>
/// Stores grain state in one map. An ETag is the version of an entry. Versions never repeat, so a cleared record needs no tombstone.
/// The map leaves memory for the directory, because a grain must be activated before it can clear its state.
/// </summary>
internal sealed class QuorateGrainStorage(
    string providerName,
    QuorateStorageOptions options,
    QuorateClients clients,
    IOptions<ClusterOptions> cluster,
    IActivatorProvider activators
) : IGrainStorage
{
    private readonly QuorateMap<StateKey, byte[]> _map = clients
        .GroupOf(options)
        .GetMap<StateKey, byte[]>($"orleans:state:{cluster.Value.ServiceId}:leave-headroom")
        .WithReads(ReadConsistency.Linearizable)
        .WithTimeout(options.Timeout);

    /// <summary>The digests of the values that a state object has sent without an answer, since its last successful change.</summary>
    private readonly ConditionalWeakTable<object, HashSet<string>> _unanswered = [];

    // The grain's state is changed on the grain's scheduler, so these methods return to their caller's context.
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        if (await _map.GetAsync(KeyOf(grainId, stateName), cancellationToken) is not { } entry)
        {
            Reset(grainState);
            return;
        }
        grainState.State = options.GrainStorageSerializer.Deserialize<T>(new BinaryData(entry.Value))
            ?? activators.GetActivator<T>().Create();
        (grainState.ETag, grainState.RecordExists) = (StoredForms.ETagOf(entry.Version), true);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        byte[] value = options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        long? version = await ReplaceAsync(KeyOf(grainId, stateName), grainState, value, cancellationToken);
        grainState.ETag = StoredForms.ETagOf(version ?? throw Conflict("write", stateName, grainId, grainState.ETag));
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        if (await ReplaceAsync(KeyOf(grainId, stateName), grainState, null, cancellationToken) is null)
            throw Conflict("clear", stateName, grainId, grainState.ETag);
        Reset(grainState);
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, default);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, default);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, default);

    private static StateKey KeyOf(GrainId grain, string stateName)
    {
        var (type, key) = StoredForms.KeyOf(grain);
        return (type, key, stateName);
    }

    /// <summary>The details have the form that Orleans' own providers use, and that its tests expect.</summary>
    private InconsistentStateException Conflict(string verb, string stateName, GrainId grain, string? etag) =>
        new(
            $"Cannot {verb} the state \"{stateName}\" of a grain, because it has changed since it was read: ServiceId={cluster.Value.ServiceId} "
                + $"ProviderName={providerName} GrainType={grain.Type} GrainId={grain} ETag={etag}.",
            "unknown",
            etag
        );

    private static string DigestOf(byte[]? value) => value is null ? "" : Convert.ToHexString(SHA256.HashData(value));

    /// <summary>
    /// Writes a value, or clears the state for null. Returns null on a conflict. An earlier change of the same object that was applied
    /// without an answer has outdated the ETag, but is no conflict.
    /// </summary>
    private async Task<long?> ReplaceAsync<T>(StateKey key, IGrainState<T> state, byte[]? value, CancellationToken cancellationToken)
    {
        try
        {
            long? version = await TryReplaceAsync(key, state.ETag, value, cancellationToken);
            if (!_unanswered.TryGetValue(state, out var sent))
                return version;
            var entry = version is null ? await _map.GetAsync(key, cancellationToken) : null;
            if (version is null && sent.Contains(DigestOf(entry?.Value)))
                version = await TryReplaceAsync(key, entry is null ? null : StoredForms.ETagOf(entry.Version), value, cancellationToken);
            _unanswered.Remove(state);
            return version;
        }
        catch (Exception unanswered) when (unanswered is QuorateOutcomeUnknownException or OperationCanceledException)
        {
            _unanswered.GetOrCreateValue(state).Add(DigestOf(value));
            throw;
        }
    }

    /// <returns>The new version, zero for a cleared state, or null if the ETag is outdated.</returns>
    private async Task<long?> TryReplaceAsync(StateKey key, string? etag, byte[]? value, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(etag))
        {
            if (value is not null)
                return await _map.TryAddAsync(key, value, cancellationToken);
            return await _map.ContainsKeyAsync(key, cancellationToken) ? null : 0;
        }
        if (StoredForms.VersionOf(etag) is not { } version)
            return null;
        if (value is not null)
            return await _map.TryUpdateAsync(key, value, version, cancellationToken);
        return await _map.TryRemoveAsync(key, version, cancellationToken) ? 0 : null;
    }

    private void Reset<T>(IGrainState<T> grainState) =>
        (grainState.State, grainState.ETag, grainState.RecordExists) = (activators.GetActivator<T>().Create(), null, false);
}
