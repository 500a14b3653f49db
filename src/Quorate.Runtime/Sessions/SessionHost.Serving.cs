namespace Quorate.Runtime.Sessions;

/// <summary>
/// A cut-off member hangs up (sessions.md §6.2): it serves while a quorum-confirmed leader was heard within ServeWithoutLeader, counted
/// from when this member sent what the proof echoes, and while it has applied up to the commit that some proof not older than MaxApplyLag
/// named. Before it hangs up for want of a proof it is silent for a while, since the next one may be on its way.
/// </summary>
internal sealed partial class SessionHost
{
    private const int ProofSamples = 16;
    private readonly (long At, long Commit)[] _proofs = new (long, long)[ProofSamples];
    private int _proofCount;
    private bool _caughtUpOnce;

    public bool Serving { get; private set; }

    /// <inheritdoc/>
    public string NotServingReason =>
        _mesh.Partition == 0 ? Frontends.ClosingReasons.NotServing : $"partition {_mesh.Partition} does not serve at this member";

    /// <summary>
    /// When this partition must be asked at the latest, before a client is read, whether it still may serve. The past: in each turn.
    /// </summary>
    public long ServesUntil => _standing.OrdersRequests || _windowWasFull ? 0 : Serving ? _standing.MayServeUntilMicros : Instant.Never;

    /// <summary>A snapshot is being installed: nothing is served until it is done (sessions.md §6.3).</summary>
    private bool _installing;

    private void UpdateServing()
    {
        SampleProof();
        bool serves = !_installing && MayServe();
        _isSilent = !serves && Serving && MayBeSilent();
        if (_isSilent) HangUpWhoMustHear();
        if (serves == Serving || _isSilent) return;
        Serving = serves;
        if (serves)
        {
            _notes.Note(NoteKind.Serving, 1, $"serving clients: term {_standing.Term}, leader {_standing.Leader}, applied {AppliedIndex}");
            return;
        }
        Rules.Reached(Rule.HungUpWithoutProof, Now.Micros >= _standing.MayServeUntilMicros);
        Rules.Reached(Rule.HungUpUnnamed, !Configuration.Names(Self, _origin.Directory));
        Rules.Reached(Rule.HungUpBehindItsProof, Now.Micros < _standing.MayServeUntilMicros && Configuration.Names(Self, _origin.Directory) && !_installing);
        if (_mesh.Partition != 0 && Configuration.Members.All(member => member.Id != Self))
            _notes.Note(NoteKind.NotServing, 1, "no longer serving: the replica on this member was removed by a move or a resize");
        else _notes.Note(NoteKind.NotServing, 2, $"not serving: {WhyNot()}");
        HangUpAll(NotServingReason);
        if (Share is not null && Now.Micros >= _standing.MayServeUntilMicros) EmptyWrites();
    }

    /// <summary>
    /// Nobody waits for these writes any more, and a partition without a leader keeps their numbers until it has one again. The room is
    /// the others' meanwhile (partitions.md §5).
    /// </summary>
    private void EmptyWrites()
    {
#if MUTANTS
        if (Mutants.On(Mutant.GoneWritesKeepRoom)) return;
#endif
        for (long n = _window.FirstNumber; n < _window.NextNumber; n++)
        {
            ref var slot = ref _window[n];
            if (slot is not { Kind: CommandKind.Write, Connection.IsGone: true }) continue;
            slot.Kind = CommandKind.Empty;
            _window.SetFirstByte(slot, (byte)CommandKind.Empty);
            _window.Shorten(ref slot, StreamRequest.HeaderBytes);
        }
    }

    private bool MayServe()
    {
#if MUTANTS
        if (Mutants.On(Mutant.ServeForever)) return _caughtUpOnce || AppliedRecently();
#endif
#if MUTANTS
        if (Mutants.On(Mutant.ServedWithoutBeingNamed)) return Now.Micros < _standing.MayServeUntilMicros && AppliedRecently();
#endif
        return Now.Micros < _standing.MayServeUntilMicros && Configuration.Names(Self, _origin.Directory) && AppliedRecently() && LetsIn();
    }

    private string WhyNot() =>
        !Configuration.Names(Self, _origin.Directory) ? "the applied configuration does not name this directory"
        : Now.Micros >= _standing.MayServeUntilMicros ? "no leader confirmed by a quorum was heard"
        : _installing ? "a snapshot is being installed"
        : LowSpace ? "the disk of this member is full, and it cannot follow the others"
        : "apply lags behind what was proven committed";

    /// <summary>Keeps the commits that proofs named, one for each sixteenth of MaxApplyLag.</summary>
    private void SampleProof()
    {
        if (Now.Micros >= _standing.MayServeUntilMicros) return;
        if (_proofCount > 0 && Now.Micros - _proofs[_proofCount - 1].At < _options.MaxApplyLagMicros / ProofSamples) return;
        if (_proofCount == ProofSamples)
        {
            Array.Copy(_proofs, 1, _proofs, 0, ProofSamples - 1);
            _proofCount--;
        }
        _proofs[_proofCount++] = (Now.Micros, _standing.ProvenCommit);
    }

    private bool AppliedRecently()
    {
        if (!_caughtUpOnce)
        {
            _caughtUpOnce = _proofCount > 0 && AppliedIndex >= _standing.ProvenCommit && (Table.OpenedTerm > 0 || Table.Settings.Length > 0);
            return _caughtUpOnce;
        }
#if MUTANTS
        if (Mutants.On(Mutant.ApplyLagIgnored)) return true;
#endif
        for (int i = 0; i < _proofCount; i++)
            if (Now.Micros - _proofs[i].At <= _options.MaxApplyLagMicros && AppliedIndex >= _proofs[i].Commit) return true;
        return AppliedIndex >= _standing.ProvenCommit;
    }

    /// <summary>Closes every client connection before the state is replaced: no snapshot holds their answers or events (sessions.md §6.3).</summary>
    public void BeginInstall()
    {
#if MUTANTS
        if (Mutants.On(Mutant.InstallWithConnectionsOpen)) return;
#endif
        Rules.Reached(Rule.HungUpForASnapshot);
        _installing = true;
        _isEnding = false;
        UpdateServing();
        HangUpAll("a snapshot is being installed");
    }

    /// <summary>The state is the snapshot's now; the stream goes on from its last n.</summary>
    public void EndInstall(in SnapshotIdentity snapshot, ConfigurationAt configuration)
    {
        AppliedIndex = snapshot.Index;
        AppliedTerm = snapshot.Term;
        Configuration = configuration.Configuration;
        ConfigurationIndex = configuration.Index;
        var position = Table.PositionOf(Self.Value);
        long covered = position.Directory == _origin.Directory && position.Run == _origin.Run ? position.Number : 0;
        while (_window.Count > 0 && _window.FirstNumber <= covered) _window.RemoveFirst();
        if (_window.Count == 0 && _window.FirstNumber <= covered) _window.Reset(covered + 1);
        FillLostNumbers(covered);
        _installing = false;
        foreach (var s in Table.Sessions) s.TouchedAt = JudgeMicros; // nobody was silent for whoever could not hear yet
        if (_atApply.IsOpen) OpenAtApply();
        if (_standing.OrdersRequests) ProposeAgain(); // what its core had waiting went with the state
    }

    /// <summary>The member stops: every client is hung up, nothing more is served.</summary>
    public void Stop()
    {
        _installing = true;
        Serving = _isSilent = false;
        HangUpAll("this member stops");
    }
}
