using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Decides whether this member may serve clients, and disconnects them when it may not (sessions.md §6.2). It needs a proof, at most
/// ServeWithoutLeader old, that a quorum confirmed the leader, and it must have applied a commit index proven within MaxApplyLag.
/// If only the proof is late, the member first goes silent for a while, because members that wait for a processor are often that late.
/// </summary>
internal sealed class ServingGate(SessionContext context, SessionClients clients, RequestWindow window, RecoveryHoldBack holdBack)
{
    private const int ProofSamples = 16;

    /// <summary>How often a silent member checks for clients to disconnect. Well below the extra span before a session expires.</summary>
    private const long CheckMicros = 50_000;

    private readonly (long At, long Commit)[] _proofs = new (long, long)[ProofSamples];
    private int _proofCount;
    private bool _caughtUpOnce;
    private bool _suspended; // a snapshot is being installed (sessions.md §6.3), or the member has stopped
    private long _nextCheck;

    public bool Serving { get; private set; }

    /// <summary>Gets a value indicating whether clients stay connected but are neither read nor answered.</summary>
    public bool IsSilent { get; private set; }

    /// <summary>Gets a value indicating whether the replica has a leader, but has not caught up with it since its start.</summary>
    public bool IsCatchingUp => !_caughtUpOnce && HasProof;

    public string NotServingReason =>
        (context.Mesh.Partition == 0 ? ClosingReasons.NotServing : $"partition {context.Mesh.Partition} is not serving at this member")
        + (context.Table.HoldBack is null ? "" : ClosingReasons.AwaitsOldLocks);

    public long NextWake =>
        !Serving
            ? Instant.Never
            : Math.Min(
                context.NowMicros + context.Options.MaxApplyLagMicros / 4,
                IsSilent ? Math.Min(ProvenUntil + SilentMicros, _nextCheck) : ProvenUntil
            );

    private long ProvenUntil => context.Status.MayServeUntilMicros;
    private bool HasProof => context.NowMicros < ProvenUntil;

    /// <summary>Gets how long silence lasts: longer than an election among busy members, but short for clients that must move.</summary>
    private long SilentMicros => 2 * context.Options.ServeWithoutLeaderMicros;

    /// <summary>
    /// Updates the decision before any input is read. Where pulses are the proof, it may be among the unread frames of a long turn, so an
    /// overdue member only stays silent until it has read its peers.
    /// </summary>
    public void BeginReading()
    {
        IsSilent = Serving && context.Status.OrdersRequests && !HasProof;
        if (!IsSilent)
            Update();
    }

    public void Update()
    {
        context.Idle.Advance(hasServed: Serving && HasProof);
        SampleProof();
        bool serves = !_suspended && !context.IsHistoryInDoubt && MayServe();
        IsSilent = !serves && Serving && !context.IsHistoryInDoubt && MayBeSilent();
        if (IsSilent)
            DisconnectEndangered();
        if (serves == Serving || IsSilent)
            return;
        Serving = serves;
        if (serves)
        {
            context.Log.Log(
                LogEvent.Serving,
                Severity.Info,
                $"serving clients: term {context.Status.Term}, leader {context.Status.Leader}, applied {context.AppliedIndex}"
            );
            return;
        }
        Rules.Reached(Rule.HungUpWithoutProof, !HasProof);
        Rules.Reached(Rule.HungUpUnnamed, !context.IsConfigured);
        Rules.Reached(Rule.HungUpBehindItsProof, HasProof && context.IsConfigured && !_suspended);
        if (context.Mesh.Partition != 0 && context.Configuration.Members.All(member => member.Id != context.Self))
            context.Log.Log(
                LogEvent.NotServing,
                Severity.Info,
                "no longer serving: the replica on this member was removed by a move or a resize"
            );
        else
            context.Log.Log(LogEvent.NotServing, Severity.Warning, $"not serving: {DescribeCause()}");
        clients.DisconnectAll(NotServingReason);
        if (window.Share is not null && !HasProof)
            window.EmptyAbandonedWrites();
    }

    /// <summary>Disconnects every client before the state is replaced, because no snapshot holds their responses or events.</summary>
    public void BeginInstall()
    {
        _suspended = true;
        Update();
        clients.DisconnectAll("a snapshot is being installed");
    }

    public void EndInstall() => _suspended = false;

