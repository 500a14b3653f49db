using Quorate.Protocols.Leading;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>Who answered a pre-prepare, as (member, directory): answers count as the counter's own configuration names them (storage.md §6.3). Chosen: what it can hand over of that.</summary>
internal readonly record struct Answer(ReplicaId Id, ulong Directory, bool Granted, long Chosen = 0);

/// <summary>Values that a candidate waits for.</summary>
internal readonly record struct Fetching(long Token, ReplicaId From, long First, long Deadline);

/// <summary>
/// Everything that a replica knows: what is durable, what is volatile, what only a candidate or a leader has (paxos.md §4.1). Plain data: it is copied by <see cref="Copy"/> and printed by MultiPaxosCore.
/// </summary>
internal sealed class MultiPaxosState
{
    // Durable: mirrors of what was persisted, ahead of the disk by what is in Spans and PromiseTicket.

    /// <summary>One ballot for all slots: nothing below it is accepted any more. Only grows; never below any stamp of the log.</summary>
    public Ballot Promised;

    /// <summary>The slot of the newest configuration that is known as chosen here: it rules. 0 is the formed list.</summary>
    public long Ruling;

    /// <summary>The longest lease that this replica may have granted under its promise.</summary>
    public long LeaseRecorded;

    /// <summary>For each slot the ballot that it was last accepted in. Contiguous; stamps need not rise with the slot.</summary>
    public LogMap Log = new();

    /// <summary>The configuration entries of log and snapshot, ascending; those above Chosen are mere votes and rule nobody.</summary>
    public List<ConfigurationAt> Configurations = [];

    /// <summary>The newest stored snapshot; Log.BeginIndex &lt;= Snapshot.Index.</summary>
    public SnapshotIdentity Snapshot;

    // Volatile.

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;

    /// <summary>One number for a life of one member: what was meant for an earlier one is nobody's. Runs begin anew with a directory, so the run alone does not say it.</summary>
    public ulong Life => LifeOf(Directory, Run);

    public static ulong LifeOf(ulong directory, ulong run) => directory ^ (run << 32);

    public Role Role;
    public ReplicaId Leader;

    /// <summary>Every slot up to it is known as chosen here and was delivered. Applied &lt;= Chosen &lt;= Log.Last.</summary>
    public long Chosen;
    public long Applied;

    /// <summary>The highest round heard of: the next own ballot stands above it (paxos.md §2.4).</summary>
    public long SeenRound;

    /// <summary>Everything persisted up to this ticket survived.</summary>
    public Ticket Durable;

    /// <summary>Of the last promise; pending while above Durable.</summary>
    public Ticket PromiseTicket;

    /// <summary>Pending writes of the log, ascending in ticket.</summary>
    public List<WriteSpan> Spans = [];

    /// <summary>Damaged entries: votes whose values are lost here (storage.md §2.4).</summary>
    public List<DamagedEntry> Mark = [];

    /// <summary>No whole snapshot reaches the log's begin: only a snapshot at or above it, switched to, brings the state back (storage.md §4.5).</summary>
    public bool BaseLost;

    /// <summary>An operator's word that is not durable yet: its proposal, and the ticket that it waits for.</summary>
    public long AcceptedLoss;
    public Ticket AcceptedTicket;

    /// <summary>Real monotone time of the last input, and the time that counts against others: a gap counts 200 ms there at most (DESIGN §3).</summary>
    public long LastNow;
    public long Judged;

    /// <summary>What replies claim as their time, once the host said it (<see cref="Kernel.Answered"/>). -1: it never did, the time of sending holds.</summary>
    public long AnsweredUpTo = -1;

    public long ClaimedMicros => AnsweredUpTo < 0 ? LastNow : AnsweredUpTo;

    /// <summary>In judged time; <see cref="Instant.Never"/> when not armed.</summary>
    public long ElectionDeadline = Instant.Never;

    /// <summary>When a leader was last heard that itself hears a quorum.</summary>
    public long HeardLeader;

    /// <summary>The link to the leader was reset, or it says that it lost its quorum: stickiness is off until it speaks again.</summary>
    public bool LeaderSuspected;
    public int HintedTries;

    /// <summary>Own ballots that came to nothing since a leader was heard: the random wait doubles with each (paxos.md §4.8).</summary>
    public int LostBallots;

    /// <summary>Own real time: the permission counts suspension in full.</summary>
    public long MayServeUntil;
    public long ProvenChosen;

    /// <summary>Nobody but <see cref="LeaseOf"/>'s owner is promised anything before this, in own real time (paxos.md §4.6.2).</summary>
    public long LeasedUntil;
    public Ballot LeaseOf;

    /// <summary>What was acknowledged to the present leader: the newest round at once, the newest position and the ticket that it waits for.</summary>
    public long EchoedRound;
    public long AckedUpTo;
    public Ticket AckedGate;

    public bool LogSpaceLow;
    public bool Retiring;
    public Prng Chance;

