using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Stores the view of each primary-backup partition: its primary and its in-sync replicas. The view is also the partition's configuration,
/// so replicas move by view changes (partitions.md §7).
/// </summary>
internal sealed partial class GroupCatalog
{
    /// <summary>Applies a view change. A rejected request may also change the view; the resulting view is the only response.</summary>
    private AnswerCode ChangeView(ref ByteReader r, Rows rows)
    {
        int partition = r.Int32();
        var request = r.Sized();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (CatalogRows.FindListed(rows, partition) is not { Protocol: GroupRow.PrimaryBackup } group)
            return AnswerCode.No;
        var at = CatalogRows.PartitionOf(group, partition);
        if (Views.Decide(ViewOf(rows, group, at), request) is not { } next)
            return AnswerCode.No;
        StoreView(rows, group, at, next);
        return AnswerCode.Done;
    }

    private IViewRules Views => views ?? throw new FunctionException("the leader's release does not know primary-backup");

    private byte[] ViewOf(Rows rows, GroupRow group, GroupPartition at) =>
        CatalogRows.View(rows, at.Number) ?? Views.CreateInitial(at.Formed, group.IsAsynchronous);

    private AnswerCode Promote(ref ByteReader r, Rows rows)
    {
        string name = r.Text();
        int partition = r.Int32();
        var member = new ReplicaId(r.Byte());
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (CatalogRows.FindListed(rows, partition) is not { } group || group.Name != name)
            throw new FunctionException($"the group \"{name}\" has no partition {partition}: quorate groups names those that wait");
        if (group.Protocol != GroupRow.PrimaryBackup)
            throw new FunctionException($"{group.Protocol} chooses its leaders by itself: start members until most are there");
        var at = CatalogRows.PartitionOf(group, partition);
        if (!at.Names(member))
            throw new FunctionException($"member {member.Value} does not hold partition {partition}");
        if (Views.Promote(ViewOf(rows, group, at), member, out string refusal) is not { } next)
            throw new FunctionException($"partition {partition} is not given to member {member.Value}: {refusal}");
        StoreView(rows, group, at, next);
        return AnswerCode.Done;
    }

    /// <summary>Stores a view, and removes a departing replica as soon as the view no longer needs it.</summary>
    private void StoreView(Rows rows, GroupRow group, GroupPartition at, byte[] view)
    {
        var next = at;
        if (at.Outgoing is { } going && Views.Dismiss(view, going.Id, at.Incoming) is { } without)
        {
            ulong last = Views.DirectoryOf(view, going.Id);
            var left = at.Left.Append((going.Id, going.Directory));
            if (last != 0 && last != going.Directory)
                left = left.Append((going.Id, last));
            next = at with { Present = at.Wanted, Incoming = null, Outgoing = null, Left = [.. left] };
            view = without;
        }
        else if (at is { Outgoing: null, Incoming: { } added } && Views.IsInSync(view, added))
            next = at with { Present = at.Wanted, Incoming = null };
        CatalogRows.PutView(rows, at.Number, view);
        next = WithDirectories(next, view);
        if (!ReferenceEquals(next.Present, at.Present))
            next = next with { PresentAt = at.PresentAt + 1 };
        if (group.Partitions.Contains(next))
            CatalogRows.Put(rows, CatalogRows.Head(rows)); // its version signals the change
        else
            Change(rows, group, next);
    }

    /// <summary>
    /// Updates the directories of members that returned with a new one, because their reports on deletion are matched against it.
    /// </summary>
    private GroupPartition WithDirectories(GroupPartition at, byte[] view)
    {
        var present = at.Present;
        foreach (var m in at.Present.Members)
            if (Views.DirectoryOf(view, m.Id) is not 0 and var known && known != m.Directory)
                present = present.With(m with { Directory = known });
        return ReferenceEquals(present, at.Present) ? at : at with { Present = present };
    }
}
