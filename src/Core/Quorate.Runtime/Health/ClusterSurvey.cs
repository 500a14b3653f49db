using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Health;

/// <summary>
/// Derives the health of any partition from the catalog, the links and the members' reports (partitions.md §9.2). It changes nothing,
/// so it may be used at any time in a turn.
/// </summary>
internal sealed class ClusterSurvey(Member member)
{
    private ReplicaId Self => member.Options.Self;

    private PeerView Peers => member.PeerView;

    /// <summary>Determines whether a member has announced that it or its disk is behind.</summary>
    public bool IsBehindInRoot(ReplicaId id) => id == Self ? member.Health.Lag.IsBehindInRoot : member.Facts.Of(id) is { IsBehind: true };

    /// <summary>Surveys the root. Every member holds it, so no reports are needed.</summary>
    public PartitionHealth OfRoot()
    {
        var configuration = member.KnownConfiguration;
        return new PartitionHealth(0, configuration, member.Serving, [.. DueVotes(configuration).Select(m => (m.Id, InRoot(m)))])
        {
            StalledDisks = FindStalledDisks(),
        };
    }

    /// <summary>Surveys a partition of a listed group.</summary>
    public PartitionHealth Of(GroupRow group, GroupPartition partition)
    {
        bool isBacked = group.Protocol == GroupRow.PrimaryBackup;
        var reports = new List<(ReplicaId Id, ReplicaReport Report)>();
        foreach (var m in member.Sessions.Configuration.Members)
            if (ReportOf(m.Id)?.Find(partition.Number) is { } report)
                reports.Add((m.Id, report));
        var configuration = isBacked ? InSyncOf(partition) : NewestOf(partition, reports);
        var health = new PartitionHealth(
            partition.Number,
            configuration,
            reports.Exists(r => Leads(r.Report.Leader, partition.Number)),
            [.. DueVotes(configuration).Select(m => (m.Id, InGroup(m, group, partition.Number)))]
        )
        {
            OneIsEnough = isBacked,
            StalledDisks = FindStalledDisks(),
            HasServingReplica = reports.Exists(static r => !r.Report.Leader.IsNone),
        };
        if (partition.State != GroupState.Listed)
            return health with { HasLeader = false, HasServingReplica = false };
        // If only members of an older release hold the partition, their links are all that is known.
        bool isUnreported = !health.Replicas.Any(r => ReportOf(r.Id) is not null);
        return isUnreported ? health with { HasLeader = health.CanElect } : health;
    }

    /// <inheritdoc cref="IMemberKind.DescribeNeedOf"/>
    public string DescribeNeedOf(ReplicaId peer)
    {
        if (!member.Serving)
            return "the other members are not serving"; // so their logs and their catalog may be outdated
        var needing = member.Groups?.Catalog.Groups.FirstOrDefault(group =>
            group is { State: GroupState.Listed, Storage: not GroupRow.Memory } // no directory has the data of a memory group
            && group.Partitions.Any(p => Needs(group, Of(group, p)))
        );
        return needing is null ? "" : $"group {needing.Name} cannot continue without this member";

        // A replica without a vote may be the last one that a recovery can use.
        bool Needs(GroupRow group, PartitionHealth health) =>
            health.Needs(peer) || (!group.IsVolatile && !health.HasLeader && health.ConditionOf(peer) is not null);
    }

    /// <summary>Lists the condition of every member in a gossip group.</summary>
    public IReadOnlyList<(ReplicaId Id, ReplicaCondition Condition)> OfGossip(GroupRow group) =>
        [
            .. member.Sessions.Configuration.Members.Select(m =>
                (
                    m.Id,
                    !Peers.HasAnnounced(m.Id) ? ReplicaCondition.Unreachable
                    : ReportOf(m.Id)?.HasCaughtUp(group.Name, group.Epoch) == false ? ReplicaCondition.Behind
                    : ReplicaCondition.Current
                )
            ),
        ];

    /// <summary>Determines whether a member has reported gossip data that no other member has.</summary>
    public bool HoldsUnsharedGossip(ReplicaId id) => ReportOf(id) is { HoldsUnsharedGossip: true };

