namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Registers the replica with the root and applies new views (§3.4, §3.6).</summary>
internal sealed partial class PrimaryBackupCore
{
    // ---- Requests to the root

    private void SendRequest(ViewRequest request) => _out.Ask(request.Encode());

    private ViewRequest NewRequest(ViewRequestKind kind, ulong term, bool well) =>
        new(kind, S.Self)
        {
            Term = term,
            Version = S.View.Version,
            Well = well,
            LastTerm = S.Log.LastTerm,
            Last = S.Log.Last,
        };

    /// <summary>
    /// Requests registration until a view lists this incarnation. A new directory is accepted only if the request names the current version
    /// (<see cref="ViewRules"/>).
    /// </summary>
    private void RequestRegistration()
    {
        SendRequest(NewRequest(ViewRequestKind.Register, S.Term, S.IsIntact));
        S.ReportDeadline = S.CountedNow + _options.RetryMicros;
    }

    /// <summary>
    /// Reports that this replica is alive, and whether its primary is reachable and can commit. A replica with an outdated view receives
    /// the latest one in response.
    /// </summary>
    private void Report()
    {
        if (S.Role == ReplicaRole.Unregistered)
        {
            RequestRegistration();
            return;
        }
        S.ReportDeadline = S.CountedNow + _options.ReportMicros;
        if (S.NeedsState)
            return; // this replica could not take over, so it must not appear available
        bool hears = S.IsPrimary
            ? !IsLocalDiskStalled
            : (!S.View.Primary.IsNone && S.CountedNow - S.PrimaryContactAt < _options.SilenceMicros);
        SendRequest(NewRequest(ViewRequestKind.Report, S.View.Term, hears));
    }

    /// <summary>Sends the pending request again. It names a view version, so it takes effect at most once (§3.3).</summary>
    private void ResendRequest()
    {
        S.RequestDeadline = Instant.Never;
        if (S.PendingRequest is null)
            return;
        Rules.Reached(Rule.BackupAskedAgain, S.RequestWasSent);
        S.RequestWasSent = true;
        SendRequest(S.PendingRequest);
        S.RequestDeadline = S.CountedNow + _options.RetryMicros;
    }

    private void BeginRequest(ViewRequest request)
    {
        S.PendingRequest = request;
        S.RequestWasSent = false;
        ResendRequest();
    }

    // ---- Views, which answer all requests

    private void OnView(in Payload bytes)
    {
        if (View.Decode(bytes.Span) is not { } row || row.Version <= S.View.Version)
            return;
        var before = S.View;
        S.View = row;
        bool resigned = S.IsResigning;
        S.PendingRequest = null; // it named an older version, so it was either granted already or never will be
        S.RequestDeadline = Instant.Never;
        Configuration = ToConfiguration(row);
        if (row.Term > S.Term)
        {
            S.Term = row.Term;
            S.PromiseTicket = _out.PersistPromise(new Promise(S.Term, row.Primary.Id.Value, row.Primary.Directory, row.Primary.Run));
        }
        if (before.Term != row.Term || before.Primary != row.Primary)
            ForgetPrimary();
        if (!row.Lists(S.Self))
        {
            Unregister();
            return;
        }
        if (S.Role == ReplicaRole.Unregistered)
            AssumeRole();
        if (row.Primary == S.Self && !S.NeedsState)
        {
            if (!S.IsPrimary || before.Term != row.Term)
                TakeOver();
            else
                OnReplicasChanged();
            if (resigned && S.IsPrimary)
                AbortHandover("the management group refused it");
            return;
        }
        if (S.IsPrimary)
            StepDown(CoreEvent.ViewChanged);
        S.Role = row.IsInSync(S.Self) ? ReplicaRole.Backup : ReplicaRole.Learner;
        if (row.Primary == S.Self)
            _out.Report(Severity.Error, CoreEvent.PrimaryWithoutState);
    }

    /// <summary>Completes registration. Damaged entries are truncated now, because the view already accounts for their loss.</summary>
    private void AssumeRole()
    {
        S.Role = ReplicaRole.Learner;
        Rules.Reached(Rule.BackupRegistered);
        Rules.Reached(Rule.BackupDamageCut, S.DamagedFrom > 0 && !S.NeedsState);
        if (S.DamagedFrom > 0 && !S.NeedsState && S.DamagedFrom <= S.Log.Last)
        {
            TruncateFrom(S.DamagedFrom);
            _out.PersistCut(S.DamagedFrom - 1);
        }
        S.DamagedFrom = 0;
        S.ReportDeadline = S.CountedNow;
    }

    /// <summary>Becomes unregistered, because the view does not list this incarnation.</summary>
    private void Unregister()
    {
        Rules.Reached(Rule.BackupStoodAside, S.Role != ReplicaRole.Unregistered);
        if (S.IsPrimary)
            StepDown(CoreEvent.ReplicaRemoved);
        S.Role = ReplicaRole.Unregistered;
        S.ReportDeadline = Math.Min(S.ReportDeadline, S.CountedNow + _options.RetryMicros / 4);
    }

    private void ForgetPrimary()
    {
        S.EchoedRound = S.AckedMatch = 0;
        S.AckedGate = Ticket.None;
        S.AnsweredUpTo = Math.Min(S.AnsweredUpTo, 0); // session activity was reported to the previous primary (sessions.md §6.1)
        S.PrimaryContactAt = S.CountedNow;
        S.Reads.RefuseForwarded(_out);
    }

    private ClusterConfiguration ToConfiguration(View row) =>
        new(
            row.InSync.Concat(row.Eligible)
                .Concat(row.Learners)
                .Select(s => new ConfiguredMember(s.Id, s.Directory, row.IsInSync(s), _initialConfiguration.Find(s.Id)?.Address ?? ""))
        );

    /// <summary>Steps down and refuses pending reads, but not appended entries, which the successor may commit (§3.6).</summary>
    private void StepDown(CoreEvent reason)
    {
        Rules.Reached(Rule.BackupSteppedDown);
        _out.Report(Severity.Info, reason, (long)S.Term, S.Log.Last, S.Commit);
        S.Role = ReplicaRole.Learner;
        S.Peers = [];
        S.HeartbeatDeadline = Instant.Never;
        S.Reads.RefusePending(_out);
        EndHandover(S.View.Primary.Id == S.HandoverTarget && !S.HandoverTarget.IsNone ? AnswerKind.Done : AnswerKind.Unknown);
    }
}
