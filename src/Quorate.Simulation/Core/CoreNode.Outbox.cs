namespace Quorate.Simulation.Core;

/// <summary>Processes the core's outbox in order.</summary>
internal sealed partial class CoreNode
{
    private void Process()
    {
        foreach (ref readonly var verb in _outbox.Verbs)
        {
            switch (verb.Kind)
            {
                case VerbKind.Persist:
                    Busy++;
                    _storeWake = 0;
                    if (_world.Trace.Verbose) _world.Log(this, $"persists {verb.Persist} ticket {verb.Ticket.Value} from {verb.First} x{verb.EntryCount} t{(verb.Persist == PersistKind.Promise ? verb.Promise.Term : verb.Term)}");
                    _log!.Gather(verb, _outbox.EntriesOf(verb));
                    Shadow.OnPersist(verb, _outbox.EntriesOf(verb));
                    _log!.Map.TryTermOf(verb.First - 1, out ulong before);
                    _world.Protocol.Persisted(this, verb, _outbox.EntriesOf(verb), before);
                    break;
                case VerbKind.Send when verb.Ticket > _told:
                    _held.Add((verb.To, verb.Message!, verb.Ticket, _heldOrder++));
                    break;
                case VerbKind.Send:
                    _world.Protocol.Leaves(this, verb.To, verb.Message!);
                    Send(verb.To, verb.Message!);
                    break;
                case VerbKind.Deliver:
                    Busy++;
                    _deliverTo = Math.Max(_deliverTo, verb.Last);
                    ApplyDelivered();
                    break;
                case VerbKind.Install:
                    Busy++;
                    _world.Protocol.Installed(this, verb.Body.Snapshot);
                    Restore(verb.Body, verb.Body.Snapshot);
                    break;
                case VerbKind.Answer:
                    Answer(verb);
                    break;
                case VerbKind.Ask:
                    _world.Protocol.Asked(this, verb.Result);
                    break;
                default:
                    if (_world.Trace.Verbose) _world.Log(this, $"note {verb.Text} {verb.A} {verb.B} {verb.C}");
                    break;
            }
        }
        _outbox.Clear();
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
            if (read == EntryRead.Later) break;
            Apply(Applied + 1, entry);
        }
        if (_reads.Count > 0) AnswerReads();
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
            if (client.WaitsFor(command.Asking, this)) client.Receive(done ? Reply.Done : Reply.Unfit, command.Value, version);
        }
        else if (entry.Kind == EntryKind.Configuration && ClusterConfiguration.Decode(entry.Payload) is { } configuration) Machine.Configuration = new ConfigurationAt(index, configuration);
        _world.Ghost.OnDigest(Number, index, Machine.Digest);
        _world.Trace.Add(_world.Schedule.NowMicros, 3, Number, index);
    }

    private void Answer(in Verb verb)
    {
        var asked = Asked.Of(verb.Proposal);
        if (verb.Answer == AnswerKind.ReadAt)
        {
            if (verb.A <= Applied) AnswerRead(asked);
            else _reads.Add((verb.A, asked));
            return;
        }
        if (_world.Trace.Verbose) _world.Log(this, $"answers {asked.Kind}: {verb.Answer} {verb.Text}");
        if (asked.Kind == RequestKind.Read && _world.ClientAt(asked.Client) is var client && client.WaitsFor(asked.Asking, this)) client.Receive(Reply.Refused, 0, 0);
    }

    private void AnswerReads()
    {
        int kept = 0;
        for (int i = 0; i < _reads.Count; i++)
        {
            if (_reads[i].Position <= Applied) AnswerRead(_reads[i].Asked);
            else _reads[kept++] = _reads[i];
        }
        _reads.RemoveRange(kept, _reads.Count - kept);
    }

    private void AnswerRead(Asked asked)
    {
        var client = _world.ClientAt(asked.Client);
        if (!client.WaitsFor(asked.Asking, this)) return;
        var (value, version) = Machine[client.Key];
        client.Receive(Reply.Done, value, version);
    }

    private void Send(ReplicaId to, ProtocolMessage message)
    {
        if (_delayed!.HoldsUp(to, message)) _delayed.Add(to, message);
        else Transmit(to, message, _log!);
    }

    private void SendDelayed()
    {
        if (_delayed!.IsIdle) return;
        while (_delayed!.TryTake(out var to, out var message, out var entries))
        {
            _world.Delays++;
            Transmit(to, message, entries);
        }
        while (_delayed.NextNotification() is { } news) _hostInputs.Enqueue(news);
    }

    private void Transmit(ReplicaId to, ProtocolMessage message, IEntrySource entries)
    {
        var parcel = _world.NewParcel(Number, Directory, _link);
        switch (Codec.Encode(message, entries, parcel.Bytes))
        {
            case EntryRead.Later:
                _delayed!.Add(to, message);
                _world.Recycle(parcel);
                return;
            case EntryRead.Gone:
                _delayed!.Drop(to);
                _hostInputs.Enqueue(new Undelivered(to));
                _world.Recycle(parcel);
                return;
        }
        if (message is BodyMessage { Body.Snapshot: var snapshot }) BeginBody(to, snapshot, parcel, message);
        else _world.Transmit(this, to, parcel, message);
    }
}
