using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Totem;

/// <summary>A log write that is not yet durable, with the members to notify when it is. Tickets increase with indexes.</summary>
internal readonly record struct LogSpan(long First, long Last, Ticket Ticket, MemberSet Owed);

/// <summary>Ordered entries that cannot be appended yet because earlier entries are missing.</summary>
internal readonly record struct AheadOfLog(long First, ReadOnlyMemory<Entry> Entries, ReplicaId Origin);

/// <summary>A read that completes at a given token visit.</summary>
internal readonly record struct WaitingRead(long Proposal, long Visit);

/// <summary>
/// A peer that is fetching from this member: its last request, the delivery state of the reply, and any snapshot in transit. The reply is
/// deferred until there is data to send.
/// </summary>
internal sealed record Fetcher(ReplicaId Id, Fetch Request, bool Answered = false, long Snapshot = 0, bool Undelivered = false)
{
    /// <summary>Gets the counted time at which the request arrived.</summary>
    public long AskedAt { get; init; }

    /// <summary>Gets the payload limit of the reply.</summary>
    public long ReplyBytes { get; init; }
}

/// <summary>
/// The log state of a replica, in addition to its <see cref="RingState"/>. The adopted epoch is the term of the last entry, so one record
/// makes both durable.
/// </summary>
internal sealed class TotemState
{
    // Durable state. These copies are ahead of the disk by the writes in Spans.

    public LogMap Log = new();

    /// <summary>The configuration entries of log and snapshot, ascending.</summary>
    public List<ConfigurationAt> Configurations = [];

    /// <summary>The newest stored snapshot; Log.BeginIndex &lt;= Snapshot.Index.</summary>
    public SnapshotIdentity Snapshot;

    // Volatile.

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;
    public Ticket Durable;
    public List<LogSpan> Spans = [];

    /// <summary>The damaged entries (storage.md §2.4), and whether the log's base snapshot is lost (§4.5).</summary>
    public List<DamagedEntry> Mark = [];
    public bool BaseLost;

    /// <summary>The last decided, delivered and applied indexes. Applied &lt;= Commit &lt;= Decided.</summary>
    public long Decided;
    public long Commit;
    public long Applied;

    /// <summary>The epoch in which Commit last advanced. The invariants need it because the same step may leave that epoch.</summary>
    public ulong CommittedIn;

    // The epoch of the current ring.

    /// <summary>
    /// The ring's number once the epoch is planned, and 0 before. It is kept until the next ring is installed, because the last messages of
    /// a broken ring are still delivered.
    /// </summary>
    public ulong Epoch;
    public EpochPlan? Plan;

    /// <summary>One log report per member, in delivery order. The local report is sent once LogReportTicket is durable.</summary>
    public List<LogReport> LogReports = [];
    public Ticket LogReportTicket;
    public bool LogReportSent;

    /// <summary>The index of the entry that opens the epoch's term.</summary>
    public long TermStart;

    /// <summary>
    /// The index for the next ordered entry. Ahead buffers entries that cannot be appended yet. Closed means that the epoch has ended and
    /// later entries are dropped.
    /// </summary>
    public long NextIndex;
    public List<AheadOfLog> Ahead = [];
    public long AheadBytes;
    public bool Closed;

    /// <summary>The members to notify of the durable position, and the last decided position announced to all members.</summary>
    public MemberSet Owed;
    public long DecidedPublished;

    /// <summary>Whether a new ring must form because a configuration entry closed the epoch.</summary>
    public bool ReformDue;

    // Requests from the host.

    public List<WaitingRead> Reads = [];
    public long ChangeProposal;
    public LogClaim ChangeAt;
    public long AcceptedLoss;
    public Ticket AcceptedTicket;
    public bool Retiring;

    /// <summary>The end of the permission to serve, in monotonic time, so that a process pause counts in full.</summary>
    public long MayServeUntil;
    public long ProvenCommit;

    // Fetching from and supplying other members.

    public ReplicaId Source;
    public long FetchNumber;

    /// <summary>
    /// The index after which entries are requested. Staged holds fetched entries that will replace a suffix of the log, starting where the
    /// two logs diverge.
    /// </summary>
    public long FetchPrev;
    public LogMap? Staged;
    public List<ConfigurationAt> StagedConfigurations = [];
    public long FetchDeadline = Instant.Never;

    /// <summary>How long the source of the current fetch may send nothing.</summary>
    public long FetchWaitMicros;
    public List<Fetcher> Fetchers = [];

    /// <summary>The commit index at the counted time of the last sample, and at the sample before it.</summary>
    public long SampledAt;
    public long SampledLast;
    public long RecentLast;

    /// <summary>The time at which undelivered replies are retried.</summary>
    public long FeedDeadline = Instant.Never;

#if MUTANTS
    /// <summary>Used only by the planted bug that keeps the voters from a peer's log report.</summary>
    public ClusterConfiguration? HeardVoters;
#endif

    public ConfigurationAt Latest => Configurations[^1];
    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : Configurations[^1].Configuration;

    /// <summary>Whether the log contains the entry that opens the current epoch.</summary>
    public bool Installed => Epoch != 0 && Log.LastTerm == Epoch;

    /// <summary>The highest index up to which the local log is durable.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;

    /// <summary>The last index before the first damaged entry.</summary>
    public long IntactTo
    {
        get
        {
            long whole = Log.Last;
            foreach (var d in Mark)
                if (d.Index <= whole)
                    whole = d.Index - 1;
            return BaseLost ? 0 : whole;
        }
    }

    /// <summary>The newest entry that the log is known to have held, even if damaged, because it may have been acknowledged.</summary>
    public LogClaim Claim
    {
        get
        {
            var claim = new LogClaim(Log.LastTerm, Log.Last);
            foreach (var d in Mark)
                if (new LogClaim(d.Term, d.Index) > claim)
                    claim = new LogClaim(d.Term, d.Index);
            return claim;
        }
    }

    public bool IsIntact => Mark.Count == 0 && !BaseLost;

    /// <summary>Returns the configuration in effect at an index.</summary>
    public ConfigurationAt ConfigurationAsOf(long index)
    {
        for (int i = Configurations.Count - 1; i > 0; i--)
            if (Configurations[i].Index <= index)
                return Configurations[i];
        return Configurations[0];
    }

    public TotemState Copy()
    {
        var copy = (TotemState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Configurations = [.. Configurations];
        copy.Spans = [.. Spans];
        copy.Mark = [.. Mark];
        copy.LogReports = [.. LogReports];
        copy.Ahead = [.. Ahead];
        copy.Reads = [.. Reads];
        copy.Staged = Staged?.Copy();
        copy.StagedConfigurations = [.. StagedConfigurations];
        copy.Fetchers = [.. Fetchers];
        return copy;
    }
}

/// <summary>The durable position of each voter in this epoch, as reported on the ring.</summary>
internal readonly struct HeldValues(RingOrder ring) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        int ringMember = ring.IndexOf(voter.Id);
        return ringMember >= 0 && ring.MemberInfos[ringMember].Directory == voter.Directory ? ring.Marks[ringMember] : -1;
    }
}
