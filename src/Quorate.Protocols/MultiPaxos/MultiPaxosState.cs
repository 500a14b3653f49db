using Quorate.Protocols.Leading;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// A reply to a pre-prepare. It counts only if the local configuration has this member and directory (storage.md §6.3). Chosen is the slot
/// up to which the sender can supply chosen values.
/// </summary>
internal readonly record struct Answer(ReplicaId Id, ulong Directory, bool Granted, long Chosen = 0);

/// <summary>A candidate's outstanding request for values.</summary>
internal readonly record struct Fetching(long Token, ReplicaId From, long First, long Deadline);

/// <summary>
/// The durable, volatile, candidate and leader state of a replica (paxos.md §4.1). It is plain data that can be copied and fingerprinted.
/// </summary>
internal sealed class MultiPaxosState
{
    // Durable state. These fields are ahead of the disk by the writes in Spans and PromiseTicket.

    /// <summary>
    /// The ballot below which nothing is accepted, in any slot. It never decreases and is at least every stamp in the log.
    /// </summary>
    public Ballot Promised;

    /// <summary>The slot of the active configuration, which is the latest one known to be chosen. 0 is the initial configuration.</summary>
    public long ActiveConfigSlot;

    /// <summary>The longest lease that this replica may have granted under its promise.</summary>
    public long LeaseRecorded;

    /// <summary>The ballot in which each slot was last accepted. There are no holes, but stamps need not increase with the slot.</summary>
    public LogMap Log = new();

    /// <summary>
    /// The configuration entries of the snapshot and log, in order. Those after Chosen are only votes and have no effect.
    /// </summary>
    public List<ConfigurationAt> Configurations = [];

    /// <summary>The latest stored snapshot. Log.BeginIndex &lt;= Snapshot.Index.</summary>
    public SnapshotIdentity Snapshot;

    // Volatile state.

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;

    /// <summary>
    /// Gets a number that identifies this incarnation. The run alone is not enough, because runs restart with a new directory.
    /// </summary>
    public ulong Incarnation => IncarnationOf(Directory, Run);

    public static ulong IncarnationOf(ulong directory, ulong run) => directory ^ (run << 32);

    public Role Role;
    public ReplicaId Leader;

    /// <summary>The slot up to which everything is known to be chosen and was delivered. Applied &lt;= Chosen &lt;= Log.Last.</summary>
    public long Chosen;
    public long Applied;

    /// <summary>The highest round seen. This replica's next ballot must be higher (paxos.md §2.4).</summary>
    public long SeenRound;

    /// <summary>The last ticket that is durable.</summary>
    public Ticket Durable;

    /// <summary>The ticket of the last promise record, which is pending while this is above Durable.</summary>
    public Ticket PromiseTicket;

    /// <summary>The pending log writes, in ticket order.</summary>
    public List<WriteSpan> Spans = [];

    /// <summary>The damaged entries, which are votes whose values are lost (storage.md §2.4).</summary>
    public List<DamagedEntry> Damaged = [];

    /// <summary>
    /// Whether no intact snapshot reaches the start of the log. Only installing a snapshot at or above that index restores the state
    /// (storage.md §4.5).
    /// </summary>
    public bool BaseLost;

    /// <summary>An operator's request to accept a loss that is not durable yet, and the ticket that it waits for.</summary>
    public long AcceptedLoss;
    public Ticket AcceptedTicket;

    /// <summary>
    /// The monotonic time of the last input, followed by the counted time that timeouts use. In counted time, a gap between inputs is at
    /// most 200 ms, so a paused replica does not blame its peers (DESIGN §3).
    /// </summary>
    public long LastNow;
    public long CountedNow;

    /// <summary>
    /// The time up to which the host has reported all session activity (<see cref="Kernel.Answered"/>), used as the timestamp of replies.
    /// While it is -1, replies use the current time.
    /// </summary>
    public long AnsweredUpTo = -1;

    public long ClaimedMicros => AnsweredUpTo < 0 ? LastNow : AnsweredUpTo;

    /// <summary>Deadlines are in counted time, and <see cref="Instant.Never"/> when not set.</summary>
    public long ElectionDeadline = Instant.Never;

    /// <summary>When this replica last heard from a leader that is in contact with a quorum.</summary>
    public long LeaderContactAt;

    /// <summary>
    /// Whether the leader's link was reset or the leader reported losing its quorum. Stickiness is off until it is heard again.
    /// </summary>
    public bool LeaderSuspected;
    public int HintedTries;

    /// <summary>The number of failed ballots since a leader was last heard. Each doubles the random backoff (paxos.md §4.8).</summary>
    public int LostBallots;

