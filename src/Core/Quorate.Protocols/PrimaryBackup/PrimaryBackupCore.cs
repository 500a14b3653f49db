using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// The primary-backup state machine. This file handles the inputs and recovery; the other parts cover views, takeover, replication, the
/// in-sync set, reads and snapshots. Section numbers refer to primary-backup.md, which also gives an overview.
/// </summary>
internal sealed partial class PrimaryBackupCore(PrimaryBackupOptions options) : IProtocolCore
{
    private readonly PrimaryBackupOptions _options = options;
    private PrimaryBackupState S = new();
    private PrimaryBackupShadow _shadow = new();
    private ClusterConfiguration _initialConfiguration = ClusterConfiguration.None; // supplies addresses; the view defines membership
    private Outbox _out = null!; // the current step's outbox
    private readonly EntryBatch _batch = new();

    public PrimaryBackupOptions Options => _options;

    /// <summary>Gets the state for invariant checks, tests and the simulator. Callers must not modify it.</summary>
    public PrimaryBackupState State => S;

    /// <summary>Gets the view as a configuration for the host, in which the in-sync replicas are voters.</summary>
    public ClusterConfiguration Configuration { get; private set; } = ClusterConfiguration.None;

    public IProtocolCore Fork() =>
        new PrimaryBackupCore(_options)
        {
            S = S.Copy(),
            _shadow = _shadow.Copy(),
            _initialConfiguration = _initialConfiguration,
            Configuration = Configuration,
        };

    public void CheckInvariants() => PrimaryBackupInvariants.CheckLocal(this, _shadow);

