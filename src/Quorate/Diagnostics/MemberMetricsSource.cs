using Quorate.Primitives.Tree;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Storage;
using Quorate.Typed.Gossip;

namespace Quorate.Hosting;

/// <summary>Collects the metrics of a member that serves ZooKeeper and typed clients.</summary>
internal sealed class MemberMetricsSource(
    Member member,
    MemberFrontends frontends,
    DataTree tree,
    Recording? recording,
    Func<Client.MapSettings?> settings
) : IMetricsSource
{
    private const long RefreshMicros = 1_000_000;
    private readonly HashSet<SnapshotCounts> _snapshotCounts = [];
    private MemberMetrics _last = MemberMetrics.Empty;
    private readonly PhaseTimer _electionTime = new();
    private readonly PhaseTimer _snapshotTime = new();
    private (ulong Term, ReplicaId Leader) _leadership;
    private Kernel.Role _role;
    private long? _began;
    private long _elections;
    private long _repaired;
    private long _nextProtocolValues;
    private long _nextGroups;
    private int _damaged;

    public void Observe()
    {
        var status = member.Status;
        bool campaigns = status.Role is Kernel.Role.Candidate or Kernel.Role.Leader;
        if (status.Role != _role && campaigns && _role is not Kernel.Role.Candidate)
            _elections++;
        _role = status.Role;
        if (status.Marked < _damaged)
            _repaired += _damaged - status.Marked;
        _damaged = status.Marked;
        // A member can learn of a new leader without having missed the old one.
        if (_leadership != (status.Term, status.Leader))
            _electionTime.Observe(isActive: true);
        _leadership = (status.Term, status.Leader);
        _electionTime.Observe(status.Leader.IsNone);
        _snapshotTime.Observe(member.Host is { SnapshotUnderWay: true });
    }

    public LoopMetrics Collect(Instant now)
    {
        var status = member.Status;
        var sessions = member.Sessions;
        var formed = member.Formed;
        _began ??= now.Micros;
        var gossip = member.Groups?.Gossip as GossipGroups;
        return _last = WithGroups(
            now,
            new MemberMetrics
            {
                Formed = formed,
                LowSpace = formed && sessions.LowSpace,
                WritesRefused = formed && !(sessions.HasDiskSpace && sessions.HasMemory),
                Memory = MemoryMetrics.Of(member.Memory, frontends.Frontend.Shares.Memory),
                Clocks = new(member.Clocks.SkewMillis, member.Clocks.LogAheadMillis),
                AcceptsClients = member.Serving && sessions.AcceptsSessions,
                HistoryConflicts = member.History.ConflictCount + member.History.SupersededCount,
                KnowsOlderCopy = formed && (member.Directories.Peers.IgnoresAny || member.IsDuplicate),
                StoppedByConflicts = member.History.StoppedCount + member.History.SupersededCount,
                Damaged = status.Marked,
                DamagedHighest = status.MarkedHighest,
                Repaired = _repaired,
                Role = (int)status.Role,
                Term = status.Term,
                Leader = status.Leader.Value,
                Elections = _elections,
                ElectionTime = _electionTime.Total,
                SnapshotTime = _snapshotTime.Total,
                Commit = status.Commit,
                Applied = sessions.AppliedIndex,
                AppliedBytes = member.Host?.AppliedBytes ?? 0,
                Sessions = sessions.SessionCount,
                WindowBytes = sessions.WindowBytes,
                GossipReceivedBytes = gossip?.ReceivedBytes ?? 0,
                GossipQueuedBytes = gossip?.QueuedBytes ?? 0,
                Connections = frontends.ConnectionCount,
                Watches = frontends.WatchCount,
                Received = frontends.Received,
                Sent = frontends.Sent,
                Rejected = frontends.Frontend.Shares.Rejected,
                Nodes = tree.NodeCount,
                DataBytes = tree.DataBytes,
                Frames = member.Mesh.FramesSent,
                Refusals = member.Mesh.Refusals,
                VoterTarget = member.Managed?.Autopilot.Target.Voters ?? 0,
                ClusterId = member.ClusterId,
                HasClusterConflict = member.ClusterConflict.Length > 0,
                PeerBytes = member.Peers?.SentBytes ?? 0,
                Messages = member.Messages?.Passed ?? 0,
                MessagesLost = member.Messages?.Lost ?? 0,
                Batches = member.Store.Journal.BatchesWritten,
                UptimeMicros = now.Micros - _began.Value,
                RecordedBytes = recording?.Written ?? 0,
                RecordGaps = recording?.Gaps ?? 0,
                RecordOpeningMicros = recording?.OpeningMicros ?? 0,
                Links = MemberLinks.Of(sessions.Configuration, member.Options.Self, member.Mesh, _last.Links),
                ProtocolValues = ProtocolValuesAt(now),
                EmptiedPartitions = member.Health.Emptied.Count,
            }
        );
    }

    // Refreshed only once per second, because there may be many groups.
    private MemberMetrics WithGroups(Instant now, MemberMetrics metrics)
    {
        if (now.Micros < _nextGroups && metrics.AcceptsClients == _last.AcceptsClients)
            return metrics with
            {
                Partitions = _last.Partitions,
                TroubledGroups = _last.TroubledGroups,
                MovingPartitions = _last.MovingPartitions,
                Locks = _last.Locks,
                ClusterMayFail = _last.ClusterMayFail,
                SafeToStop = _last.SafeToStop,
                Groups = _last.Groups,
                Snapshots = _last.Snapshots,
                Lags = _last.Lags,
            };
        _nextGroups = now.Micros + RefreshMicros;
        var health = ClusterHealth.Of(member);
        var partitions = PartitionMetrics.Of(member, health);
        return metrics with
        {
            Groups = [GroupUsage.OfDefault(member), .. health.Groups.Select(g => GroupUsage.Of(member, g))],
            Snapshots = SnapshotMetrics.Of(member, _snapshotCounts),
            Lags = [.. MemberLag.Of(member, partitions)],
            Partitions = partitions,
            TroubledGroups = health.Groups.Count(static g => g.Trouble.Length > 0),
            Locks = LockMetrics.Of(member),
            MovingPartitions = health.Groups.Sum(static g => g.Row.Partitions.Count(static p => p.IsMoving)),
            ClusterMayFail = health.MayFail,
            SafeToStop = health.IsSafeToStop && !HostSettingsStatus.PreventsRestart(settings()),
        };
    }

    // Refreshed only once per second, because it allocates strings.
    private IReadOnlyList<CoreMetric> ProtocolValuesAt(Instant now)
    {
        if (now.Micros < _nextProtocolValues || member.Host is not { Begun: true } host)
            return _last.ProtocolValues;
        _nextProtocolValues = now.Micros + RefreshMicros;
        var values = new CoreMetrics();
        host.Notify(values);
        return values.Metrics;
    }
}
