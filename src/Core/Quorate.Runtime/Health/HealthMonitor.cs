using System.Runtime.InteropServices;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Health;

/// <summary>
/// Reports this member's replicas to the other members whenever they change, and drives <see cref="Readiness"/> and
/// <see cref="EmptiedPartitions"/> (partitions.md §9). No vote, lease or commit depends on anything here.
/// </summary>
internal sealed class HealthMonitor(Member member, ClusterSurvey survey)
{
    private const long IntervalMicros = 50_000;

    private readonly List<ReplicaReport> _replicas = [];
    private readonly List<(string Name, uint Epoch)> _gossip = [];
    private long _next;
    private long _nextLagCheck;

    public ClusterSurvey Survey { get; } = survey;
    public Readiness Readiness { get; } = new(member.Sessions, member.PeerView, member.Links, survey, member.Notes);

    public OwnLag Lag { get; } = new(member.RootPartition, member.Facts);
    public QuorumMonitor Quorum { get; } = new(member.Sessions, member.PeerView, member.Store, member.Options.Instance, member.Notes);
    public EmptiedPartitions Emptied { get; } = new(member.Notes);

    /// <summary>Gets what this member last reported.</summary>
    public MemberReport Report { get; private set; } = MemberReport.Empty;

    /// <summary>Runs at the end of a turn. It needs no timer, because a member with groups wakes several times per second.</summary>
    public void Poll(Instant now)
    {
        // Some protocols follow a member before it has won, so knowing a leader is not enough.
        bool isLeaderless =
            !member.Serving && now.Micros >= member.Status.MayServeUntilMicros && !member.Links.MayHaveQuorum(member.Status.Leader);
        Quorum.Poll(now, isLeaderless);
        if (now.Micros >= _nextLagCheck || (Lag.IsBehindInRoot && !Readiness.HasCaughtUp)) // peers must know before this member is ready
        {
            _nextLagCheck = now.Micros + IntervalMicros;
            Lag.Poll(now, member.Groups?.All ?? []);
            member.Facts.ResendDropped();
        }
        if (member.Groups is { } groups && (groups.All.Count > 0 || groups.Catalog.Version != 0))
        {
            if (now.Micros < _next)
                return;
            _next = now.Micros + IntervalMicros;
            UpdateReport(groups);
            if (member.Serving)
                Emptied.Observe(now, groups.Catalog.Groups); // an old catalog would show old losses
        }
        if (!Readiness.HasCaughtUp && member.Serving)
            Readiness.Evaluate(now, member.Groups, member.Managed?.Autopilot.Readiness);
    }

    private void UpdateReport(GroupHost groups)
    {
        _replicas.Clear();
        _gossip.Clear();
        for (int i = 0; i < groups.All.Count; i++)
            _replicas.Add(ReportOf(groups.All[i]));
        var rows = groups.Catalog.Groups;
        bool holdsUnshared = false;
        for (int i = 0; i < rows.Count; i++)
        {
            if (rows[i] is not { Protocol: GroupRow.Gossip } row)
                continue;
            if (HasCaughtUp(groups, row))
                _gossip.Add((row.Name, row.Epoch));
            holdsUnshared = holdsUnshared || groups.Gossip?.HoldsUnsharedData(row.Name) == true;
        }
        if (Report.Has(CollectionsMarshal.AsSpan(_replicas), CollectionsMarshal.AsSpan(_gossip), holdsUnshared))
            return;
        Report = MemberReport.Of(CollectionsMarshal.AsSpan(_replicas), CollectionsMarshal.AsSpan(_gossip), holdsUnshared);
        member.Facts.Announce(Report);
    }

    /// <summary>A closed group does not count, because other members cannot rely on its copy.</summary>
    private static bool HasCaughtUp(GroupHost groups, GroupRow row) =>
        groups.Gossip is { } gossip && gossip.IsCaughtUp(row.Name) && gossip.CloseReasonOf(row.Name) is null;

    private ReplicaReport ReportOf(Partition partition)
    {
        var sessions = partition.Sessions;
        var status = partition.Status;
        var report = new ReplicaReport(
            partition.Number,
            sessions.Directory,
            ReplicaId.None,
            false,
            sessions.ConfigurationIndex,
            sessions.Configuration
        )
        {
            IsStopped = partition.History is { IsStopped: true },
        };
        if (sessions.Serving)
        {
            bool votes = status.Role != Role.Learner && sessions.Configuration.IsVoter(sessions.Self, sessions.Directory);
            return report with { Leader = status.Leader, IsCurrent = votes && !Lag.IsDiskBehind };
        }
        // After a start, the log may hold a newer configuration than the one that is applied.
        return partition.Host?.Recorded is { } logged && logged.Index > sessions.ConfigurationIndex
            ? report with
            {
                ConfigurationIndex = logged.Index,
                Configuration = logged.Configuration,
            }
            : report;
    }
}
