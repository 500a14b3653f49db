namespace Quorate.Runtime.Joining;

/// <summary>Decides how long a member that stops for good waits for its removal (joining.md §6).</summary>
internal sealed class Departure(Instance instance, Member member, KnownDepartures departures)
{
    /// <summary>How long the member must have seen no successor. It covers an exchange with every address.</summary>
    private const long LastMicros = 3 * InstanceView.AskMicros;

    private long _deadline = Instant.Never;
    private long _aloneSince = Instant.Never;
    private bool _isCanceling;

    public bool HasBegun => _deadline != Instant.Never;

    /// <summary>Gets a value indicating whether the member may now stop.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Gets a value indicating whether no other member stays, so that the departure depends on a candidate.</summary>
    public bool SeeksSuccessor { get; private set; }

    public void Begin()
    {
        if (HasBegun)
            return;
        _deadline = member.Now.Micros + instance.Settings.LeaveTimeoutMicros;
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
        if (now - _aloneSince >= LastMicros)
            End("no other instance stays, so this member stops without a handover");
        else if (now >= _deadline)
            End("the departure did not finish within leaveTimeoutMs, so this member stops as if it had failed", level: 2);
    }

    public void End(string reason, int level = 1)
    {
        if (!HasEnded)
            member.Notes.Log(LogEvent.Configuration, level, reason);
        HasEnded = true;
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
