using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Zab;

/// <summary>
/// The ZAB state machine. This file handles the inputs and recovery; the other parts cover the phases, the learner, reads, membership,
/// snapshots and damaged entries. Comments cite the leader (L) and follower (F) steps of zab.md §1.5. That page gives an overview.
/// </summary>
internal sealed partial class ZabCore(ZabOptions options, IElection? election = null)
    : LeaderLogCore<ZabState, ZabOptions>(options),
        IProtocolCore
{
    /// <summary>The leader oracle. Any is safe (DSN'11 §IV); progress needs one that names the same live leader to a quorum.</summary>
    private IElection? _election = election;
    private ZabShadow _shadow = new();

    /// <summary>Gets the member that this one currently votes for.</summary>
    public ReplicaId VotesFor => _election!.CurrentVote.Leader;

    public ClusterConfiguration Configuration => S.Configuration;

    protected override bool Leads => S.Role == Role.Leader;
    protected override ulong Term => S.Accepted;
    protected override long CommitIndex => S.Commit;

    public IProtocolCore Fork() => new ZabCore(_options, _election?.Copy()) { S = S.Copy(), _shadow = _shadow.Copy() };

    public void CheckInvariants() => ZabInvariants.CheckLocal(this, _shadow);

    // ---- Inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.Recover(now, recovered);
        _election ??= _options.Election switch
        {
            ElectionKind.Leader => new LeaderElection(_options.Elections),
            ElectionKind.Auth => new AuthFastLeaderElection(_options.Elections, S.Rng.Next()),
            _ => new FastLeaderElection(_options.Elections),
        };
        RecoverLog();

        S.EnsureBaseConfiguration();
        RecoverPromise(recovered.Promise);
        S.LossEpoch = S.TermAboveLosses(S.Accepted);
        S.Commit = S.Applied = Math.Max(S.Snapshot.Index, S.Log.BeginIndex);
        _out.Log("recovered: accepted epoch, current epoch, last", (long)S.Accepted, (long)S.Log.LastTerm, S.Log.Last);
        StartLooking("it starts"); // a running ensemble answers without being disrupted
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        switch (message)
        {
            case AppliedEarlier m:
                if (S.Phase == ZabPhase.Looking && !S.BaseLost && S.Log.Matches(m.Index, m.Term))
                    DeliverTo(m.Index);
                break;
            case HostMessage host:
                OnHost(host);
                break;
            case Propose m:
                OnPropose(from, m);
                break;
            case Ack m:
                OnAck(from, m);
                break;
            case Ping m:
                OnPing(from, m);
                break;
            case ElectionMessage m:
                OnElection(from, m);
                break;
            case Call m:
                OnCall(from, m);
                break;
            case CEpoch m:
                OnCEpoch(from, m);
                break;
            case NewEpoch m:
                OnNewEpoch(from, m);
                break;
            case AckEpoch m:
                OnAckEpoch(from, m);
                break;
            case Snap m:
                OnSnap(from, m);
                break;
            case HandOver m:
                OnHandOver(from, m);
                break;
            case SyncRequest m:
                OnReadRequest(from, m);
                break;
            case SyncReply m:
                OnSyncReply(m);
                break;
            case LossQuestion m:
                OnLossQuestion(from, m);
                break;
            case LossAnswer m:
                OnLossAnswer(from, m);
                break;
            default:
                _out.Log("message dropped: not one of ZAB's");
                break;
        }
    }

    protected override void OnDurable()
    {
        S.Spans.RemoveDurable(S.Durable);
        S.AnswerAcceptedLoss(_out);
        if (S.EpochChosen && S.Role == Role.Candidate)
            LeadIfPromised();
        if (S.Role == Role.Leader)
        {
            AdvanceCommit();
            CompleteChange();
        }
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Enter(now, outbox);
        if (S.CountedNow >= S.QuorumDeadline)
            CheckQuorum();
        if (S.CountedNow >= S.TransferDeadline)
            AbortTransfer();
        if (S.CountedNow >= S.HeartbeatDeadline)
            Heartbeat();
        if (S.CountedNow >= S.SilenceDeadline)
            StartLooking("its leader is silent");
        if (S.CountedNow >= S.InitDeadline)
            OnInitTimeout();
        if (S.CountedNow >= S.LossDeadline)
            SendLossQueries();
        if (S.CountedNow >= _election!.NextWake)
            Decided(_election.Wake(S.CountedNow, _out));
    }

    // ---- Properties

    public long NextWake
    {
        get
        {
            long earliest = Math.Min(Math.Min(S.HeartbeatDeadline, S.QuorumDeadline), Math.Min(S.TransferDeadline, S.SilenceDeadline));
            earliest = Math.Min(earliest, Math.Min(Math.Min(S.InitDeadline, S.LossDeadline), _election!.NextWake));
            return S.WakeTimeFor(earliest, _options.MaxCountedGapMicros);
        }
    }

    public ReplicaStatus StatusAt(Instant now)
    {
        bool leads = S.Role == Role.Leader;
        var role = S.SelfVotes ? S.Role : Role.Learner;
        long serve = leads && S.SoleVoter ? Instant.Never : S.MayServeUntil;
        return new ReplicaStatus(
            leads ? Role.Leader : role,
            S.Accepted,
            S.Leader,
            MayPropose(),
            serve,
            S.Commit,
            Math.Max(S.ProvenCommit, S.IsEstablished ? S.Commit : 0),
            S.Latest.Index,
            S.Damaged.Count,
            S.HighestDamagedIndex,
            leads && WantsSnapshot()
        );
    }

    /// <summary>
    /// Returns how many bytes may be proposed: none before the epoch is established (L5) or during a transfer. Limits are checked only here
    /// (sessions.md §2.4), and an idle leader always accepts one entry of the maximum size.
    /// </summary>
    private int MayPropose()
    {
        int bytes = S.Counter < _options.CounterLimit ? (int)Math.Clamp(ProposalCapacity(), 0, int.MaxValue) : 0;
        Mutants.Swap(Mutant.ZabProposesEarly, ref bytes, _options.MaxEntryBytes, when: S.Role == Role.Leader && S.Successor.IsNone);
        Mutants.Swap(Mutant.ZabCounterOverflows, ref bytes, _options.MaxEntryBytes, when: S.IsEstablished && S.Successor.IsNone);
        return bytes;
    }

    private long ProposalCapacity()
    {
        if (!S.IsEstablished || !S.Successor.IsNone)
            return 0;
        long uncommitted = S.Log.BytesOf(S.Commit + 1, S.Log.Last);
        long room = _options.MaxUncommittedBytes - uncommitted;
        return uncommitted <= 1 ? Math.Max(room, _options.MaxEntryBytes) : room;
    }

    // ---- Common input handling

    private void PersistPromise() =>
        S.PromiseTicket = _out.PersistPromise(new Promise(S.Accepted, S.PromisedTo.Value, S.PromisedToDirectory, (ulong)S.Activated));

    /// <summary>Persists acceptedEpoch and the leader that it was promised to in one record (zab.md §9 H3).</summary>
    private void Accept(ulong epoch, ReplicaId leader, ulong directory)
    {
        S.Accepted = epoch;
        S.TermsWithoutLeader++;
        S.PromisedTo = leader;
        S.PromisedToDirectory = directory;
        S.HighestAccepted = Math.Max(S.HighestAccepted, epoch);
        PersistPromise();
    }

    // ---- Recovery

    private void RecoverLog()
    {
        if (S.TryRestartLogAtSnapshot(_out))
        {
            Rules.Reached(Rule.ZabRecoveredOntoSnapshot);
            S.Configurations.RemoveAll(c => c.Index > S.Snapshot.Index);
        }
        else if (S.Snapshot.Index < S.Log.BeginIndex)
        {
            Rules.Reached(Rule.ZabBaseLost);
            S.LoseBase("Z-LOG-SHAPE");
        }
    }

    private void RecoverPromise(in Promise promise)
    {
        S.Accepted = promise.Term;
        S.PromisedTo = new ReplicaId((byte)promise.Vote);
        S.PromisedToDirectory = promise.VoteDirectory;
        S.Activated = (long)promise.Extra;
        Mutants.Run(Mutant.ZabAcceptedForgotten, () => (S.Accepted, S.PromisedTo) = (0, ReplicaId.None));
        S.HighestAccepted = S.Accepted;

        // Writes complete in order, so an accepted epoch is durable before its entries. Only a damaged log can violate this.
        ulong min = Math.Max(S.Log.LastTerm, S.Snapshot.Term);
        if (min > S.Accepted)
            Accept(min, ZabState.NoCandidate, 0);
    }
}
