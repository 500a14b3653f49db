using Quorate.Protocols.AtomicCommit;

namespace Quorate.Simulation.Explore;

/// <summary>
/// An atomic commit core with a resource that responds immediately. Prepared work is as durable as the core's record of it; unprepared work
/// exists only until the first restart. The transaction number determines the resource's vote.
/// </summary>
internal sealed class ExploredParticipant(bool twoPhase, int members) : IProtocolCore
{
    /// <summary>The number of cases: the last member votes yes, read-only or no.</summary>
    public const int Ways = 3;

    /// <summary>Notes for the invariant checker. Their arguments are the value, the transaction's run and its number.</summary>
    public const string Votes = "votes",
        Ends = "ends";

    private readonly IProtocolCore _core = twoPhase
        ? new TwoPhaseCore(
            new TwoPhaseOptions
            {
                VoteMicros = 1_000,
                RepeatMicros = 1_000,
                CoordinatorOnlyInquiries = 0,
            }
        )
        : new ThreePhaseCore(new ThreePhaseOptions { AnswerMicros = 1_000, RepeatMicros = 1_000 });
    private readonly SortedSet<TransactionId> _prepared = [],
        _finished = [];
    private ReplicaId _self;
    private bool _isFirstRun;

    private ExploredParticipant(ExploredParticipant other, bool twoPhase, int members)
        : this(twoPhase, members)
    {
        _core = other._core.Fork();
        _prepared = new(other._prepared);
        _finished = new(other._finished);
        (_self, _isFirstRun) = (other._self, other._isFirstRun);
    }

    public IProtocolCore Fork() => new ExploredParticipant(this, twoPhase, members);

    public long NextWake => _core.NextWake;
    public ClusterConfiguration Configuration => _core.Configuration;

    public ReplicaStatus StatusAt(Instant now) => _core.StatusAt(now);

    public void CheckInvariants() => _core.CheckInvariants();

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        (_self, _isFirstRun) = (recovered.Self, recovered.Run == 1);
        foreach (var record in recovered.Records)
            Recall(record);
        _core.Start(now, recovered, outbox);
        Answer(now, outbox);
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        _core.Receive(now, from, message, outbox);
        Answer(now, outbox);
    }

    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        _core.Propose(now, proposals, outbox);
        Answer(now, outbox);
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox)
    {
        _core.Durable(now, upTo, outbox);
        Answer(now, outbox);
    }

    public void Wake(Instant now, Outbox outbox)
    {
        _core.Wake(now, outbox);
        Answer(now, outbox);
    }

    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        _core.AddTo(ref print, now, durable);
        foreach (var id in _prepared)
            id.AddTo(ref print);
        print.Add(_isFirstRun ? 1UL : 2UL);
        foreach (var id in _finished)
            id.AddTo(ref print);
    }

    private void Recall(in Payload record)
    {
        TransactionId id;
        bool holds;
        if (twoPhase)
        {
            var r = TwoPhaseRecord.Decode(record.Span);
            if (r.Kind is RecordKind.Decided or RecordKind.Ended)
                return;
            (id, holds) = (r.Id, r.Kind != RecordKind.Closed);
        }
        else
        {
            var r = ThreePhaseRecord.Decode(record.Span);
            (id, holds) = (r.Id, r is { Closed: false, OnlyRead: false });
        }
        if (holds)
            _prepared.Add(id);
        else
            _prepared.Remove(id);
    }

    private void Answer(Instant now, Outbox outbox)
    {
        for (int i = 0; i < outbox.Actions.Length; i++)
        {
            if (outbox.Actions[i] is not { Kind: OutboxActionKind.Ask } action)
                continue;
            var message = ResourceMessage.Decode(action.Result.Span);
            _core.Receive(now, Sender.Host, ResourceMessage.Of(Do(message, outbox), message.Id), outbox);
        }
    }

    private ResourceReply Do(ResourceMessage message, Outbox outbox)
    {
        var id = message.Id;
        bool held = _prepared.Contains(id) || (_isFirstRun && !_finished.Contains(id));
        if (message.Command == ResourceCommand.Prepare)
        {
            if (!held)
                return ResourceReply.NothingHere;
            bool last = _self.Value == members;
            var vote =
                !last || id.Number % Ways == 0 ? ResourceReply.Yes
                : id.Number % Ways == 1 ? ResourceReply.ReadOnly
                : ResourceReply.No;
            outbox.Log(Votes, (long)vote, (long)id.Run, (long)id.Number);
            if (vote == ResourceReply.Yes)
                _prepared.Add(id);
            else
                _finished.Add(id);
            if (vote == ResourceReply.No)
                outbox.Log(Ends, 0, (long)id.Run, (long)id.Number);
            return vote;
        }
        bool commits = message.Command == ResourceCommand.Commit;
        if (held)
        {
            _prepared.Remove(id);
            _finished.Add(id);
            outbox.Log(Ends, commits ? 1 : 0, (long)id.Run, (long)id.Number);
        }
        return commits ? ResourceReply.Done
            : held ? ResourceReply.Undone
            : ResourceReply.NothingHere;
    }
}
