using System.Globalization;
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
/// The log holds the ballot in which each slot was last accepted. It has no holes, but stamps need not increase with the slot.
/// Configuration entries after Chosen are only votes and have no effect, and damaged entries are votes whose values are lost.
/// </summary>
internal sealed class MultiPaxosState() : ConsensusState(new MultiPaxosReads())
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

    // Volatile state.

    /// <summary>
    /// Gets a number that identifies this incarnation. The run alone is not enough, because runs restart with a new directory.
    /// </summary>
    public ulong Incarnation => IncarnationOf(Directory, Run);

    public static ulong IncarnationOf(ulong directory, ulong run) => directory ^ (run << 32);

    /// <summary>The slot up to which everything is known to be chosen and was delivered. Applied &lt;= Chosen &lt;= Log.Last.</summary>
    public long Chosen;
    public long ProvenChosen;

    /// <summary>The highest round seen. This replica's next ballot must be higher (paxos.md §2.4).</summary>
    public long SeenRound;

    /// <summary>The deadline in counted time, or <see cref="Instant.Never"/>.</summary>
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

    /// <summary>The monotonic time until which only the owner of <see cref="LeaseOf"/> may receive a promise (paxos.md §4.6.2).</summary>
    public long LeasedUntil;
    public Ballot LeaseOf;

    /// <summary>The last position acknowledged to the current leader.</summary>
    public long AckedUpTo;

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

    /// <summary>The time until which no other replica can have received a quorum of promises, allowing for clock drift.</summary>
    public long LeaseEnd;

    /// <summary>Whether a successor was told to campaign despite leases. If so, no lease is valid in this ballot.</summary>
    public bool LeaseGivenUp;

    public ReplicaId TransferTarget;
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
            foreach (var w in Spans)
                durable = Math.Min(durable, w.First - 1);
            return durable;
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
            if (BaseLost)
                return 0;
            bool goesOn = Chosen < Log.Last && Log.Matches(Chosen + 1, Promised.Term);
            return Math.Min(goesOn ? Log.LastOfTermAt(Chosen + 1) : Chosen, IntactUpTo);
        }
    }

    public bool SelfVotes => Configuration.IsVoter(Self, Directory) || IsOutgoingVoter(Configuration);

    /// <summary>Gets whether this replica is the only voter.</summary>
    public bool SoleVoter => SelfVotes && IsAlone(Configuration.Members) && IsAlone(Configuration.Outgoing);

    public bool TermIsOpen => Role == Role.Leader && TermStart > 0 && Chosen >= TermStart;
    public bool Transferring => !TransferTarget.IsNone;

    public PeerProgress? Peer(ReplicaId id) => PeerWindow.Find(Peers, id);

    /// <summary>Formats the first eight damaged indexes, and how many more there are.</summary>
    protected override string FormatDamagedIndexes()
    {
        string first = string.Join(", ", Damaged.Take(8).Select(d => d.Index.ToString(CultureInfo.InvariantCulture)));
        if (Damaged.Count <= 8)
            return first;
        return string.Create(CultureInfo.InvariantCulture, $"{first} and {Damaged.Count - 8} more, up to {HighestDamagedIndex}");
    }

    public MultiPaxosState Copy()
    {
        var copy = (MultiPaxosState)CopyShared();
        copy.Answers = [.. Answers];
        copy.Reports = [.. Reports];
        copy.Choices = [.. Choices];
        copy.Peers = PeerWindow.CopyAll(Peers);
        return copy;
    }
}
