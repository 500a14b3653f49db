namespace Quorate.Primitives.Tree;

/// <summary>Describes how the deletion of a TTL node is checked (zookeeper.md §2.3).</summary>
/// <param name="SweptZxid">See <see cref="PrepareContext.SweptZxid"/>.</param>
internal readonly record struct SweepCheck(bool HasLeader, long? SweptZxid)
{
    /// <summary>Determines, without a leader, whether the node may have been renewed after the proposer measured its age.</summary>
    public bool IsOutdated(in TreeStat node)
    {
        long changed = node.Mzxid;
        Mutants.Swap(Mutant.SweepIgnoresRenewal, ref changed, 0);
        return changed > SweptZxid;
    }
}
