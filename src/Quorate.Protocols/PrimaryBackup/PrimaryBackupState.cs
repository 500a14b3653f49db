using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>What the newest row makes of this replica.</summary>
internal enum Place : byte
{
    /// <summary>The row does not list this life of it: it does nothing but ask for that (primary-backup.md §13).</summary>
    Unregistered,

    /// <summary>It catches up; nobody waits for it.</summary>
    Learner,

    /// <summary>In sync: nothing is committed without it.</summary>
    Backup,

    /// <summary>It orders. Until its term's first entry is committed it takes over and answers nothing (§3.5).</summary>
    Primary,
}

/// <summary>Everything that a replica knows. Plain data: it is copied by <see cref="Copy"/> and printed by PrimaryBackupCore.</summary>
internal sealed class PrimaryBackupState
{
    // Durable: mirrors of what was persisted, ahead of the disk by what is in Spans and PromiseTicket.

    /// <summary>The highest term of any row that it adopted.</summary>
    public ulong Term;
    public LogMap Log = new();

    /// <summary>The newest stored snapshot; Log.BeginIndex &lt;= Snapshot.Index.</summary>
    public SnapshotIdentity Snapshot;

    // Volatile.

    public Seat Self;
    public Place Place;

    /// <summary>The newest row that it heard of.</summary>
    public View View = new();

    /// <summary>Everything up to it was delivered. 0 &lt;= Applied &lt;= Commit &lt;= Log.Last.</summary>
    public long Commit;
    public long Applied;

    /// <summary>Everything that an earlier life acknowledged is here.</summary>
    public bool Well;

    /// <summary>
    /// The first entry that cannot be read any more; 0 for none. The log is cut there once the row knows that this replica is not in
    /// sync, and not before: the next start would call itself well.
    /// </summary>
    public long DamagedFrom;

    /// <summary>Its state is lost, or is not the group's: only a snapshot helps.</summary>
    public bool NeedsState;

    /// <summary>Delivered entries of this life that were lost: counted, never silent (§7).</summary>
    public long Lost;

    /// <summary>Everything persisted up to this ticket survived.</summary>
    public Ticket Durable;
    public Ticket PromiseTicket;

    /// <summary>Pending writes of the log, ascending in index and in ticket.</summary>
    public List<WriteSpan> Spans = [];

    /// <summary>
    /// Real monotone time of the last input, and the time that counts against others: a gap counts 200 ms there at most (DESIGN §3).
    /// </summary>
    public long LastNow;
    public long Judged;

    /// <summary>
    /// Until then, in real own time, it commits and answers nothing as a primary: the newest promise to any primary, never taken back by
    /// a new term (§5.2).
    /// </summary>
    public long GrantUntil;

    /// <summary>Judged time of the primary's last word.</summary>
    public long HeardPrimary;
    public long ReportDeadline = Instant.Never;

    /// <summary>
    /// What replies claim as their time, once the host said it (<see cref="Kernel.Answered"/>). -1: it never did, the time of sending
    /// holds.
    /// </summary>
    public long AnsweredUpTo = -1;
    public long ClaimedMicros => AnsweredUpTo < 0 ? LastNow : AnsweredUpTo;
    public long MayServeUntil;
    public long ProvenCommit;

    /// <summary>
    /// What was acknowledged to the present primary: the newest round at once, the newest match and the ticket that it waits for.
    /// </summary>
    public long EchoedRound;
    public long AckedMatch;
    public Ticket AckedGate;

    public bool LogSpaceLow;
    public bool Retiring;

    // Only at a primary, rebuilt at each takeover.

    /// <summary>Index of this term's first entry: nothing is answered before it is committed.</summary>
    public long TermStart;
    public PeerProgress[] Peers = [];

    /// <summary>The own disk is measured as a peer's: an end of the log that it has not reached yet, and the judged time of that.</summary>
    public long DiskMarkIndex;
    public long DiskMarkAt;
    public long BeaconDeadline = Instant.Never;

    /// <summary>The question about the in-sync set, or about a successor, that has no answer yet; and when it is asked again.</summary>
    public ViewRequest? Asked;
    public long AskDeadline = Instant.Never;
    public bool AskedBefore;

    public ReadRounds Reads = new PrimaryBackupReads();
    public long Round => Reads.Round;

    public ReplicaId HandoverTarget;
    public long HandoverProposal;
    public long HandoverDeadline = Instant.Never;

    /// <summary>Highest index such that everything up to it survives a crash here.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;
    public bool PromisePending => PromiseTicket > Durable;
    public bool Leads => Place == Place.Primary;
    public bool TermIsOpen => Leads && Commit >= TermStart;

    /// <summary>It asked to be relieved: from then on it has no lease, whatever comes of it (§8).</summary>
    public bool Resigns => Asked is { Kind: ViewRequestKind.Resign };

    /// <summary>What was answered may be lost, and what was delivered may be cut.</summary>
    public bool MayLose => View.Mode == ReplicationMode.Async || View.Losses > 0;

    public PeerProgress? Peer(ReplicaId id)
    {
        foreach (var p in Peers)
            if (p.Id == id) return p;
        return null;
    }

    public PrimaryBackupState Copy()
    {
        var copy = (PrimaryBackupState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Spans = [.. Spans];
        copy.Peers = PeerWindow.CopyAll(Peers);
        copy.Reads = Reads.Copy();
        return copy;
    }
}
