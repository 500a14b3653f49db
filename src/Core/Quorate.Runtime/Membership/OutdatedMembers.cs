using Quorate.Transport;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Decides which processes cannot be in one cluster with this member, and excludes their links (upgrades.md §3). A process announces its
/// facts before any other frame, so nothing else that it sends is handled.
/// </summary>
internal sealed class OutdatedMembers(RulesMonitor rules, Mesh mesh, PeerFacts facts, IEventLog eventLog)
{
    private (RulesLevel InUse, long Links) _checked;

    /// <summary>Explains why a process that implements the levels up to this one cannot be a member, or returns null.</summary>
    public string? Validate(RulesLevel implemented) =>
        implemented >= rules.InUse
            ? null
            : $"it runs {Releases.Describe(implemented)}, but the cluster uses the rules of {Releases.Describe(rules.InUse)}: upgrade it";

    /// <summary>Explains why a member could not restart in a cluster of this size, or returns <see langword="null"/>.</summary>
    /// <param name="own">The capacity of this member. One that has announced none is assumed to have the default segments.</param>
    public string? ValidateSize(ClusterConfiguration present, WindowCapacity own, int members)
    {
        foreach (var m in present.Members.Where(m => m.Id != mesh.Identity.Self))
        {
            var theirs = own with { SegmentBytes = facts.Of(m.Id)?.Release?.SegmentBytes ?? Limits.SegmentBytes };
            if (theirs.Validate(members) is { } tooSmall)
                return $"member {m.Id.Value} could not restart afterward. Its {tooSmall}. Restart it with that size and this release";
        }
        return null;
    }

    public bool IsExcluded(ReplicaId peer) => mesh.ExclusionOf(peer) is not null;

    /// <summary>Names an excluded member and the remedy, or returns <see langword="null"/> if it is not excluded.</summary>
    public string? Describe(ReplicaId peer) =>
        mesh.ExclusionOf(peer) is { } reason ? $"member {peer.Value} is excluded, because {reason}" : null;

    /// <summary>Describes the excluded processes that a configuration does not list. The others count as missing members.</summary>
    public IEnumerable<string> Warnings(ClusterConfiguration listed) =>
        mesh.Excluded.Where(id => listed.Find(id) is null).Select(id => Describe(id)!);

    public void Check(ReplicaId peer, in PeerFact fact)
    {
        var theirs = fact.Release?.InUse ?? RulesLevel.Initial;
        string? reason =
            theirs > RulesLevel.Latest
                ? $"it uses the rules of {Releases.Describe(theirs)}: upgrade member {mesh.Identity.Self.Value}"
                : Validate(MemberFeatures.LevelOf(fact.Features));
        Mutants.Swap(Mutant.OutdatedMemberAdmitted, ref reason, null);
        if (reason is null)
            mesh.Readmit(peer);
        if (reason is null || !mesh.Exclude(peer, reason))
            return;
        eventLog.Log(LogEvent.MemberOutdated, Severity.Error, Describe(peer)!);
        facts.AnnounceJoinAdvice(peer, Describe(peer));
    }

    /// <summary>Checks the linked members again when the level in use or the links have changed.</summary>
    public void Poll()
    {
        if (_checked == (rules.InUse, mesh.LinkChanges) || rules.InUse == RulesLevel.Initial)
            return;
        _checked = (rules.InUse, mesh.LinkChanges);
        for (byte id = 1; id < byte.MaxValue; id++)
            if (facts.Lacks(new(id), MemberFeatures.Of(rules.InUse)))
                Check(new(id), facts.Of(new(id))!.Value);
    }
}
