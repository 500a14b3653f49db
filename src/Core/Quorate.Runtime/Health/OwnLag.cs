using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Health;

/// <summary>
/// Decides whether this member is so far behind that the others must not count on it, and notifies them (partitions.md §9.1).
/// </summary>
internal sealed class OwnLag(Partition root, PeerFacts facts)
{
    /// <summary>How long a disk still counts as behind afterward. The lag of a slow disk starts again from zero with each sync.</summary>
    private const long DiskHoldMicros = 2 * Limits.MaxDiskLagMicros;

    /// <summary>How long the root may take to serve once it has a leader.</summary>
    private const long CatchUpMicros = 2_000_000;

    private long _diskBehindUntil = long.MinValue;
    private long _catchesUpSince = Instant.Never;

    /// <summary>Gets whether the disk is behind in any partition. Idle partitions cannot notice this, but share the disk.</summary>
    public bool IsDiskBehind { get; private set; }

    public bool IsBehindInRoot { get; private set; }

    public void Poll(Instant now, IReadOnlyList<Partition> partitions)
    {
        if (IsAnyPartitionBehindOnDisk(partitions))
            _diskBehindUntil = now.Micros + DiskHoldMicros;
        IsDiskBehind = now.Micros < _diskBehindUntil;
        _catchesUpSince = root.Sessions.Serving || root.Status.Leader.IsNone ? Instant.Never : Math.Min(_catchesUpSince, now.Micros);
        bool isBehind = IsDiskBehind || _catchesUpSince <= now.Micros - CatchUpMicros;
        if (isBehind != IsBehindInRoot)
            facts.AnnounceBehind(isBehind);
        IsBehindInRoot = isBehind;
    }

    private bool IsAnyPartitionBehindOnDisk(IReadOnlyList<Partition> partitions)
    {
        for (int i = 0; i < partitions.Count; i++)
            if (partitions[i].Sessions.IsDiskBehind)
                return true;
        return root.Sessions.IsDiskBehind;
    }
}
