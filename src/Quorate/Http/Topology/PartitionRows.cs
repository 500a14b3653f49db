using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Http.Topology;

/// <summary>Describes the replicas of a partition from the members' reports (partitions.md §9.4). Runs on the event loop.</summary>
internal sealed class PartitionRows(Member member)
{
    private ReplicaId Self => member.Options.Self;
    private ClusterSurvey Survey => member.Health.Survey;

    public bool IsLinked(ReplicaId id) => id == Self || member.Mesh.IsUp(id);

    public PartitionRow OfRoot(long? bytes)
    {
        var health = Survey.OfRoot();
        ReplicaCell[] cells =
        [
            .. health.Configuration.Members.Select(m => new ReplicaCell(
                m.Id.Value,
                AbsenceOf(m.Id) ?? RoleInRoot(health, m.Id),
                LagOf(health, m.Id)
            )),
        ];
        return new PartitionRow(0, health.IsUnavailable ? PartitionState.Unavailable : StateOf(cells), bytes, cells);
    }

    public PartitionRow OfGossip(GroupRow group, long? bytes)
    {
        string RoleOf(ReplicaId id, ReplicaCondition condition) =>
            id == Self && member.Groups!.Gossip?.CloseReasonOf(group.Name) is not null ? ReplicaRole.Closed
            : Survey.ReportOf(id) is null ? ReplicaRole.Unknown
            : condition == ReplicaCondition.Current ? ReplicaRole.Peer
            : ReplicaRole.Behind;
        ReplicaCell[] cells =
        [
            .. Survey.OfGossip(group).Select(r => new ReplicaCell(r.Id.Value, AbsenceOf(r.Id) ?? RoleOf(r.Id, r.Condition))),
        ];
        return new PartitionRow(0, StateOf(cells), bytes, cells);
    }

    public PartitionRow Of(GroupPartition partition, PartitionHealth health, int wantedReplicas)
    {
        var leader = LeaderClaims.Resolve(health, id => FollowedBy(id, health.Number));
        var holders = health.Configuration.Members.Append(partition.Incoming).Append(partition.Outgoing).OfType<ConfiguredMember>();
        ReplicaCell[] cells =
        [
            .. holders
                .Select(static m => m.Id)
                .Distinct()
                .Select(id => new ReplicaCell(
                    id.Value,
                    AbsenceOf(id) ?? RoleInGroup(health, id, leader),
                    LagOf(health, id),
                    id == partition.Incoming?.Id ? ReplicaCell.Joining
                        : id == partition.Outgoing?.Id ? ReplicaCell.Leaving
                        : null
                )),
        ];
        string state =
            health.IsUnavailable ? PartitionState.Unavailable
            : cells.Length < wantedReplicas ? PartitionState.UnderReplicated
            : StateOf(cells);
        if (state == PartitionState.Healthy && leader.IsNone)
            state = PartitionState.Unknown;
        return new PartitionRow(health.Number, state, GroupUsage.SizeOf(member, health.Number), cells);
    }

    private static string StateOf(ReplicaCell[] cells) =>
        Array.Exists(cells, static c => ReplicaRole.IsProblem(c.Role)) ? PartitionState.UnderReplicated
        : Array.Exists(cells, static c => c.Lags) ? PartitionState.Lagging
        : Array.Exists(cells, static c => c.Move is not null) ? PartitionState.Moving
        : Array.Exists(cells, static c => c.Role == ReplicaRole.Unknown) ? PartitionState.Unknown
        : PartitionState.Healthy;

    /// <summary>Members do not report their role in the root, so this member knows it only while it serves.</summary>
    private string RoleInRoot(PartitionHealth health, ReplicaId id) =>
        health.ConditionOf(id) switch
        {
            null => ReplicaRole.Learner,
            ReplicaCondition.Conflicting => ReplicaRole.Closed,
            ReplicaCondition.WithoutVote => ReplicaRole.NoVote,
            _ when !health.HasLeader => id == Self ? ReplicaRole.Waiting : ReplicaRole.Unknown,
            _ when member.Options.Protocol.Name == "totem" => ReplicaRole.Peer,
            _ when member.Status.Leader.IsNone => ReplicaRole.Unknown,
            _ => id == member.Status.Leader ? ReplicaRole.Leader : ReplicaRole.Follower,
        };

    private string RoleInGroup(PartitionHealth health, ReplicaId id, ReplicaId leader) =>
        health.ConditionOf(id) switch
        {
            null => member.Groups!.CloseReasonOf(id, health.Number) is null ? ReplicaRole.Learner : ReplicaRole.Closed,
            ReplicaCondition.Unreachable => ReplicaRole.Missing,
            ReplicaCondition.Closed or ReplicaCondition.Conflicting => ReplicaRole.Closed,
            ReplicaCondition.WithoutVote => ReplicaRole.NoVote,
            _ when health.IsUnavailable => ReplicaRole.Waiting,
            ReplicaCondition.Behind => ReplicaRole.Behind,
            _ when id == leader => ReplicaRole.Leader,
            _ => FollowedBy(id, health.Number) is { } followed && followed != id ? ReplicaRole.Follower : ReplicaRole.Unknown,
        };

    /// <summary>Gets the role of all replicas of a member whose reports are outdated, or null if they are current.</summary>
    private string? AbsenceOf(ReplicaId id) =>
        !IsLinked(id) ? ReplicaRole.Missing
        : member.Loads.Of(id) is not null && member.Loads.Progress.IsSilent(id) ? ReplicaRole.Silent
        : null;

    private ReplicaId? FollowedBy(ReplicaId id, int partition) =>
        AbsenceOf(id) is null ? Survey.ReportOf(id)?.Find(partition)?.Leader : null;

    private long? LagOf(PartitionHealth health, ReplicaId id)
    {
        var progress = member.Loads.Progress;
        // After a reconnect, the last report may be that of an earlier process.
        long? applied =
            id == Self ? member.FindPartition(health.Number)?.Sessions.AppliedIndex
            : IsLinked(id) && member.Loads.Of(id) is null ? null
            : progress.AppliedBy(id, health.Number);
        long? lag = progress.LagOf(health.Number, applied);
        // Without a serving replica, the newest entries may be at members that cannot be reached.
        return lag == 0 && health.IsUnavailable ? null : lag;
    }
}
