namespace Quorate.Kernel;

/// <summary>
/// How the row of a primary-backup partition changes: functions of that protocol, which the catalogue calls in the order of its log
/// (partitions.md §7). Rows and requests are the protocol's own bytes.
/// </summary>
internal interface IViewRules
{
    /// <summary>The row with which a partition begins.</summary>
    byte[] Found(ClusterConfiguration formed, bool isAsynchronous);

    /// <summary>The next row by a replica's word, or by whoever leads the root; null: this request changes nothing, or is none.</summary>
    byte[]? Judge(ReadOnlySpan<byte> row, ReadOnlySpan<byte> request);

    /// <summary>The row with a member that is to get a replica. It learns, and nobody waits for it.</summary>
    byte[] Admit(ReadOnlySpan<byte> row, ConfiguredMember coming);

    /// <summary>
    /// The row without a member that is to give its replica up. Null: it is needed yet, because it is the primary, because whoever comes is
    /// not in sync, or because too few others are.
    /// </summary>
    byte[]? Dismiss(ReadOnlySpan<byte> row, ReplicaId going, ConfiguredMember? coming);

    /// <summary>
    /// The row with this member as primary, though it may lack what was answered. Null, and one line that says why: somebody is there who
    /// has everything, or this member is not.
    /// </summary>
    byte[]? Promote(ReadOnlySpan<byte> row, ReplicaId member, out string refusal);

    /// <summary>
    /// The row of a new cluster, which begins with what this replica has: it alone is in sync, and the others learn. Terms go on above
    /// <paramref name="term"/>.
    /// </summary>
    byte[] BeginAnew(ReadOnlySpan<byte> row, ClusterConfiguration formed, ulong term);

    /// <summary>
    /// Nobody can confirm anything when these members have ended their replicas: each in sync waits for all the others that are.
    /// </summary>
    bool IsLeft(ReadOnlySpan<byte> row, Func<ReplicaId, bool> hasEnded);

    /// <summary>Determines whether a member is in sync, with this very directory.</summary>
    bool IsInSync(ReadOnlySpan<byte> row, ConfiguredMember member);

    /// <summary>The directory with which a member has its seat; 0: it has none.</summary>
    ulong DirectoryOf(ReadOnlySpan<byte> row, ReplicaId member);
}
