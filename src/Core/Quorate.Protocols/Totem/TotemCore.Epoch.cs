namespace Quorate.Protocols.Totem;

/// <summary>
/// Starts an epoch on a new ring (totem.md §10 P1, P3 to P5). Members report their logs, all adopt the best one, and the next entry opens
/// the term.
/// </summary>
internal sealed partial class TotemCore
{
    /// <summary>Resets the epoch state for a newly installed ring. The local log does not change until the epoch is planned.</summary>
    private void BeginEpoch()
    {
        PersistBatch(); // the log report must include the last entries of the old ring
        S.Epoch = 0;
        S.Plan = null;
        S.LogReports.Clear();
        S.LogReportSent = S.Closed = false;
        S.LogReportTicket = _out.LastTicket;
        S.TermStart = S.NextIndex = S.DecidedPublished = 0;
        S.Owed = default;
        S.Ahead.Clear();
        S.AheadBytes = 0;
        AbandonFetch();
        LoseTrackOfChange();
    }

    /// <summary>
    /// P3: sends the log report once the log and the ring number are durable, so that no other ring with this number can count this member.
    /// </summary>
    private void SendLogReport()
    {
        if (S.LogReportSent || S.Epoch != 0 || Ring.State.Phase != RingPhase.Operational || Ring.State.Settled.Id.IsNone)
            return;
        bool durable = S.Durable >= S.LogReportTicket;
        Mutants.Swap(Mutant.WordUngated, ref durable, true);
        Rules.Reached(Rule.WordWaitedForTheDisk, !durable);
        if (!durable)
            return;
        S.LogReportSent = true;
        Ring.Submit(RingContent.LogWord, safe: false, new Entry(EntryKind.Command, Payload.Of(LogReport.Encode())));
    }

    /// <summary>The report that describes the current local log.</summary>
    public LogReport LogReport =>
        new(
            S.Self,
            S.Directory,
            S.Claim,
            S.IsIntact,
            S.Latest,
            new LogClaim(S.Log.BeginTerm, S.Log.BeginIndex),
            S.IsIntact || S.Claim.Last > S.Log.Last ? [] : [.. S.Configurations.Select(c => c.Configuration)]
        );

    private void OnLogReport(Regular message)
    {
        if (S.Epoch != 0 || message.Ring != Ring.State.Settled.Id)
            return;
        if (LogReport.Decode(message.Entries[0].Payload.Span) is not { } report || report.Id != message.Origin)
            return;
        S.LogReports.RemoveAll(w => w.Id == report.Id);
        S.LogReports.Add(report);
        Ring.AddPeers(report.Newest.Configuration); // so that absent members are contacted
#if MUTANTS
        if (Mutants.On(Mutant.VotersOfAWordKept) && report.Claim > S.Claim)
            S.HeardVoters = report.Newest.Configuration;
#endif
        if (EpochPlan.Of(S.LogReports) is { } plan)
            OpenEpoch(plan);
    }

    private void OpenEpoch(EpochPlan plan)
    {
        Rules.Reached(Rule.EpochPlanned);
        S.Epoch = Ring.State.Settled.Id.Number;
        S.Plan = plan;
        S.TermStart = plan.Claim.Last + 1;
        S.NextIndex = S.TermStart + 1;
        // Otherwise a member that lost its base would wait for a snapshot that no member can create.
        foreach (var report in S.LogReports)
            S.Decided = Math.Max(S.Decided, report.Base.Last);
        S.LogReports.Clear();
        _out.Log("epoch planned: term, begins at, best member", (long)S.Epoch, S.TermStart, plan.Best.Value);
        bool has = S.IsIntact && S.Claim == plan.Claim;
        Mutants.Swap(Mutant.EpochBeforeItsLog, ref has, true);
        if (has)
            OpenTerm();
        else
            Rules.Reached(Rule.LogTakenFromTheBest);
    }

    /// <summary>P5: appends the entry that opens the term. With it, the log joins the epoch and its durable part counts.</summary>
    private void OpenTerm() => AppendEntry(S.Epoch, TermOpened(), AllMembers);

    private Entry TermOpened() => new(EntryKind.TermOpened, Payload.Of([S.Plan!.Configuration.VoterCount > 1 ? (byte)1 : (byte)0]));

    /// <summary>
    /// Extends the permission to serve. A full rotation proves that a quorum was still on this ring when the token was sent (totem.md §17
    /// H7).
    /// </summary>
    private void Prove()
    {
        if (!IsOpen || Ring.State.ProvenMicros == long.MinValue)
            return;
        long until = Ring.State.ProvenMicros + _options.ServeWithoutLeaderMicros;
        if (until <= S.MayServeUntil)
            return;
        S.MayServeUntil = until;
        S.ProvenCommit = Math.Max(S.ProvenCommit, S.Decided);
    }
}
