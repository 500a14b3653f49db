namespace Quorate.Runtime.Joining;

/// <summary>
/// Carries out the stop of a managed member, until it may retire (joining.md §6). It acts on the decisions of
/// <see cref="PersistentStop"/>, <see cref="Departure"/> and <see cref="LastMember"/>. A departure succeeds when
/// <see cref="ManagedMember"/> learns of the member's removal.
/// </summary>
internal sealed class ManagedStop(Instance instance, Member member, ManagedPeers peers, Func<PendingRepairs> findRepairs)
{
    private readonly PersistentStop _persistent = new(instance, member.Sessions, peers, member.Health, findRepairs);
    private readonly LastMember _last = new(instance, member.Sessions, member.Groups!, peers, findRepairs);
    private Departure? _departure;
    private StopStage _announced;
    private long _begunAt = Instant.Never;
    private bool _isCanceling;
    private bool _hasServed;
    private bool _hasLoggedWait;

    public bool IsDeparting => _departure is not null;

    /// <summary>Gets a value indicating whether the departure has ended, successfully or not.</summary>
    public bool HasDeparted { get; private set; }

    /// <summary>Gets a value indicating whether the member departs although it keeps its disk.</summary>
    public bool HandsOver { get; private set; }

    /// <summary>Gets the error with which the member stops because its data may be lost, or <see langword="null"/>.</summary>
    public string? Failure { get; private set; }

    /// <inheritdoc cref="Departure.SeeksSuccessor"/>
    public bool SeeksSuccessor => _departure is { SeeksSuccessor: true };

    private MemberLifecycle Lifecycle => instance.Lifecycle;

    private bool IsPaused => member.Groups!.Catalog.IsPaused;

    /// <summary>Announces a new stage of the lifecycle, and begins the departure if the disk will not return.</summary>
    public void Follow()
    {
        if (Lifecycle.Stage != _announced)
        {
            (_announced, _begunAt) = (Lifecycle.Stage, Math.Min(_begunAt, member.Now.Micros));
            member.Facts.Announce(_announced);
            if (!IsDeparting && !IsPaused)
                _persistent.Begin(member.Now.Micros); // at each stage, because a successor may start meanwhile
        }
        if (Lifecycle is { IsForGood: true, Stage: not StopStage.None })
            Depart();
    }

    /// <summary>Determines whether the member may give up its leaderships and close, once its instance has to end.</summary>
    public bool MayRetire() =>
        IsDeparting
            ? HasDeparted
            : !_persistent.IsUndecided
                && (!Lifecycle.HasDrained || peers.KeepQuorum || !WaitsForApplications(_begunAt + instance.Settings.LeaveTimeoutMicros));

    public void Poll(long now, ClusterConfiguration configuration)
    {
        _hasServed |= member.Serving;
        if (_departure is null)
            PollPersistent(now);
        else if (!HasDeparted && Lifecycle.Stage < StopStage.Closed)
            HandOver(_departure, now, configuration);
        else if (!HasDeparted)
            EndCluster(now);
    }

    public void EndDeparture(string reason, Severity level = Severity.Info)
    {
        member.Notes.Log(LogEvent.Configuration, level, reason);
        instance.Access.Remember();
        HasDeparted = true;
    }

    private void Depart()
    {
        if (IsDeparting)
            return;
        _departure = new Departure(instance, member, peers);
        member.Notes.Log(LogEvent.Configuration, Severity.Info, "departing: this member hands over its vote and its data before it stops");
        member.Facts.AnnounceDeparture();
        member.Groups?.Gossip?.Retire();
    }

    private void PollPersistent(long now)
    {
        CancelEarlierDrain();
        if (!_persistent.MustDepart(now))
            return;
        HandsOver = true;
        member.Notes.Log(
            LogEvent.Configuration,
            Severity.Info,
            "this stop would cost a quorum, and a new instance can take this member's place"
        );
        Depart();
    }

    private void HandOver(Departure departure, long now, ClusterConfiguration configuration)
    {
        instance.Directory.SaveDeparture(isDeparting: true);
        var state = departure.Poll(now, configuration);
        _last.BackUpProvisionally(now);
        if (Lifecycle.Stage == StopStage.Draining || state == DepartureState.HandingOver)
            return;
        if (state == DepartureState.TimedOut)
            TimeOut(now);
        else if (WaitsForApplications(departure.LastDeadline))
            return;
        else if (HandsOver)
            EndDeparture("the data stays on this member's persistent disk");
        else
            Close(now, hasData: _hasServed);
    }

    /// <summary>If no voter stays, the cluster ends with the departing members, although a successor was expected.</summary>
    private void TimeOut(long now)
    {
        Failure =
            "the departure did not finish within leaveTimeoutMs, so this member stops as if it had failed. Keep its data directory, "
            + "and start it again if the cluster or a partition is unavailable";
        bool needsBackup = instance.Backups is not null && member.Serving && !peers.HasStayingVoter;
        Mutants.Swap(Mutant.TimeoutSkipsFinalBackup, ref needsBackup, false);
        if (needsBackup)
            Close(now, hasData: true);
        else
            EndDeparture(Failure, Severity.Warning);
    }

    private void Close(long now, bool hasData)
    {
        _last.Close(now, hasData);
        AnnounceLastStage();
    }

    /// <summary>A loss is a failure if the operator expects a backup, and this member has served clients.</summary>
    private void EndCluster(long now)
    {
        bool mayStop = _last.TryFinish(now);
        AnnounceLastStage();
        if (!mayStop)
            return;
        string? loss = _last.Loss;
        Failure ??= _hasServed && instance.Backups is not null ? loss : null;
        EndDeparture(loss ?? "the data of the cluster is in the final backup", loss is null ? Severity.Info : Severity.Warning);
    }

    private void AnnounceLastStage()
    {
        Lifecycle.Accept(_last.HasEndedBackup ? LifecycleInput.BackupEnded : LifecycleInput.ClientsClosed);
        Follow();
    }

    private bool WaitsForApplications(long deadline)
    {
        bool waits = member.Now.Micros < deadline && _hasServed && peers.IsAnyDraining;
        if (waits && !_hasLoggedWait)
            member.Notes.Log(
                LogEvent.Stopping,
                Severity.Info,
                "this member keeps serving until the applications of other instances have stopped"
            );
        _hasLoggedWait |= waits;
        return waits;
    }

    /// <summary>A member that stopped during its departure, and has kept its disk after all, may still be drained.</summary>
    private void CancelEarlierDrain()
    {
        if (!instance.Directory.WasDeparting || !member.Serving || _isCanceling)
            return;
        if (member.Groups?.Catalog.Groups.Any(g => g.Drained.Contains(member.Options.Self.Value)) != true)
        {
            instance.Directory.SaveDeparture(isDeparting: false);
            return;
        }
        _isCanceling = true;
        member.Groups.Drains.Drain(member.Options.Self, drains: false, _ => _isCanceling = false, () => _isCanceling = false);
    }
}
