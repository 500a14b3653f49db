using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>
/// The Raft state machine. This file handles the inputs and recovery; the other parts cover elections, replication, membership, reads,
/// snapshots and damaged entries. Comments cite the paper as P and the thesis as T. See raft.md for an overview.
/// </summary>
internal sealed partial class RaftCore(RaftOptions options) : LeaderLogCore<RaftState, RaftOptions>(options), IProtocolCore
{
    private RaftShadow _shadow = new();

    public ClusterConfiguration Configuration => S.Configuration;

    protected override bool Leads => S.Role == Role.Leader;
    protected override ulong Term => S.Term;
    protected override long CommitIndex => S.Commit;

    public IProtocolCore Fork() => new RaftCore(_options) { S = S.Copy(), _shadow = _shadow.Copy() };

    public void CheckInvariants() => RaftInvariants.CheckLocal(this, _shadow);

    // ---- Inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.Recover(now, recovered);
        RecoverLog();

        S.EnsureBaseConfiguration();
        RecoverPromise(recovered);
        S.LossTerm = S.TermAboveLosses(S.Term);
        S.Commit = S.Applied = Math.Max(S.Snapshot.Index, S.Log.BeginIndex);
        S.Role = Role.Follower;

        // The replica may have heard from a leader just before the restart, so it waits a full timeout (raft.md §2.5).
        S.LeaderContactAt = S.CountedNow;
        if (S.SoleVoter)
            S.ElectionDeadline = S.CountedNow;
        else
            ArmElection();
        _out.Log("recovered: term, last, commit", (long)S.Term, S.Log.Last, S.Commit);
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        switch (message)
        {
            case Append m:
                OnAppend(from, m);
                break;
            case AppendReply m:
                OnAppendReply(from, m);
                break;
            case AppliedEarlier m:
                if (S.Role != Role.Leader && !S.BaseLost && S.Log.Matches(m.Index, m.Term))
                    DeliverTo(m.Index);
                break;
            case HostMessage host:
                OnHost(host);
                break;
            case PreVote m:
                OnPreVote(from, m);
                break;
            case PreVoteReply m:
                OnPreVoteReply(from, m);
                break;
            case RequestVote m:
                OnRequestVote(from, m);
                break;
            case VoteReply m:
                OnVoteReply(from, m);
                break;
            case InstallSnapshot m:
                OnInstallSnapshot(from, m);
                break;
            case InstallReply m:
                OnInstallReply(from, m);
                break;
            case TimeoutNow m:
                OnTimeoutNow(from, m);
                break;
            case ReadIndex m:
                Rules.Reached(Rule.ForwardedReadRefused, !Leads);
                OnReadRequest(from, m);
                break;
            case ReadIndexReply m:
                OnReadIndexReply(m);
                break;
            case LossQuestion m:
                OnLossQuestion(from, m);
                break;
            case LossAnswer m:
                OnLossAnswer(from, m);
                break;
            default:
                _out.Log("message dropped: not one of Raft's");
                break;
        }
    }

    protected override void OnDurable()
    {
        CompleteTruncatedWritesForMutant(S.Durable);
        S.Spans.RemoveDurable(S.Durable);
        S.AnswerAcceptedLoss(_out);
        if (S.Role == Role.Candidate)
            BecomeLeaderIfElected();
        if (S.Role == Role.Leader)
            AdvanceCommitIndex();
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Enter(now, outbox);
        if (S.Role == Role.Leader)
        {
            if (S.CountedNow >= S.QuorumDeadline)
                CheckQuorum();
            if (S.CountedNow >= S.TransferDeadline)
                AbortTransfer();
            if (S.CountedNow >= S.HeartbeatDeadline)
                Heartbeat();
        }
        if (S.CountedNow >= S.ElectionDeadline)
            OnElectionTimeout();
    }

    // ---- Properties

    public long NextWake
    {
        get
        {
            long earliest = Math.Min(Math.Min(S.ElectionDeadline, S.HeartbeatDeadline), Math.Min(S.QuorumDeadline, S.TransferDeadline));
            return S.WakeTimeFor(earliest, _options.MaxCountedGapMicros);
        }
    }

    public ReplicaStatus StatusAt(Instant now)
    {
        bool leads = S.Role == Role.Leader;
        var role = S.Role == Role.Follower && !S.SelfVotes ? Role.Learner : S.Role;
        long serve = leads && S.SoleVoter ? Instant.Never : S.MayServeUntil;
        return new ReplicaStatus(
            role,
            S.Term,
            S.Leader,
            MayPropose(),
            serve,
            S.Commit,
            Math.Max(S.ProvenCommit, leads ? S.Commit : 0),
            S.Configurations.Count == 0 ? 0 : S.Latest.Index,
            S.Damaged.Count,
            S.HighestDamagedIndex,
            leads && WantsSnapshot()
        );
    }

    private int MayPropose() =>
        S.Role != Role.Leader || S.Transferring ? 0 : _options.ProposalCapacity(S.Log.BytesOf(S.Commit + 1, S.Log.Last));

    // ---- Common input handling

    /// <summary>Becomes a follower without a leader if the term is higher than the current one (P §5.1).</summary>
    private bool AdoptIfHigher(ulong term)
    {
        if (term <= S.Term)
            return false;
        Rules.Reached(Rule.LeaderDeposed, S.Role == Role.Leader);
#if MUTANTS
        if (Mutants.On(Mutant.DeposedLeaderAppends) && S.Role == Role.Leader)
        {
            S.Term = term;
            PersistPromise(ReplicaId.None, 0);
            return true;
        }
#endif
        S.TermsWithoutLeader++;
        BecomeFollower(ReplicaId.None, "a higher term");
        S.Term = term;
        PersistPromise(ReplicaId.None, 0);
        return true;
    }

    private void PersistPromise(ReplicaId vote, ulong directory)
    {
        S.VotedFor = vote;
        S.VotedForDirectory = directory;
        S.PromiseTicket = _out.PersistPromise(new Promise(S.Term, vote.Value, directory)); // term and vote in one record (raft.md, bug 15)
    }

    // ---- Recovery (raft.md §2)

    private void RecoverLog()
    {
        if (S.TryRestartLogAtSnapshot(_out))
        {
            Rules.Reached(Rule.RecoveredOntoSnapshot);
            S.Configurations.RemoveAll(c => c.Index > S.Snapshot.Index);
        }
        else if (S.Snapshot.Index < S.Log.BeginIndex)
        {
            Rules.Reached(Rule.BaseLost);
            S.LoseBase("BoundaryKnown");
            Mutants.Run(Mutant.LostBaseForgotten, () => S.Log.Reset(0, 0));
            Mutants.Swap(Mutant.LostBaseForgotten, ref S.BaseLost, false);
        }
    }

    private void RecoverPromise(Recovered recovered)
    {
        S.Term = recovered.Promise.Term;
        S.VotedFor = new ReplicaId((byte)recovered.Promise.Vote);
        S.VotedForDirectory = recovered.Promise.VoteDirectory;
        Mutants.Swap(Mutant.VoteForgottenAtRestart, ref S.VotedFor, ReplicaId.None);
        Mutants.Run(Mutant.TermForgottenAtRestart, () => (S.Term, S.VotedFor) = (0, ReplicaId.None));
        ulong min = Math.Max(S.Log.LastTerm, S.Snapshot.Term);
        if (min > S.Term)
        {
            // Writes complete in order, so a term is durable before its entries. Only a damaged log can get here.
            S.Term = min;
            PersistPromise(RaftState.NoCandidate, 0);
            Rules.Reached(Rule.TermRaisedToTheLogs);
            _out.Log("term raised to the log's", (long)min);
        }
    }

    // ---- Fingerprint

    /// <summary>Adds the canonical state to a fingerprint, by the rules in Leading/README.md.</summary>
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Value);
        print.Add(S.Term);
        print.Add((ulong)S.VotedFor.Value);
        print.Add(S.VotedForDirectory);
        S.AddLogTo(ref print);
        print.Add((ulong)S.Role);
        print.Add((ulong)S.Leader.Value);
        print.Add(S.Commit);
        print.Add(S.PromisePending ? S.PromiseTicket.Value - durable.Value : 0);
        S.Spans.AddTo(ref print, durable);
        foreach (var d in S.Damaged)
            print.Add(d.Index);
        print.Add(S.BaseLost);
        foreach (var a in S.LossAnswers)
        {
            print.Add((ulong)a.Id.Value);
            foreach (var word in a.Answer.Words)
                print.Add((ulong)word);
        }
        foreach (var b in S.Ballots)
        {
            print.Add((ulong)b.Id.Value);
            print.Add(b.Granted);
        }
        print.Add(S.LeaderSuspected);
        print.Add(S.Reads.Forwarded.Count);
        ReplicaState.AddDeadlineOrder(ref print, [S.ElectionDeadline, S.HeartbeatDeadline, S.QuorumDeadline, S.TransferDeadline]);
        print.Add(S.CountedNow - S.LeaderContactAt < _options.ElectionTimeoutMicros);
        if (S.Role == Role.Leader)
            AddLeader(ref print);
    }

    private void AddLeader(ref Fingerprint print)
    {
        print.Add(S.TermStart);
        print.Add(S.Round - S.Reads.Confirmed);
        print.Add((ulong)S.TransferTarget.Value);
        print.Add(S.TransferSent);
        print.Add(S.ChangeIndex);
        S.Reads.AddPendingTo(ref print);
        foreach (var p in S.Peers)
        {
            print.Add((ulong)p.Id.Value);
            print.Add((ulong)p.State);
            print.Add(p.Match);
            print.Add(p.Next);
            print.Add(p.Paused);
            print.Add(p.Delayed);
            print.Add(p.Flights.Count);
            print.Add(p.AckedRound - S.Reads.Confirmed);
            print.Add(p.Leaving);
        }
    }
}
