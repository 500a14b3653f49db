namespace Quorate.Runtime.Joining;

/// <summary>Decides how long a member that stops for good waits for its removal (joining.md §6).</summary>
internal sealed class Departure(Instance instance, Member member, KnownDepartures departures)
{
    /// <summary>The multiple of the timeout that a departure takes at most, even if replicas are still moving.</summary>
    public const int MaxTimeouts = 10;

    /// <summary>How long the member must have seen no successor. It covers an exchange with every address.</summary>
    private const long LastMicros = 3 * InstanceView.AskMicros;

    private long _deadline = Instant.Never;
    private long _lastDeadline;
    private long _countedVersion = -1;
    private int _replicasToMove;
    private long _aloneSince = Instant.Never;
    private bool _isCanceling;

    public bool HasBegun => _deadline != Instant.Never;

    /// <summary>Gets a value indicating whether the member may now stop.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Gets the error with which the member stops because its time is up, or <see langword="null"/>.</summary>
    public string? Failure { get; private set; }

    /// <summary>Gets a value indicating whether no other member stays, so that the departure depends on a candidate.</summary>
    public bool SeeksSuccessor { get; private set; }

    public void Begin()
    {
        if (HasBegun)
            return;
        _deadline = member.Now.Micros + instance.Settings.LeaveTimeoutMicros;
        _lastDeadline = member.Now.Micros + MaxTimeouts * instance.Settings.LeaveTimeoutMicros;
        member.Notes.Log(LogEvent.Configuration, 1, "departing: this member hands over its vote and its data before it stops");
        member.Facts.AnnounceDeparture();
        member.Groups?.Gossip?.Retire();
    }

    public void Poll(long now, ClusterConfiguration configuration)
    {
        if (!HasBegun)
        {
            CancelEarlierDrain();
            return;
        }
        instance.Directory.SaveDeparture(isDeparting: true);
        SeeksSuccessor = Array.TrueForAll(configuration.Members, departures.Contains);
        _aloneSince = HasSuccessor(configuration) ? Instant.Never : Math.Min(_aloneSince, now);
        ExtendOnProgress(now, configuration);
        if (now - _aloneSince >= LastMicros)
            End("no other instance stays, so this member stops without a handover");
        else if (now >= _deadline && !HasEnded)
        {
            Failure =
                "the departure did not finish within leaveTimeoutMs, so this member stops as if it had failed. Keep its data directory, "
                + "and start it again if the cluster or a partition is unavailable";
            End(Failure, level: 2);
        }
    }

    public void End(string reason, int level = 1)
    {
        if (!HasEnded)
            member.Notes.Log(LogEvent.Configuration, level, reason);
        HasEnded = true;
    }

    /// <summary>Restarts the timeout when a replica has left a departing member. The replicas of this one may be the last to move.</summary>
    private void ExtendOnProgress(long now, ClusterConfiguration configuration)
    {
        if (member.Groups?.Catalog is not { } catalog || catalog.Version == _countedVersion)
            return;
        var departing = Array.FindAll(configuration.Members, departures.Contains);
        int replicas = catalog.Groups.SelectMany(static g => g.Partitions).Sum(p => departing.Count(m => p.Names(m.Id)));
        if (replicas < _replicasToMove)
            _deadline = Math.Min(_lastDeadline, now + instance.Settings.LeaveTimeoutMicros);
        (_countedVersion, _replicasToMove) = (catalog.Version, replicas);
    }

    /// <summary>Determines whether any instance may stay. A member that is unreachable or restarting may.</summary>
    private bool HasSuccessor(ClusterConfiguration configuration)
    {
        bool IsUnlistedAndStays(InstanceCard card) =>
            !card.IsDeparting
            && card.Kind == instance.Kind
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
