using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// The primary-backup state machine. This file handles the inputs and recovery; the other parts cover views, takeover, replication, the
/// in-sync set, reads and snapshots. Section numbers refer to primary-backup.md, which also gives an overview.
/// </summary>
internal sealed partial class PrimaryBackupCore(PrimaryBackupOptions options)
    : LeaderLogCore<PrimaryBackupState, PrimaryBackupOptions>(options),
        IProtocolCore
{
    private PrimaryBackupShadow _shadow = new();
    private ClusterConfiguration _initialConfiguration = ClusterConfiguration.None; // supplies addresses; the view defines membership

    /// <summary>Gets the view as a configuration for the host, in which the in-sync replicas are voters.</summary>
    public ClusterConfiguration Configuration { get; private set; } = ClusterConfiguration.None;

    protected override bool Leads => S.IsPrimary;
    protected override ulong Term => S.Term;
    protected override long CommitIndex => S.Commit;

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
        if (message is Told told)
        {
            OnView(told.Decision);
            return;
        }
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
                OnReadRequest(from, m);
                break;
            case ReadIndexReply m:
                OnReadIndexReply(m);
                break;
            default:
                _out.Log("message dropped: not one of primary-backup's");
                break;
        }
    }

    protected override void ProposeConfiguration(in Proposal p) =>
        _out.Answer(p.Id, AnswerKind.Refused, reason: "the catalog assigns the replicas of this group");

    protected override void OnAcceptLoss(AcceptLoss m) =>
        _out.Answer(
            m.Proposal,
            AnswerKind.Refused,
            reason: "a damaged replica leaves the in-sync set by itself; only the catalog can accept a loss"
        );

    protected override void OnDurable()
    {
        S.Spans.RemoveDurable(S.Durable);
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
