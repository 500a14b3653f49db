namespace Quorate.Protocols.Pbft;

/// <summary>
/// Recovers after a restart (pbft.md §9). The replica restores its earlier votes before it sends anything, so that it cannot contradict
/// them.
/// </summary>
internal sealed partial class PbftCore
{
    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        _out = outbox;
        S.LastNow = now.Micros;
        S.LastWall = now.WallMillis;
        S.Self = new Signer(recovered.Self, recovered.Directory);
        S.Run = recovered.Run;
        S.Round = S.LastNumber = (long)((recovered.Run << 32) & long.MaxValue); // distinguishes echoes and envelopes of earlier runs
        S.Timeout = _options.TimeoutMicros;
        S.Log = recovered.Log.Copy();
        S.Mark.AddRange(recovered.Mark);
        S.Snapshot = S.Stored = recovered.Snapshot;
        S.Slots = new PbftSlot?[2 * _options.Window];
        S.View = View.Unpack(recovered.Promise.Term);
        S.Active = recovered.Promise.Vote == 0;
        Mutants.Swap(Mutant.PbftPendingViewForgotten, ref S.Active, true);
        S.FirstRecord = recovered.FirstRecord;
        S.NextRecord = recovered.FirstRecord + recovered.Records.Count;
        bool lost = recovered.RecordsLost;
        Mutants.Swap(Mutant.PbftSpeaksWithLostRecords, ref lost, false);
        if (lost)
        {
            Deactivate("a record of its votes is unreadable: replace the member, with a new data directory and a new key");
            return;
        }
        var records = ReadRecords(recovered);
        if (S.Electorates.Count == 0)
        {
            Deactivate("it has no group configuration");
            return;
        }
        UpdateElectorate();
        RecoverLog();
        foreach (var (number, record) in records)
            Recover(number, record);
        SettleSlots();
        ResumeView((Unrecorded)recovered.Promise.Extra);
        Execute();
        ConsiderAll();
        S.HeartbeatDeadline = S.CountedNow;
        _out.Log("recovered: view, stable, decided", (long)S.View.Number, S.Low, S.Log.Last);
    }

    private void Deactivate(string reason)
    {
        S.InactiveReason = reason;
        _out.Report(Severity.Error, CoreEvent.NotParticipating, detail: reason);
    }

    /// <summary>Decodes the records and restores the window and the electorates from the last stable record.</summary>
    private List<(long Number, PbftRecord Record)> ReadRecords(Recovered recovered)
    {
        var records = new List<(long, PbftRecord)>();
        for (int i = 0; i < recovered.Records.Count; i++)
        {
            var record = PbftRecord.Read(recovered.Records[i]);
            Invariant.That(record is not null, "RecordsCanBeRead", $"record {recovered.FirstRecord + i}");
            records.Add((recovered.FirstRecord + i, record!));
            if (record is not StableRecord stable)
                continue;
            S.Electorates = [.. stable.Membership];
            S.Stable = stable.Latest;
            S.Offered = stable.Offered;
            S.Handovers = [.. stable.Handovers];
            S.StableRecord = recovered.FirstRecord + i;
        }
        if (S.Electorates.Count == 0)
            foreach (var formed in recovered.Configurations)
                S.Electorates.Add(new Electorate((uint)S.Electorates.Count, formed.Index, formed.Configuration));
        return records;
    }

    private void RecoverLog()
    {
        if (S.Snapshot.Index < S.Log.BeginIndex)
        {
            // Unlike promises, decisions and state can be recovered from other members (pbft.md §17 H6).
            Rules.Reached(Rule.PbftStateCameBack);
            S.StateLost = true;
            S.Mark.RemoveAll(d => d.Index <= S.Log.BeginIndex);
            S.Snapshot = S.Stored = default;
        }
        Invariant.That(
            S.Snapshot.Index <= S.Log.Last,
            "SnapshotBehindItsLog",
            $"the snapshot stands at {S.Snapshot.Index}, the log ends at {S.Log.Last}"
        );
        S.Executed = S.Applied = S.Snapshot.Index;
        // A crash can leave the certificate durable without its snapshot, or the snapshot without its certificate.
        if (S.Offered?.State.SnapshotSlot != S.Snapshot.Index)
            S.Offered = null;
        if (!S.Snapshot.IsNone && S.Stable is { } stable && stable.State.SnapshotSlot == S.Snapshot.Index)
            S.Offered = stable;
    }

    private void Recover(long number, PbftRecord record)
    {
        switch (record)
        {
            case AssignedRecord r when InRing(r.Order.Statement.Slot) is { } slot:
                TrackRecord(slot, number, r.Batch);
                if (r.Order.Statement.View != S.View || slot.Number <= S.Log.Last)
                    break;
                // A local PRE-PREPARE was recorded unsigned. It is skipped, because a restarted primary leaves its view.
                if (r.Order.Seal.IsSealed)
                {
                    slot.Order = r.Order;
                    slot.Batch = r.Batch;
                    slot.OrderRecorded = true;
                }
                break;
            case PreparedRecord r when InRing(r.Certificate.Slot) is { } slot:
                TrackRecord(slot, number, r.Batch);
                if (slot.Certificate is not { } c || c.View < r.Certificate.View)
                    slot.Certificate = r.Certificate;
                break;
            case OpenedRecord r when r.View.Statement.View == S.View:
                S.Opened = r.View;
                S.OpenedRecord = number;
                break;
            case ReachedRecord r when r.State.Slot > S.Low:
                S.RecoveredCheckpoints.Add((r.State, number));
                break;
        }
    }

    /// <summary>Associates a record with its slot. Batches are kept until all records are read, because later ones refer to them.</summary>
    private static void TrackRecord(PbftSlot slot, long number, Batch? batch)
    {
        if (slot.FirstRecord == 0)
            slot.FirstRecord = number;
        if (batch is null || slot.IsRecorded(batch.Digest))
            return;
        slot.Recorded = [.. slot.Recorded, batch.Digest];
        slot.Fetched = [.. slot.Fetched, batch];
    }

    private void SettleSlots()
    {
        foreach (var slot in S.Slots)
        {
            if (slot is null)
                continue;
            if (slot.Certificate is { } c)
                slot.CertifiedBatch = slot.BatchOf(c.Digest);
            slot.Fetched = [];
            if (slot.Number <= S.Log.Last)
                slot.BecomeDecided();
        }
    }

    /// <summary>Resumes the recovered view and resends this replica's messages, which the records keep identical.</summary>
    private void ResumeView(Unrecorded unrecorded)
    {
        if (unrecorded != Unrecorded.Nothing)
        {
            S.FirstViewTicket = Ticket.None;
            S.ReadsFrom = S.Low + _options.Window;
        }
        if (S.View.Configuration != S.Electorate.Number)
        {
            // The handover checkpoint is durable, but the first view of the new electorate is not.
            BeginElectorate();
            return;
        }
        SettleInView();
        if (S.VoterIndex < 0)
            return;
        if (LeavesAfterRestart(unrecorded))
        {
            LeaveFor(S.View.Next);
            return;
        }
        if (unrecorded < OwnUnrecorded)
            S.ViewTicket = PersistView();
        if (S.Active)
            TakePlan();
        else if (S.Opened is { } opened)
            ResumeNewView(opened);
        else
            SendViewChange();
        S.Next = Math.Max(Math.Max(S.OpenedUpTo, S.Low), S.Log.Last) + 1;
        BeginTurn(Math.Max(S.OpenedUpTo, S.Low));
    }

    /// <summary>
    /// Handles messages that may have been sent without a record (pbft.md §9). A primary does not know which slots it assigned, so it moves
    /// to the next view (D2'). A backup may have voted anywhere in the window, so it abstains there in this view (D3').
    /// </summary>
    private bool LeavesAfterRestart(Unrecorded unrecorded)
    {
        if (!S.Active || unrecorded == Unrecorded.Nothing)
            return false; // no ordering message was sent in this view
        if (unrecorded == Unrecorded.Votes)
        {
            S.AbstainsIn = S.View;
            S.AbstainsUpTo = S.Low + _options.Window;
        }
        bool mayHaveProposed = S.IsPrimary;
        Mutants.Swap(Mutant.PbftProposesAgainAfterRestart, ref mayHaveProposed, false);
        return mayHaveProposed;
    }

    /// <summary>Resumes a NEW-VIEW that was recorded but not yet accepted. The primary resends it, and a backup accepts it.</summary>
    private void ResumeNewView(Signed<NewView> opened)
    {
        SendViewChange();
        if (opened.By != S.Self)
            OnNewView(opened);
        else
        {
            S.OpensView = true;
            SendToVoters(Unsigned(opened.Statement));
        }
    }
}