    // Only while standing.

    public List<Answer> Answers = [];

    /// <summary>What acceptors reported with their promises of the own ballot.</summary>
    public List<Report> Reports = [];

    /// <summary>What phase 1 chose for the open range, and how much of it the own log holds under the own ballot. Fixed once it was begun.</summary>
    public List<Choice> Choices = [];
    public int ChoicesTaken;
    public Fetching Fetching;

    // Only at a leader, rebuilt at each election.

    /// <summary>The last slot that was proposed in the own ballot, and the slot of "term opened"; nothing is known before that one is chosen.</summary>
    public long Tip;
    public long TermStart;

    /// <summary>A configuration that was proposed in the own ballot: nothing follows it there (Lamport, Malkhi &amp; Zhou 2010). 0: none.</summary>
    public long StopAt;

    /// <summary>A write quorum answered one of the last four beats. Else its beats say so: it may be cut off from all but a few, and they need not wait until it notices (paxos.md §7.10).</summary>
    public bool Connected;

    public PeerProgress[] Peers = [];
    public long HeartbeatDeadline = Instant.Never;
    public long QuorumDeadline = Instant.Never;

    public ReadRounds Reads = new MultiPaxosReads();
    public long Round => Reads.Round;

    /// <summary>Until then nobody else can have been promised anything, by the own clock and its bound.</summary>
    public long LeaseEnd;

    /// <summary>A successor was told to stand past all leases: none counts in this ballot any more.</summary>
    public bool LeaseGivenUp;

    public long ChangeProposal;

    public ReplicaId TransferTarget;
    public long TransferProposal;
    public long TransferDeadline = Instant.Never;
    public bool TransferSent;

    /// <summary>The configuration that rules: the newest chosen one.</summary>
    public ConfigurationAt RulingAt => ConfigurationAsOf(Ruling);

    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : RulingAt.Configuration;

    /// <summary>Everything up to it survives a crash here.</summary>
    public long DurableIndex
    {
        get
        {
            long durable = Log.Last;
            foreach (var w in Spans) durable = Math.Min(durable, w.First - 1);
            return durable;
        }
    }

    /// <summary>The log can be read up to here: the first damaged entry that is still in it stands above.</summary>
    public long WholeTo
    {
        get
        {
            long whole = Log.Last;
            foreach (var d in Mark)
                if (d.Index <= whole) whole = d.Index - 1;
            return whole;
        }
    }

    /// <summary>
    /// Everything up to it is accepted in the promised ballot without a hole, or known as chosen: what an acknowledgement may claim, and never the own last slot (paxos.md §4.4.6).
    /// </summary>
    public long AcceptedUpTo
    {
        get
        {
            if (BaseLost) return 0;
            bool goesOn = Chosen < Log.Last && Log.Matches(Chosen + 1, Promised.Term);
            return Math.Min(goesOn ? Log.LastOfTermAt(Chosen + 1) : Chosen, WholeTo);
        }
    }

    public bool IsMarked(long index)
    {
        foreach (var d in Mark)
            if (d.Index == index) return true;
        return false;
    }

    public bool SelfVotes => Configuration.IsVoter(Self, Directory) || OutgoingNames(Self, Directory);

    /// <summary>No other voter than this replica.</summary>
    public bool SoleVoter
    {
        get
        {
            if (!SelfVotes) return false;
            foreach (var m in Configuration.Members)
                if (m.Voter && m.Id != Self) return false;
            foreach (var m in Configuration.Outgoing)
                if (m.Voter && m.Id != Self) return false;
            return true;
        }
    }

    public bool PromisePending => PromiseTicket > Durable;
    public bool TermIsOpen => Role == Role.Leader && TermStart > 0 && Chosen >= TermStart;
    public bool Transferring => !TransferTarget.IsNone;

    public PeerProgress? Peer(ReplicaId id)
    {
        foreach (var p in Peers)
            if (p.Id == id) return p;
        return null;
    }

    /// <summary>The configuration entry in force at an index: the last one not above it.</summary>
    public ConfigurationAt ConfigurationAsOf(long index)
    {
        for (int i = Configurations.Count - 1; i > 0; i--)
            if (Configurations[i].Index <= index) return Configurations[i];
        return Configurations[0];
    }

    public MultiPaxosState Copy()
    {
        var copy = (MultiPaxosState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Configurations = [.. Configurations];
        copy.Spans = [.. Spans];
        copy.Mark = [.. Mark];
        copy.Answers = [.. Answers];
        copy.Reports = [.. Reports];
        copy.Choices = [.. Choices];
        copy.Peers = PeerWindow.CopyAll(Peers);
        copy.Reads = Reads.Copy();
        return copy;
    }

    private bool OutgoingNames(ReplicaId id, ulong directory)
    {
        foreach (var m in Configuration.Outgoing)
            if (m.Id == id && m.Directory == directory && m.Voter) return true;
        return false;
    }
}
