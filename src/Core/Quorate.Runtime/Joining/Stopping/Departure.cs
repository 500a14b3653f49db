namespace Quorate.Runtime.Joining;

internal enum DepartureState : byte
{
    /// <summary>The member waits for its removal.</summary>
    HandingOver,

    /// <summary>No instance can take the data (joining.md §6.1).</summary>
    Last,
    TimedOut,
}

/// <summary>Decides how long a departing member waits for its removal (joining.md §6).</summary>
internal sealed class Departure(Instance instance, Member member, ManagedPeers peers)
{
    /// <summary>The multiple of the timeout that a departure takes at most, even if replicas are still moving.</summary>
    public const int MaxTimeouts = 10;

    /// <summary>How long the member must have seen no successor. It covers an exchange with every address.</summary>
    private const long LastMicros = 3 * InstanceView.AskMicros;

    private long _deadline = member.Now.Micros + instance.Settings.LeaveTimeoutMicros;
    private long _countedVersion = -1;
    private int _replicasToMove;
    private long _aloneSince = Instant.Never;
    private bool _isLast;

    /// <summary>Gets the time beyond which nothing extends the departure.</summary>
    public long LastDeadline { get; } = member.Now.Micros + MaxTimeouts * instance.Settings.LeaveTimeoutMicros;

    /// <summary>Gets a value indicating whether no other member stays, so that the departure depends on a candidate.</summary>
    public bool SeeksSuccessor { get; private set; }

    public DepartureState Poll(long now, ClusterConfiguration configuration)
    {
        UpdateSuccessors(now, configuration);
        ExtendOnProgress(now, configuration);
        return _isLast ? DepartureState.Last
            : now >= _deadline && _aloneSince == Instant.Never ? DepartureState.TimedOut
            : DepartureState.HandingOver;
    }

    private void UpdateSuccessors(long now, ClusterConfiguration configuration)
    {
        bool seeks = Array.TrueForAll(configuration.Members, peers.IsDeparting);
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

    private void RestartTimeout(long now) => _deadline = Math.Min(LastDeadline, now + instance.Settings.LeaveTimeoutMicros);

    /// <summary>Restarts the timeout when a replica has left a departing member. The replicas of this one may be the last to move.</summary>
    private void ExtendOnProgress(long now, ClusterConfiguration configuration)
    {
        if (member.Groups?.Catalog is not { } catalog || catalog.Version == _countedVersion)
            return;
        var departing = Array.FindAll(configuration.Members, peers.IsDeparting);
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
            && instance.CouldAdmit(card)
            && (card.Member is null || card.Member.Cluster == member.ClusterId)
            && !Array.Exists(configuration.Members, m => m.Directory == card.Directory);
        bool hasSuccessor = !SeeksSuccessor || instance.View.Answers.Any(IsUnlistedAndStays);
        Mutants.Swap(Mutant.DepartureSkipsHandover, ref hasSuccessor, false);
        return hasSuccessor;
    }
}
