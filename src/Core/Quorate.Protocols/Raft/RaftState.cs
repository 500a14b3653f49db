using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Raft;

/// <summary>A voter's response. It counts only if the candidate's configuration has this member and directory (storage.md §6.3).</summary>
internal readonly record struct Ballot(ReplicaId Id, ulong Directory, bool Granted);

/// <summary>A voter's answer about entries that this replica lost. The answer is immutable.</summary>
internal readonly record struct LossAnswerOf(ReplicaId Id, ulong Directory, LossAnswer Answer);

/// <summary>The state of a Raft replica, grouped as in P Figure 2. It is plain data that can be copied and fingerprinted.</summary>
internal sealed class RaftState() : ConsensusState(new RaftReads())
{
    // Durable state. These fields are ahead of the disk by the writes in Spans and PromiseTicket.

    /// <summary>The paper's currentTerm. It never decreases.</summary>
    public ulong Term;

    /// <summary>
    /// The paper's votedFor, set at most once per term. <see cref="NoCandidate"/> means that no vote may be granted in this term.
    /// </summary>
    public ReplicaId VotedFor;
    public ulong VotedForDirectory;

    /// <summary>A placeholder vote that matches no candidate.</summary>
    public static ReplicaId NoCandidate => new(255);

    // Volatile state.

    /// <summary>The paper's commitIndex. All entries up to it were delivered. 0 &lt;= Applied &lt;= Commit &lt;= Log.Last.</summary>
    public long Commit;
    public long ProvenCommit;

    /// <summary>
    /// The term of loss queries, above any in which a damaged entry could have been acknowledged here. It is fixed for the run, so that
    /// repeated queries do not keep raising terms.
    /// </summary>
    public ulong LossTerm;

    /// <summary>Each voter's latest answer about damaged entries in this run.</summary>
    public List<LossAnswerOf> LossAnswers = [];

    /// <summary>The deadline in counted time, or <see cref="Instant.Never"/>.</summary>
    public long ElectionDeadline = Instant.Never;
    public long LeaderContactAt;

    /// <summary>Whether the link to the leader was reset. Stickiness is off until the leader is heard again (raft.md §16.3).</summary>
    public bool LeaderSuspected;
    public int HintedTries;

    public List<Ballot> Ballots = [];
    public bool CampaignsByTransfer;

    /// <summary>The last position acknowledged to the current leader.</summary>
    public long AckedMatch;

    // Leader state, rebuilt after each election.

    /// <summary>
    /// The index of this term's first entry. The leader's commit index may be stale until it is committed (raft.md §8.1).
    /// </summary>
    public long TermStart;
    public PeerProgress[] Peers = [];

    public long ChangeIndex;

    public ReplicaId TransferTarget;
    public bool TransferSent;

    /// <summary>Gets the last configuration, which applies whether committed or not (P §6).</summary>
    public ConfigurationAt Latest => Configurations[^1];
    public ClusterConfiguration Configuration => Configurations.Count == 0 ? ClusterConfiguration.None : Configurations[^1].Configuration;

    /// <summary>Gets the highest index up to which the log would survive a crash.</summary>
    public long DurableIndex => Spans.Count == 0 ? Log.Last : Spans[0].First - 1;

    public bool SelfVotes => Configuration.IsVoter(Self, Directory) || IsOutgoingVoter(Configuration);

    /// <summary>Gets whether this replica is the only voter.</summary>
    public bool SoleVoter => SelfVotes && IsAlone(Configuration.Members) && IsAlone(Configuration.Outgoing);

    /// <summary>
    /// Gets whether the replica may be elected: it is a voter, or the entry that removes it is not committed yet. In that case its log may
    /// be the only one that can win (T §4.2.2), but it does not count its own vote.
    /// </summary>
    public bool Electable =>
        SelfVotes || (Configurations.Count > 1 && Latest.Index > Commit && Configurations[^2].Configuration.IsVoter(Self, Directory));

    public bool TermIsOpen => Role == Role.Leader && Commit >= TermStart;
    public bool Transferring => !TransferTarget.IsNone;

    public PeerProgress? Peer(ReplicaId id) => PeerWindow.Find(Peers, id);

    public RaftState Copy()
    {
        var copy = (RaftState)CopyShared();
        copy.LossAnswers = [.. LossAnswers];
        copy.Ballots = [.. Ballots];
        copy.Peers = PeerWindow.CopyAll(Peers);
        return copy;
    }
}

/// <summary>A leader's record of one peer. Invariant: 0 &lt;= Match &lt; Next &lt;= Log.Last + 1.</summary>
internal sealed class PeerProgress(ReplicaId id, ulong directory) : ProbingWindow(id, directory)
{
    public ulong Run;

    /// <summary>Whether the latest configuration removed the peer. It gets entries until that is committed, but is not counted.</summary>
    public bool Leaving;
}

/// <summary>Selects the value that the leader counts for each voter.</summary>
internal enum VoterValue : byte
{
    Match,
    Round,
    Contact,
}

/// <summary>Supplies the selected value for each voter. The leader's own value is passed in.</summary>
internal readonly struct PeerValues(RaftState state, VoterValue what, long own) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self)
            return voter.Directory == state.Directory ? own : -1;
        if (state.Peer(voter.Id) is not { } p || p.Directory != voter.Directory)
            return -1;
        return what switch
        {
            VoterValue.Match => p.Match,
            VoterValue.Round => p.AckedRound,
            _ => p.Contact,
        };
    }
}

/// <summary>
/// Supplies 1 for a granted vote and 0 for a refusal. Missing votes count as 1 when checking whether the election can still be won.
/// </summary>
internal readonly struct BallotValues(RaftState state, bool granted) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        foreach (var b in state.Ballots)
        {
            bool isFromVoter = b.Id == voter.Id && b.Directory == voter.Directory;
            Mutants.Swap(Mutant.WipedMemberVotes, ref isFromVoter, b.Id == voter.Id);
            if (isFromVoter)
                return b.Granted ? 1 : 0;
        }
        return granted ? 0 : 1;
    }
}

/// <summary>Supplies 1 for each voter that never had the entry. The requesting replica is not counted (storage.md §2.4).</summary>
internal readonly struct NeverHadValues(RaftState state, DamagedEntry entry, LossEvidence min) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        long ownValue = 0;
        Mutants.Swap(Mutant.LossCountsItself, ref ownValue, 1);
        if (voter.Id == state.Self)
            return ownValue;
        foreach (var a in state.LossAnswers)
        {
            if (a.Id != voter.Id || a.Directory != voter.Directory)
                continue;
            int at = Array.IndexOf(a.Answer.Entries, entry);
            return at >= 0 && a.Answer.Words[at] >= min ? 1 : 0;
        }
        return 0;
    }
}
