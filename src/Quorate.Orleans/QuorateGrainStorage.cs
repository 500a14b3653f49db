using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using StateKey = (string Type, string Key, string Name);

namespace Quorate.Orleans;

/// <summary>
/// Stores grain state in one map. An ETag is the version of an entry. Versions never repeat, so a cleared record needs no tombstone.
/// </summary>
internal sealed class QuorateGrainStorage(
    QuorateStorageOptions options,
    QuorateClients clients,
    IOptions<ClusterOptions> cluster,
    IActivatorProvider activators
) : IGrainStorage
{
    private readonly QuorateMap<StateKey, byte[]> _map = clients
        .GroupOf(options)
        .GetMap<StateKey, byte[]>($"orleans:state:{cluster.Value.ServiceId}")
        .WithReads(ReadConsistency.Linearizable)
        .WithTimeout(options.Timeout);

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
        var key = KeyOf(grainId, stateName);
        byte[] value = options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        long? written =
            string.IsNullOrEmpty(grainState.ETag) ? await _map.TryAddAsync(key, value, cancellationToken)
            : StoredForms.VersionOf(grainState.ETag) is { } version ? await _map.TryUpdateAsync(key, value, version, cancellationToken)
            : null;
        grainState.ETag = StoredForms.ETagOf(written ?? throw Conflict("write", stateName, grainId, grainState.ETag));
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var key = KeyOf(grainId, stateName);
        bool isCleared = string.IsNullOrEmpty(grainState.ETag)
            ? !await _map.ContainsKeyAsync(key, cancellationToken)
            : StoredForms.VersionOf(grainState.ETag) is { } version && await _map.TryRemoveAsync(key, version, cancellationToken);
        if (!isCleared)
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

    private static InconsistentStateException Conflict(string verb, string stateName, GrainId grain, string? etag) =>
        new(
            $"Cannot {verb} the state \"{stateName}\" of the grain {grain}: it has changed since it was read with the ETag {etag ?? "null"}.",
            "unknown",
            etag
        );

    private void Reset<T>(IGrainState<T> grainState) =>
        (grainState.State, grainState.ETag, grainState.RecordExists) = (activators.GetActivator<T>().Create(), null, false);
}