    /// <summary>When the permission to serve clients expires, in monotonic time, so that pauses count in full.</summary>
    public long MayServeUntil;
    public long ProvenChosen;

    /// <summary>The monotonic time until which only the owner of <see cref="LeaseOf"/> may receive a promise (paxos.md §4.6.2).</summary>
    public long LeasedUntil;
    public Ballot LeaseOf;

    /// <summary>
    /// The last round echoed to the current leader, followed by the last position acknowledged and the ticket that it waits for.
    /// </summary>
    public long EchoedRound;
    public long AckedUpTo;
    public Ticket AckedGate;

    public bool LogSpaceLow;
    public bool Retiring;
    public Prng Rng;

    // Candidate state.

    public List<Answer> Answers = [];

    /// <summary>What the acceptors reported when they promised this replica's ballot.</summary>
    public List<Report> Reports = [];

    /// <summary>
    /// The values that phase 1 selected for the open slots, followed by how many are written. They are fixed once writing starts.
    /// </summary>
    public List<Choice> Choices = [];
    public int ChoicesTaken;
    public Fetching Fetching;

    // Leader state, rebuilt after each election.

    /// <summary>
    /// The last slot proposed in this ballot, followed by the slot of its first entry, which must be chosen before reads are served.
    /// </summary>
    public long LastProposed;
    public long TermStart;

    /// <summary>
    /// The slot of a configuration proposed in this ballot, or 0. Nothing may follow it in the ballot (Lamport, Malkhi &amp; Zhou 2010).
    /// </summary>
    public long StopAt;

    /// <summary>
    /// Whether a write quorum replied recently. Heartbeats carry this flag, so that followers of an isolated leader can elect another
    /// without waiting for it to step down (paxos.md §7.10).
    /// </summary>
    public bool Connected;

    public PeerProgress[] Peers = [];
    public long HeartbeatDeadline = Instant.Never;
    public long QuorumDeadline = Instant.Never;

    public ReadRounds Reads = new MultiPaxosReads();
    public long Round => Reads.Round;

    /// <summary>The time until which no other replica can have received a quorum of promises, allowing for clock drift.</summary>
    public long LeaseEnd;

    /// <summary>Whether a successor was told to campaign despite leases. If so, no lease is valid in this ballot.</summary>
    public bool LeaseGivenUp;

    public long ChangeProposal;

    public ReplicaId TransferTarget;
    public long TransferProposal;
    public long TransferDeadline = Instant.Never;
    public bool TransferSent;

    /// <summary>Gets the active configuration, which is the latest chosen one.</summary>
    public ConfigurationAt ActiveConfig => ConfigurationAsOf(ActiveConfigSlot);

    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : ActiveConfig.Configuration;

    /// <summary>Gets the highest index up to which the log would survive a crash.</summary>
    public long DurableIndex
    {
        get
        {
            long durable = Log.Last;
            foreach (var w in Spans) durable = Math.Min(durable, w.First - 1);
            return durable;
        }
    }

    /// <summary>Gets the index up to which the log is readable, which is just before the first damaged entry.</summary>
    public long IntactUpTo
    {
        get
        {
            long whole = Log.Last;
            foreach (var d in Damaged)
                if (d.Index <= whole) whole = d.Index - 1;
            return whole;
        }
    }

    /// <summary>
    /// Gets the slot up to which everything is accepted in the promised ballot or known to be chosen. An acknowledgment may claim only
    /// this, never the end of the log (paxos.md §4.4.6).
    /// </summary>
    public long AcceptedUpTo
    {
        get
        {
            if (BaseLost) return 0;
            bool goesOn = Chosen < Log.Last && Log.Matches(Chosen + 1, Promised.Term);
            return Math.Min(goesOn ? Log.LastOfTermAt(Chosen + 1) : Chosen, IntactUpTo);
        }
    }

    public bool IsDamaged(long index)
    {
        foreach (var d in Damaged)
            if (d.Index == index) return true;
        return false;
    }

    public bool SelfVotes => Configuration.IsVoter(Self, Directory) || IsOutgoingVoter(Self, Directory);

    /// <summary>Gets whether this replica is the only voter.</summary>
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

    /// <summary>Returns the last configuration entry at or before an index.</summary>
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
        copy.Damaged = [.. Damaged];
        copy.Answers = [.. Answers];
        copy.Reports = [.. Reports];
        copy.Choices = [.. Choices];
        copy.Peers = PeerWindow.CopyAll(Peers);
        copy.Reads = Reads.Copy();
        return copy;
    }

    private bool IsOutgoingVoter(ReplicaId id, ulong directory)
    {
        foreach (var m in Configuration.Outgoing)
            if (m.Id == id && m.Directory == directory && m.Voter) return true;
        return false;
    }
}
