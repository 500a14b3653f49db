using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>The paper's phases (DSN'11 §IV); phase 0 is the election.</summary>
internal enum ZabPhase : byte
{
    /// <summary>Phase 0: there is no leader. Voters hold an election, and observers wait for a leader's message.</summary>
    Looking,

    /// <summary>Phase 1: the member follows or is a prospective leader. The epoch is not promised yet.</summary>
    Discovery,

    /// <summary>Phase 2: the epoch is promised, and the leader's history is being copied. This epoch has not committed it yet.</summary>
    Synchronisation,

    /// <summary>Phase 3: the epoch is established, because a quorum holds its history and its first entry.</summary>
    Broadcast,
}

/// <summary>A CEPOCH that arrived before this member knew that it would lead.</summary>
internal readonly record struct EarlyCEpoch(ReplicaId Id, ulong Directory, CEpoch Message, long At);

/// <summary>A voter's answer about entries that this replica lost. The answer is immutable.</summary>
internal readonly record struct LossAnswerOf(ReplicaId Id, ulong Directory, LossAnswer Answer);

/// <summary>The durable, volatile and leader state of a ZAB member. It is plain data that can be copied and fingerprinted.</summary>
/// <remarks>
/// The log is the paper's history, and currentEpoch (f.a) is the epoch of its last entry (docs/internals/decisions/0031). A follower
/// follows or awaits a leader. A candidate is a looking voter or a prospective leader. A leader has a quorum's promise.
/// </remarks>
internal sealed class ZabState() : ConsensusState(new ZabReads())
{
    // Durable state. These fields are ahead of the disk by the writes in Spans and PromiseTicket.

    /// <summary>
    /// The paper's acceptedEpoch (f.p). Leaders of lower epochs are not followed. It is stored with the member and directory that it was
    /// promised to, and only an ACK-E to that leader counts (zab.md §9 H3).
    /// </summary>
    public ulong Accepted;
    public ReplicaId PromisedTo;
    public ulong PromisedToDirectory;

    /// <summary>A placeholder that matches no leader, so that no leader may count the promise.</summary>
    public static ReplicaId NoCandidate => new(255);

    /// <summary>
    /// The latest configuration known to be committed, stored in the same record. Earlier configurations no longer count
    /// (docs/internals/decisions/0032).
    /// </summary>
    public long Activated;

    // Volatile state.

    public ZabPhase Phase;

    public ulong LeaderDirectory;

    /// <summary>The log end that the chosen leader reported. Another prospective leader must rank above it to be followed.</summary>
    public LogEnd LeaderEnd;

    /// <summary>The highest epoch that any member is known to have accepted. A new epoch must be higher.</summary>
    public ulong HighestAccepted;

    /// <summary>The commit index. All entries up to it were delivered. 0 &lt;= Applied &lt;= Commit &lt;= Log.Last.</summary>
    public long Commit;
    public long ProvenCommit;

    /// <summary>The ticket of the record that stores <see cref="Activated"/>. The value is not reported until it is durable.</summary>
    public Ticket ActivatedTicket;

    /// <summary>The epoch of loss queries. It is fixed for the run.</summary>
    public ulong LossEpoch;
    public List<LossAnswerOf> LossAnswers = [];

    /// <summary>
    /// The deadlines for hearing from the leader, for a prospective leader to be elected, and for the next loss query. They are in counted
    /// time, and <see cref="Instant.Never"/> when not set.
    /// </summary>
    public long SilenceDeadline = Instant.Never;
    public long InitDeadline = Instant.Never;
    public long LossDeadline = Instant.Never;

    /// <summary>The counted time at which <see cref="SilenceDeadline"/> was last set.</summary>
    public long LeaderContactAt;

    public List<EarlyCEpoch> EarlyCEpochs = [];

    /// <summary>The number of the stream from the leader, followed by whether it has opened and how far it has verified this log.</summary>
    public long Attempt;
    public bool Opened;
    public long Position;

    /// <summary>The last position acknowledged to the current leader.</summary>
    public long AckedMatch;

