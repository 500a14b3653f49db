using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Pbft;

/// <summary>
/// Implements PBFT. This file dispatches the inputs, and the other partial files implement the phases. pbft.md gives an overview and
/// lists the papers cited as C99, C02, CT and AA.
/// </summary>
internal sealed partial class PbftCore : IProtocolCore
{
    private readonly PbftOptions _options;
    private readonly PbftState S;
    private readonly PbftShadow _shadow;
    private Outbox _out = null!; // the outbox of the current step

    public PbftCore(PbftOptions options)
    {
        _options = options;
        S = new PbftState();
        _shadow = new PbftShadow();
    }

    private PbftCore(PbftCore other)
    {
        _options = other._options;
        S = other.S.Copy();
        _shadow = other._shadow.Copy();
    }

    public PbftOptions Options => _options;

    /// <summary>The state, for invariants, tests and the simulator. Callers must not modify it.</summary>
    public PbftState State => S;

    public ClusterConfiguration Configuration => S.Electorate.Configuration;

    /// <summary>
    /// The snapshot that the newest stable checkpoint certifies. The host must store no other, because the store then deletes the previous
    /// snapshot and peers cannot use an uncertified one (pbft.md §17 H5).
    /// </summary>
    public SnapshotIdentity Certified =>
        S is { StateLost: false, Stable: { State.SnapshotSlot: > 0 } stable } ? IdentityOf(stable.State) : default;

    public IProtocolCore Fork() => new PbftCore(this);

    public void CheckInvariants() => PbftInvariants.CheckLocal(this, _shadow);

