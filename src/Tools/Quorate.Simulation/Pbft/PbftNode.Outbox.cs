using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>Processes the core's outbox in order.</summary>
internal sealed partial class PbftNode
{
    private void Process()
    {
        foreach (ref readonly var action in _outbox.Actions)
        {
            switch (action.Kind)
            {
                case OutboxActionKind.Persist:
                    Persist(action);
                    break;
                case OutboxActionKind.Send when action.Ticket > _reported:
                    _held.Add((action.To, action.Message!, action.Ticket));
                    break;
                case OutboxActionKind.Send:
                    _world.Leave(this, action.To, action.Message!);
                    break;
                case OutboxActionKind.Deliver:
                    if (action.First != _deliverTo + 1)
                        throw new BreachException(
                            "DeliverInOrder",
                            $"n{Number} delivers {action.First} to {action.Last} after {_deliverTo}"
                        );
                    _deliverTo = action.Last;
                    break;
                case OutboxActionKind.Install:
                    Install(action.Body);
                    break;
                case OutboxActionKind.Answer:
                    _world.Answered(this, action);
                    break;
                default:
                    if (_world.Trace.Verbose || Timeline is not null)
                        Note(action.Level, $"{action.Fact} {action.A} {action.B} {action.C}");
                    break;
            }
        }
        _outbox.Clear();
    }

    private void Persist(in OutboxAction action)
    {
        var entries = _outbox.EntriesOf(action);
        _log!.Gather(action, entries);
        _durable.Persists(action, entries);
        if (action.Persist is not (PersistKind.Append or PersistKind.Put))
            return;
        foreach (ref readonly var e in entries)
            _world.GhostOf(this)?.Decided(Self, Decision.Read(e.Payload.Span.ToArray())!);
    }

    private void ApplyDelivered()
    {
        while (TryReadDelivered(out var entry))
            Apply(entry);
    }

    private void Apply(in EntryView entry)
    {
        Applied = entry.Index;
        var before = Machine.Membership;
        Machine.Apply(entry, (origin, sequence, result) => _world.Executed(this, origin, sequence, result));
        _world.Trace.Add(_world.Schedule.NowMicros, 3, Number, Applied);
        if (Machine.Membership != before)
            Notify(new MembershipChanged(Machine.Membership));
        if (Applied % _world.Options.CheckpointEvery != 0)
            return;
        var (state, snapshot) = Machine.Checkpoint();
        if (!Damaged)
            _world.GhostOf(this)?.Reached(Self, state);
        if (snapshot is not null)
            _captured[Applied] = snapshot;
        Notify(new CheckpointReached(state, Machine.Membership));
    }

    /// <summary>Encodes a message. Returns false if its entries are gone, or must first be read; in that case it is sent later.</summary>
    public bool TryEncode(ReplicaId to, ProtocolMessage message, IEntrySource? entries, ByteWriter into)
    {
        switch (_world.Codec.Encode(message, entries ?? _log!, into))
        {
            case EntryRead.Here:
                return true;
            case EntryRead.Later:
                _delayed!.Add(to, message);
                WakeAfter(1);
                return false;
            default:
                return false; // the requester will retry
        }
    }

    private void SendDelayed()
    {
        while (_delayed!.TryTake(out var to, out var message, out var entries))
            _world.Post(this, to, message, 0, entries);
        while (_delayed.NextNotification() is { } news)
            Notify(news);
    }
}
