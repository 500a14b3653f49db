using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Replaces the state with a snapshot, at startup or when a leader sends one. The latter takes several turns, so that heartbeats are still
/// answered. Meanwhile, nothing is applied and no client is served.
/// </summary>
internal partial class ReplicaHost
{
    /// <summary>Bytes of a snapshot that one turn restores.</summary>
    private const int RestoreBytesPerTurn = 512 * 1024;

    private Restoration? _installing;

    private sealed class Restoration(SnapshotReader reader, BodyHandle body)
    {
        public readonly SnapshotReader Reader = reader;
        public readonly BodyHandle Body = body;
        public ConfigurationAt? Configuration;

        /// <summary>The bytes of the current slice that were restored, or 0 if the next slice is due.</summary>
        public int Taken;
    }

    /// <summary>Gets whether an install is spread over several turns.</summary>
    private protected virtual bool InstallsInSlices => true;

    /// <summary>Gets a value indicating whether an install, or an operation of the state, is spanning several turns.</summary>
    private bool IsBusy => _installing is not null || _state.IsBusy;

    /// <summary>
    /// Starts to install a snapshot. Clients are disconnected first, and later entries are applied after it (sessions.md §6.3).
    /// </summary>
    private void Install(in BodyHandle body)
    {
        _eventLog.Log(LogEvent.Snapshot, 1, $"installing a snapshot at index {body.Snapshot.Index}");
        if (_writer is not null && !_finished)
        {
            _writer.Abandon(); // this raises no event, unlike a finished snapshot
            EndWriting();
            AnswerSnapshot("the snapshot was superseded by one from the leader");
        }
        _state.BeginInstall();
        _unfinished = default;
        _deliverTo = body.Snapshot.Index;
        if (InstallsInSlices)
            _installing = BeginRestore(body);
        else
            EndInstall(body, Restore(body));
    }

    private void ContinueInstalling()
    {
        if (_installing is not { } installing || !RestoreSome(installing, RestoreBytesPerTurn))
            return;
        _installing = null;
        EndInstall(installing.Body, installing.Configuration!);
    }

    private void EndInstall(in BodyHandle body, ConfigurationAt configuration)
    {
        _state.EndInstall(body.Snapshot, configuration);
        Peak.Reset();
        _keepFrom = _coverTo = 0;
        _observer?.OnInstalled(body.Snapshot);
    }

    private ConfigurationAt RestoreAtStart(in SnapshotIdentity snapshot)
    {
        var configuration = Restore(_store.Snapshots.Newest(Partition));
        _state.EndInstall(snapshot, configuration);
        return configuration;
    }

    private protected virtual ConfigurationAt Restore(in BodyHandle body)
    {
        var restoration = BeginRestore(body);
        RestoreSome(restoration, long.MaxValue);
        return restoration.Configuration!;
    }

    private Restoration BeginRestore(in BodyHandle body)
    {
        _state.BeginRestore();
        return new Restoration(_store.Snapshots.OpenForRestore(body), body);
    }

    /// <summary>
    /// Restores up to the specified number of bytes. Returns true once the state is complete and matches the snapshot's digest.
    /// </summary>
    private bool RestoreSome(Restoration r, long max)
    {
        bool whole = true;
        while (whole && max > 0)
        {
            if (r.Taken == 0 && !r.Reader.ReadSlice(out _))
            {
                whole = _state.EndRestore() && r.Configuration is not null && _state.Digest == r.Body.Snapshot.Digest;
                if (whole)
                    return true;
                break;
            }
            int before = r.Taken;
            whole = _state.RestoreSome(r.Reader.Slice, ref r.Taken, ref r.Configuration);
            max -= Math.Max(1, r.Taken - before);
            if (r.Taken == r.Reader.Slice.Length)
                r.Taken = 0;
        }
        if (whole)
            return false;
        long index = r.Body.Snapshot.Index;
        throw new InvariantException(
            "SnapshotRestores",
            $"the snapshot at index {index} does not reproduce the state that it was taken from"
        );
    }
}