    // ---- Inputs other than Start

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Enter(now, outbox);
        if (message is HostMessage host)
            OnHost(host);
        else if (S.InactiveReason is null)
            OnMessage(from, message);
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Enter(now, outbox);
        TakeProposals(proposals);
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Enter(now, outbox);
        if (upTo <= S.Durable)
            return;
        S.Durable = upTo;
        if (S.PendingStable is not null && S.PendingStableTicket <= upTo)
            MoveWindow();
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Enter(now, outbox);
        if (S.CountedNow >= S.HeartbeatDeadline)
            Heartbeat();
    }

    // ---- Properties

    public long NextWake
    {
        get
        {
            if (S.HeartbeatDeadline == Instant.Never)
                return Instant.Never;

            // A gap between inputs counts for at most 200 ms, so a later deadline needs an intermediate wake-up.
            return S.LastNow + Math.Clamp(S.HeartbeatDeadline - S.CountedNow, 0, _options.MaxCountedGapMicros * 3 / 4);
        }
    }

    /// <summary>
    /// Returns the replica's status. The view is not reported as a term (pbft.md §17 H1). The primary is reported as the leader only so
    /// that one member proposes group-wide tasks such as sweeps; it is not trusted.
    /// </summary>
    public ReplicaStatus StatusAt(Instant now)
    {
        bool serves = S.InactiveReason is null && S.VoterIndex >= 0 && !S.StateLost;
        long until =
            !serves ? 0
            : S.Electorate.Voters.Length == 1 ? Instant.Never
            : S.MayServeUntil;
        // MayBeHeldBack: each Byzantine member may delay a request during its turn as primary.
        return new ReplicaStatus(
            Role.Peer,
            0,
            serves && S.Active ? S.Primary.Id : ReplicaId.None,
            serves ? MayPropose() : 0,
            until,
            S.Executed,
            Math.Max(S.Executed, ProvenCommit()),
            0,
            S.Mark.Count,
            S.Mark.Count == 0 ? 0 : S.Mark[^1].Index,
            OrdersRequests: true,
            MayBeHeldBack: Byzantine.Faults(S.Electorate.Voters.Length) * MaxTimeoutFactor * S.Timeout
        );
    }

    /// <summary>
    /// Returns the free capacity of the local queue. It is 0 if the local disk is full or f + 1 members report a full disk; the primary's
    /// report alone is not trusted (pbft.md §17 H8).
    /// </summary>
    private int MayPropose()
    {
        if (S.LowSpace || S.Reach(static p => p.LastStatus is { LowSpace: true } ? 1 : 0, 0, S.Electorate.WeakQuorum) >= 1)
            return 0;
        return (int)Math.Clamp(_options.MaxOriginBytes - S.Queues.BytesOf(S.Self.Directory), 0, int.MaxValue);
    }

    /// <summary>Returns a position that f + 1 members, and so at least one correct member, have decided (pbft.md §17 H3).</summary>
    private long ProvenCommit() => S.Reach(static p => p.LastStatus?.Decided ?? -1, S.Log.Last, S.Electorate.WeakQuorum);

    /// <summary>
    /// Returns whether a message can still have an effect, so that the host can skip its verification. The message is not yet
    /// authenticated, so a forged one can only cause itself to be dropped.
    /// </summary>
    public bool Needs(ProtocolMessage message) =>
        message switch
        {
            Signed<Prepare> { Statement: var p } => IsNear(p.Slot, 2)
                && (p.View != S.View || (p.Slot > S.Log.Last && S.Find(p.Slot) is not { Prepared: true })),
            Signed<Commit> { Statement: var c } => IsNear(c.Slot, 2) && c.Slot > S.Log.Last && S.Find(c.Slot) is not { Decision: not null },
            Assignment m => IsNear(m.Order.Statement.Slot, 2),
            Decisions m => S.Mark.Count > 0 || Array.Exists(m.Entries, d => d.Slot > S.Log.Last && IsNear(d.Slot, 1)),
            _ => true,
        };

    /// <summary>
    /// Returns whether a slot is close enough to the stable checkpoint to be processed. A lagging member would otherwise verify all current
    /// traffic, which would delay the messages that help it catch up.
    /// </summary>
    private bool IsNear(long slot, int windows) => slot <= Math.Max(S.Low, S.PendingStable?.State.Slot ?? 0) + (windows * _options.Window);

    // ---- Common input handling

    private void Enter(Instant now, Outbox outbox)
    {
        _out = outbox;
        long micros = Math.Max(now.Micros, S.LastNow);
        S.CountedNow += Math.Min(micros - S.LastNow, _options.MaxCountedGapMicros);
        S.LastNow = micros;
        S.LastWall = now.WallMillis;
    }

    private void OnMessage(Sender from, ProtocolMessage message)
    {
        switch (message)
        {
            case Assignment m:
                OnAssignment(m);
                break;
            case Signed<Prepare> m:
                OnPrepare(m);
                break;
            case Signed<Commit> m:
                OnCommit(m);
                break;
            case Signed<Checkpoint> m:
                OnCheckpoint(m);
                break;
            case Signed<ViewChange> m:
                OnViewChange(m);
                break;
            case Signed<NewView> m:
                OnNewView(m);
                break;
            case Request m:
                OnRequest(from, m);
                break;
            case StableCheckpoint m:
                OnStableCheckpoint(m);
                break;
            default:
                OnPeerMessage(from, message);
                break;
        }
    }

    /// <summary>Handles a message that only its link authenticates. The sender must vote in the current or the next electorate.</summary>
    private void OnPeerMessage(Sender from, ProtocolMessage message)
    {
        if (S.Peer(new Signer(from.Id, from.Directory)) is not { } peer)
        {
            _out.Log("message dropped: its sender is no voter", from.Id.Value);
            return;
        }
        switch (message)
        {
            case Status m:
                OnStatus(peer, m, from.Old);
                break;
            case Heard m:
                OnHeard(peer, m.Status, from.Old);
                break;
            case GetBody m:
                OnGetBody(peer, m);
                break;
            case Body m:
                OnBody(m);
                break;
            case GetDecisions m:
                OnGetDecisions(peer, m);
                break;
            case Decisions m:
                OnDecisions(m);
                break;
            case GetStateList:
                OnGetStateList(peer);
                break;
            case StateList m:
                OnStateList(m);
                break;
            case GetStatePart m:
                OnGetStatePart(peer, m);
                break;
            case StatePart m:
                OnStatePart(m);
                break;
            default:
                _out.Log("message dropped: not one of PBFT's");
                break;
        }
    }

    private void OnHost(HostMessage message)
    {
        switch (message)
        {
            case CheckpointReached m:
                OnCheckpointReached(m);
                break;
            case MembershipChanged m:
                OnMembershipChanged(m.Membership);
                break;
            case Applied m:
                OnApplied(m.Index);
                break;
            case SnapshotParts m:
                OnSnapshotParts(m);
                break;
            case SnapshotStored m:
                OnSnapshotStored(m);
                break;
            case SnapshotFailed:
                _out.Log("snapshot failed: the log stays");
                break;
            case Arriving m:
                OnArriving(m.From);
                break;
            case PartsHeld m:
                OnPartsHeld(m);
                break;
            case ReceiveFailed m:
                OnReceiveFailed(m);
                break;
            case LinkUp m:
                OnLinkUp(m);
                break;
            case LateBeat:
                SendStatus();
                break;
            case LinkDown m:
                OnLinkDown(m.Peer);
                break;
            case LogSpace m:
                S.LowSpace = m.Low;
                break;
            case AcceptLoss m:
                _out.Answer(
                    m.Proposal,
                    AnswerKind.Refused,
                    reason: "PBFT repairs damaged decisions from other members, so there is no loss to accept"
                );
                break;
            // Undelivered and Delayed need no action, because missing data is requested again. The session layer's
            // heartbeats replace Answered, and Retire has no leadership to hand over.
            default:
                break;
        }
    }

    // ---- Sending and recording

    /// <summary>
    /// Sends a message to every voter, including this replica. The host signs it and returns the local copy when the ticket is durable, so
    /// a local vote never counts early (pbft.md §9 D5).
    /// </summary>
    private void SendToVoters(PbftMessage message, Ticket after = default)
    {
        foreach (var voter in S.Electorate.Voters)
        {
            if (message is Assignment && IsLeftToCatchUp(voter))
                continue;
            var ticket = after;
            Mutants.Swap(Mutant.PbftCountsUndurableSelf, ref ticket, voter == S.Self ? Ticket.None : after);
            _out.Send(voter.Id, message, ticket);
        }
    }

    /// <summary>Wraps a local statement for the host to sign.</summary>
    private Signed<T> Unsigned<T>(T statement)
        where T : Statement => new(statement, new Seal(S.Self, default));

    private Ticket Record(PbftRecord record)
    {
        var payload = record.ToPayload();
        return _out.PersistRecord(S.NextRecord++, payload);
    }

    /// <summary>Persists a record that can be deleted once a stable checkpoint covers the slot.</summary>
    private Ticket Record(PbftSlot slot, PbftRecord record)
    {
        if (slot.FirstRecord == 0)
            slot.FirstRecord = S.NextRecord;
        return Record(record);
    }
}
