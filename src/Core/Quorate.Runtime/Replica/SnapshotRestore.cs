using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Replaces the state with one snapshot, at startup or when a leader sends it. The latter takes several turns, so that heartbeats are still
/// answered. Meanwhile, nothing is applied and no client is served.
/// </summary>
internal sealed class SnapshotRestore
{
    /// <summary>The work of reading, checking and decoding a byte of a snapshot.</summary>
    public const int WorkPerByte = 4;

    /// <summary>The most bytes that one step reads. Only the first slices of a snapshot are much longer.</summary>
    private const int ReadBytes = 512 * 1024;

    private readonly IRestorable _state;
    private readonly SnapshotReader _reader;
    private ConfigurationAt? _configuration;
    private TurnMeter.Claim _claim;

    /// <summary>The bytes of the current slice that were restored, or 0 if the next slice is due.</summary>
    private int _taken;
    private bool _hasAllSlices;

    /// <summary>Empties the state and opens the snapshot.</summary>
    public SnapshotRestore(IRestorable state, MemberStore store, in BodyHandle body)
    {
        _state = state;
        Body = body;
        state.BeginRestore();
        _reader = store.Snapshots.OpenForRestore(body);
    }

    public BodyHandle Body { get; }

    /// <summary>Gets the places of the restored slices in the snapshot.</summary>
    public List<(long At, int Length)> Extents { get; } = [];

    /// <summary>Restores as much as the meter allows.</summary>
    /// <returns>The snapshot's configuration once the state is complete and matches the digest, or <see langword="null"/> before.</returns>
    public ConfigurationAt? Continue(TurnMeter meter)
    {
        while (meter.MayStep(TurnActivity.Upkeep, ref _claim))
        {
            if (!_hasAllSlices)
                ReadAndRestore(meter);
            else if (!_state.ContinueRestore())
                return Finish();
        }
        return null;
    }

    private void ReadAndRestore(TurnMeter meter)
    {
        _hasAllSlices = _taken == 0 && !_reader.ReadSome(ReadBytes);
        if (_hasAllSlices)
            return;
        if (_reader.LackingBytes > 0)
            meter.Spend(ReadBytes);
        else
            RestoreSome(meter);
    }

    private void RestoreSome(TurnMeter meter)
    {
        int before = _taken;
        if (!_state.RestoreSome(_reader.Slice, ref _taken, ref _configuration))
            throw Mismatch();
        meter.Spend(Work.Request + (long)WorkPerByte * (_taken - before));
        if (_taken < _reader.Slice.Length)
            return;
        Extents.Add((_reader.Position - _taken, _taken));
        _taken = 0;
    }

    private ConfigurationAt Finish()
    {
        if (!_state.EndRestore() || _configuration is null || _state.Digest != Body.Snapshot.Digest)
            throw Mismatch();
        return _configuration;
    }

    private InvariantException Mismatch() =>
        new("SnapshotRestores", $"the snapshot at index {Body.Snapshot.Index} does not reproduce the state that it was taken from");
}
