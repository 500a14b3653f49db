using Quorate.Runtime.Groups;
using Quorate.Runtime.Joining;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Health;

/// <summary>
/// Decides, once per start, that a member has caught up (partitions.md §9.3): it has all data and votes that reachable members can give it.
/// From then on, the next member of a rolling restart may be stopped.
/// </summary>
internal sealed class Readiness(SessionHost sessions, PeerView peers, PeerLinks links, ClusterSurvey survey, IEventLog eventLog)
{
    /// <summary>The value of <see cref="WaitingFor"/> after a restore or a recovery.</summary>
    public const string OldLocks = "the locks of the old cluster to time out";

    /// <summary>How long a missing link is awaited before its member counts as unreachable.</summary>
    public const long LinkMicros = 2_000_000;

    /// <summary>How long a partition that has enough voters may take to elect a leader before it is no longer awaited.</summary>
    public const long ElectionMicros = 10_000_000;

    /// <summary>How long links with the running members are awaited. It exceeds the 30 s for which Kubernetes caches DNS answers.</summary>
    public const long AllLinksMicros = 40_000_000;

    private const long LogIntervalMicros = 10_000_000;

    private readonly HashSet<int> _complete = [];
    private readonly Dictionary<int, long> _leaderSeenAt = [];
    private long _servingSince = Instant.Never;
    private long _nextLog;
    private string _waitingFor = "a leader that is supported by a quorum";

    /// <summary>Gets a value indicating whether the member has caught up. It never becomes false again.</summary>
    public bool HasCaughtUp { get; private set; }

    /// <summary>Gets what the member is still waiting for, or an empty string.</summary>
    public string WaitingFor => !HasCaughtUp && sessions.Table.HoldBack is not null ? OldLocks : sessions.Veto.WaitingFor ?? _waitingFor;

    /// <summary>Evaluates the rule. The root must serve, because only then is the catalog up to date.</summary>
    public void Evaluate(Instant now, GroupHost? groups, SuccessorReadiness? successor)
    {
        if (_servingSince == Instant.Never)
        {
            _servingSince = now.Micros;
            _nextLog = now.Micros + LogIntervalMicros;
        }
        _waitingFor = ListFormat.JoinTruncated([.. Missing(now, groups, successor)], "; ");
        HasCaughtUp = WaitingFor.Length == 0;
        if (HasCaughtUp || now.Micros < _nextLog)
            return;
        _nextLog = now.Micros + LogIntervalMicros;
        eventLog.Log(LogEvent.Waiting, Severity.Info, $"not ready yet: waiting for {WaitingFor}");
    }

    private IEnumerable<string> Missing(Instant now, GroupHost? groups, SuccessorReadiness? successor)
    {
        var root = sessions.Configuration;
        bool isReturning = root.Find(peers.Self) is { Voter: false, Returning: true };
        Mutants.Swap(Mutant.ReadyWithoutRootVote, ref isReturning, false);
        if (isReturning)
            yield return "this member's vote in the cluster";
        if (successor?.Evaluate() is { } repair)
            yield return repair;
        bool awaitsLinks = now.Micros - _servingSince < AllLinksMicros;
        Mutants.Swap(Mutant.ReadyWithoutLinks, ref awaitsLinks, false);
        if (awaitsLinks && root.Members.Select(static m => m.Id).Where(LacksLink).ToArray() is { Length: > 0 } running)
            yield return $"links in both directions with {ListFormat.Members(running)}";
        if (groups is not { Catalog.Groups.Count: > 0 })
            yield break;
        if (now.Micros - _servingSince < LinkMicros && Array.Find(root.Members, m => !peers.HasAnnounced(m.Id)) is { } unlinked)
            yield return $"a link to member {unlinked.Id.Value}";
        foreach (var group in groups.Catalog.Groups.Where(static g => g.State == GroupState.Listed))
        {
            bool lacksGossip = group.Protocol == GroupRow.Gossip && groups.Gossip?.IsCaughtUp(group.Name) == false;
            Mutants.Swap(Mutant.ReadyWithoutGossip, ref lacksGossip, false);
            if (lacksGossip)
                yield return $"the data of gossip group {group.Name}";
            int[] awaited = [.. group.Partitions.Where(p => IsAwaited(now, groups, group, p)).Select(static p => p.Number)];
            if (awaited.Length > 0)
                yield return $"this member's data and vote in {ListFormat.Partitions(awaited)} of group {group.Name}";
        }
    }

    private bool LacksLink(ReplicaId id) => !peers.IsLinkedBothWays(id) && links.IsAlive(id) && links.NeedLink(peers.Self, id);

    private bool IsAwaited(Instant now, GroupHost groups, GroupRow group, GroupPartition partition)
    {
        var self = peers.Self;
        if (partition.State != GroupState.Listed || _complete.Contains(partition.Number))
            return false;
        if (partition.Present.Find(self) is null)
            return false;
        var health = survey.Of(group, partition);
        var condition = health.ConditionOf(self);
#if MUTANTS
        if (Mutants.On(Mutant.ReadyWithoutPartitions))
            return false;
        if (Mutants.On(Mutant.ReadyAwaitsLostPartition) && condition == ReplicaCondition.WithoutVote)
            return true;
#endif
        if (condition == ReplicaCondition.Current)
            _complete.Add(partition.Number);
        if (condition is not (ReplicaCondition.Behind or ReplicaCondition.WithoutVote))
            return false;
        // A leader that still replays its log serves no client, so it is in no report.
        bool isReplaying = groups.Find(partition.Number) is { Sessions.IsCatchingUp: true };
        Mutants.Swap(Mutant.ReadyWhileReplaying, ref isReplaying, false);
        if (health.HasLeader || isReplaying)
            _leaderSeenAt[partition.Number] = now.Micros;
        // Elections and short link failures interrupt the catch-up. They must not end the wait.
        bool hadLeader = _leaderSeenAt.TryGetValue(partition.Number, out long seenAt);
        long timeout =
            health.CanElect ? ElectionMicros
            : hadLeader ? LinkMicros
            : 0;
        return now.Micros - (hadLeader ? seenAt : _servingSince) < timeout;
    }
}
