using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// Recovers the catalog when a new cluster is created from one surviving member of a lost cluster (partitions.md §4.7).
/// <code>
/// 1. The last actions of the lost members are unknown, so numbers and epochs continue above any that they can have issued, even for names
///    that are not known here.
/// 2. A partition with a surviving copy keeps that copy and its number, and takes the new cluster's initial configuration.
/// 3. Any other partition is abandoned, because none of its members can return. It restarts empty, like one lost from memory.
/// 4. The partitions of deleted groups are abandoned too. A group that was being created is offered again.
/// </code>
/// </summary>
internal sealed partial class GroupCatalog
{
    /// <summary>An upper bound on the epochs that a partition can have started without this member's knowledge.</summary>
    private const uint UnknownEpochs = 1 << 17;

    private AnswerCode Recover(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        string name = r.Text();
        int count = r.Int32();
        if (name.Length == 0)
            return RecoverCounters(ref r, rows, count, answer);
        if (r.Failed || CatalogRows.Find(rows, name) is not { } group)
            return AnswerCode.No;
        var kept = new Dictionary<int, (ClusterConfiguration Formed, ulong Term)>();
        for (; count > 0; count--)
        {
            int partition = r.Int32();
            if (ClusterConfiguration.Decode(r.Sized()) is not { VoterCount: > 0 } formed)
                return AnswerCode.Invalid;
            kept.Add(partition, (formed, r.UInt64()));
        }
        if (r.Failed)
            return AnswerCode.Invalid;
        Change(
            rows,
            group.State switch
            {
                GroupState.Listed => group with
                {
                    Trouble = "",
                    Partitions = [.. group.Partitions.Select(p => RecoverPartition(rows, group, p, kept))],
                },
                GroupState.Leaving => group with { Partitions = [.. group.Partitions.Select(static p => p.Abandoned)] },
                _ => group with { Epoch = CatalogRows.HighestEpoch(rows, name) + 1 },
            }
        );
        return AnswerCode.Done;
    }

    private static AnswerCode RecoverCounters(ref ByteReader r, Rows rows, int leftOut, ByteWriter answer)
    {
        uint highest = r.UInt32();
        uint epochs = r.UInt32();
        if (r.Failed || leftOut < 0)
            return AnswerCode.Invalid; // the caller reports it
        foreach (var group in CatalogRows.All(rows))
        foreach (var p in group.Partitions)
            highest = Math.Max(highest, group.LastEpochOf(p));
        highest = Math.Max(highest, CatalogRows.HighestEpochOfAll(rows));
        uint next = highest + epochs;
        Mutants.Swap(Mutant.RecoveredEpochsGoOn, ref next, highest);
        if (next >= MaxEpoch / 2)
            throw new FunctionException("the versions of this cluster's groups are used up");
        var head = CatalogRows.Head(rows);
        head.AllocateNumbers(leftOut);
        CatalogRows.Put(rows, head);
        CatalogRows.PutEpoch(rows, "", next);
        answer.UInt32(highest);
        return AnswerCode.Done;
    }

    private GroupPartition RecoverPartition(
        Rows rows,
        GroupRow group,
        GroupPartition at,
        Dictionary<int, (ClusterConfiguration, ulong)> kept
    )
    {
        if (at.State == GroupState.Offered)
            return at with { Epoch = CatalogRows.HighestEpoch(rows, group.Name) + 1 };
        if (at.State != GroupState.Listed || !kept.TryGetValue(at.Number, out var copy))
            return at.Abandoned;
        var (formed, term) = copy;
        if (group.Protocol == GroupRow.PrimaryBackup)
            CatalogRows.PutView(rows, at.Number, Views.CreateRecovered(ViewOf(rows, group, at), formed, term));
        return new GroupPartition(at.Number, formed, [])
        {
            Moves = at.Moves,
            Epoch = at.Epoch,
            LastEpoch = group.EpochOf(at) + (uint)term + group.EpochsAhead,
        };
    }
}
