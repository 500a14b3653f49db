namespace Quorate.Runtime.Sessions;

/// <summary>Proposes the transactions that a leader starts by itself: session expiry (sessions.md §6.1), new epochs and sweeps.</summary>
internal sealed class LeaderExpiry(
    SessionContext context,
    SessionPrepare prepare,
    MemberStreams streams,
    KeepAliveReports reports,
    SessionProposals proposals,
    RecoveryHoldBack holdBack,
    AbandonedSessions abandoned
)
{
    /// <summary>The number of sessions from which the leader omits the checks that cannot find an expired session.</summary>
    internal const int ManySessions = 100;

    private const int DuePerStep = 64;

    private readonly SweepCollector _sweeps = new(context);
    private long _nextCheck;

    /// <summary>The index at which an interrupted check of the sessions continues, or 0.</summary>
    private int _nextSession;
    private long _othersServeUntil;
    private bool _epochProposed;
    private bool _endsAllSessions;

    public long ExpiredCount { get; private set; }

    public void BeginTerm(HistoryLoss loss)
    {
        _endsAllSessions = loss == HistoryLoss.Possible;
        Mutants.Swap(Mutant.SessionsOutliveLoss, ref _endsAllSessions, false);
        _nextCheck = _nextSession = 0;
        _sweeps.BeginTerm();
        _epochProposed = false;
#if MUTANTS
        if (Mutants.On(Mutant.SpanKeptAcrossLeaders))
            return;
#endif
        context.RenewAll();
    }

    public void OnEpochApplied() => _epochProposed = false;

    public void OnAbandoned() => _nextCheck = 0;

    /// <summary>
    /// Notes when the last other member leaves. If it is cut off, it serves its clients until its permission ends (sessions.md §6.1).
    /// Call this before the configuration changes.
    /// </summary>
    public void OnConfiguration(ClusterConfiguration next)
    {
        bool isLast = context.Configuration.Members.Length > 1 && next.Members.Length == 1;
        Mutants.Swap(Mutant.LastOneLeavesAtOnce, ref isLast, false);
        if (isLast)
            _othersServeUntil = context.ExpiryMicros + streams.LongestServing;
    }

    /// <summary>
    /// Ends every session if this primary may lack acknowledged writes (primary-backup.md §7), so that each client learns that it lost
    /// what it held. Returns true when that is done or not needed; no request may be prepared before.
    /// </summary>
    public bool EndSessionsAfterLoss(ref long budget)
    {
        if (!_endsAllSessions)
            return true;
        foreach (var s in context.Table.Sessions)
        {
            context.Meter.Spend(Work.Visit);
            if (prepare.HasEnded(s.Id))
                continue;
            if (!proposals.MayPrepare(budget))
                return false;
            if (!prepare.PrepareExpire(s, context.WallMillis, proposals.BeginCommand()))
                continue; // it is moving
            budget -= proposals.ProposeCommand();
            if (prepare.IsEnding)
                return false;
        }
        if (context.Table.Sessions.Count > 0)
            return false;
        _endsAllSessions = false;
        return true;
    }

    public void Propose(ref long budget)
    {
        if (!proposals.Fits(budget))
            return;
        if (context.Table.Counter >= context.Options.EpochCounterLimit && !_epochProposed)
        {
            _epochProposed = true;
            prepare.PrepareEpoch(context.WallMillis, proposals.BeginCommand());
            budget -= proposals.ProposeCommand();
        }
        if (abandoned.Collect().Count > 0 || context.NowMicros >= _nextCheck)
            ExpireSilent(ref budget);
        if (prepare.IsEnding)
            return;
        while (_sweeps.IsSweepDue && proposals.MayPrepare(budget))
            ProposeSweeps(_sweeps.CollectSweep(), ref budget);
        while (_sweeps.HasDue() && proposals.MayPrepare(budget) && ProposeDue(ref budget)) { }
    }

    /// <summary>Proposes the next expirations that clients wait for. Returns true if there may be more.</summary>
    private bool ProposeDue(ref long budget)
    {
        var requests = _sweeps.CollectDue(DuePerStep);
        foreach (var request in requests)
        {
            ProposeSweep(request, ref budget);
            if (!proposals.MayPrepare(budget))
                return false; // the next turn collects the others again
        }
        return requests.Count >= DuePerStep;
    }

    private void ExpireSilent(ref long budget)
    {
        _nextCheck = context.NowMicros + 4 * context.Options.HeartbeatMicros;
        reports.RenewAsLeader();
        context.Idle.EndOwnOverdue();
        long extra = ExpiryMargin.For(streams.LongestServing);
        long aloneSince = context.Configuration.Members.Length == 1 ? _othersServeUntil : Instant.Never;
        Mutants.Swap(Mutant.ExpireWithoutExtraSpan, ref extra, -1_000_000);
        // A session that is opened or attached after this check lives for at least the extra time, unless it is abandoned.
        bool mayOmitChecks = context.Table is { Sessions.Count: >= ManySessions, HoldBack: null } && aloneSince == Instant.Never;
        long untilFirstExpiry = mayOmitChecks ? extra : 0;
        var sessions = context.Table.Sessions;
        // Sessions change their places when others end, so a check that was interrupted may have missed some.
        bool isComplete = _nextSession == 0;
        for (; _nextSession < sessions.Count; _nextSession++)
        {
            var s = sessions[_nextSession];
            context.Meter.Spend(Work.Visit);
            long margin = s.TouchedAt >= aloneSince ? 0 : ExpiryMargin.NeededBy(s, extra, context.AllRenewedAt);
            long remaining = holdBack.TimeoutOf(s) + margin - (context.ExpiryMicros - s.TouchedAt);
            untilFirstExpiry = Math.Min(untilFirstExpiry, remaining);
            if (remaining >= 0 || prepare.HasEnded(s.Id) || (s == context.Table.HoldBack && !isComplete))
                continue;
            if (prepare.IsEnding || !MayExpire(budget))
            {
                _nextCheck = 0;
                return;
            }
            Expire(s, ref budget);
        }
        _nextSession = 0;
        _nextCheck = isComplete ? Math.Max(_nextCheck, context.NowMicros + untilFirstExpiry) : 0;
    }

    private bool MayExpire(long budget)
    {
        bool mayPrepare = proposals.MayPrepare(budget);
        Mutants.Swap(Mutant.ExpiriesIgnoreMeter, ref mayPrepare, proposals.Fits(budget));
        return mayPrepare;
    }

    private void Expire(Session session, ref long budget)
    {
        if (!prepare.PrepareExpire(session, context.WallMillis, proposals.BeginCommand()))
            return;
        ExpiredCount++;
        context.Meter.Spend(Work.Connection);
        if (session != context.Table.HoldBack)
            context.Log.Log(LogEvent.SessionExpired, Severity.Info, $"session 0x{session.Id:x} expires");
        budget -= proposals.ProposeCommand();
    }

    private void ProposeSweeps(List<byte[]> requests, ref long budget)
    {
        foreach (var request in requests)
            if (proposals.Fits(budget))
                ProposeSweep(request, ref budget);
    }

    private void ProposeSweep(byte[] request, ref long budget)
    {
        prepare.PrepareSweep(request, context.WallMillis, proposals.BeginCommand());
        budget -= proposals.ProposeCommand();
    }
}
