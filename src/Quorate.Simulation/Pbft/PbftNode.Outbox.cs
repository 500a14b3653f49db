using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Pbft;

/// <summary>Processes the core's outbox in order.</summary>
internal sealed partial class PbftNode
{
    private void Process()
    {
        foreach (ref readonly var verb in _outbox.Verbs)
        {
            switch (verb.Kind)
            {
                case VerbKind.Persist: Persist(verb); break;
                case VerbKind.Send when verb.Ticket > _told: _held.Add((verb.To, verb.Message!, verb.Ticket)); break;
                case VerbKind.Send: _world.Leave(this, verb.To, verb.Message!); break;
                case VerbKind.Deliver:
                    if (verb.First != _deliverTo + 1) throw new BreachException("DeliverInOrder", $"n{Number} delivers {verb.First} to {verb.Last} after {_deliverTo}");
                    _deliverTo = verb.Last;
                    break;
                case VerbKind.Install: Install(verb.Body); break;
                case VerbKind.Answer: _world.Answered(this, verb); break;
                default:
                    if (_world.Trace.Verbose || Story is not null) Note(verb.Level, $"{verb.Text} {verb.A} {verb.B} {verb.C}");
                    break;
            }
        }
        _outbox.Clear();
    }

    private void Persist(in Verb verb)
    {
        var entries = _outbox.EntriesOf(verb);
        _log!.Gather(verb, entries);
        _durable.Persists(verb, entries);
        if (verb.Persist is not (PersistKind.Append or PersistKind.Put)) return;
        foreach (ref readonly var e in entries) _world.GhostOf(this)?.Decided(Self, Decision.Read(e.Payload.Span.ToArray())!);
    }

    /// <summary>What was delivered and is here; the rest when its read is done.</summary>
    private void ApplyDelivered()
    {
        while (Applied < _deliverTo)
        {
            var read = _applying!.Read(Applied + 1, out var entry);
            if (read == EntryRead.Later && !_applying.IsReading)
            {
                _applying.Begin(Applied + 1, Math.Min(_deliverTo, _log!.Map.LastWithin(Applied + 1, 64 * 1024)));
                read = _applying.Read(Applied + 1, out entry);
            }
            if (read == EntryRead.Gone) throw new BreachException("DeliveredReadable", $"n{Number} cannot read {Applied + 1}");
            if (read == EntryRead.Later) return;
            Apply(entry);
        }
    }

    private void Apply(in EntryView entry)
    {
        Applied = entry.Index;
        var before = Machine.Membership;
        Machine.Apply(entry, (origin, sequence, result) => _world.Executed(this, origin, sequence, result));
        _world.Trace.Add(_world.Schedule.NowMicros, 3, Number, Applied);
        if (Machine.Membership != before) Notify(new MembershipChanged(Machine.Membership));
        if (Applied % _world.Options.CheckpointEvery != 0) return;
        var (state, snapshot) = Machine.Checkpoint();
        if (!Harmed) _world.GhostOf(this)?.Reached(Self, state);
        if (snapshot is not null) _captured[Applied] = snapshot;
        Notify(new CheckpointReached(state, Machine.Membership));
    }

    /// <summary>Puts a message into its bytes; false when its entries have to be read first, and it leaves later.</summary>
    public bool TryEncode(ReplicaId to, ProtocolMessage message, IEntrySource? entries, ByteWriter into)
    {
        switch (_world.Codec.Encode(message, entries ?? _log!, into))
        {
            case EntryRead.Here: return true;
            case EntryRead.Later:
                _delayed!.Add(to, message);
                WakeAfter(1);
                return false;
            default: return false; // who asked asks again
        }
    }

    private void SendDelayed()
    {
        while (_delayed!.TryTake(out var to, out var message, out var entries)) _world.Post(this, to, message, 0, entries);
        while (_delayed.NextNotification() is { } news) Notify(news);
    }
}
