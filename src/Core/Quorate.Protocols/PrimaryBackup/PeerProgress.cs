using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>A primary's record of one incarnation of a peer. Invariant: 0 &lt;= Match &lt; Next &lt;= Log.Last + 1.</summary>
internal sealed class PeerProgress(ReplicaIncarnation incarnation) : ProbingWindow(incarnation.Id, incarnation.Directory)
{
    public ReplicaIncarnation Identity { get; } = incarnation;

    /// <summary>Whether commits wait for this peer: it is in sync in the latest view, or its addition was requested (§3.3).</summary>
    public bool GatesCommits;

    /// <summary>
    /// Whether the peer could take over: commits wait for it, or it is eligible. Rounds and the lease need all such peers (§5.3).
    /// </summary>
    public bool Electable;

    /// <summary>
    /// The counted time at which the primary's log ended where the peer's now does, followed by the next position to measure.
    /// </summary>
    public long CaughtUpAt;
    public long MarkIndex;
    public long MarkAt;

    /// <summary>The counted time since which this learner has followed closely, and whether commits wait so that it can join.</summary>
    public long NearSince;
    public bool IsJoining;

    /// <summary>The monotonic time at which the latest round that the peer acknowledged started.</summary>
    public long LeaseFrom;
}
