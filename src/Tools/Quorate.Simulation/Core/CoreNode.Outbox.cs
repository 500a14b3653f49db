namespace Quorate.Simulation.Core;

/// <summary>Processes the core's outbox in order.</summary>
internal sealed partial class CoreNode
{
    protected override void Process()
    {
        foreach (ref readonly var action in _outbox.Actions)
        {
            switch (action.Kind)
            {
                case OutboxActionKind.Persist:
                    Busy++;
                    _storeWake = 0;
                    if (_world.Trace.Verbose)
                        _world.Log(
                            this,
                            $"persists {action.Persist} ticket {action.Ticket.Value} from {action.First} x{action.EntryCount} t{(action.Persist == PersistKind.Promise ? action.Promise.Term : action.Term)}"
                        );
                    _log!.Gather(action, _outbox.EntriesOf(action));
                    Shadow.OnPersist(action, _outbox.EntriesOf(action));
                    _log.Map.TryTermOf(action.First - 1, out ulong before);
                    _world.Protocol.Persisted(this, action, _outbox.EntriesOf(action), before);
                    break;
                case OutboxActionKind.Send:
                    SendWhenDurable(action);
                    break;
                case OutboxActionKind.Deliver:
                    Busy++;
                    _deliverTo = Math.Max(_deliverTo, action.Last);
                    ApplyDelivered();
                    break;
                case OutboxActionKind.Install:
                    Busy++;
                    _world.Protocol.Installed(this, action.Body.Snapshot);
                    Restore(action.Body, action.Body.Snapshot);
                    break;
                case OutboxActionKind.Answer:
                    Answer(action);
                    break;
                case OutboxActionKind.Ask:
                    _world.Protocol.Asked(this, action.Result);
                    break;
                default:
                    if (_world.Trace.Verbose)
                        _world.Log(this, $"note {action.Fact} {action.A} {action.B} {action.C}");
                    break;
            }
        }
        _outbox.Clear();
    }

    /// <summary>Applies the delivered entries that are in memory. The others follow when their disk read completes.</summary>
    private void ApplyDelivered()
    {
        while (TryReadDelivered(out var entry))
            Apply(Applied + 1, entry);
        if (_reads.Count > 0)
            AnswerReads();
    }

    private void Apply(long index, in EntryView entry)
    {
        _world.Protocol.Delivered(this, entry, Crc32C.Of(entry.Payload));
        _appliedTerm = entry.Term;
        Applied = index;
        if (entry.Kind == EntryKind.Command)
        {
            var command = RegisterCommand.Decode(entry.Payload);
            var (done, version) = Machine.Apply(command);
            var client = _world.ClientAt(command.Client);
            if (client.WaitsFor(command.Asking, this))
                client.Receive(done ? Reply.Done : Reply.Unfit, command.Value, version);
        }
        else if (entry.Kind == EntryKind.Configuration && ClusterConfiguration.Decode(entry.Payload) is { } configuration)
            Machine.Configuration = new ConfigurationAt(index, configuration);
        _world.DigestOracle.OnDigest(Number, index, Machine.Digest);
        _world.Trace.Add(_world.Schedule.NowMicros, 3, Number, index);
    }

    private void Answer(in OutboxAction action)
    {
        var tag = ProposalTag.Of(action.Proposal);
        if (action.Answer == AnswerKind.ReadAt)
        {
            if (action.A <= Applied)
                AnswerRead(tag);
            else
                _reads.Add((action.A, tag));
            return;
        }
        if (_world.Trace.Verbose)
            _world.Log(this, $"answers {tag.Kind}: {action.Answer} {action.Text}");
        if (tag.Kind == RequestKind.Read && _world.ClientAt(tag.Client) is var client && client.WaitsFor(tag.Asking, this))
            client.Receive(Reply.Refused, 0, 0);
    }

    private void AnswerReads()
    {
        int kept = 0;
        for (int i = 0; i < _reads.Count; i++)
        {
            if (_reads[i].Position <= Applied)
                AnswerRead(_reads[i].Asked);
            else
                _reads[kept++] = _reads[i];
        }
        _reads.RemoveRange(kept, _reads.Count - kept);
    }

    private void AnswerRead(ProposalTag tag)
    {
        var client = _world.ClientAt(tag.Client);
        if (!client.WaitsFor(tag.Asking, this))
            return;
        var (value, version) = Machine[client.Key];
        client.Receive(Reply.Done, value, version);
    }

    protected override void Send(ReplicaId to, ProtocolMessage message)
    {
        if (_delayed!.HoldsUp(to, message))
            _delayed.Add(to, message);
        else
            Transmit(to, message, _log!);
    }

    private void SendDelayed()
    {
        if (_delayed!.IsIdle)
            return;
        while (_delayed.TryTake(out var to, out var message, out var entries))
            Transmit(to, message, entries);
        while (_delayed.NextNotification() is { } news)
            _hostInputs.Enqueue(news);
    }

    private void Transmit(ReplicaId to, ProtocolMessage message, IEntrySource entries)
    {
        var corePacket = _world.NewPacket(Number, Directory, _link);
        switch (Codec.Encode(message, entries, corePacket.Bytes))
        {
            case EntryRead.Later:
                _delayed!.Add(to, message);
                _world.Recycle(corePacket);
                return;
            case EntryRead.Gone:
                _delayed!.Drop(to);
                _hostInputs.Enqueue(new Undelivered(to));
                _world.Recycle(corePacket);
                return;
        }
        if (message is BodyMessage { Body.Snapshot: var snapshot })
            BeginBody(to, snapshot, corePacket, message);
        else
            _world.Transmit(this, to, corePacket, message);
    }
}
