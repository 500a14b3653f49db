using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The replica's role in the latest view.</summary>
internal enum ReplicaRole : byte
{
    /// <summary>The view does not list this incarnation. The replica only requests registration (primary-backup.md §13).</summary>
    Unregistered,

    /// <summary>The replica is catching up. Commits do not wait for it.</summary>
    Learner,

    /// <summary>The replica is in sync. Every commit waits for it.</summary>
    Backup,

    /// <summary>The replica orders entries. It answers nothing until the first entry of its term is committed (§3.5).</summary>
    Primary,
}

/// <summary>The state of a primary-backup replica. It is plain data that can be copied and fingerprinted.</summary>
internal sealed class PrimaryBackupState() : ReplicaState(new PrimaryBackupReads())
{
    // Durable state. These fields are ahead of the disk by the writes in Spans and PromiseTicket.

    /// <summary>The highest term of any view that the replica adopted.</summary>
    public ulong Term;

    // Volatile state.

    public ReplicaIncarnation Self;
    public ReplicaRole Role;

    /// <summary>The latest view received.</summary>
    public View View = new();

    /// <summary>The commit index. All entries up to it were delivered. 0 &lt;= Applied &lt;= Commit &lt;= Log.Last.</summary>
    public long Commit;

    /// <summary>Whether the replica still has everything that it acknowledged before it restarted.</summary>
    public bool IsIntact;

    /// <summary>
    /// The first damaged entry, or 0. The log is truncated there only after the view shows the replica as out of sync; otherwise the next
    /// start would consider the log intact.
    /// </summary>
    public long DamagedFrom;

    /// <summary>Whether the replica's state is lost or has diverged, so that it needs a snapshot.</summary>
    public bool NeedsState;

    /// <summary>The number of delivered entries that were lost in this run (§7).</summary>
    public long Lost;

    /// <summary>
    /// The monotonic time at which the last lease granted to any primary expires. Until then this replica commits and answers nothing as a
    /// primary, even in a new term (§5.2).
    /// </summary>
    public long GrantUntil;

    /// <summary>The counted time of the primary's last message.</summary>
    public long PrimaryContactAt;
    public long ReportDeadline = Instant.Never;

    public long ProvenCommit;

    /// <summary>The last index acknowledged to the current primary.</summary>
    public long AckedMatch;

    // Primary state, rebuilt at each takeover.

    /// <summary>The index of this term's first entry. Nothing is answered until it is committed.</summary>
    public long TermStart;
    public PeerProgress[] Peers = [];

    /// <summary>A log position that the local disk has not reached yet, and since when. The disk's lag is measured like a peer's.</summary>
    public long DiskMarkIndex;
    public long DiskMarkAt;

    /// <summary>The unanswered request to change the in-sync set or the primary, followed by the deadline for repeating it.</summary>
    public ViewRequest? PendingRequest;
    public long RequestDeadline = Instant.Never;
    public bool RequestWasSent;

    public ReplicaId HandoverTarget;
    public long HandoverProposal;
    public long HandoverDeadline = Instant.Never;

    /// <summary>Gets the highest index up to which the log would survive a crash.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;
    public bool IsPrimary => Role == ReplicaRole.Primary;
    public bool TermIsOpen => IsPrimary && Commit >= TermStart;

    /// <summary>Gets whether the primary has asked to resign. From then on it has no lease, whatever the outcome (§8).</summary>
    public bool IsResigning => PendingRequest is { Kind: ViewRequestKind.Resign };

    /// <summary>Gets whether acknowledged entries may be lost and delivered entries truncated.</summary>
    public bool MayLose => View.Mode == ReplicationMode.Async || View.Losses > 0;

    public PeerProgress? Peer(ReplicaId id) => PeerWindow.Find(Peers, id);

    public PrimaryBackupState Copy()
    {
        var copy = (PrimaryBackupState)CopyShared();
        copy.Peers = PeerWindow.CopyAll(Peers);
        return copy;
    }
}
