namespace Quorate.Protocols.AtomicCommit;

/// <summary>
/// Implements three-phase commit. Every participant learns that all voted Yes before any commits, so the survivors can always finish a
/// transaction. It is safe only if a timeout implies a crash (<see cref="ThreePhaseOptions"/>), and is never used for user data. Rule
/// and section numbers refer to atomic-commit.md.
/// </summary>
internal sealed partial class ThreePhaseCore : CommitCore<ThreePhaseState>
{
    private readonly ThreePhaseOptions _options;

    public ThreePhaseCore(ThreePhaseOptions options)
        : base(new ThreePhaseState()) => _options = options;

    private ThreePhaseCore(ThreePhaseCore other)
        : base(other.S.Copy()) => _options = other._options;

    public override IProtocolCore Fork() => new ThreePhaseCore(this);

    public override void CheckInvariants() => ThreePhaseInvariants.CheckLocal(S);

    private protected override string Name => "three-phase commit";

    private protected override void Resume(Recovered recovered)
    {
        foreach (var record in recovered.Records)
            Replay(ThreePhaseRecord.Decode(record.Span));
        foreach (var t in S.Sites.Values.ToArray())
        {
            if (t.IsDecided)
                ApplyDecision(t);
            else
                Inquire(t);
        }
    }

    private protected override Ticket TicketOf(TransactionId id) => S.Sites.TryGetValue(id, out var t) ? t.Ticket : Ticket.None;

    private protected override void OnDecided(TransactionId id)
    {
        if (S.Sites.TryGetValue(id, out var t))
            ApplyDecision(t);
    }

    private protected override void OnDue(Due due)
    {
        var t = S.Sites[due.Id];
        if (t.IsDecided)
            SendDecision(t);
        else if (t.Lead is { } lead)
            OnLeadTimeout(t, lead);
        else if (t.Restarted)
            Inquire(t);
        else
            TakeOver(t, ofAll: false);
    }

    private protected override void OnMessage(ReplicaId from, CommitMessage message)
    {
        S.Sites.TryGetValue(message.Id, out var t);
        switch (message)
        {
            case Prepare m:
                OnPrepare(t, m);
                break;
            case Voted m:
                OnVoted(from, t, m);
                break;
            case PreCommit m when t is not null:
                OnPreCommit(from, t, m);
                break;
            case PreAcknowledged m:
                OnPreAcknowledged(from, t, m);
                break;
            case Decision m:
                OnDecision(from, t, m);
                break;
            case Acknowledged when t is { IsDecided: true }:
                OnAcknowledged(t, from);
                break;
            case StateRequest m:
                OnStateRequest(from, t, m);
                break;
            case StateReport m:
                OnStateReport(from, t, m);
                break;
            case Inquiry m:
                OnInquiry(from, t, m);
                break;
            case AlsoRestarted m when t is { Restarted: true } && m.Run == S.Run:
                OnAlsoRestarted(from, t);
                break;
        }
    }

    private void Arm(Site t, long at) => t.Deadline = Arm(new Due(t.Deadline, false, t.Id), at);

    /// <summary>Arms the takeover timer. The first participant waits SilenceMicros, and each later one an additional TurnMicros.</summary>
    private void ArmTakeover(Site t)
    {
        if (t.Lead is null)
            Arm(t, _now + _options.SilenceMicros + Array.IndexOf(t.Participants, S.Self) * _options.TurnMicros);
    }

    private protected override void AddTransactions(ref Fingerprint print, Ticket durable)
    {
        foreach (var t in S.Sites.Values)
        {
            t.Id.AddTo(ref print);
            print.Add((ulong)t.State);
            print.Add(t.Attempt);
            print.Add(PendingTickets(t.Ticket, durable));
            print.Add(t.Restarted);
            print.Add(t.IsReadOnly);
            print.Add(t.Done);
            Add(ref print, t.AlsoRestarted);
            Add(ref print, t.Unacknowledged);
            print.Add(t.Deadline == Instant.Never);
            if (t.Lead is not { } lead)
                continue;
            print.Add(lead.Attempt);
            print.Add((ulong)lead.Step);
            Add(ref print, lead.Missing);
            foreach (var (id, state) in lead.States)
                print.Add((ulong)id.Value << 8 | (ulong)state);
        }
        print.Add(S.Sites.Count);
    }
}
