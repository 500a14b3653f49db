namespace Quorate.Protocols.AtomicCommit;

/// <summary>
/// Implements the coordinator and participant of two-phase commit with presumed abort. The core has no log: the effects of a transaction
/// live in a resource that the host supplies (<see cref="ResourceMessage"/>). Rule numbers refer to atomic-commit.md.
/// </summary>
internal sealed partial class TwoPhaseCore : CommitCore<TwoPhaseState>
{
    private readonly TwoPhaseOptions _options;

    public TwoPhaseCore(TwoPhaseOptions options)
        : base(new TwoPhaseState()) => _options = options;

    private TwoPhaseCore(TwoPhaseCore other)
        : base(other.S.Copy()) => _options = other._options;

    public override IProtocolCore Fork() => new TwoPhaseCore(this);

    public override void CheckInvariants() => TwoPhaseInvariants.CheckLocal(S);

    private protected override string Name => "two-phase commit";

    private protected override Ticket TicketOf(TransactionId id) => S.Coordinated.TryGetValue(id, out var t) ? t.Ticket : Ticket.None;

    private protected override void OnDecided(TransactionId id)
    {
        if (S.Coordinated.TryGetValue(id, out var t) && t.Phase == CoordinatorPhase.Deciding)
            Announce(t);
    }

    private protected override void OnDue(Due due)
    {
        if (due.Coordinates)
            CoordinatorDue(S.Coordinated[due.Id]);
        else
            ParticipantDue(S.Joined[due.Id]);
    }

    private protected override void OnMessage(ReplicaId from, CommitMessage message)
    {
        switch (message)
        {
            case Prepare m:
                OnPrepare(m);
                break;
            case Voted m:
                OnVoted(from, m);
                break;
            case Decision { Commits: true } m:
                OnCommit(m.Id, S.Joined.GetValueOrDefault(m.Id));
                break;
            case Decision m:
                OnAbort(m.Id, S.Joined.GetValueOrDefault(m.Id));
                break;
            case Acknowledged m:
                OnAcknowledged(from, m.Id);
                break;
            case Inquiry m when m.Id.Coordinator == S.Self:
                OnInquiryAsCoordinator(from, m.Id);
                break;
            case Inquiry m:
                OnInquiryAsParticipant(from, m.Id);
                break;
        }
    }

    private void Arm(CoordinatorTransaction t, long at) => t.Deadline = Arm(new Due(t.Deadline, true, t.Id), at);

    private void Arm(ParticipantTransaction t, long at) => t.Deadline = Arm(new Due(t.Deadline, false, t.Id), at);

    private protected override void AddTransactions(ref Fingerprint print, Ticket durable)
    {
        foreach (var t in S.Coordinated.Values)
        {
            t.Id.AddTo(ref print);
            print.Add((ulong)t.Phase);
            Add(ref print, t.Participants);
            foreach (var vote in t.Votes)
                print.Add((ulong)vote);
            print.Add(PendingTickets(t.Ticket, durable));
        }
        print.Add(S.Coordinated.Count);
        foreach (var t in S.Joined.Values)
        {
            t.Id.AddTo(ref print);
            print.Add((ulong)t.Phase);
            Add(ref print, t.Participants);
            print.Add(PendingTickets(t.Ticket, durable));
            print.Add(t.Inquiries > _options.CoordinatorOnlyInquiries);
        }
        print.Add(S.Joined.Count);
        foreach (var id in S.OutcomeOrder)
        {
            id.AddTo(ref print);
            print.Add((ulong)S.Outcomes[id]);
        }
        print.Add(PendingTickets(S.LastCommitted, durable));
    }
}
