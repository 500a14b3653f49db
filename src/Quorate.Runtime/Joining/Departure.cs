namespace Quorate.Runtime.Joining;

/// <summary>Decides how long a stopping member waits for its removal, and for the applications that need it (joining.md §6).</summary>
internal sealed class Departure(Instance instance, Member member, KnownDepartures departures)
{
    /// <summary>The multiple of the timeout that a departure takes at most, even if replicas are still moving.</summary>
    public const int MaxTimeouts = 10;

    /// <summary>How long the member must have seen no successor. It covers an exchange with every address.</summary>
    private const long LastMicros = 3 * InstanceView.AskMicros;

    private readonly StoppingPeers _peers = new(instance.View, member.PeerView, departures);
    private LastMember? _last;
    private long _deadline = Instant.Never;
    private long _lastDeadline;
    private long _countedVersion = -1;
    private int _replicasToMove;
    private long _aloneSince = Instant.Never;
    private bool _isCanceling;
    private bool _hasServed;
    private bool _isLast;
    private bool _hasLoggedWait;

    public bool HasBegun => _last is not null;

    /// <summary>Gets a value indicating whether the member may now stop.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Gets the error with which the member stops because its data may be lost, or <see langword="null"/>.</summary>
    public string? Failure { get; private set; }

    /// <summary>Gets a value indicating whether no other member stays, so that the departure depends on a candidate.</summary>
    public bool SeeksSuccessor { get; private set; }

    private InstanceStop Stop => instance.Stop;

    /// <summary>Begins the departure. Unless an application drains, the instance is released at once.</summary>
    public void Begin()
    {
        if (HasBegun)
            return;
        if (!Stop.HasBegun)
            Stop.Advance(StopStage.Released);
        _last = new LastMember(instance, member.Sessions, member.Groups!, _peers);
        _deadline = member.Now.Micros + instance.Settings.LeaveTimeoutMicros;
        _lastDeadline = member.Now.Micros + MaxTimeouts * instance.Settings.LeaveTimeoutMicros;
        member.Notes.Log(LogEvent.Configuration, Severity.Info, "departing: this member hands over its vote and its data before it stops");
        member.Facts.AnnounceDeparture();
        member.Groups?.Gossip?.Retire();
    }

    public void OnStage(StopStage stage)
    {
        member.Facts.Announce(stage);
        if (_deadline == Instant.Never)
            _deadline = member.Now.Micros + instance.Settings.LeaveTimeoutMicros;
        if (!HasBegun)
            instance.Managed!.Autopilot.Stop.Begin(member.Now.Micros); // at each stage, because a successor may start meanwhile
    }

    /// <summary>Determines whether a released member may close, be it departing or not.</summary>
    public bool MayStop() =>
        HasBegun
            ? HasEnded
            : !instance.Managed!.Autopilot.Stop.IsUndecided
                && (!Stop.HasApplication || _peers.KeepQuorum || !WaitsForApplications(member.Now.Micros, _deadline));

    public void Poll(long now, ClusterConfiguration configuration)
    {
        _hasServed |= member.Serving;
        if (!HasBegun)
            CancelEarlierDrain();
        else if (!HasEnded && Stop.Stage < StopStage.Closed)
            HandOver(now, configuration);
        else if (!HasEnded && _last!.TryFinish(now))
            EndCluster(_last.Loss);
    }

    public void End(string reason, Severity level = Severity.Info)
    {
        if (!HasEnded)
            member.Notes.Log(LogEvent.Configuration, level, reason);
        instance.Access.Remember();
        HasEnded = true;
    }

    private void HandOver(long now, ClusterConfiguration configuration)
    {
        instance.Directory.SaveDeparture(isDeparting: true);
        UpdateSuccessors(now, configuration);
        ExtendOnProgress(now, configuration);
        _last!.BackUpProvisionally(now);
        if (Stop.Stage == StopStage.Draining)
            return;
        bool mayClose = _isLast && !WaitsForApplications(now, _lastDeadline);
        if (mayClose && instance.Managed!.Autopilot.Stop.HandsOver)
            End("the data stays on this member's persistent disk");
        else if (mayClose)
            _last.Close(now, hasData: _hasServed);
        else if (now >= _deadline && _aloneSince == Instant.Never)
            TimeOut(now);
    }

