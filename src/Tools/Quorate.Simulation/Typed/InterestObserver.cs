using Quorate.Simulation.Served;

namespace Quorate.Simulation.Typed;

/// <summary>Observes the conditions under which a watch may report a gap (watches.md §2, §4).</summary>
internal sealed class InterestObserver
{
    /// <summary>Gets whether the run has small limits, uses PBFT, has had a full disk, or had a follow before the rules level.</summary>
    public bool AllowsGaps { get; private set; }

    /// <param name="partition">The watched partition. It can serve with full disks while the root does not serve.</param>
    public void Observe(SimMember member, int partition, bool hasSmallLimits, string protocol)
    {
        AllowsGaps |= member.Alive && member.Member.Groups?.Find(partition)?.Sessions is { Serving: true, HasDiskSpace: false };
        if (AllowsGaps || member is not { Alive: true, Member.Host: not null, Member.Sessions.Serving: true })
            return;
        bool isTooEarly = !member.Machine.Store.History.IsEmpty && member.Member.Rules.Level < Since.WatchInterests;
        AllowsGaps = hasSmallLimits || protocol == "pbft" || !member.Member.Sessions.HasDiskSpace || isTooEarly;
    }
}
