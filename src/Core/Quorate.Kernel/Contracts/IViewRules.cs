namespace Quorate.Kernel;

/// <summary>
/// The transitions of a primary-backup partition's view row, which the catalog calls in log order (partitions.md §7). The protocol defines
/// the encoding of rows and requests.
/// </summary>
internal interface IViewRules
{
    byte[] CreateInitial(ClusterConfiguration formed, bool isAsynchronous);

    /// <summary>Returns the row after a request from a replica or the root's leader, or null if it is malformed or a no-op.</summary>
    byte[]? Decide(ReadOnlySpan<byte> row, ReadOnlySpan<byte> request);

    /// <summary>Returns the row with a new replica added as a learner, which commits do not wait for.</summary>
    byte[] Admit(ReadOnlySpan<byte> row, ConfiguredMember coming);

    /// <summary>
    /// Returns the row without a departing replica. Returns null while that replica is the primary, its replacement is not in sync, or too
    /// few other replicas are in sync.
    /// </summary>
    byte[]? Dismiss(ReadOnlySpan<byte> row, ReplicaId going, ConfiguredMember? coming);

    /// <summary>
    /// Returns the row with this member as primary, even if it lacks acknowledged writes. Returns null and a one-line reason if a replica
    /// with all writes is available, or this member is not.
    /// </summary>
    byte[]? Promote(ReadOnlySpan<byte> row, ReplicaId member, out string refusal);

    /// <summary>
    /// Returns the row for a cluster recovered from this replica, which is then the only one in sync. Terms continue above
    /// <paramref name="term"/>.
    /// </summary>
    byte[] CreateRecovered(ReadOnlySpan<byte> row, ClusterConfiguration formed, ulong term);

    /// <summary>Determines whether the ended replicas make commits impossible. A commit needs every in-sync replica.</summary>
    bool HasEnded(ReadOnlySpan<byte> row, Func<ReplicaId, bool> hasEnded);

    /// <summary>Determines whether a member is in sync under this directory id.</summary>
    bool IsInSync(ReadOnlySpan<byte> row, ConfiguredMember member);

    /// <summary>Gets the directory id under which a member is assigned, or 0 if it is not assigned.</summary>
    ulong DirectoryOf(ReadOnlySpan<byte> row, ReplicaId member);
}
