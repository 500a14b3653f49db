using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Restarts, empty, a partition of storage level <c>mapped</c> or <c>memory</c> whose data all replicas have lost (partitions.md §4.6).
/// <code>
/// 1. The root's leader learns that no replica can continue, and submits Lost. The partition is now leaving, and no member restarts it.
/// 2. Each member stops its replica and submits Over, even a member whose directory is not known here.
/// 3. One maximum session timeout after the partition has become unable to commit, the root's leader submits Renew: the same
///    slots get a partition under a new number, above every epoch that the old one can have used.
/// 4. Its members persist their replica assignments, as for a new group. The partition is then listed, and starts.
/// </code>
/// </summary>
internal sealed partial class GroupCatalog
{
    private AnswerCode MarkLost(ref ByteReader r, Rows rows)
    {
        if (FindIn(ref r, rows, GroupState.Listed) is not var (group, at))
            return AnswerCode.No;
        if (!group.IsVolatile)
            throw new FunctionException($"partition {at.Number} is on disks: it is never given up by itself");
        if (group.Protocol == GroupRow.PrimaryBackup && HasInSyncReplica(rows, group, at))
            return AnswerCode.No;
        Change(rows, group, at with { State = GroupState.Leaving, Reported = [], Emptied = [] });
        return AnswerCode.Done;
    }

    /// <summary>Checks whether the view has an in-sync replica. A member that is being removed and is not running does not count.</summary>
    private bool HasInSyncReplica(Rows rows, GroupRow group, GroupPartition at) =>
        !HasEnded(rows, group, at with { Reported = [] })
        && views?.HasEnded(ViewOf(rows, group, at), id => !group.Drained.Contains(id.Value)) != false; // another member is in sync

    private AnswerCode Renew(ref ByteReader r, Rows rows)
    {
        var found = FindIn(ref r, rows, GroupState.Leaving, GroupState.Offered);
        var offered = ClusterConfiguration.Decode(r.Sized());
        int held = r.AtEnd ? 0 : r.Int32();
        if (r.Failed || found is not var (group, at))
            return AnswerCode.No;
        if (offered is not { VoterCount: > 0 } planned)
            throw new FunctionException("what is offered for a partition is no configuration");
        bool isLeft = at.State == GroupState.Offered || HasEnded(rows, group, at);
        Mutants.Swap(Mutant.RenewedBesideTheOld, ref isLeft, true);
        if (!isLeft)
            throw new FunctionException($"partition {at.Number} of \"{group.Name}\" may still serve: its members must end it first");
        uint epoch = Math.Max(CatalogRows.HighestEpoch(rows, group.Name), group.LastEpochOf(at)) + 1;
        Mutants.Swap(Mutant.RenewedInOldEpoch, ref epoch, group.EpochOf(at));
        if (epoch >= MaxEpoch - group.EpochsAhead)
            throw new FunctionException($"the versions of \"{group.Name}\" are used up: take another group");
        var head = CatalogRows.Head(rows);
        CatalogRows.RemoveOffer(rows, group);
        CatalogRows.DeleteViews(rows, group with { Partitions = [at] });
        head.AddGone(at.Number, 1);
        var renewed = new GroupPartition(head.AllocateNumbers(1, held), planned, []) { State = GroupState.Offered, Epoch = epoch };
        group = CatalogRows.Replace(group, at.Number, renewed);
        CatalogRows.IndexEachPartition(rows, group);
        CatalogRows.PutEpoch(rows, group.Name, epoch);
        CatalogRows.Put(rows, head);
        CatalogRows.Put(rows, group);
        return AnswerCode.Done;
    }

    private static AnswerCode RecordEpoch(ref ByteReader r, Rows rows)
    {
        int partition = r.Int32();
        uint epoch = r.UInt32();
        if (r.Failed || CatalogRows.Find(rows, partition) is not { } group)
            return AnswerCode.No;
        var at = CatalogRows.PartitionOf(group, partition);
        if (epoch >= MaxEpoch - group.EpochsAhead || epoch + group.EpochsAhead / 2 <= group.LastEpochOf(at))
            return AnswerCode.No;
        Change(rows, group, at with { LastEpoch = epoch + group.EpochsAhead });
        return AnswerCode.Done;
    }

    /// <summary>Records the epochs of a group that is being deleted, because its members may have lost track of them.</summary>
    private static void KeepEpochs(Rows rows, GroupRow group)
    {
        if (!group.IsVolatile)
            return;
        uint last = Math.Min(group.Partitions.Max(p => group.LastEpochOf(p)), MaxEpoch);
        if (last > CatalogRows.HighestEpoch(rows, group.Name))
            CatalogRows.PutEpoch(rows, group.Name, last);
    }

    /// <summary>Checks whether the partition can no longer commit anything.</summary>
    private bool HasEnded(Rows rows, GroupRow group, GroupPartition at) =>
        group.Protocol != GroupRow.PrimaryBackup || views is null
            ? at.HasEnded
            : views.HasEnded(ViewOf(rows, group, at), at.HasReportedOver);

    /// <summary>Reads a partition number and a version. Finds that partition if its group is listed and still has that version.</summary>
    private static (GroupRow, GroupPartition)? FindIn(ref ByteReader r, Rows rows, params ReadOnlySpan<GroupState> states)
    {
        int partition = r.Int32();
        long version = r.Int64();
        if (r.Failed || CatalogRows.Find(rows, partition) is not { State: GroupState.Listed } group)
            return null;
        if (group.Version != version)
            return null;
        var at = CatalogRows.PartitionOf(group, partition);
        return states.Contains(at.State) ? (group, at) : null;
    }
}
