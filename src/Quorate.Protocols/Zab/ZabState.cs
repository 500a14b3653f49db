using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>The paper's phases (DSN'11 §IV); phase 0 is the election.</summary>
internal enum ZabPhase : byte
{
    /// <summary>Phase 0: nobody to turn to. An observer waits for a leader's word, a voter elects.</summary>
    Looking,

    /// <summary>Phase 1: turned to a prospective leader, or being one; the epoch is not promised yet.</summary>
    Discovery,

    /// <summary>Phase 2: the epoch is promised; the leader's history is taken over, and is not decided by this epoch yet.</summary>
    Synchronisation,

    /// <summary>Phase 3: the epoch is established: a quorum holds its history, and "epoch opened" behind it.</summary>
    Broadcast,
}

/// <summary>A voter that turned to this member before it knew that it would lead.</summary>
internal readonly record struct EarlyCEpoch(ReplicaId Id, ulong Directory, CEpoch Message, long At);

/// <summary>A voter's words on entries that this member lost; the answer is never written again.</summary>
internal readonly record struct LossAnswerOf(ReplicaId Id, ulong Directory, LossAnswer Answer);

/// <summary>
/// Everything that a member knows, in three blocks. Plain data: it is copied by <see cref="Copy"/> and printed by ZabCore.
/// </summary>
internal sealed class ZabState
{
    // Durable: mirrors of what was persisted, ahead of the disk by what is in Spans and PromiseTicket.

    /// <summary>acceptedEpoch (f.p): no leader of a smaller one is followed. One record with whom it was given to, (member, directory): only that one's ACK-E counts (zab.md §9 H3).</summary>
    public ulong Accepted;
    public ReplicaId GivenTo;
    public ulong GivenToDirectory;

    /// <summary>A promise that no leader may count.</summary>
    public static ReplicaId NobodyAtAll => new(255);

    /// <summary>The newest configuration that is known to be committed, in the same record: its quorums alone count from there on (docs/decisions/0032).</summary>
    public long Activated;

    /// <summary>The history. currentEpoch (f.a) is the epoch of its end (docs/decisions/0031).</summary>
    public LogMap Log = new();

    /// <summary>The configuration entries of log and snapshot, ascending. The last one is in force, and the one before it until the last is known to be committed.</summary>
    public List<ConfigurationAt> Configurations = [];

    /// <summary>The newest stored snapshot; Log.BeginIndex &lt;= Snapshot.Index.</summary>
    public SnapshotIdentity Snapshot;

    // Volatile.

    public ReplicaId Self;
    public ulong Directory;
    public ulong Run;
    public ZabPhase Phase;

    /// <summary>Follower: turned to somebody, or waiting. Candidate: a voter that looks, or a prospective leader. Leader: a quorum promised its epoch.</summary>
    public Role Role;
    public ReplicaId Leader;
    public ulong LeaderDirectory;

    /// <summary>The history of the one that it turned to, as that one said: another that calls must rank above it.</summary>
    public LogEnd LeaderEnd;

    /// <summary>The greatest epoch that anybody was heard to have accepted: the next one is above it.</summary>
    public ulong HighestAccepted;

    /// <summary>Everything up to it was delivered. 0 &lt;= Applied &lt;= Commit &lt;= Log.Last.</summary>
    public long Commit;
    public long Applied;

    /// <summary>Everything persisted up to this ticket survived.</summary>
    public Ticket Durable;

    /// <summary>Of the last promise; pending while above Durable.</summary>
    public Ticket PromiseTicket;

    /// <summary>Of the promise that says <see cref="Activated"/>: until it is durable nobody is told.</summary>
    public Ticket ActivatedTicket;

    /// <summary>Pending writes of the log, ascending in index and in ticket.</summary>
    public List<WriteSpan> Spans = [];

    /// <summary>The mark (storage.md §2.4).</summary>
    public List<DamagedEntry> Mark = [];

    /// <summary>No whole snapshot reaches the log's begin: only a leader's snapshot at or above it, switched to, brings it back (storage.md §4.5).</summary>
    public bool BaseLost;

    /// <summary>The epoch that questions about the mark are asked with, one for a whole run.</summary>
    public ulong LossEpoch;
    public List<LossAnswerOf> LossAnswers = [];
    public long AcceptedLoss;
    public Ticket AcceptedTicket;

    /// <summary>Real monotone time of the last input, and the time that counts against others: a gap counts 200 ms there at most (DESIGN §3).</summary>
    public long LastNow;
    public long Judged;

    /// <summary>What answers claim as their time, once the host said it (<see cref="Kernel.Answered"/>). -1: it never did, the time of sending holds.</summary>
    public long AnsweredUpTo = -1;

    public long ClaimedMicros => AnsweredUpTo < 0 ? LastNow : AnsweredUpTo;

    /// <summary>Deadlines in judged time; <see cref="Instant.Never"/> when not armed. Silence of the leader; of a prospective one's, or the own, being elected; of the next question about the mark.</summary>
    public long SilenceDeadline = Instant.Never;
    public long InitDeadline = Instant.Never;
    public long LossDeadline = Instant.Never;

    public List<EarlyCEpoch> Early = [];

    /// <summary>The stream from the leader. Its number; whether a word of it came; and how far it proved this log to be the leader's.</summary>
    public long Attempt;
    public bool Opened;
    public long Position;

