using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Joining;

/// <summary>Reports how far the stops of the other instances have come, from their links and cards (joining.md §6).</summary>
internal sealed class StoppingPeers(InstanceView view, PeerView peers, KnownDepartures departures)
{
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

    public bool HasLinkedSuccessor => Linked.Any(m => !departures.Contains(m));

    public bool HasStayingVoter => Linked.Any(m => m.Voter && !departures.Contains(m));

    /// <summary>Gets a value indicating whether the voters that are not stopping are a quorum.</summary>
    public bool KeepQuorum => 2 * Linked.Count(m => m.Voter && StageOf(m) == StopStage.None) > peers.KnownConfiguration.VoterCount;

    private IEnumerable<ConfiguredMember> Linked =>
        peers.KnownConfiguration.Members.Where(m => m.Id != peers.Self && peers.IsLinkedBothWays(m.Id));

    /// <summary>Determines whether the stage of a linked member is in a range.</summary>
    public bool IsAnyIn(StopStage first, StopStage last) => Linked.Select(StageOf).Any(stage => stage >= first && stage <= last);

    private StopStage StageOf(ConfiguredMember m) => peers.FactOf(m.Id)?.StopStage ?? StopStage.None;
}
