using Quorate.Runtime.History;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// The replica of one partition at a stopped member. Its whole log is applied, including entries that the member did not know to be
/// committed, because they may have been acknowledged.
/// </summary>
internal sealed class SurvivingReplica : OfflineReplica
{
    private readonly MemberStore _store;
    private readonly MemberStore _memberStore;
    private readonly PartitionLog _log;
    private bool _skipped;

    /// <summary>Loads the replica. Throws <see cref="StorageRefusal"/> if its data is unusable.</summary>
    /// <param name="number">The partition number; 0 for the root.</param>
    /// <param name="formed">The configuration at index 0.</param>
    /// <param name="begun">The epoch in which the partition's versions begin.</param>
    /// <param name="memberStore">The member's own store, which has the histories, if the replica is in another one.</param>
    public SurvivingReplica(
        MemberStore store,
        int number,
        IStateMachine machine,
        ClusterConfiguration formed,
        uint begun,
        IEventLog eventLog,
        MemberStore? memberStore = null
    )
        : base(OfflineEnvironment.MeshOf(store.Identity), store.Identity.Self, number, machine, begun, eventLog)
    {
        _store = store;
        _memberStore = memberStore ?? store;
        _log = store.Journal.Partition(number);
        Restore(formed);
    }

    /// <summary>Gets the member and directory that hold this copy.</summary>
    public (ReplicaId Id, ulong Directory) Owner => (_store.Identity.Self, _store.DirectoryOf(Number));

    /// <summary>Gets the newest configuration in the log.</summary>
    public ClusterConfiguration Latest => _store.LatestConfiguration(Number) ?? Sessions.Configuration;

    /// <summary>Gets the number of entries that are discarded because they are damaged or depend on a damaged entry.</summary>
    public long DiscardedEntries => _log.Map.Last - Sessions.AppliedIndex;

    /// <summary>Gets the highest epoch, ballot or ring number that this member has promised or seen.</summary>
    public override ulong HighestTerm => Math.Max(_log.Promise.Term, Math.Max(_log.Map.LastTerm, base.HighestTerm));

    private SavedHistory? History => SavedHistory.Decode(_memberStore.History.RecordOf(Number), Owner.Directory);

    /// <summary>Compares epochs rather than terms, because Multi-Paxos stores old entries under the ballot in which they arrive.</summary>
    public bool IsNewerThan(SurvivingReplica other) =>
        (Sessions.Table.Epoch, Sessions.AppliedIndex).CompareTo((other.Sessions.Table.Epoch, other.Sessions.AppliedIndex)) > 0;

    /// <inheritdoc cref="SavedHistory.ConflictsWith"/>
    public bool ConflictsWith(SurvivingReplica other, bool mayRollBack) =>
        History is { } own && other.History is { } theirs && own.ConflictsWith(theirs, mayRollBack);

    private void Restore(ClusterConfiguration formed)
    {
        Sessions.Begin(formed);
        if (_log.BaseLost)
            throw new StorageRefusal(
                $"{DamageOf()}: the rest of the log is unusable without that data. Restore the file from a backup, "
                    + "or try the directory of another member"
            );
        var body = _store.Snapshots.Newest(Number);
        if (!body.Snapshot.IsNone)
            RestoreSnapshot(body);
        long last = _log.Map.Last;
        Mutants.Swap(Mutant.NewClusterWithoutTail, ref last, body.Snapshot.Index);
        while (Sessions.AppliedIndex < last && _store.TryReadNow(Number, Sessions.AppliedIndex + 1, out var entry) && Follows(entry))
            Sessions.Apply(entry);
    }

    private string DamageOf() =>
        _store.Damage.FirstOrDefault(d => d.Partition == Number)?.ToString()
        ?? $"{PartitionLog.NameOf(Number)} has lost the start of its log";

    private void RestoreSnapshot(in BodyHandle body)
    {
        BeginRestore();
        var reader = _store.Snapshots.OpenForRestore(body);
        bool whole = true;
        while (whole && reader.ReadSlice(out var slice))
            whole = RestoreSlice(slice);
        if (!whole || !EndRestore(body.Snapshot))
        {
            throw new StorageRefusal(
                $"{PartitionLog.NameOf(Number)}: the snapshot at index {body.Snapshot.Index} does not reproduce "
                    + "the state that it was taken from. Try the directory of another member"
            );
        }
    }

    /// <summary>
    /// Determines whether an entry may be applied. With Multi-Paxos, votes of an older ballot can follow those of a newer one. In the log,
    /// this shows as a command of the last opened term after one that the term fence skips (sessions.md §3.2).
    /// <code>
    /// 1. A newer leader decided another value for slot 9 than the one that this member voted for.
    /// 2. Slot 10 still holds what the older leader computed from its own slot 9.
    /// 3. Applying slot 10 would depend on a write that does not exist.
    /// </code>
    /// </summary>
    private bool Follows(in EntryView entry)
    {
        if (entry.Kind != EntryKind.Command)
        {
            _skipped = false;
            return true;
        }
        var command = Command.Read(entry.Payload);
        if (command.Kind >= CommandKind.Request)
            return true; // validated at apply time, so earlier entries do not matter
        bool counts = command.Term == Sessions.Table.OpenedTerm;
        Mutants.Swap(Mutant.NewClusterTakesAnyVote, ref counts, true);
        if (counts && _skipped)
            return false;
        _skipped |= !counts;
        return true;
    }
}
