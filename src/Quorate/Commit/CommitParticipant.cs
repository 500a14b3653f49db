using Quorate.Protocols.AtomicCommit;
using Quorate.Storage;

namespace Quorate.Commit;

/// <summary>Runs the two-phase commit core of one resource and its log, on the event loop.</summary>
internal sealed class CommitParticipant : IDisposable
{
    private const long RecoveryScanMicros = 5_000_000;

    private readonly TwoPhaseCore _core;
    private readonly Outbox _outbox = new();
    private readonly List<PendingMessage> _pendingMessages = [];
    private readonly CommitTurn _turn;
    private readonly PartitionLog _log;
    private Ticket _durable;
    private long _nextScanAt;

    private readonly record struct PendingMessage(Ticket After, ReplicaId To, ProtocolMessage Message);

    /// <param name="log">The resource's partition of the journal.</param>
    /// <param name="post">Runs an action on the event loop.</param>
    public CommitParticipant(
        int number,
        ICommitResource resource,
        PartitionLog log,
        CommitTurn turn,
        Action<Action> post,
        IEventLog eventLog
    )
    {
        Number = new ReplicaId((byte)number);
        _log = log;
        _turn = turn;
        _core = new TwoPhaseCore(new TwoPhaseOptions { VoteMicros = (long)turn.PrepareTimeout.TotalMicroseconds });
        Resource = new ResourceCalls(number, resource, post, OnResourceResponse, eventLog) { PrepareTimeout = turn.PrepareTimeout };
    }

    public ReplicaId Number { get; }
    public ResourceCalls Resource { get; }
    public IEntrySource Entries => _log;

    /// <summary>Whether a write has become durable since the core was last notified.</summary>
    public bool HasNewDurableWrites => _log.Durable > _durable;

    public long NextWake => Math.Min(_core.NextWake, _nextScanAt);

    public void Start(Instant now, ulong run, ClusterConfiguration all)
    {
        var recovered = _log.Recover(Number, run);
        _core.Start(now, recovered with { Run = run, Configurations = [new ConfigurationAt(0, all)] }, _outbox);
        DrainOutbox();
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message)
    {
        _core.Receive(now, from, message, _outbox);
        DrainOutbox();
    }

    public void Propose(Instant now, long proposal, CommitRequest request)
    {
        _core.Propose(now, [new Proposal(proposal, ProposalKind.Command, request.Encode())], _outbox);
        DrainOutbox();
    }

    /// <summary>Reports durable writes to the core and runs its due timers.</summary>
    public void Poll(Instant now)
    {
        if (HasNewDurableWrites)
        {
            _durable = _log.Durable;
            foreach (var (after, to, message) in _pendingMessages)
                if (after <= _durable)
                    _turn.Send(Number, to, message);
            _pendingMessages.RemoveAll(w => w.After <= _durable);
            _core.Durable(now, _durable, _outbox);
            DrainOutbox();
        }
        if (_core.NextWake <= now.Micros)
        {
            _core.Wake(now, _outbox);
            DrainOutbox();
        }
        if (_nextScanAt > now.Micros)
            return;
        _nextScanAt = now.Micros + RecoveryScanMicros;
        Resource.ScanPrepared();
    }

    public void Dispose() => Resource.Dispose();

    /// <summary>
    /// Passes a resource's response to the core. A transaction whose coordinator is unknown stays prepared until an operator resolves it.
    /// </summary>
    private void OnResourceResponse(ResourceMessage response)
    {
        if (_turn.IsClosing || (response.Reply == ResourceReply.Holds && !_turn.HasKnownCoordinator(Number, response.Id)))
            return;
        Receive(_turn.Now, Sender.Host, ResourceMessage.Of(response.Reply, response.Id));
    }

    private void DrainOutbox()
    {
        foreach (ref readonly var action in _outbox.Actions)
        {
            switch (action.Kind)
            {
                case OutboxActionKind.Persist:
                    _log.Gather(action, _outbox.EntriesOf(action));
                    break;
                case OutboxActionKind.Send when action.Ticket > _durable:
                    _pendingMessages.Add(new PendingMessage(action.Ticket, action.To, action.Message!));
                    break;
                case OutboxActionKind.Send:
                    _turn.Send(Number, action.To, action.Message!);
                    break;
                case OutboxActionKind.Ask:
                    Resource.Enqueue(ResourceMessage.Decode(action.Result.Span));
                    break;
                case OutboxActionKind.Answer:
                    _turn.Answer(action.Proposal, action.Answer, action.Text);
                    break;
            }
        }
        _outbox.Clear();
    }
}
