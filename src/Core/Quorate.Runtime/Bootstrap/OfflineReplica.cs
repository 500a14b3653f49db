using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime.Bootstrap;

/// <summary>The state of one partition outside a running member. It comes from a data directory or from a backup.</summary>
internal class OfflineReplica
{
    private readonly uint _firstEpoch;
    private ConfigurationAt? _restored;

    /// <param name="number">The partition number; 0 for the root.</param>
    /// <param name="firstEpoch">The epoch in which the partition's versions begin.</param>
    public OfflineReplica(Mesh mesh, ReplicaId self, int number, IStateMachine machine, uint firstEpoch, IEventLog eventLog)
    {
        Number = number;
        _firstEpoch = number == 0 ? 0 : firstEpoch; // the bootstrap record of a recovered root has none, so its term must include it
        Sessions = new SessionHost(
            self,
            0,
            0,
            new SessionOptions(),
            machine,
            new PeerFrames(mesh, number),
            OfflineEnvironment.Instance,
            eventLog
        );
        if (firstEpoch != 0)
            Sessions.Table.SetFirstEpoch(firstEpoch);
    }

    public int Number { get; }
    public SessionHost Sessions { get; }

    /// <summary>Gets the highest epoch, ballot or ring number that the state shows.</summary>
    public virtual ulong HighestTerm => Math.Max(Sessions.AppliedTerm, Sessions.Table.Epoch - _firstEpoch);

    /// <summary>Gets the identity that a snapshot of the current state has.</summary>
    public SnapshotIdentity Position => new(Sessions.AppliedIndex, Sessions.AppliedTerm, StateSnapshots.DigestOf(Sessions));

    /// <summary>Creates an empty replica that belongs to no data directory.</summary>
    public static OfflineReplica Create(int number, IStateMachine machine, uint firstEpoch)
    {
        var offline = OfflineEnvironment.Instance;
        var self = new ReplicaId(1);
        return new OfflineReplica(
            new Mesh(offline, offline, new MeshIdentity(self, 1, 1, 1), offline),
            self,
            number,
            machine,
            firstEpoch,
            offline
        );
    }

    public void BeginRestore() => ((IReplicaState)Sessions).BeginRestore();

    /// <summary>Restores one slice of a snapshot. Returns false if it is malformed.</summary>
    public bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        int taken = 0;
        return StateSnapshots.Restore(Sessions, slice, ref taken, inSteps: false, ref _restored);
    }

    /// <summary>Finishes restoring. Returns false if the slices do not reproduce the state that the snapshot was taken from.</summary>
    public bool EndRestore(in SnapshotIdentity snapshot)
    {
        IReplicaState state = Sessions;
        if (!state.EndRestore() || _restored is null || state.Digest != snapshot.Digest)
            return false;
        state.EndInstall(snapshot, _restored);
        return true;
    }

    /// <summary>
    /// Adopts the configuration of the recovered cluster, and moves all counters above anything that the lost members may have issued, plus
    /// <paramref name="randomOffset"/>. Returns the lowest term in which votes are allowed.
    /// </summary>
    /// <param name="maxLeaseMillis">The minimum time for which the recovered replica refuses clients.</param>
    public ulong Recover(ClusterConfiguration configuration, EpochJump jump, int randomOffset, int maxLeaseMillis = 0)
    {
        ulong term = jump.TermAfter(_firstEpoch, HighestTerm);
        Sessions.BeginBatch(Sessions.AppliedIndex + 1, Sessions.AppliedTerm); // the position of the new configuration
        Sessions.ApplyConfiguration(configuration);
#if MUTANTS
        if (Mutants.On(Mutant.NewClusterCountsOn))
            return term;
#endif
        Sessions.Table.BeginRecovery(_firstEpoch + (uint)term, NewCluster.Jump + randomOffset);
        if (Sessions.Table.HoldBack is { } holdBack && holdBack.TimeoutMillis < maxLeaseMillis)
            Sessions.Table.Attach(holdBack, holdBack.Attached, maxLeaseMillis);
        (Sessions.Machine as INumberingMachine)?.SkipNumbers(NewCluster.Jump + randomOffset);
        (Sessions.Machine as IIdIssuingMachine)?.RecordRecovery(Sessions.Table.Epoch);
        if (Number != 0)
            Sessions.Table.CloseTerm(); // shows that this state has had no leader yet (RecoveryHoldBack)
        return term;
    }
}