    // ---- Inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.LastNow = now.Micros;
        S.Self = new ReplicaIncarnation(recovered.Self, recovered.Directory, recovered.Run);
        S.Snapshot = recovered.Snapshot;
        S.Log = recovered.Log.Copy();
        if (recovered.Configurations.Count > 0)
            _initialConfiguration = recovered.Configurations[^1].Configuration;
        S.DamagedFrom = recovered.Mark.Count > 0 ? recovered.Mark[0].Index : 0;
        RecoverLog();
        S.IsIntact = _options.IsDurable && S.DamagedFrom == 0 && !S.NeedsState;
        S.Term = Math.Max(recovered.Promise.Term, S.Log.LastTerm);
        S.Commit = S.Applied = S.NeedsState ? 0 : Math.Max(S.Snapshot.Index, S.Log.BeginIndex);
        Mutants.Run(Mutant.CutToCommitAtStart, () => TruncateFrom(S.Commit + 1), when: S.Log.Last > S.Commit);
        // A lease granted before the restart is not remembered, so assume that one was granted just now (§5.2).
        S.GrantUntil = S.LastNow + _options.GrantMicros;
        Mutants.Swap(Mutant.GrantForgottenAtRestart, ref S.GrantUntil, 0);
        _out.Log("recovered: term, last, well", (long)S.Term, S.Log.Last, S.IsIntact ? 1 : 0);
        RequestRegistration();
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        if (message is HostMessage host)
        {
            OnHost(host);
            return;
        }
        if (message is ViewNews news)
        {
            OnView(news.Row);
            return;
        }
        bool registered = S.Role != ReplicaRole.Unregistered;
        Mutants.Swap(Mutant.ActsUnregistered, ref registered, true);
        if (!registered)
            return; // primary-backup.md §13
        switch (message)
        {
            case Append m:
                OnAppend(from, m);
                break;
            case AppendReply m:
                OnAppendReply(from, m);
                break;
            case InstallSnapshot m:
                OnInstallSnapshot(from, m);
                break;
            case ReadIndex m:
                OnReadIndex(from, m);
                break;
            case ReadIndexReply m:
                OnReadIndexReply(m);
                break;
            default:
                _out.Log("message dropped: not one of primary-backup's");
                break;
        }
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Enter(now, outbox);
        long first = S.Log.Last + 1;
        bool reads = false;
        foreach (ref readonly var p in proposals)
        {
            switch (p.Kind)
            {
                case ProposalKind.Command:
                    ProposeCommand(p);
                    break;
                case ProposalKind.Read when S.IsPrimary:
                    reads |= QueueRead(PendingRead.Local(p.Id));
                    break;
                case ProposalKind.Read:
                    ForwardRead(p.Id);
                    break;
                case ProposalKind.Transfer:
                    ProposeHandover(p);
                    break;
                case ProposalKind.Configuration:
                    _out.Answer(p.Id, AnswerKind.Refused, reason: "the catalog assigns the replicas of this group");
                    break;
                default:
                    _out.Answer(p.Id, AnswerKind.Refused, reason: "unknown kind of proposal");
                    break;
            }
        }
        bool appended = S.Log.Last >= first;
        if (appended)
            PersistBatch(first, S.Term);
        if (reads)
            StartReadRound();
        if (appended)
            Broadcast();
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Enter(now, outbox);
        if (upTo <= S.Durable)
            return;
        S.Durable = upTo;
        S.Spans.RemoveDurable(upTo);
        AdvanceCommit();
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Enter(now, outbox);
        if (S.CountedNow >= S.ReportDeadline)
            Report();
        if (S.CountedNow >= S.RequestDeadline)
            ResendRequest();
        if (!S.IsPrimary)
            return;
        if (S.CountedNow >= S.HandoverDeadline)
            AbortHandover("the target did not catch up in time");
        AdvanceCommit(); // the previous primary's lease may have expired
        if (S.CountedNow < S.HeartbeatDeadline)
            return;
        Heartbeat();
        MaintainInSyncSet();
    }

    // ---- Properties

    public long NextWake
    {
        get
        {
            long earliest = Math.Min(Math.Min(S.ReportDeadline, S.RequestDeadline), Math.Min(S.HeartbeatDeadline, S.HandoverDeadline));
            if (earliest == Instant.Never)
                return Instant.Never;
            long wake = S.WakeTimeFor(earliest, _options.MaxCountedGapMicros);
            return S.IsPrimary && S.GrantUntil > S.LastNow ? Math.Min(wake, S.GrantUntil) : wake;
        }
    }

    public ReplicaStatus StatusAt(Instant now)
    {
        var role = S.Role switch
        {
            ReplicaRole.Primary => Role.Leader,
            ReplicaRole.Backup => Role.Follower,
            _ => Role.Learner,
        };
        bool alone = S.IsPrimary && S.Peers.Length == 0 && !S.IsResigning;
        long proven = Math.Max(S.ProvenCommit, S.IsPrimary ? S.Commit : 0);
        return new ReplicaStatus(
            role,
            S.Term,
            S.View.Primary.Id,
            MayPropose(),
            alone ? Instant.Never : S.MayServeUntil,
            S.Commit,
            proven,
            0,
            WantsSnapshot: S.IsPrimary && WantsSnapshot()
        );
    }

    private int MayPropose() =>
        !S.IsPrimary || !S.HandoverTarget.IsNone ? 0 : _options.ProposalCapacity(S.Log.BytesOf(S.Commit + 1, S.Log.Last));

    // ---- Common input handling

    private void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        S.Advance(now, _options.MaxCountedGapMicros);
    }

    private void OnHost(HostMessage message)
    {
        switch (message)
        {
            case Told m:
                OnView(m.Decision);
                break;
            case LinkUp m:
                OnLinkUp(m);
                break;
            case LinkDown m:
                OnLinkDown(m.Peer);
                break;
            case Undelivered m:
                StopReplicating(m.To);
                break;
            case Delayed m:
                OnDelayed(m);
                break;
            case Applied m:
                S.Applied = Math.Max(S.Applied, Math.Min(m.Index, S.Commit));
                break;
            case SnapshotStored m:
                OnSnapshotStored(m);
                break;
            case SnapshotFailed:
                _out.Log("snapshot failed: the log stays");
                break;
            case ReceiveFailed m:
                OnReceiveFailed(m);
                break;
            case LogSpace:
                break; // the host refuses new writes
            case Answered m:
                S.AnsweredUpTo = m.UpToMicros;
                break;
            case AcceptLoss m:
                _out.Answer(
                    m.Proposal,
                    AnswerKind.Refused,
                    reason: "a damaged replica leaves the in-sync set by itself; only the catalog can accept a loss"
                );
                break;
            case Retire:
                OnRetire();
                break;
            default:
                _out.Log("host message dropped");
                break;
        }
    }

    // ---- Recovery (§6.3)

    private void RecoverLog()
    {
        if (S.TryRestartLogAtSnapshot(_out) || S.Snapshot.Index >= S.Log.BeginIndex)
            return;
        // No intact snapshot reaches the start of the log, so the state is lost (storage.md §4.5).
        S.NeedsState = true;
        S.Snapshot = default;
    }
}
