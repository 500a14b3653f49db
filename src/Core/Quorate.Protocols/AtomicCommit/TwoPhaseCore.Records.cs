namespace Quorate.Protocols.AtomicCommit;

/// <summary>Writes durable records and recovers from them at startup (§2.5).</summary>
internal sealed partial class TwoPhaseCore
{
    private Ticket Write(CoordinatorTransaction t)
    {
        t.Record = S.Records.Put(new RecordOwner(true, t.Id), t.Record);
        return _out.PersistRecord(t.Record, new TwoPhaseRecord(RecordKind.Decided, t.Id, t.Participants).Encode());
    }

    private Ticket Write(ParticipantTransaction t)
    {
        var kind = t.Phase == ParticipantPhase.Committed ? RecordKind.Committed : RecordKind.Prepared;
        t.Record = S.Records.Put(new RecordOwner(false, t.Id), t.Record);
        return _out.PersistRecord(t.Record, new TwoPhaseRecord(kind, t.Id, t.Participants).Encode());
    }

    /// <summary>Writes a closing record. Nothing waits for it, because recovery reaches the same result without it.</summary>
    private void Close(RecordKind kind, TransactionId id, long former)
    {
        if (former == 0)
            return;
        _out.PersistRecord(S.Records.Close(former), new TwoPhaseRecord(kind, id, []).Encode());
        if (S.Records.FindStale(_options.DeadRecords) is { } owner)
        {
            // The new record repeats the old one, so a message that waits for the old one need not wait for it.
            if (owner.Coordinates)
                Write(S.Coordinated[owner.Id]);
            else
                Write(S.Joined[owner.Id]);
        }
        if (S.Records.Truncate(_options.DeadRecords) is > 0 and var first)
            _out.PersistRecordsFrom(first);
    }

    // ---- Start

    private void Replay(TwoPhaseRecord record)
    {
        var id = record.Id;
        bool coordinates = record.Kind is RecordKind.Decided or RecordKind.Ended;
        long former = 0;
        if (coordinates && S.Coordinated.Remove(id, out var coordinated))
            former = coordinated.Record;
        if (!coordinates && S.Joined.Remove(id, out var joined))
            former = joined.Record;
        if (record.Kind is RecordKind.Ended or RecordKind.Closed)
        {
            S.Records.Close(former);
            return;
        }
        long number = S.Records.Put(new RecordOwner(coordinates, id), former);
        if (coordinates)
        {
            var phase = CoordinatorPhase.Committed;
            S.Coordinated.Add(
                id,
                new CoordinatorTransaction
                {
                    Id = id,
                    Participants = record.Members,
                    Phase = phase,
                    Record = number,
                }
            );
        }
        else
        {
            var phase = record.Kind == RecordKind.Committed ? ParticipantPhase.Committed : ParticipantPhase.Prepared;
            S.Joined.Add(
                id,
                new ParticipantTransaction
                {
                    Id = id,
                    Participants = record.Members,
                    Phase = phase,
                    Record = number,
                }
            );
        }
    }

    /// <summary>Rule 14: resends decisions, queries for transactions in doubt, and repeats commits at the resource.</summary>
    private protected override void Resume(Recovered recovered)
    {
        S.RecordsLost = recovered.RecordsLost;
        foreach (var record in recovered.Records)
            Replay(TwoPhaseRecord.Decode(record.Span));
        foreach (var t in S.Coordinated.Values)
            SendCommit(t);
        foreach (var t in S.Joined.Values)
        {
#if MUTANTS
            if (Mutants.On(Mutant.CommitDoubtForgottenAtRestart) && t.Phase != ParticipantPhase.Committed)
            {
                Undo(t);
                continue;
            }
#endif
            if (t.Phase == ParticipantPhase.Committed)
                SendToResource(ResourceCommand.Commit, t.Id);
            else
                Inquire(t);
        }
    }
}
