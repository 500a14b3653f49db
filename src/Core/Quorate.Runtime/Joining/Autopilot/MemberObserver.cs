using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Joining;

/// <summary>Describes the members for the <see cref="Autopilot"/> while this one leads the root (joining.md §5).</summary>
internal sealed class MemberObserver(
    JoinSettings settings,
    Partition root,
    PeerView peers,
    ManagedPeers announced,
    GroupHost groups,
    VoterTarget target
)
{
    /// <summary>How long a member must be absent before it is away.</summary>
    private const long AwayMicros = 3_000_000;

    /// <summary>The same for a learner without data. It may still be starting on a busy machine, and a standby would be no faster.</summary>
    private const long StartMicros = 15_000_000;

    /// <summary>How old the last report of a running member may be.</summary>
    private const long SilentMicros = 500_000;

    private readonly Dictionary<ulong, long> _seenAt = [];
    private readonly List<(ReplicaId Id, ulong Directory)> _lost = [];

    private ClusterConfiguration Present => root.Sessions.Configuration;

    public void Reset()
    {
        _seenAt.Clear();
        _lost.Clear();
    }

    /// <summary>Determines whether a member was lost at the last observation.</summary>
    public bool IsLost(ReplicaId id) => _lost.Count > 0 && Present.Find(id) is { } m && _lost.Contains((id, m.Directory));

    public void Forget(ConfiguredMember removed) => _seenAt.Remove(removed.Directory);

    public bool IsLinked(ConfiguredMember m) => peers.IsLinkedAsRecorded(m) && peers.IsLinkedBothWays(m.Id);

    /// <summary>Determines whether a member has stopped reporting. That shows the loss of a machine before its links time out.</summary>
    public bool IsSilent(ConfiguredMember m) =>
        m.Id != peers.Self && root.Sessions.ReportOf(m.Id) is var (_, heardAt) && root.Sessions.Now.Micros - heardAt >= SilentMicros;

    /// <summary>Determines whether a standby waits for a leaving member. One without a vote or data may have been due to get them.</summary>
    public bool MustBeReplaced(ConfiguredMember leaving) =>
        !IsLost(leaving.Id) && (HoldsVoteOrData(leaving) || _lost.Count > 0 || Present.VoterCount < target.Voters);

    /// <param name="requests">The candidates that have asked to join.</param>
    public ObservedMember[] Observe(List<Contact> requests, long now)
    {
        _lost.RemoveAll(lost =>
            groups.Catalog.IsPaused || Present.Find(lost.Id) is not { } m || m.Directory != lost.Directory || IsLinked(m)
        );
        return Array.ConvertAll(Present.Members, m => Observe(m, requests, now));
    }

    private ObservedMember Observe(ConfiguredMember m, List<Contact> requests, long now)
    {
        var observed = new ObservedMember(m.Id, m.Voter, ConditionOf(m, requests, now))
        {
            IsLeader = m.Id == peers.Self,
            IsStopping = announced.IsStopping(m.Id),
            IsDeparting = announced.IsDeparting(m),
            Zone = Labels.ValueOf(peers.LabelsOf(m.Id), Labels.Zone),
        };
        return observed.IsStaying
            ? observed
            : observed with
            {
                HoldsData = groups.Drains.HoldsData(m.Id),
                AcceptsReplicas = groups.Catalog.Groups.Any(g => !g.Drained.Contains(m.Id.Value)),
            };
    }

    /// <summary>Determines the condition of a member. During a pause, no member is away or lost.</summary>
    private MemberCondition ConditionOf(ConfiguredMember m, List<Contact> requests, long now)
    {
        if (IsLinked(m) || !_seenAt.TryGetValue(m.Directory, out long seenAt))
            _seenAt[m.Directory] = seenAt = now;
        if (IsLinked(m))
            return m.Id == peers.Self || root.Membership.CaughtUp(m.Id, root.Sessions.Now)
                ? MemberCondition.Healthy
                : MemberCondition.Behind;
        if (groups.Catalog.IsPaused)
            return MemberCondition.Absent;
        long awayMicros = HoldsVoteOrData(m) ? AwayMicros : StartMicros;
        Mutants.Swap(Mutant.StartingLearnerEvicted, ref awayMicros, AwayMicros);
        bool isAway = now - seenAt >= awayMicros;
        if (
            !IsLost(m.Id) && (now - seenAt >= settings.ReplaceAfterMicros || IsDisplaced(m, requests) || (isAway && IsAwaited(m, requests)))
        )
            _lost.Add((m.Id, m.Directory));
        Mutants.Swap(Mutant.AwayVoterKeepsVote, ref isAway, false);
        return IsLost(m.Id) ? MemberCondition.Lost
            : isAway ? MemberCondition.Away
            : MemberCondition.Absent;
    }

    private bool HoldsVoteOrData(ConfiguredMember m) => m.Voter || groups.Drains.HoldsData(m.Id);

    private bool IsDisplaced(ConfiguredMember m, List<Contact> requests) =>
        requests.Exists(c => c.Card!.Address == m.Address)
        || Array.Exists(Present.Members, other => other.Address == m.Address && IsLinked(other));

    /// <summary>Determines whether a new instance cannot become ready until an absent member is replaced (joining.md §5.2).</summary>
    private bool IsAwaited(ConfiguredMember absent, List<Contact> requests)
    {
        bool isFull = Present.Members.Length - _lost.Count >= target.MaxMembers;
        bool isAwaited =
            (isFull && requests.Exists(static c => c.Card!.IsWaiting))
            || (Array.Exists(Present.Members, m => announced.FactOf(m.Id).IsWaiting) && HoldsVoteOrData(absent));
        Mutants.Swap(Mutant.AwaitedMemberNotLost, ref isAwaited, false);
        return isAwaited;
    }
}
