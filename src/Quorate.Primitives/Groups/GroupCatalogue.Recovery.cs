using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// A new cluster begins with what one member of a lost one has (partitions.md §4.7).
/// <code>
/// 1. What the lost members did last nobody knows. So numbers and epochs go on above all that they can have given out, also under names
///    that are not known here.
/// 2. A partition of which there is a copy goes on with that, under its number: it has the new cluster's first configuration.
/// 3. Any other one is left by all its members, none of whom can come back. It begins again, empty, as one that was lost from memory.
/// 4. Nobody is left either who could end a deleted group. A founding that was under way is offered anew.
/// </code>
/// </summary>
internal sealed partial class GroupCatalogue
{
    /// <summary>More epochs than a partition can have begun that nobody here has heard of.</summary>
    private const uint UnknownEpochs = 1 << 17;

    private AnswerCode BeginAnew(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        string name = r.Text();
        int count = r.Int32();
        if (name.Length == 0) return BeginNumbers(ref r, rows, count, answer);
        if (r.Failed || CatalogueRows.Find(rows, name) is not { } group) return AnswerCode.No;
        var kept = new Dictionary<int, (ClusterConfiguration Formed, ulong Term)>();
        for (; count > 0; count--)
        {
            int partition = r.Int32();
            if (ClusterConfiguration.Decode(r.Sized()) is not { VoterCount: > 0 } formed) return AnswerCode.Invalid;
            kept.Add(partition, (formed, r.UInt64()));
        }
        if (r.Failed) return AnswerCode.Invalid;
        Change(rows, group.State switch
        {
            GroupState.Listed => group with { Trouble = "", Partitions = [.. group.Partitions.Select(p => GoOn(rows, group, p, kept))] },
            GroupState.Leaving => group with { Partitions = [.. group.Partitions.Select(static p => p.Abandoned)] },
            _ => group with { Epoch = CatalogueRows.HighestEpoch(rows, name) + 1 },
        });
        return AnswerCode.Done;
    }

    private static AnswerCode BeginNumbers(ref ByteReader r, Rows rows, int leftOut, ByteWriter answer)
    {
        uint highest = r.UInt32(), epochs = r.UInt32();
        if (r.Failed || leftOut < 0) return AnswerCode.Invalid; // whoever called says so
        foreach (var group in CatalogueRows.All(rows))
            foreach (var p in group.Partitions) highest = Math.Max(highest, group.LastEpochOf(p));
        highest = Math.Max(highest, CatalogueRows.HighestEpochOfAll(rows));
        uint next = highest + epochs;
        Mutants.Swap(Mutant.RecoveredEpochsGoOn, ref next, highest);
        if (next >= MostEpoch / 2) throw new FunctionException("the versions of this cluster's groups are used up");
        var head = CatalogueRows.Head(rows);
        head.Take(leftOut);
        CatalogueRows.Put(rows, head);
        CatalogueRows.PutEpoch(rows, "", next);
        answer.UInt32(highest);
        return AnswerCode.Done;
    }

    private GroupPartition GoOn(Rows rows, GroupRow group, GroupPartition at, Dictionary<int, (ClusterConfiguration, ulong)> kept)
    {
        if (at.State == GroupState.Offered) return at with { Epoch = CatalogueRows.HighestEpoch(rows, group.Name) + 1 };
        if (at.State != GroupState.Listed || !kept.TryGetValue(at.Number, out var copy)) return at.Abandoned;
        var (formed, term) = copy;
        if (group.Protocol == GroupRow.PrimaryBackup)
            CatalogueRows.PutView(rows, at.Number, Views.BeginAnew(ViewOf(rows, group, at), formed, term));
        return new GroupPartition(at.Number, formed, [])
        {
            Moves = at.Moves, Epoch = at.Epoch, LastEpoch = group.EpochOf(at) + (uint)term + group.EpochsAhead,
        };
    }
}
