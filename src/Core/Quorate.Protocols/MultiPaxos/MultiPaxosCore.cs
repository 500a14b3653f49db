using Quorate.Protocols.Leading;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// The Multi-Paxos state machine. This file handles the inputs; the other parts cover elections, phase 1, the acceptor, replication, reads,
/// membership, snapshots and damaged entries. See multi-paxos.md for an overview.
/// </summary>
internal sealed partial class MultiPaxosCore(MultiPaxosOptions options)
    : LeaderLogCore<MultiPaxosState, MultiPaxosOptions>(options),
        IProtocolCore
{
    private MultiPaxosShadow _shadow = new();
    private int _capacity; // the bytes that the current batch of proposals may still add

    public ClusterConfiguration Configuration => S.Configuration;

    protected override bool Leads => S.Role == Role.Leader;
    protected override ulong Term => S.Promised.Term;
    protected override long CommitIndex => S.Chosen;
    protected override long LastProposed => S.LastProposed;

    public IProtocolCore Fork() => new MultiPaxosCore(_options) { S = S.Copy(), _shadow = _shadow.Copy() };

    public void CheckInvariants() => MultiPaxosInvariants.CheckLocal(this, _shadow);

    // ---- Inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.Recover(now, recovered);
        RecoverBase();
        S.EnsureBaseConfiguration();
        RecoverPromise(recovered.Promise);
        S.Chosen = S.Applied = Math.Max(S.Snapshot.Index, S.Log.BeginIndex);
        DeliverKnown();
        S.Role = Role.Follower;

        // The replica may have heard from a leader just before the restart, so it waits a full timeout.
        S.LeaderContactAt = S.CountedNow;
        if (S.SoleVoter)
            S.ElectionDeadline = S.CountedNow;
        else
            ArmElection();
        _out.Log("recovered: round, last, chosen", S.Promised.Round, S.Log.Last, S.Chosen);
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        switch (message)
        {
            case HostMessage host:
                OnHost(host);
                break;
            case PrePrepare m:
                OnPrePrepare(from, m);
                break;
            case PrePrepareReply m:
                OnPrePrepareReply(from, m);
                break;
            case Prepare m:
                OnPrepare(from, m);
                break;
            case Promised m:
                OnPromised(from, m);
                break;
            case Rejected m:
                OnRejected(m);
                break;
            case Fetch m:
                OnFetch(from, m);
                break;
            case Values m:
                OnValues(from, m);
                break;
            case Accept m:
                OnAccept(from, m);
                break;
            case Accepted m:
                OnAccepted(from, m);
                break;
            case Install m:
                OnInstall(from, m);
                break;
            case Installed m:
                OnInstalled(from, m);
                break;
            case HandOver m:
                OnHandOver(from, m);
                break;
            case ReadIndex m:
                OnReadRequest(from, m);
                break;
            case ReadIndexReply m:
                OnReadIndexReply(m);
                break;
            default:
                _out.Log("message dropped: not one of Multi-Paxos's");
                break;
        }
    }

    public override void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        _capacity = MayPropose();
        base.Propose(now, proposals, outbox);
    }

    protected override void OnDurable()
    {
        S.Spans.RemoveDurable(S.Durable);
        S.AnswerAcceptedLoss(_out);
        if (S.Role == Role.Candidate)
            LeadIfPromised();
        if (S.Role == Role.Leader)
            AdvanceChosen();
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
            S.Promised.Term,
            S.Leader,
            MayPropose(),
            serve,
            S.Chosen,
            Math.Max(S.ProvenChosen, leads ? S.Chosen : 0),
            leads ? Math.Max(S.ActiveConfigSlot, S.StopAt) : S.ActiveConfigSlot,
            S.Damaged.Count,
            S.HighestDamagedIndex,
            leads && WantsSnapshot()
        );
    }

    /// <summary>Returns how many bytes may be proposed, which is none after a stop.</summary>
    private int MayPropose()
    {
        if (S.Role != Role.Leader || S.Transferring || S.StopAt > 0 || S.LastProposed - S.Chosen >= _options.MaxOpenSlots)
            return 0;
        return _options.ProposalCapacity(S.Log.BytesOf(S.Chosen + 1, S.LastProposed), TermOpenedBytes);
    }

    // ---- Common input handling

    /// <summary>Promises to accept nothing below this ballot, whichever message carried it (paxos.md, bug 3).</summary>
    private void PromiseTo(Ballot ballot)
    {
        S.Promised = ballot;
        S.TermsWithoutLeader++;
        S.SeenRound = Math.Max(S.SeenRound, ballot.Round);
        S.EchoedRound = S.AckedUpTo = 0; // these belong to the previous ballot
        S.AckedGate = Ticket.None;
        PersistPromise();
    }

    /// <summary>Persists the ballot, the active configuration and the lease in one record.</summary>
    private void PersistPromise()
    {
        S.LeaseRecorded = _options.LeaseMicros;
        S.PromiseTicket = _out.PersistPromise(
            new Promise(S.Promised.Term, S.Promised.Owner.Value, (ulong)S.LeaseRecorded, (ulong)S.ActiveConfigSlot)
        );
    }

    /// <summary>
    /// Delivers chosen slots in order, once. A configuration among them becomes active, and this is persisted so that older quorums are not
    /// used after a restart.
    /// </summary>
    private void DeliverTo(long index)
    {
        if (index <= S.Chosen)
            return;
        _out.Deliver(S.Chosen + 1, index);
        S.Chosen = index;
        long ruling = S.ConfigurationAsOf(index).Index;
        if (ruling <= S.ActiveConfigSlot)
            return;
        S.ActiveConfigSlot = ruling;
        PersistPromise();
        OnConfigurationChanged();
    }
}
