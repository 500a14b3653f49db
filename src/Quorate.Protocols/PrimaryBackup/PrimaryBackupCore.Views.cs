namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Registers the replica with the management group and applies new views (§3.4, §3.6).</summary>
internal sealed partial class PrimaryBackupCore
{
    // ---- Words to the management group

    private void SendRequest(ViewRequest request) => _out.Ask(request.Encode());

    private ViewRequest NewRequest(ViewRequestKind kind, ulong term, bool well) =>
        new(kind, S.Self) { Term = term, Version = S.View.Version, Well = well, LastTerm = S.Log.LastTerm, Last = S.Log.Last };

    /// <summary>
    /// Asked until a row lists this life. With a directory that the row does not know yet it is granted only behind that row's version
    /// (<see cref="ViewRules"/>).
    /// </summary>
    private void AskToRegister()
    {
        SendRequest(NewRequest(ViewRequestKind.Register, S.Term, S.Well));
        S.ReportDeadline = S.CountedNow + _options.AskAgainMicros;
    }

    /// <summary>
    /// Every replica says that it lives, and whether its primary does and can commit; who knows an older row gets the newest for it.
    /// </summary>
    private void Report()
    {
        if (S.Place == Place.Unregistered)
        {
            AskToRegister();
            return;
        }
        S.ReportDeadline = S.CountedNow + _options.ReportMicros;
        if (S.NeedsState) return; // it could not take over: nobody is to count on it
        bool hears = S.Leads ? !OwnDiskHangs : (!S.View.Primary.IsNone && S.CountedNow - S.PrimaryContactAt < _options.SilenceMicros);
        SendRequest(NewRequest(ViewRequestKind.Report, S.View.Term, hears));
    }

    /// <summary>The same words again: the version in them lets them take effect once (§3.3).</summary>
    private void ResendRequest()
    {
        S.AskDeadline = Instant.Never;
        if (S.Asked is null) return;
        Rules.Reached(Rule.BackupAskedAgain, S.AskedBefore);
        S.AskedBefore = true;
        SendRequest(S.Asked);
        S.AskDeadline = S.CountedNow + _options.AskAgainMicros;
    }

    private void AskOnce(ViewRequest request)
    {
        S.Asked = request;
        S.AskedBefore = false;
        ResendRequest();
    }

    // ---- The answer is always a row

    private void OnRow(in Payload bytes)
    {
        if (View.Decode(bytes.Span) is not { } row || row.Version <= S.View.Version) return;
        var before = S.View;
        S.View = row;
        bool resigned = S.Resigns;
        S.Asked = null; // it named an older version: either this row is the answer, or it will never be granted
        S.AskDeadline = Instant.Never;
        Configuration = Shown(row);
        if (row.Term > S.Term)
        {
            S.Term = row.Term;
            S.PromiseTicket = _out.PersistPromise(new Promise(S.Term, row.Primary.Id.Value, row.Primary.Directory, row.Primary.Run));
        }
        if (before.Term != row.Term || before.Primary != row.Primary) ForgetPrimary();
        if (!row.Lists(S.Self))
        {
            StandAside();
            return;
        }
        if (S.Place == Place.Unregistered) BeginPlace();
        if (row.Primary == S.Self && !S.NeedsState)
        {
            if (!S.Leads || before.Term != row.Term) TakeOver();
            else OnReplicasChanged();
            if (resigned && S.Leads) GiveHandoverUp("the management group refused it");
            return;
        }
        if (S.Leads) StepDown("another row");
        S.Place = row.IsInSync(S.Self) ? Place.Backup : Place.Learner;
        if (row.Primary == S.Self) _out.Log("named primary without a state: somebody else must take over", level: 3);
    }

    /// <summary>This life has a place now. What it cannot read any more is cut, for the row knows of that.</summary>
    private void BeginPlace()
    {
        S.Place = Place.Learner;
        Rules.Reached(Rule.BackupRegistered);
        Rules.Reached(Rule.BackupDamageCut, S.DamagedFrom > 0 && !S.NeedsState);
        if (S.DamagedFrom > 0 && !S.NeedsState && S.DamagedFrom <= S.Log.Last)
        {
            CutFrom(S.DamagedFrom);
            _out.PersistCut(S.DamagedFrom - 1);
        }
        S.DamagedFrom = 0;
        S.ReportDeadline = S.CountedNow;
    }

    /// <summary>The row lists another life of it, or none.</summary>
    private void StandAside()
    {
        Rules.Reached(Rule.BackupStoodAside, S.Place != Place.Unregistered);
        if (S.Leads) StepDown("no seat any more");
        S.Place = Place.Unregistered;
        S.ReportDeadline = Math.Min(S.ReportDeadline, S.CountedNow + _options.AskAgainMicros / 4);
    }

    private void ForgetPrimary()
    {
        S.EchoedRound = S.AckedMatch = 0;
        S.AckedGate = Ticket.None;
        S.AnsweredUpTo = Math.Min(S.AnsweredUpTo, 0); // what was reported went to another primary (sessions.md §6.1)
        S.PrimaryContactAt = S.CountedNow;
        S.Reads.RefuseForwarded(_out);
    }

    private ClusterConfiguration Shown(View row) =>
        new(row.InSync.Concat(row.Eligible).Concat(row.Learners).Select(s =>
            new ConfiguredMember(s.Id, s.Directory, row.IsInSync(s), _initialConfiguration.Find(s.Id)?.Address ?? "")));

    /// <summary>Nothing that was appended is refused: the successor may yet commit it. Reads go elsewhere (§3.6).</summary>
    private void StepDown(string reason)
    {
        Rules.Reached(Rule.BackupSteppedDown);
        _out.Log("steps down: " + reason, (long)S.Term, S.Log.Last, S.Commit, level: 1);
        S.Place = Place.Learner;
        S.Peers = [];
        S.HeartbeatDeadline = Instant.Never;
        S.Reads.RefusePending(_out);
        EndHandover(S.View.Primary.Id == S.HandoverTarget && !S.HandoverTarget.IsNone ? AnswerKind.Done : AnswerKind.Unknown);
    }
}
