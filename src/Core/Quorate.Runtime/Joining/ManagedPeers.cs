using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>Reports what this member and the other instances have announced about their stops and the autopilot (joining.md §5, §6).</summary>
/// <param name="ownFact">Returns what this member announces.</param>
internal sealed class ManagedPeers(MemberLifecycle lifecycle, InstanceView view, PeerView peers, Func<ManagedFact> ownFact)
{
    /// <summary>The directories of the departing members. A member that fails during its departure remains one of them.</summary>
    private readonly List<ulong> _departing = [];

    public ReplicaId Self => peers.Self;

    /// <summary>Gets a value indicating whether this member or a linked one is departing.</summary>
    public bool HasLinkedDeparture { get; private set; }

    /// <summary>Gets a value indicating whether another application drains. A stopping candidate runs only for that long.</summary>
    public bool IsAnyDraining
    {
        get
        {
            bool isDraining =
                IsAnyIn(StopStage.Draining, StopStage.Draining)
                || view.Answers.Any(static card => card is { Member: null, IsDeparting: true });
            Mutants.Swap(Mutant.DrainingApplicationIgnored, ref isDraining, false);
            return isDraining;
        }
    }

    public bool HasLinkedSuccessor => Linked.Any(m => !IsDeparting(m));

    public bool HasStayingVoter => Linked.Any(m => m.Voter && !IsDeparting(m));

    /// <summary>Gets a value indicating whether the voters that are not stopping are a quorum.</summary>
    public bool KeepQuorum => 2 * Linked.Count(m => m.Voter && StageOf(m.Id) == StopStage.None) > peers.KnownConfiguration.VoterCount;

    private IEnumerable<ConfiguredMember> Linked =>
        peers.KnownConfiguration.Members.Where(m => m.Id != Self && peers.IsLinkedBothWays(m.Id));

    /// <summary>Determines whether the stage of a linked member is in a range.</summary>
    public bool IsAnyIn(StopStage first, StopStage last) => Linked.Select(m => StageOf(m.Id)).Any(stage => stage >= first && stage <= last);

    public bool IsDeparting(ConfiguredMember m) => _departing.Contains(m.Directory);

    /// <summary>Determines whether this member or a reachable one has been told to stop.</summary>
    public bool IsStopping(ReplicaId id) =>
        id == Self ? lifecycle.Stage != StopStage.None : peers.HasAnnounced(id) && StageOf(id) != StopStage.None;

    /// <summary>Gets the fact of this member or a reachable one, and otherwise the default value.</summary>
    public ManagedFact FactOf(ReplicaId id) =>
        id == Self ? ownFact()
        : peers.HasAnnounced(id) ? peers.FactOf(id)!.Value.Managed
        : default;

    /// <summary>Reads the facts of linked members, and the cards of the others.</summary>
    public void Update(ClusterConfiguration configuration, bool isSelfDeparting)
    {
        HasLinkedDeparture = isSelfDeparting;
        _departing.RemoveAll(directory => !Array.Exists(configuration.Members, m => m.Directory == directory));
        foreach (var m in configuration.Members)
        {
            bool isSelf = m.Id == Self;
            bool isLinked = peers.IsLinkedAsRecorded(m) && peers.HasAnnounced(m.Id);
            bool isDeparting =
                isSelf ? isSelfDeparting
                : isLinked ? peers.FactOf(m.Id) is { IsDeparting: true }
                : IsDeparting(m) || view.Answers.Any(card => card.Directory == m.Directory && card.IsDeparting);
            HasLinkedDeparture |= isLinked && isDeparting;
            _departing.Remove(m.Directory);
            if (isDeparting)
                _departing.Add(m.Directory);
        }
    }

    private StopStage StageOf(ReplicaId id) => peers.FactOf(id)?.StopStage ?? StopStage.None;
}
