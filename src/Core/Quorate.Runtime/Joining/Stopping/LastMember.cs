using Quorate.Runtime.Groups;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime.Joining;

/// <summary>Writes the backups of a member whose data may end with its process.</summary>
internal interface IDepartureBackups
{
    /// <summary>Starts a backup that supersedes the previous one. The callback learns on the event loop whether it was written.</summary>
    /// <param name="stalled">The partitions without a quorum, which must not prevent a backup of the others.</param>
    void Write(bool isFinal, int[] stalled, Action<bool> completed);
}

/// <summary>Saves the data of a departing member that has no successor, and ends its part of the cluster (joining.md §6.1).</summary>
internal sealed class LastMember(
    Instance instance,
    SessionHost root,
    GroupHost groups,
    ManagedPeers peers,
    Func<PendingRepairs> findRepairs
)
{
    /// <summary>The time without a linked successor before a provisional backup, and between two of them.</summary>
    private const long ProvisionalMicros = 2_000_000;

    /// <summary>How long the final backup waits for a quorum.</summary>
    private const long OutageMicros = 5_000_000;

    private long _provisionalAt = Instant.Never;
    private bool _isWritingProvisional;
    private long _closedAt;
    private long _servedAt;
    private bool _hasStartedFinal;
    private bool _mayLackWrites;
    private bool _isSaved;
    private int[] _stalled = [];

    /// <summary>Gets how the data was lost, or <see langword="null"/> if all of it is in the final backup.</summary>
    public string? Loss =>
        _isSaved && _stalled.Length > 0
            ? $"the final backup may lack {Health.ListFormat.Partitions(_stalled)}, which had no quorum. Keep the data directories"
        : _isSaved && !_mayLackWrites ? null
        : _isSaved ? "another member still served clients during the final backup, so the newest writes may be missing from it"
        : "this member stops without a successor and without a final backup, so the data of the cluster is DISCARDED with the disks of "
            + "its members. To keep it, start them again with their data directories"
            + (instance.Backups is null ? ". Set backupDirectory in order to get a final backup" : "");

    /// <summary>Gets a value indicating whether the final backup has ended, or the member writes none.</summary>
    public bool HasEndedBackup { get; private set; }

    /// <summary>Writes backups while no successor is linked, because the process may be killed at any time.</summary>
    public void BackUpProvisionally(long now)
    {
        _provisionalAt =
            _isWritingProvisional || peers.HasLinkedSuccessor ? Instant.Never : Math.Min(_provisionalAt, now + ProvisionalMicros);
        if (now < _provisionalAt || !root.Serving || instance.Backups is not { } backups)
            return;
        _isWritingProvisional = true;
        backups.Write(isFinal: false, findRepairs().FindStalled(), _ => (_isWritingProvisional, _provisionalAt) = (false, Instant.Never));
    }

    /// <summary>Disconnects the clients for good, so that no write is acknowledged after the final backup has begun.</summary>
    /// <param name="hasData">Whether there is anything to save.</param>
    public void Close(long now, bool hasData)
    {
        (_closedAt, _servedAt) = (now, now);
        groups.Gossip?.Retire();
        RefuseClients();
        HasEndedBackup = !hasData || instance.Backups is null;
    }

    /// <summary>Takes the next step after <see cref="Close"/>, and returns whether the member may stop.</summary>
    public bool TryFinish(long now)
    {
        RefuseClients(); // a replica may have opened since
        long timeouts = (now - _closedAt) / instance.Settings.LeaveTimeoutMicros;
        bool awaitsClosing = timeouts == 0 && peers.IsAnyIn(StopStage.Draining, StopStage.Released);
        if (root.Serving)
            _servedAt = now;
        if (!HasEndedBackup && !_hasStartedFinal && !awaitsClosing)
            WriteFinalBackup();
        bool isNeeded = awaitsClosing || peers.IsAnyIn(StopStage.Closed, StopStage.Closed);
        Mutants.Swap(Mutant.FinalBackupLosesQuorum, ref isNeeded, false);
        return (HasEndedBackup && !isNeeded) || now - _servedAt >= OutageMicros || timeouts >= Departure.MaxTimeouts;
    }

    private void WriteFinalBackup()
    {
        (_hasStartedFinal, _mayLackWrites) = (true, peers.IsAnyIn(StopStage.None, StopStage.Released));
        _stalled = findRepairs().FindStalled();
        instance.Backups!.Write(isFinal: true, _stalled, isWritten => (_isSaved, HasEndedBackup) = (isWritten, true));
    }

    private void RefuseClients()
    {
#if MUTANTS
        if (Mutants.On(Mutant.FinalBackupBesideClients))
            return;
#endif
        root.RefuseClients();
        foreach (var partition in groups.All)
            partition.Sessions.RefuseClients();
    }
}
