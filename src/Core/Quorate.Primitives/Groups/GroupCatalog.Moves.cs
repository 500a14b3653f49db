using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Moves replicas (partitions.md §4.3). A partition has one move at a time, from <see cref="GroupOperation.Move"/> to
/// <see cref="GroupOperation.Moved"/>. A canceled move must also end that way before the next begins; otherwise, a delayed message about
/// the first could be attributed to the second.
/// </summary>
internal sealed partial class GroupCatalog
{
    private AnswerCode Move(ref ByteReader r, Rows rows)
    {
        int partition = r.Int32();
        long version = r.Int64();
        var coming = ClusterConfiguration.Decode(r.Sized());
        var going = new ReplicaId(r.Byte());
        if (r.Failed || coming is not { Members.Length: <= 1 })
            return AnswerCode.Invalid; // the caller reports it
        if (CatalogRows.FindListed(rows, partition) is not { } group || group.Version != version)
            return AnswerCode.No;
        var at = CatalogRows.PartitionOf(group, partition);
        bool mayResize = rows.Level >= Since.ReplicaCounts;
        if (coming.Members is [var newcomer])
        {
            if (ValidateMove(at, newcomer, going, mayResize) is { } reason)
                throw new FunctionException(reason);
            newcomer = newcomer with { Voter = true, Returning = false };
            BeginMove(rows, group, at with { Incoming = newcomer, Outgoing = at.Present.Find(going), Moves = at.Moves + 1 });
            return AnswerCode.Done;
        }
        if (mayResize && at is { IsMoving: false, Present.Members.Length: > 1 } && at.Present.Find(going) is { } surplus)
        {
            BeginMove(rows, group, at with { Outgoing = surplus, Moves = at.Moves + 1 });
            return AnswerCode.Done;
        }
        if (at.Incoming is not { } left || left.Id != going)
            throw new FunctionException($"member {going.Value} does not come to partition {partition}: that cannot be called off");
        BeginMove(rows, group, at with { Incoming = null, Outgoing = left, Moves = at.Moves + 1 });
        return AnswerCode.Done;
    }

    private void BeginMove(Rows rows, GroupRow group, GroupPartition moving)
    {
        if (group.Protocol != GroupRow.PrimaryBackup)
        {
            Change(rows, group, moving);
            return;
        }
        byte[] view = ViewOf(rows, group, moving);
        StoreView(rows, group, moving, moving.Incoming is { } coming ? Views.Admit(view, coming) : view);
    }

    private static string? ValidateMove(GroupPartition at, ConfiguredMember coming, ReplicaId going, bool mayResize)
    {
        bool hasLeft = at.HasLeft(coming.Id, coming.Directory);
        Mutants.Swap(Mutant.MoveTakesFormerDirectory, ref hasLeft, false);
        return at.IsMoving ? $"a replica of partition {at.Number} is moving: the next one can when it is there"
            : at.Present.Find(going) is null && !(mayResize && going.IsNone)
                ? $"member {going.Value} does not hold partition {at.Number}: it cannot give it up"
            : at.Present.Find(coming.Id) is not null ? $"member {coming.Id.Value} holds partition {at.Number} already"
            : hasLeft ? $"member {coming.Id.Value} has given partition {at.Number} up under this directory id, which cannot hold it again"
            : null;
    }

    private static AnswerCode Moved(ref ByteReader r, Rows rows)
    {
        int partition = r.Int32();
        int move = r.Int32();
        long index = r.Int64();
        var present = ClusterConfiguration.Decode(r.Sized());
        if (r.Failed || present is null)
            return AnswerCode.Invalid; // the caller reports it
        if (CatalogRows.FindListed(rows, partition) is not { } group)
            return AnswerCode.No;
        if (group.Protocol == GroupRow.PrimaryBackup)
            return AnswerCode.No; // its view determines its replicas
        var at = CatalogRows.PartitionOf(group, partition);
        Mutants.Swap(Mutant.MovedOfAnotherMove, ref move, at.Moves);
        if (move != at.Moves || index <= at.PresentAt || !at.IsSettledBy(present) || !at.IsChangedBy(present))
            return AnswerCode.No;
        Change(
            rows,
            group,
            at with
            {
                Present = present,
                PresentAt = index,
                Incoming = null,
                Outgoing = null,
                Left = at.Outgoing is { } gone ? [.. at.Left, (gone.Id, gone.Directory)] : at.Left,
            }
        );
        return AnswerCode.Done;
    }