    public void Stop()
    {
        _suspended = true;
        Serving = IsSilent = false;
        clients.DisconnectAll("this member stops");
    }

    private bool MayServe()
    {
#if MUTANTS
        if (Mutants.On(Mutant.ServeForever))
            return _caughtUpOnce || AppliedRecently();
        if (Mutants.On(Mutant.ServedWithoutBeingNamed))
            return HasProof && AppliedRecently();
#endif
        return HasProof && IsFitToServe();
    }

    /// <summary>Returns whether only the proof is missing, and it may still arrive.</summary>
    private bool MayBeSilent() => !_suspended && !HasProof && context.NowMicros < ProvenUntil + SilentMicros && IsFitToServe();

    private bool IsFitToServe() => context.IsConfigured && AppliedRecently() && holdBack.AdmitsClients() && !context.Veto.IsActive;

    /// <summary>
    /// Disconnects clients whose sessions could expire during the silence. A session expires its timeout plus the
    /// <see cref="ExpiryMargin"/> after the last keep-alive that the leader received, and its client must know before then.
    /// </summary>
    private void DisconnectEndangered()
    {
        if (context.NowMicros < _nextCheck)
            return;
        _nextCheck = context.NowMicros + CheckMicros;
        long span = context.Options.ServeWithoutLeaderMicros;
        long proven = ProvenUntil - span;
        for (int i = clients.Live.Count - 1; i >= 0; i--)
        {
            var c = clients.Live[i];
            long reported = c.TouchedAt <= proven ? c.TouchedAt : c.TouchedBefore;
            long until = reported + c.TimeoutMillis * Instant.MicrosPerMilli + span;
            if (c.Session != 0 && context.NowMicros >= until)
                clients.Disconnect(c, NotServingReason);
        }
    }

    private string DescribeCause() =>
        context.IsHistoryInDoubt || !context.Veto.ForgottenStartWitness.IsNone ? "this member's history may differ from that of the others"
        : !context.IsConfigured ? "this member's data directory is not listed in the last configuration that it applied"
        : context.Veto.WaitingFor is { } awaited ? $"waiting for {awaited}"
        : !HasProof && !context.IsDiskBehind ? "no contact with a leader that has a quorum"
        : _suspended ? "a snapshot is being installed"
        : context.LowSpace ? "the disk of this member is full, so it cannot store new entries"
        : context.IsDiskBehind ? "the disk of this member is too slow to keep up with the others"
        : "this member is too far behind in applying committed entries";

    /// <summary>Records the proven commit index, once per sixteenth of MaxApplyLag.</summary>
    private void SampleProof()
    {
        if (!HasProof)
            return;
        if (_proofCount > 0 && context.NowMicros - _proofs[_proofCount - 1].At < context.Options.MaxApplyLagMicros / ProofSamples)
            return;
        if (_proofCount == ProofSamples)
        {
            Array.Copy(_proofs, 1, _proofs, 0, ProofSamples - 1);
            _proofCount--;
        }
        _proofs[_proofCount++] = (context.NowMicros, context.Status.ProvenCommit);
    }

    /// <summary>
    /// Determines whether the entry that opened the current term is applied. Until that entry commits, the leader's commit index may be as
    /// old as its snapshot, so it proves nothing. The cores that order requests give no proof before then.
    /// </summary>
    private bool HasOpenedTerm()
    {
        ulong needed = context.Status.OrdersRequests ? 1 : Math.Max(1, context.Status.Term);
        Mutants.Swap(Mutant.ServedBeforeTermIsOpen, ref needed, 1UL);
        return context.Table.OpenedTerm >= needed || context.Table.Settings.Length > 0;
    }

    private bool AppliedRecently()
    {
        long applied = context.AppliedIndex;
        long proven = context.Status.ProvenCommit;
        if (!_caughtUpOnce)
        {
            _caughtUpOnce = _proofCount > 0 && applied >= proven && HasOpenedTerm();
            return _caughtUpOnce;
        }
        Mutants.Swap(Mutant.ApplyLagIgnored, ref proven, applied);
        long maxLag = context.IsDiskBehind ? context.Options.MaxDiskLagMicros : context.Options.MaxApplyLagMicros;
        for (int i = 0; i < _proofCount; i++)
            if (context.NowMicros - _proofs[i].At <= maxLag && applied >= _proofs[i].Commit)
                return true;
        return applied >= proven;
    }
}