    /// <summary>What was acknowledged to the present leader: the newest round at once, the newest match and the ticket that it waits for.</summary>
    public long EchoedRound;
    public long AckedMatch;
    public Ticket AckedGate;

    /// <summary>Own real time: the permission counts suspension in full.</summary>
    public long MayServeUntil;
    public long ProvenCommit;

    /// <summary>The leader whose link was reset, and for how long (judged time) its beats may be older than that, and are no sign of life. Its NEWEPOCH is, which answers a looker.</summary>
    public ReplicaId Doubted;
    public long DoubtEnds;

    public bool Retiring;
    public Prng Chance;

    // Only at a leader, prospective or not; rebuilt each time.

    /// <summary>The epoch is chosen and promised by this member itself; NEWEPOCH says it.</summary>
    public bool Frozen;

    /// <summary>Index of "epoch opened", ⟨e', 0⟩: until a quorum holds it nothing is decided.</summary>
    public long EpochStart;

    /// <summary>The low half of the last zxid: how many proposals of this epoch took one. An epoch never outlives its leader, so nothing of it needs to be known after a restart (docs/decisions/0033).</summary>
    public long Counter;

    public LearnerProgress[] Learners = [];
    public long BeatDeadline = Instant.Never;
    public long QuorumDeadline = Instant.Never;

    public ReadRounds Reads = new ZabReads();
    public long Round => Reads.Round;

    /// <summary>The change of configuration that is not done yet, inherited or own, and who waits for it.</summary>
    public long ChangeIndex;
    public long ChangeProposal;

    public ReplicaId Heir;
    public long TransferProposal;
    public long TransferDeadline = Instant.Never;

    // What follows from it.

    public LogEnd End => new(Log.LastTerm, Log.Last);

    /// <summary>What a vote may name: a log that a crash cannot shorten (zab.md §1.7).</summary>
    public LogEnd DurableEnd
    {
        get
        {
            long index = Math.Max(DurableIndex, Log.BeginIndex);
            Log.TryTermOf(index, out ulong epoch);
            return new LogEnd(epoch, index);
        }
    }

    public ConfigurationAt Latest => Configurations[^1];
    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : Configurations[^1].Configuration;

    /// <summary>The configuration before the latest one, while that is not known to be committed: quorums of both are asked for. Null: the latest rules alone.</summary>
    public ClusterConfiguration? Outgoing => Configurations.Count > 1 && Latest.Index > Math.Max(Commit, Activated) ? Configurations[^2].Configuration : null;

    /// <summary>Highest index such that everything up to it survives a crash here.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;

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

    public bool IsMarked(long index)
    {
        foreach (var d in Mark)
            if (d.Index == index) return true;
        return false;
    }

    /// <summary>The newest of what was lost; ranks like a log's end.</summary>
    public LogEnd MarkEnd
    {
        get
        {
            var end = default(LogEnd);
            foreach (var d in Mark)
                if (end.IsBehind(new LogEnd(d.Term, d.Index))) end = new LogEnd(d.Term, d.Index);
            return end;
        }
    }

    /// <summary>A voter of some configuration in force.</summary>
    public bool SelfVotes => Configuration.IsVoter(Self, Directory) || Outgoing?.IsVoter(Self, Directory) == true;

    /// <summary>No other voter than this member.</summary>
    public bool SoleVoter => SelfVotes && IsAlone(Configuration) && (Outgoing is null || IsAlone(Outgoing));

    public bool PromisePending => PromiseTicket > Durable;
    public bool IsEstablished => Role == Role.Leader && Phase == ZabPhase.Broadcast;

    /// <summary>It turned to a leader whose epoch a quorum promised: a word of its stream came.</summary>
    public bool FollowsElected => Role == Role.Follower && Opened;

    public LearnerProgress? Learner(ReplicaId id)
    {
        foreach (var p in Learners)
            if (p.Id == id) return p;
        return null;
    }

    /// <summary>The configuration that ruled at an index: the last entry not above it.</summary>
    public ConfigurationAt ConfigurationAsOf(long index)
    {
        for (int i = Configurations.Count - 1; i > 0; i--)
            if (Configurations[i].Index <= index) return Configurations[i];
        return Configurations[0];
    }

    /// <summary>The largest value that a quorum has reached, in every configuration in force.</summary>
    public long Reached<T>(QuorumPhase phase, in T values) where T : struct, IVoterValues
    {
        long reached = ReachedIn(Configuration, phase, values);
        return Outgoing is { } outgoing ? Math.Min(reached, ReachedIn(outgoing, phase, values)) : reached;
    }

    private static long ReachedIn<T>(ClusterConfiguration configuration, QuorumPhase phase, in T values) where T : struct, IVoterValues =>
        phase == QuorumPhase.Election ? Electorate.ReachedIn(configuration, values) : QuorumSystem.Reached(configuration, phase, values);

    private bool IsAlone(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            if (m.Voter && m.Id != Self) return false;
        return true;
    }

    public ZabState Copy()
    {
        var copy = (ZabState)MemberwiseClone();
        copy.Log = Log.Copy();
        copy.Configurations = [.. Configurations];
        copy.Spans = [.. Spans];
        copy.Mark = [.. Mark];
        copy.LossAnswers = [.. LossAnswers];
        copy.Early = [.. Early];
        copy.Learners = PeerWindow.CopyAll(Learners);
        copy.Reads = Reads.Copy();
        return copy;
    }
}