    /// <summary>
    /// Records the new directory of a member that lost its data while it was being removed. The member's own copy of the catalog may be
    /// stale, so the leader's copy decides.
    /// </summary>
    private static AnswerCode Stray(ref ByteReader r, Rows rows)
    {
        int partition = r.Int32();
        var id = new ReplicaId(r.Byte());
        ulong directory = r.UInt64();
        if (r.Failed || CatalogRows.FindListed(rows, partition) is not { } group)
            return AnswerCode.No;
        var at = CatalogRows.PartitionOf(group, partition);
        bool isWanted = at.Names(id);
        Mutants.Swap(Mutant.StrayBelievesItself, ref isWanted, false);
        if (isWanted)
            return AnswerCode.No;
        if (!at.HasLeft(id, directory))
            Change(rows, group, at with { Left = [.. at.Left, (id, directory)] });
        return AnswerCode.Done;
    }

    private static AnswerCode Drain(ref ByteReader r, Rows rows)
    {
        byte member = r.Byte();
        bool drains = r.Bool();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        foreach (var group in CatalogRows.All(rows))
        {
            if (group.Drained.Contains(member) == drains)
                continue;
            var others = group.Drained.Where(m => m != member);
            Change(rows, group with { Drained = [.. drains ? others.Append(member) : others] });
        }
        return AnswerCode.Done;
    }

    private static AnswerCode SetReplicas(ref ByteReader r, Rows rows)
    {
        var arguments = r;
        string name = r.Text();
        int replicas = r.Int32();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        var group = CatalogRows.Find(rows, name);
        string? reason =
            rows.Level < Since.ReplicaCounts ? "not every member is known to run release 0.2.0: upgrade and start all members"
            : group is null ? "there is no such group; \"quorate groups\" lists them"
            : group.Name != name ? $"the group is named \"{group.Name}\": use that spelling" // permissions apply to names as written
            : group.Protocol == GroupRow.Gossip ? "every member holds all of a gossip group"
            : group.State == GroupState.Leaving ? "the group was deleted"
            : group.State != GroupState.Listed ? "the group is still being created: wait for it, or delete it"
            : ValidateGroup(name, group.Protocol, group.PartitionCount, replicas);
        if (reason is not null)
            throw new FunctionException($"cannot change the replicas of group \"{name}\": {reason}");
        if (rows.GroupChecks!.Validate(GroupOperation.SetReplicas, arguments, CatalogRows.All(rows)) is { } full)
            throw new FunctionException(full);
        if (group!.Replicas != replicas)
            Change(rows, group with { Replicas = replicas });
        return AnswerCode.Done;
    }

    private static AnswerCode Balance(ref ByteReader r, Rows rows)
    {
        bool balances = r.Bool();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        foreach (var group in CatalogRows.All(rows))
            if (group.Balances != balances)
                Change(rows, group with { Balances = balances });
        return AnswerCode.Done;
    }

    private static AnswerCode Explain(ref ByteReader r, Rows rows)
    {
        string name = r.Text();
        long version = r.Int64();
        string reason = r.Text();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (CatalogRows.Find(rows, name) is not { State: GroupState.Listed or GroupState.Leaving } group || group.Version != version)
            return AnswerCode.No;
        if (reason != group.Trouble)
            Change(rows, group with { Trouble = reason });
        return AnswerCode.Done;
    }

    private static void Change(Rows rows, GroupRow group, GroupPartition partition) =>
        Change(rows, CatalogRows.Replace(group, partition.Number, partition));
}
