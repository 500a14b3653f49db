namespace Quorate.Runtime.Joining;

/// <summary>Chooses the ids of new members so that an id is reused as late as possible (joining.md §4.1).</summary>
internal static class MemberIds
{
    private const int Count = 254;

    /// <summary>Returns the first free id in the longest cyclic range without members, or none if all are taken.</summary>
    /// <param name="isTaken">Tests whether something still refers to an id.</param>
    /// <param name="recent">The members that were removed recently. Their ids are used only if no other is free.</param>
    public static ReplicaId Next(ClusterConfiguration present, Func<ReplicaId, bool> isTaken, IEnumerable<ReplicaId> recent)
    {
        int[] used = [.. present.Members.Select(static m => (int)m.Id.Value)];
        int start = used.Select((id, i) => (Gap: i + 1 < used.Length ? used[i + 1] - id : used[0] + Count - id, Id: id)).Max().Id;
        return Enumerable
            .Range(start, Count)
            .Select(static n => new ReplicaId((byte)(n % Count + 1)))
            .Where(id => present.Find(id) is null && !isTaken(id))
            .OrderBy(recent.Contains)
            .FirstOrDefault();
    }
}
