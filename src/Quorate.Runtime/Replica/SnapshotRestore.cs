using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Replaces the state with one snapshot, at startup or when a leader sends it. The latter takes several turns, so that heartbeats are still
/// answered. Meanwhile, nothing is applied and no client is served.
/// </summary>
internal sealed class SnapshotRestore
{
    /// <summary>The bytes of a snapshot that one turn restores.</summary>
    public const int TurnBytes = 512 * 1024;

    private readonly IReplicaState _state;
    private readonly SnapshotReader _reader;
    private ConfigurationAt? _configuration;

    /// <summary>The bytes of the current slice that were restored, or 0 if the next slice is due.</summary>
    private int _taken;

    /// <summary>Empties the state and opens the snapshot.</summary>
    public SnapshotRestore(IReplicaState state, MemberStore store, in BodyHandle body)
    {
        _state = state;
        Snapshot = body.Snapshot;
        state.BeginRestore();
        _reader = store.Snapshots.OpenForRestore(body);
    }

    public SnapshotIdentity Snapshot { get; }

    /// <summary>Restores up to the specified number of bytes.</summary>
    /// <returns>The snapshot's configuration once the state is complete and matches the digest, or <see langword="null"/> before.</returns>
    public ConfigurationAt? Continue(long maxBytes)
    {
        while (maxBytes > 0)
        {
            if (_taken == 0 && !_reader.ReadSlice(out _))
                return Finish();
            int before = _taken;
            if (!_state.RestoreSome(_reader.Slice, ref _taken, ref _configuration))
                throw Mismatch();
            maxBytes -= Math.Max(1, _taken - before);
            if (_taken == _reader.Slice.Length)
                _taken = 0;
        }
        return null;
    }

    private ConfigurationAt Finish()
    {
        if (!_state.EndRestore() || _configuration is null || _state.Digest != Snapshot.Digest)
            throw Mismatch();
        return _configuration;
    }

    private InvariantException Mismatch() =>
        new("SnapshotRestores", $"the snapshot at index {Snapshot.Index} does not reproduce the state that it was taken from");
}
