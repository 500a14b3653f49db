using Quorate.Runtime.Replica;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// One partition as a stopped member has it. Its whole log is applied, also what the member did not know to be committed: that may have
/// been acknowledged.
/// </summary>
internal sealed class SurvivingReplica
{
    private readonly MemberStore _store;
    private readonly PartitionLog _log;
    private readonly uint _begun;
    private bool _skipped;

    /// <summary>Throws <see cref="StorageRefusal"/> with one line when nothing can be made of what is there.</summary>
    /// <param name="store">Of the member.</param>
    /// <param name="number">Which partition; 0: the root.</param>
    /// <param name="machine">An empty one.</param>
    /// <param name="formed">What stands at index 0.</param>
    /// <param name="begun">In which epoch its versions begin.</param>
    /// <param name="notes">For people.</param>
    public SurvivingReplica(MemberStore store, int number, IStateMachine machine, ClusterConfiguration formed, uint begun, INotes notes)
    {
        (_store, Number, _begun) = (store, number, begun);
        _log = store.Journal.Partition(number);
        var mesh = Nobody.MeshOf(store.Identity);
        Sessions = new SessionHost(store.Identity.Self, 0, 0, new SessionOptions(), machine, new PeerFrames(mesh, number),
            Nobody.Instance, notes);
        if (number != 0) Sessions.Table.BeginAbove(begun);
        Restore(formed);
    }

    public int Number { get; }
    public SessionHost Sessions { get; }

    /// <summary>Whose copy it is.</summary>
    public (ReplicaId Id, ulong Directory) Owner => (_store.Identity.Self, _store.DirectoryOf(Number));

    /// <summary>The members, as the newest configuration in its log has them.</summary>
    public ClusterConfiguration Latest => _store.LatestConfiguration(Number) ?? Sessions.Configuration;

    /// <summary>Entries behind its position that are left out: what is damaged, and all that rests on it.</summary>
    public long LeftOut => _log.Map.Last - Sessions.AppliedIndex;

    /// <summary>No epoch, ballot or ring that this member promised or saw is above it.</summary>
    public ulong HighestTerm => Math.Max(_log.Promise.Term, Math.Max(_log.Map.LastTerm, Sessions.Table.Epoch - _begun));

    /// <summary>
    /// It becomes a new cluster's, with this configuration: everything that is counted goes on above what the lost members may have given
    /// out, and <paramref name="drawn"/> more. Returns the term that nobody may vote below.
    /// </summary>
    /// <param name="configuration">The first configuration in the new cluster.</param>
    /// <param name="jump">Where its epochs continue.</param>
    /// <param name="drawn">A random number.</param>
    public ulong BeginAnew(ClusterConfiguration configuration, EpochJump jump, int drawn)
    {
        ulong term = jump.TermAfter(_begun, HighestTerm);
        Sessions.BeginEntry(Sessions.AppliedIndex + 1, Sessions.AppliedTerm); // where the new configuration stands
        Sessions.Adopt(configuration);
#if MUTANTS
        if (Mutants.On(Mutant.NewClusterCountsOn)) return term;
#endif
        Sessions.Table.BeginAnew(_begun + (uint)term, NewCluster.Jump + drawn);
        (Sessions.Machine as INumberingMachine)?.SkipNumbers(NewCluster.Jump + drawn);
        (Sessions.Machine as IIdIssuingMachine)?.RecordRecovery(Sessions.Table.Epoch);
        if (Number != 0) Sessions.Table.CloseTerm(); // shows that this state has had no leader yet (RecoveryHoldBack)
        return term;
    }

    private void Restore(ClusterConfiguration formed)
    {
        Sessions.Begin(formed);
        if (_log.BaseLost) throw new StorageRefusal($"{DamageOf()}: the rest of the log is worth nothing " +
            $"without it. Restore that file from a backup, or try the directory of another member");
        var body = _store.Snapshots.Newest(Number);
        if (!body.Snapshot.IsNone) RestoreSnapshot(body);
        long last = _log.Map.Last;
        Mutants.Swap(Mutant.NewClusterWithoutTail, ref last, body.Snapshot.Index);
        while (Sessions.AppliedIndex < last && _store.TryReadNow(Number, Sessions.AppliedIndex + 1, out var entry) && Follows(entry))
            Sessions.Apply(entry);
    }

    private string DamageOf() =>
        _store.Damage.FirstOrDefault(d => d.Partition == Number)?.ToString() ?? $"{PartitionLog.NameOf(Number)} has no begin";

    private void RestoreSnapshot(in BodyHandle body)
    {
        IReplicaState state = Sessions;
        ConfigurationAt? configuration = null;
        state.BeginRestore();
        var reader = _store.Snapshots.OpenForRestore(body);
        bool whole = true;
        while (whole && reader.ReadSlice(out var slice)) whole = state.RestoreSlice(slice, ref configuration);
        if (!whole || !state.EndRestore() || configuration is null || state.Digest != body.Snapshot.Digest)
        {
            throw new StorageRefusal($"the snapshot at {body.Snapshot.Index} of {PartitionLog.NameOf(Number)} does not give the state " +
                "that it was made of");
        }
        state.EndInstall(body.Snapshot, configuration);
    }

    /// <summary>
    /// Under Multi-Paxos a member may hold votes of an older ballot above those of a newer one. 1. A newer leader decided another value
    /// for slot 9 than the one voted for here. 2. Slot 10 still holds what the older leader had computed on its own slot 9.
    /// 3. Applied, it would rest on a write that does not exist. It shows in the log: a command of the last opened term behind one that
    /// the fence skips (sessions.md §3.2).
    /// </summary>
    private bool Follows(in EntryView entry)
    {
        if (entry.Kind != EntryKind.Command)
        {
            _skipped = false;
            return true;
        }
        var command = Command.Read(entry.Payload);
        if (command.Kind >= CommandKind.Request) return true; // judged at apply, whatever stands before it
        bool counts = command.Term == Sessions.Table.OpenedTerm;
#if MUTANTS
        if (Mutants.On(Mutant.NewClusterTakesAnyVote)) return true;
#endif
        if (counts && _skipped) return false;
        _skipped |= !counts;
        return true;
    }
}
