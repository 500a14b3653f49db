using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Applies one <see cref="GroupOperation.Ready"/> or <see cref="GroupOperation.Over"/> command (partitions.md §4.2, §4.4). Consecutive
/// reports about one group read and write its row only once, because the row contains all partitions of the group.
/// </summary>
internal sealed class CatalogReports(Rows rows)
{
    private GroupRow? _group;
    private bool _isChanged;

    public AnswerCode Apply(GroupOperation operation, ref ByteReader r)
    {
        rows.LiftBudget(); // only members report, and at most once for each partition of a group
        bool isAccepted = true;
        bool isOver = operation == GroupOperation.Over;
        do
        {
            int partition = r.Int32();
            byte member = r.Byte();
            ulong directory = r.UInt64();
            uint epoch = isOver ? r.UInt32() : 0;
            if (r.Failed)
                return AnswerCode.Invalid; // the caller reports it
            isAccepted &= isOver ? Over(partition, member, directory, epoch) : Ready(partition, member, directory);
        } while (!r.AtEnd && rows.Level >= Since.LargeGroups);
        Store();
        return isAccepted ? AnswerCode.Done : AnswerCode.No;
    }

    private GroupRow? Find(int partition)
    {
        if (_group is not null && CatalogRows.IndexOf(_group, partition) >= 0)
            return _group;
        Store();
        return _group = CatalogRows.Find(rows, partition);
    }

    private void Change(GroupRow group)
    {
        _group = group;
        _isChanged = true;
    }

    private void Store()
    {
        if (_isChanged)
            GroupCatalog.Change(rows, _group!);
        _isChanged = false;
    }

    private bool Ready(int partition, byte member, ulong directory)
    {
        if (Find(partition) is not { State: GroupState.Offered or GroupState.Listed } group)
            return false;
        if (RecordReport(group, partition, member, directory) is not { } updated)
            return false;
        if (ReferenceEquals(updated, group))
            return true;
        if (group.State == GroupState.Listed)
        {
            Change(ListIfReady(updated, partition));
            return true;
        }
        bool all = updated.Partitions.All(p => p.Formed.Members.All(m => p.Reported.Contains(m.Id.Value)));
        Mutants.Swap(Mutant.CatalogueListedEarly, ref all, updated.Partitions.All(p => p.HasMajorityReport));
        Change(all ? updated with { State = GroupState.Listed, Trouble = "" } : updated);
        return true;
    }

    private bool Over(int partition, byte member, ulong directory, uint epoch)
    {
        if (Find(partition) is not { } group)
        {
            if (CatalogRows.Head(rows).IsGone(partition))
                return true;
            throw new FunctionException($"there is no partition {partition}: it cannot be over");
        }
        if (CatalogRows.PartitionOf(group, partition).StateIn(group) != GroupState.Leaving)
            throw new FunctionException($"partition {partition} belongs to the group \"{group.Name}\", which was not deleted");
        if (epoch > GroupCatalog.MaxEpoch)
            throw new FunctionException($"{epoch} is no epoch");
        if ((RecordReport(group, partition, member, directory) ?? RecordEmptied(group, partition, member)) is not { } updated)
            return false;
        uint highest = CatalogRows.HighestEpoch(rows, group.Name);
        uint named = Math.Max(epoch, group.Epoch);
        if (named > highest)
            CatalogRows.PutEpoch(rows, group.Name, named);
        if (named > highest || !ReferenceEquals(updated, group))
            Change(updated);
        return true;
    }

    /// <summary>
    /// Records a member's report and returns the updated group, or the same instance if it was already recorded. Returns null if the member
    /// does not hold the partition or has a different data directory, whose predecessor's promises may be lost (storage.md §6.3).
    /// </summary>
    private static GroupRow? RecordReport(GroupRow group, int partition, byte member, ulong directory)
    {
        var at = CatalogRows.PartitionOf(group, partition);
        bool isNamed = at.Names(new ReplicaId(member), directory);
        Mutants.Swap(Mutant.CatalogueAnyDirectory, ref isNamed, at.Names(new ReplicaId(member)));
        if (!isNamed)
            return null;
        if (at.Reported.Contains(member))
            return group;
        return CatalogRows.Replace(group, partition, at with { Reported = [.. at.Reported, member] });
    }

    /// <summary>
    /// Records that a member stopped a non-durable partition under a new directory, which proves that the known one is gone. Returns null
    /// if the member does not hold the partition, or if the partition is on disk and the known directory may return.
    /// </summary>
    private static GroupRow? RecordEmptied(GroupRow group, int partition, byte member)
    {
        var at = CatalogRows.PartitionOf(group, partition);
        if (!group.IsVolatile || !at.Names(new ReplicaId(member)))
            return null;
        if (at.HasReportedOver(new ReplicaId(member)))
            return group;
        return CatalogRows.Replace(group, partition, at with { Emptied = [.. at.Emptied, member] });
    }

    /// <summary>Lists the partition once all of its members have persisted their assignments.</summary>
    private static GroupRow ListIfReady(GroupRow group, int partition)
    {
        var at = CatalogRows.PartitionOf(group, partition);
        if (at.State != GroupState.Offered || !at.Formed.Members.All(m => at.Reported.Contains(m.Id.Value)))
            return group;
        return CatalogRows.Replace(group, partition, at with { State = GroupState.Listed });
    }
}