    /// <summary>Gets the directory id of a reachable member at the storage level of a group, for replicas that are not reported.</summary>
    private ulong DirectoryOf(ReplicaId id, GroupRow group)
    {
        var level = member.Linked.AtLevelOf(group);
        return id == Self ? level.NameOf(member.Store.Identity.Directory, member.Store.Identity.Run) : level.DirectoryOf(id);
    }

    /// <summary>Gets a member's report, or <see langword="null"/> if it is unreachable or its release sends none.</summary>
    public MemberReport? ReportOf(ReplicaId id) =>
        id == Self ? member.Health.Report
        : Peers.HasAnnounced(id) && member.Facts.Has(id, MemberFeatures.Of(Since.HealthReports))
            ? member.Facts.Of(id)?.Report ?? MemberReport.Empty
        : null;

    private static IEnumerable<ConfiguredMember> DueVotes(ClusterConfiguration configuration) =>
        configuration.Members.Where(static m => m.Voter || m.Returning);

    private bool Leads(ReplicaId id, int partition) =>
        !id.IsNone && Peers.HasAnnounced(id) && (ReportOf(id) is not { } report || report.Find(partition)?.Leader == id);

    private ReplicaId[] FindStalledDisks() =>
        [
            .. member
                .Sessions.Configuration.Members.Select(static m => m.Id)
                .Where(id => member.Loads.Of(id)?.Measured.SlowSyncMicros >= Limits.MaxDiskLagMicros),
        ];

    private ReplicaCondition InRoot(ConfiguredMember m)
    {
        ulong directory = Peers.DirectoryOf(m.Id);
        if (directory == 0)
            return ReplicaCondition.Unreachable;
        if (member.History.IsExcluded(0, m.Id))
            return ReplicaCondition.Conflicting;
        if (!m.Voter || m.Directory != directory || Peers.RunsOnOlderCopy(m.Id))
            return ReplicaCondition.WithoutVote;
        return IsBehindInRoot(m.Id) || member.DiskSpace.IsFull(m.Id) ? ReplicaCondition.Behind : ReplicaCondition.Current;
    }

    private ReplicaCondition InGroup(ConfiguredMember m, GroupRow group, int partition)
    {
        if (!Peers.HasAnnounced(m.Id))
            return ReplicaCondition.Unreachable;
#if MUTANTS
        if (Mutants.On(Mutant.HealthCountsLinks))
            return ReplicaCondition.Current;
#endif
        if (member.Groups!.CloseReasonOf(m.Id, partition) is not null)
            return ReplicaCondition.Closed;
        var report = ReportOf(m.Id);
        var replica = report?.Find(partition);
        if (member.History.IsExcluded(partition, m.Id) || replica is { IsStopped: true })
            return ReplicaCondition.Conflicting;
        if (!m.Voter || m.Directory != (replica?.Directory ?? DirectoryOf(m.Id, group)))
            return ReplicaCondition.WithoutVote;
        return report is null || replica is { IsCurrent: true } ? ReplicaCondition.Current : ReplicaCondition.Behind;
    }

    /// <summary>Chooses the leader's configuration if there is a leader, and otherwise the one at the highest log position.</summary>
    private static ClusterConfiguration NewestOf(GroupPartition partition, List<(ReplicaId Id, ReplicaReport Report)> reports)
    {
        var rank = (Leads: false, Index: partition.PresentAt);
        var newest = partition.Present;
        foreach (var (id, report) in reports)
        {
            var own = (report.Leader == id, report.ConfigurationIndex);
            if (own.CompareTo(rank) > 0)
            {
                rank = own;
                newest = report.Configuration;
            }
        }
        return newest;
    }

    /// <summary>Expresses the view of a primary-backup partition as a configuration whose voters are the replicas in sync.</summary>
    private ClusterConfiguration InSyncOf(GroupPartition partition)
    {
        if (member.Groups!.Catalog.ViewOf(partition.Number) is not { } row || View.Decode(row) is not { } view)
            return partition.Present;
        var complete = view.InSync.Concat(view.Eligible).Select(static s => new ConfiguredMember(s.Id, s.Directory, true, ""));
        var others = view.Learners.Select(s => new ConfiguredMember(
            s.Id,
            s.Directory,
            false,
            "",
            Returning: s.Id != partition.Incoming?.Id
        ));
        return new ClusterConfiguration(complete.Concat(others));
    }
}