    /// <summary>
    /// A leader whose link was reset. Until SuspectedUntil, in counted time, its heartbeats may predate the reset and do not show that
    /// it is alive. A NEWEPOCH does, because it answers a looking voter.
    /// </summary>
    public ReplicaId SuspectedLeader;
    public long SuspectedUntil;

    // State of a prospective or elected leader, rebuilt each time.

    /// <summary>Whether this member has chosen and accepted the epoch that it announces in NEWEPOCH.</summary>
    public bool EpochChosen;

    /// <summary>The index of the epoch's first entry, ⟨e', 0⟩. Nothing is committed until a quorum holds it.</summary>
    public long EpochStart;

    /// <summary>
    /// The low half of the last zxid. It need not survive a restart, because an epoch ends with its leader (docs/internals/decisions/0033).
    /// </summary>
    public long Counter;

    public LearnerProgress[] Learners = [];

    /// <summary>The index of the unfinished reconfiguration, which may be inherited.</summary>
    public long ChangeIndex;

    public ReplicaId Successor;

    // Derived values.

    public LogEnd End => new(Log.LastTerm, Log.Last);

    /// <summary>Gets the end of the durable log, which is the most that a vote may claim (zab.md §1.7).</summary>
    public LogEnd DurableEnd
    {
        get
        {
            long index = Math.Max(DurableIndex, Log.BeginIndex);
            Log.TryTermOf(index, out ulong epoch);
            return new LogEnd(epoch, index);
        }
    }

    /// <summary>Gets the last configuration, which is active whether committed or not.</summary>
    public ConfigurationAt Latest => Configurations[^1];
    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : Configurations[^1].Configuration;

    /// <summary>
    /// Gets the previous configuration while the latest one is not known to be committed, or null. Both then need a quorum.
    /// </summary>
    public ClusterConfiguration? Outgoing =>
        Configurations.Count > 1 && Latest.Index > Math.Max(Commit, Activated) ? Configurations[^2].Configuration : null;

    /// <summary>Gets the highest index up to which the log would survive a crash.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;

    /// <summary>Gets the position of the most recent damaged entry, which ranks like the end of a log.</summary>
    public LogEnd DamagedEnd
    {
        get
        {
            var end = default(LogEnd);
            foreach (var d in Damaged)
                if (end.IsBehind(new LogEnd(d.Term, d.Index)))
                    end = new LogEnd(d.Term, d.Index);
            return end;
        }
    }

    /// <summary>Gets whether this member votes in any active configuration.</summary>
    public bool SelfVotes => Configuration.IsVoter(Self, Directory) || Outgoing?.IsVoter(Self, Directory) == true;

    /// <summary>Gets whether this replica is the only voter.</summary>
    public bool SoleVoter => SelfVotes && IsAlone(Configuration.Members) && (Outgoing is null || IsAlone(Outgoing.Members));

    public bool IsEstablished => Role == Role.Leader && Phase == ZabPhase.Broadcast;

    /// <summary>Gets whether this member follows an elected leader, which it knows from having received a stream message.</summary>
    public bool FollowsElected => Role == Role.Follower && Opened;

    public LearnerProgress? Learner(ReplicaId id) => PeerWindow.Find(Learners, id);

    /// <summary>Returns the highest value that a quorum of every active configuration has reached.</summary>
    public long Reached<T>(QuorumPhase phase, in T values)
        where T : struct, IVoterValues
    {
        long reached = ReachedIn(Configuration, phase, values);
        return Outgoing is { } outgoing ? Math.Min(reached, ReachedIn(outgoing, phase, values)) : reached;
    }

    private static long ReachedIn<T>(ClusterConfiguration configuration, QuorumPhase phase, in T values)
        where T : struct, IVoterValues =>
        phase == QuorumPhase.Election ? Electorate.ReachedIn(configuration, values) : QuorumSystem.Reached(configuration, phase, values);

    public ZabState Copy()
    {
        var copy = (ZabState)CopyShared();
        copy.LossAnswers = [.. LossAnswers];
        copy.EarlyCEpochs = [.. EarlyCEpochs];
        copy.Learners = PeerWindow.CopyAll(Learners);
        return copy;
    }
}
