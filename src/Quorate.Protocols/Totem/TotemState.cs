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
internal sealed record Fetcher(ReplicaId Id, Fetch Request, bool Answered = false, long Snapshot = 0, bool Undelivered = false);

/// <summary>
/// The log state of a replica, in addition to its <see cref="RingState"/>. The adopted epoch is the term of the last entry, so one record
/// makes both durable.
/// </summary>
internal sealed class TotemState
{
    // Durable: mirrors of what was persisted, ahead of the disk by what is in Spans.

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

    /// <summary>The mark (storage.md §2.4), and whether the base of the log is lost (§4.5).</summary>
    public List<DamagedEntry> Mark = [];
    public bool BaseLost;

    /// <summary>Everything up to Decided is decided; up to Commit it was delivered. Applied &lt;= Commit &lt;= Decided.</summary>
    public long Decided;
    public long Commit;
    public long Applied;

    /// <summary>The epoch in which Commit last rose. For promises: in the same step a closed epoch may have been left.</summary>
    public ulong CommittedIn;

    // The epoch of the present ring.

    /// <summary>The ring's number, once the epoch is planned; 0 before. Kept when the ring breaks, until there is another: its last messages still come.</summary>
    public ulong Epoch;
    public EpochPlan? Plan;

    /// <summary>What members said of their logs, one word each, in ring order; when this member may say its own, and that it did.</summary>
    public List<LogReport> LogReports = [];
    public Ticket LogReportTicket;
    public bool LogReportSent;

    /// <summary>Where the epoch's log begins: the index of its "term opened".</summary>
    public long TermStart;

    /// <summary>The place of the next entry that the ring orders; what could not be put there yet; and that a configuration closed the epoch: nothing behind it counts.</summary>
    public long NextIndex;
    public List<AheadOfLog> Ahead = [];
    public long AheadBytes;
    public bool Closed;

    /// <summary>Who is to hear how far this log is durable; and how far everybody heard from here that things are decided.</summary>
    public MemberSet Owed;
    public long DecidedPublished;

    /// <summary>The ring has to form anew, for a configuration closed its epoch.</summary>
    public bool ReformDue;

    // Requests of the host.

    public List<WaitingRead> Reads = [];
    public long ChangeProposal;
    public LogClaim ChangeAt;
    public long AcceptedLoss;
    public Ticket AcceptedTicket;
    public bool Retiring;

    /// <summary>Own real time: the permission counts suspension in full.</summary>
    public long MayServeUntil;
    public long ProvenCommit;

    // What this member fetches, and who fetches from it.

    public ReplicaId Source;
    public long FetchNumber;

    /// <summary>Behind this index it asks. Staged: what came and is not in the log yet, because something of the log has to go for it; it begins behind where the two are the same.</summary>
    public long FetchPrev;
    public LogMap? Staged;
    public List<ConfigurationAt> StagedConfigurations = [];
    public long FetchDeadline = Instant.Never;
    public List<Fetcher> Fetchers = [];

    /// <summary>When those whose answers did not leave are answered again.</summary>
    public long FeedDeadline = Instant.Never;

#if MUTANTS
    /// <summary>Of the planted bug that keeps them.</summary>
    public ClusterConfiguration? HeardVoters;
#endif

    public ConfigurationAt Latest => Configurations[^1];
    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : Configurations[^1].Configuration;

    /// <summary>The log is the epoch's: it holds what opened it.</summary>
    public bool Installed => Epoch != 0 && Log.LastTerm == Epoch;

    /// <summary>Highest index such that everything up to it survives a crash here.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;

    /// <summary>The log can be read up to here: the first damaged entry stands above.</summary>
    public long IntactTo
    {
        get
        {
            long whole = Log.Last;
            foreach (var d in Mark)
                if (d.Index <= whole) whole = d.Index - 1;
            return BaseLost ? 0 : whole;
        }
    }

    /// <summary>The newest entry that it ever held for certain: what is damaged counts, or it would forget what it acknowledged.</summary>
    public LogClaim Claim
    {
        get
        {
            var claim = new LogClaim(Log.LastTerm, Log.Last);
            foreach (var d in Mark)
                if (new LogClaim(d.Term, d.Index) > claim) claim = new LogClaim(d.Term, d.Index);
            return claim;
        }
    }

    public bool IsIntact => Mark.Count == 0 && !BaseLost;

    /// <summary>The configuration that ruled at an index: the last one not above it.</summary>
    public ConfigurationAt ConfigurationAsOf(long index)
    {
        for (int i = Configurations.Count - 1; i > 0; i--)
            if (Configurations[i].Index <= index) return Configurations[i];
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
