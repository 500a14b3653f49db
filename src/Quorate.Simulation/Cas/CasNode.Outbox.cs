using Quorate.Protocols.CasPaxos;
using Quorate.Simulation.Core;
using Quorate.Storage;

namespace Quorate.Simulation.Cas;

/// <summary>Processes the core's outbox in order, and writes and restores snapshots of its rows.</summary>
internal sealed partial class CasNode
{
    private SnapshotWriter? _writing;
    private byte[] _slices = [];
    private int _written;
    private bool _snapshotPending;

    private void Process()
    {
        foreach (ref readonly var verb in _outbox.Verbs)
        {
            switch (verb.Kind)
            {
                case VerbKind.Persist:
                    Busy++;
                    if (_world.Trace.Verbose) _world.Log(this, $"persists {verb.Persist} ticket {verb.Ticket.Value} from {verb.First} x{verb.EntryCount}");
                    _log!.Gather(verb, _outbox.EntriesOf(verb));
                    Shadow.OnPersist(verb.Ticket, _outbox.EntriesOf(verb));
                    break;
                case VerbKind.Send when verb.Ticket > _told:
                    _held.Add((verb.To, verb.Message!, verb.Ticket, _heldOrder++));
                    break;
                case VerbKind.Send:
                    _world.Global.OnSend(Self, Directory, verb.Message!);
                    Send(verb.To, verb.Message!);
                    break;
                case VerbKind.Deliver:
                    Busy++;
                    if (verb.First != _deliverTo + 1) throw new BreachException("DeliverInOrder", $"n{Number} delivers {verb.First} behind {_deliverTo}");
                    _deliverTo = verb.Last;
                    break;
                case VerbKind.Answer:
                    Answer(verb);
                    break;
                default:
                    if (_world.Trace.Verbose) _world.Log(this, $"note {verb.Text} {verb.A} {verb.B} {verb.C}");
                    break;
            }
        }
        _outbox.Clear();
    }

    private void Answer(in Verb verb)
    {
        if (verb.Answer is AnswerKind.Done or AnswerKind.Refused or AnswerKind.Busy or AnswerKind.Unknown && !_proposals.ContainsKey(verb.Proposal) && verb.Proposal <= _nextProposal)
        {
            if (_world.Trace.Verbose) _world.Log(this, $"answers the operator: {verb.Answer} {verb.Text}");
            return;
        }
        if (!_proposals.Remove(verb.Proposal, out var asked)) throw new BreachException("AnsweredOnce", $"n{Number} answers {verb.Proposal}, which nobody asks any more");
        var result = verb.Answer == AnswerKind.Value ? RegisterResult.Decode(verb.Result.Span) ?? throw new BreachException("AnsweredOnce", "an answer is none") : null;
        if (_world.Trace.Verbose) _world.Log(this, $"answers {asked.Request.Change.Kind} {asked.Request.Change.Key}: {verb.Answer} {result?.Outcome} {result?.Version} {verb.Text}");
        if (result is not null) _world.Global.Answered(asked.Request.Change, result, asked.Before);
        asked.Request.Answered(verb.Answer, result);
    }

    private void ApplyDelivered()
    {
        while (_core is not null && Applied < _deliverTo)
        {
            var read = _fetch!.Read(Applied + 1, out var entry);
            if (read == EntryRead.Later && !_fetch.IsReading)
            {
                _fetch.Begin(Applied + 1, Math.Min(_deliverTo, _log!.Map.LastWithin(Applied + 1, 64 * 1024)));
                read = _fetch.Read(Applied + 1, out entry);
            }
            if (read == EntryRead.Gone) throw new BreachException("DeliveredReadable", $"n{Number} cannot read {Applied + 1}");
            if (read == EntryRead.Later) return;
            if (entry.Kind == EntryKind.Command) _rows.Apply(entry.Payload);
            _appliedTerm = entry.Term;
            Applied++;
            _world.Trace.Add(_world.Schedule.NowMicros, 3, Number, Applied);
        }
    }

    private void Send(ReplicaId to, ProtocolMessage message)
    {
        var parcel = new Parcel { From = Number, Directory = Directory, Link = _link, SentMicros = _world.Schedule.NowMicros };
        _world.Codec.Encode(message, _log!, parcel.Bytes);
        _world.Transmit(this, to, parcel, message);
    }

    private void WriteSnapshot()
    {
        if (_core is null) return;
        if (_writing is null)
        {
            if (Applied == 0 || _snapshotPending || Applied < _deliverTo || !_log!.SnapshotDue(64 + _rows.Count * 100)) return;
            _slices = _rows.Encode();
            _written = 0;
            _snapshotPending = true;
            _writing = _store!.Snapshots.BeginWrite(0, new SnapshotIdentity(Applied, _appliedTerm, _rows.Digest));
        }
        int n = Math.Min(200, _slices.Length - _written);
        _writing.Append(_slices.AsSpan(_written, n));
        _written += n;
        if (_written == _slices.Length)
        {
            _writing.Finish(_rows.Count);
            _writing = null;
        }
        WakeAfter(20);
    }

    private void HearSnapshots()
    {
        while (_store!.Snapshots.TryTakeEvent(out var e))
        {
            _snapshotPending = false;
            _hostInputs.Enqueue(e.Kind == SnapshotEventKind.Stored ? new SnapshotStored(e.Identity) : new SnapshotFailed());
        }
        if (_core is not null) Feed();
    }

    private void Restore(BodyHandle body, SnapshotIdentity identity)
    {
        var whole = new ByteWriter(256);
        var reader = _store!.Snapshots.OpenForRestore(body);
        while (reader.ReadSlice(out var slice)) whole.Bytes(slice);
        if (!_rows.Restore(whole.Written) || _rows.Digest != identity.Digest)
            throw new BreachException("SnapshotSound", $"n{Number}: the snapshot at {identity.Index} does not restore to its digest");
        Applied = _deliverTo = identity.Index;
        _appliedTerm = identity.Term;
    }

    internal static string Describe(ProtocolMessage message) => message switch
    {
        RegisterPrepare m => $"Prepare {m.Key} {m.Ballot} age {m.Age}",
        RegisterPromise m => $"Promise {m.Key} {m.Ballot} accepted {m.Accepted}",
        RegisterAccept m => $"Accept {m.Key} {m.Ballot} version {RegisterState.Decode(m.State).Version} next {m.Next} age {m.Age}",
        RegisterVote m => $"Vote {m.Key} {m.Ballot}",
        RegisterConflict m => $"Conflict {m.Key} {m.Ballot} promised {m.Promised}",
        RegisterQuery m => $"Query {m.Key} {m.Token & 0xFFFFFFFF}",
        RegisterReport m => $"Report {m.Key} {m.Token & 0xFFFFFFFF} accepted {m.Accepted}",
        EpochTold m => $"Epoch {m.Epoch.Number} ({m.Epoch.Configuration})",
        RescanRequest m => $"Rescan of {m.Epoch} behind '{m.After}'",
        RescanReply m => $"Holds {string.Join(" ", m.Held.Select(h => h.Key + ":" + h.Accepted))}{(m.More ? " and more" : "")}",
        CollectRequest m => $"Collect {m.Key} {m.Step} {m.Confirmed}",
        CollectReply m => $"Collected {m.Key} {m.Step}",
        _ => message.GetType().Name,
    };
}