    /// <summary>If no voter stays, the cluster ends with the departing members, although a successor was expected.</summary>
    private void TimeOut(long now)
    {
        Failure =
            "the departure did not finish within leaveTimeoutMs, so this member stops as if it had failed. Keep its data directory, "
            + "and start it again if the cluster or a partition is unavailable";
        bool needsBackup = Stop.Backups is not null && member.Serving && !_peers.HasStayingVoter;
        Mutants.Swap(Mutant.TimeoutSkipsFinalBackup, ref needsBackup, false);
        if (needsBackup)
            _last!.Close(now, hasData: true);
        else
            End(Failure, level: Severity.Warning);
    }

    private void UpdateSuccessors(long now, ClusterConfiguration configuration)
    {
        bool seeks = Array.TrueForAll(configuration.Members, departures.Contains);
        if (seeks)
            member.Groups?.Gossip?.Resume(); // its clients have no other member to turn to
        else if (SeeksSuccessor)
            member.Groups?.Gossip?.Retire();
        SeeksSuccessor = seeks;
        _aloneSince = HasSuccessor(configuration) ? Instant.Never : Math.Min(_aloneSince, now);
        if (_isLast)
            RestartTimeout(now); // a successor that comes late gets the whole time
        else if (now - _aloneSince >= LastMicros)
            member.Notes.Log(LogEvent.Configuration, Severity.Info, "no other instance stays, so this member stops without a handover");
        _isLast = now - _aloneSince >= LastMicros;
    }

    private bool WaitsForApplications(long now, long deadline)
    {
        bool waits = now < deadline && _hasServed && _peers.IsAnyDraining;
        if (waits && !_hasLoggedWait)
            member.Notes.Log(
                LogEvent.Stopping,
                Severity.Info,
                "this member keeps serving until the applications of other instances have stopped"
            );
        _hasLoggedWait |= waits;
        return waits;
    }

    /// <summary>A loss is a failure if the operator expects a backup, and this process has served clients.</summary>
    private void EndCluster(string? loss)
    {
        Failure ??= _hasServed && Stop.Backups is not null ? loss : null;
        End(loss ?? "the data of the cluster is in the final backup", level: loss is null ? Severity.Info : Severity.Warning);
    }

    private void RestartTimeout(long now) => _deadline = Math.Min(_lastDeadline, now + instance.Settings.LeaveTimeoutMicros);

    /// <summary>Restarts the timeout when a replica has left a departing member. The replicas of this one may be the last to move.</summary>
    private void ExtendOnProgress(long now, ClusterConfiguration configuration)
    {
        if (member.Groups?.Catalog is not { } catalog || catalog.Version == _countedVersion)
            return;
        var departing = Array.FindAll(configuration.Members, departures.Contains);
        int replicas = catalog.Groups.SelectMany(static g => g.Partitions).Sum(p => departing.Count(m => p.Names(m.Id)));
        if (replicas < _replicasToMove)
            RestartTimeout(now);
        (_countedVersion, _replicasToMove) = (catalog.Version, replicas);
    }

    /// <summary>Determines whether any instance may stay. A member that is unreachable or restarting may.</summary>
    private bool HasSuccessor(ClusterConfiguration configuration)
    {
        bool IsUnlistedAndStays(InstanceCard card) =>
            !card.IsDeparting
            && card.Kind.Fits(instance.Kind)
            && (card.Member is null || card.Member.Cluster == member.ClusterId)
            && !Array.Exists(configuration.Members, m => m.Directory == card.Directory);
        bool hasSuccessor = !SeeksSuccessor || instance.View.Answers.Any(IsUnlistedAndStays);
        Mutants.Swap(Mutant.DepartureSkipsHandover, ref hasSuccessor, false);
        return hasSuccessor;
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
