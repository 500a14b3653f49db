using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>Describes the members for the <see cref="Autopilot"/> while this one leads the root (joining.md §5).</summary>
internal sealed class MemberObserver(Instance instance, Member member)
{
    private readonly Dictionary<ulong, long> _seenAt = [];

    private ClusterConfiguration Present => member.Sessions.Configuration;

    public void Reset() => _seenAt.Clear();

    public void Forget(ConfiguredMember removed) => _seenAt.Remove(removed.Directory);

    public bool IsLinked(ConfiguredMember m) =>
        member.DirectoryOf(m.Id) == m.Directory && (m.Id == member.Options.Self || member.Mesh.IsUpBothWays(m.Id));

    /// <param name="requests">The candidates that have asked to join.</param>
    public ObservedMember[] Observe(List<Contact> requests, long now) => Array.ConvertAll(Present.Members, m => Observe(m, requests, now));

    private ObservedMember Observe(ConfiguredMember m, List<Contact> requests, long now)
    {
        bool isSelf = m.Id == member.Options.Self;
        var labels = isSelf ? member.Options.Labels : member.Facts.Of(m.Id)?.Labels ?? [];
        var observed = new ObservedMember(m.Id, m.Voter, ConditionOf(m, requests, now))
        {
            IsLeader = isSelf,
            IsDeparting = instance.Managed!.Departures.Contains(m),
            Zone = Labels.ValueOf(labels, Labels.Zone),
        };
        return observed.IsStaying
            ? observed
            : observed with
            {
                HoldsData = member.Groups!.Drains.HoldsData(m.Id),
                AcceptsReplicas = member.Groups.Catalog.Groups.Any(g => !g.Drained.Contains(m.Id.Value)),
            };
    }

    /// <summary>An absent member is lost at once if another directory has taken its address. During a pause, no member is lost.</summary>
    private MemberCondition ConditionOf(ConfiguredMember m, List<Contact> requests, long now)
    {
        bool isPaused = instance.Managed!.IsPaused;
        if (IsLinked(m) || !_seenAt.TryGetValue(m.Directory, out long seenAt))
            _seenAt[m.Directory] = seenAt = now;
        if (IsLinked(m))
            return m.Id == member.Options.Self || member.Membership.CaughtUp(m.Id, member.Now)
                ? MemberCondition.Healthy
                : MemberCondition.Behind;
        bool isDisplaced =
            requests.Exists(c => c.Card!.Address == m.Address)
            || Array.Exists(Present.Members, other => other.Address == m.Address && IsLinked(other));
        bool isLost = isDisplaced || now - seenAt >= instance.Settings.ReplaceAfterMicros;
        return isLost && !isPaused ? MemberCondition.Lost : MemberCondition.Absent;
    }
}
