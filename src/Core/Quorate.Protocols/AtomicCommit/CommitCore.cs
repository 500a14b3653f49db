namespace Quorate.Protocols.AtomicCommit;

/// <summary>
/// The base class of the two-phase and three-phase commit cores. It dispatches inputs, delivers a member's messages to itself, and orders
/// the timers.
/// </summary>
internal abstract class CommitCore<TState>(TState state) : IProtocolCore
    where TState : CommitState
{
    private protected readonly TState S = state;
    private protected Outbox _out = null!;
    private protected long _now;

    /// <summary>The state, for invariants and tests. Callers must not modify it.</summary>
    public TState State => S;

    public ClusterConfiguration Configuration => S.Configuration;
    public long NextWake => S.Timers.Count == 0 ? Instant.Never : S.Timers.Min.Micros;

    public ReplicaStatus StatusAt(Instant now) => new(Role.Peer, 0, ReplicaId.None, int.MaxValue, Instant.Never, 0, 0, 0);

    public abstract IProtocolCore Fork();

    public abstract void CheckInvariants();

    // ---- The five inputs

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        Begin(now, outbox);
        S.Self = recovered.Self;
        S.Run = recovered.Run;
        if (recovered.Configurations.Count > 0)
            S.Configuration = recovered.Configurations[^1].Configuration;
        S.Records.Begin(recovered.FirstRecord);
        Resume(recovered);
        ReceiveLoopback();
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        Begin(now, outbox);
        foreach (ref readonly var p in proposals)
        {
            if (p.Kind == ProposalKind.Command && CommitRequest.Decode(p.Payload.Span) is { } request)
                BeginVote(p.Id, request);
            else
                _out.Answer(p.Id, AnswerKind.Refused, reason: $"{Name} accepts only commit requests");
        }
        ReceiveLoopback();
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        Begin(now, outbox);
        if (message is Told told && from.Id.IsNone)
            OnResource(ResourceMessage.Decode(told.Decision.Span));
        else if (message is CommitMessage m && S.Configuration.Find(from.Id) is not null)
            OnMessage(from.Id, m);
        ReceiveLoopback();
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        Begin(now, outbox);
        S.Durable = upTo;
        while (S.Deciding.TryPeek(out var id) && TicketOf(id) <= upTo)
        {
            S.Deciding.Dequeue();
            OnDecided(id);
        }
        ReceiveLoopback();
    }

    public void Wake(Instant now, Outbox outbox)
    {
        Begin(now, outbox);
        while (S.Timers.Count > 0 && S.Timers.Min is var due && due.Micros <= _now)
        {
            S.Timers.Remove(due);
            OnDue(due);
        }
        ReceiveLoopback();
    }

    private void Begin(Instant now, Outbox outbox)
    {
        _out = outbox;
        _now = now.Micros;
    }

    // ---- Protocol-specific members

    private protected abstract string Name { get; }

    /// <summary>Recovers the durable state and resumes unfinished transactions.</summary>
    private protected abstract void Resume(Recovered recovered);

    private protected abstract void BeginVote(long proposal, CommitRequest request);

    private protected abstract void OnResource(ResourceMessage message);

    private protected abstract void OnMessage(ReplicaId from, CommitMessage message);

    /// <summary>Returns the ticket of a transaction's outcome record, or none if the transaction is finished.</summary>
    private protected abstract Ticket TicketOf(TransactionId id);

    /// <summary>Handles a transaction's outcome record becoming durable.</summary>
    private protected abstract void OnDecided(TransactionId id);

    private protected abstract void OnDue(Due due);

    // ---- Sending. A message from a member to itself waits for the disk like any other.

    private protected void Send(ReplicaId to, CommitMessage message, Ticket after = default)
    {
        if (to == S.Self)
            S.Loopback.Add(new LoopbackMessage(message, after));
        else
            _out.Send(to, message, after);
    }

    private protected void SendToResource(ResourceCommand command, TransactionId id) => _out.Ask(ResourceMessage.Of(command, id));

    private void ReceiveLoopback()
    {
        for (int i = 0; i < S.Loopback.Count; )
        {
            var (message, after) = S.Loopback[i];
            if (after > S.Durable)
            {
                i++;
                continue;
            }
            S.Loopback.RemoveAt(i);
            OnMessage(S.Self, message);
            i = 0;
        }
    }

    /// <summary>Moves a deadline in the timer set and returns the new one, which the caller stores in the transaction.</summary>
    private protected long Arm(Due former, long at)
    {
        S.Timers.Remove(former);
        if (at != Instant.Never)
            S.Timers.Add(former with { Micros = at });
        return at;
    }

    // ---- Fingerprint. Deadlines count by order and tickets relative to the durable mark. Member IDs are not renamed, because transaction
    // IDs contain them.

    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Value);
        print.Add(S.Run);
        AddTransactions(ref print, durable);
        foreach (var due in S.Timers) // only their order matters
        {
            due.Id.AddTo(ref print);
            print.Add(due.Coordinates);
        }
        foreach (var (message, after) in S.Loopback)
        {
            message.Id.AddTo(ref print);
            print.Add(message.GetType().Name.Length);
            print.Add(PendingTickets(after, durable));
        }
    }

    private protected abstract void AddTransactions(ref Fingerprint print, Ticket durable);

    private protected static long PendingTickets(Ticket ticket, Ticket durable) => ticket > durable ? ticket.Value - durable.Value : 0;

    private protected static void Add(ref Fingerprint print, ReplicaId[] members)
    {
        foreach (var member in members)
            print.Add((ulong)member.Value);
        print.Add(members.Length);
    }
}
