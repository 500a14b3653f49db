using Quorate.Protocols.CasPaxos;
using Quorate.Simulation.Core;
using Quorate.Storage;

namespace Quorate.Simulation.Cas;

/// <summary>Processes the core's outbox in order, and writes and restores snapshots of its rows.</summary>
internal sealed partial class CasNode
{
    protected override void Process()
    {
        foreach (ref readonly var action in _outbox.Actions)
        {
            switch (action.Kind)
            {
                case OutboxActionKind.Persist:
                    Busy++;
                    if (_world.Trace.Verbose)
                        _world.Log(
                            this,
                            $"persists {action.Persist} ticket {action.Ticket.Value} from {action.First} x{action.EntryCount}"
                        );
                    _log!.Gather(action, _outbox.EntriesOf(action));
                    Shadow.OnPersist(action.Ticket, _outbox.EntriesOf(action));
                    break;
                case OutboxActionKind.Send:
                    SendWhenDurable(action);
                    break;
                case OutboxActionKind.Deliver:
                    Busy++;
                    if (action.First != _deliverTo + 1)
                        throw new BreachException("DeliverInOrder", $"n{Number} delivered {action.First} after {_deliverTo}");
                    _deliverTo = action.Last;
                    break;
                case OutboxActionKind.Answer:
                    Answer(action);
                    break;
                default:
                    if (_world.Trace.Verbose)
                        _world.Log(this, $"note {action.Fact} {action.A} {action.B} {action.C}");
                    break;
            }
        }
        _outbox.Clear();
    }

    private void Answer(in OutboxAction action)
    {
        if (
            action.Answer is AnswerKind.Done or AnswerKind.Refused or AnswerKind.Busy or AnswerKind.Unknown
            && !_proposals.ContainsKey(action.Proposal)
            && action.Proposal <= _nextProposal
        )
        {
            if (_world.Trace.Verbose)
                _world.Log(this, $"answers the operator: {action.Answer} {action.Text}");
            return;
        }
        if (!_proposals.Remove(action.Proposal, out var asked))
            throw new BreachException("AnsweredOnce", $"n{Number} answered proposal {action.Proposal}, which is not pending");
        var result =
            action.Answer != AnswerKind.Value
                ? null
                : RegisterResult.Decode(action.Result.Span) ?? throw new BreachException("AnsweredOnce", "a result cannot be decoded");
        if (_world.Trace.Verbose)
            _world.Log(
                this,
                $"answers {asked.Request.Change.Kind} {asked.Request.Change.Key}: {action.Answer} {result?.Outcome} {result?.Version} {action.Text}"
            );
        if (result is not null)
            _world.Global.Answered(asked.Request.Change, result, asked.Before);
        asked.Request.Answered(action.Answer, result);
    }

    private void ApplyDelivered()
    {
        while (_core is not null && TryReadDelivered(out var entry))
        {
            if (entry.Kind == EntryKind.Command)
                _rows.Apply(entry.Payload);
            _appliedTerm = entry.Term;
            Applied++;
            _world.Trace.Add(_world.Schedule.NowMicros, 3, Number, Applied);
        }
    }

    protected override void Send(ReplicaId to, ProtocolMessage message)
    {
        var corePacket = new CorePacket
        {
            From = Number,
            Directory = Directory,
            Link = _link,
            SentMicros = _world.Schedule.NowMicros,
        };
        _world.Codec.Encode(message, _log!, corePacket.Bytes);
        _world.Transmit(this, to, corePacket, message);
    }

    private void WriteSnapshot()
    {
        if (_core is null)
            return;
        if (_writing is null)
        {
            if (Applied == 0 || _snapshotPending || Applied < _deliverTo || !_log!.SnapshotDue(64 + _rows.Count * 100))
                return;
            BeginSnapshot(_rows.Encode(), _rows.Digest);
        }
        WriteSlice(200, _rows.Count);
    }

    private void ProcessSnapshots()
    {
        while (_store!.Snapshots.TryTakeEvent(out var e))
        {
            _snapshotPending = false;
            _hostInputs.Enqueue(e.Kind == SnapshotEventKind.Stored ? new SnapshotStored(e.Identity) : new SnapshotFailed());
        }
        if (_core is not null)
            Feed();
    }

    private void Restore(BodyHandle body, SnapshotIdentity identity)
    {
        var whole = ReadSnapshot(body);
        if (!_rows.Restore(whole.Written) || _rows.Digest != identity.Digest)
            throw new BreachException("SnapshotSound", $"n{Number}: the snapshot at {identity.Index} does not restore to its digest");
        Applied = _deliverTo = identity.Index;
        _appliedTerm = identity.Term;
    }

    internal static string Describe(ProtocolMessage message) =>
        message switch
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
