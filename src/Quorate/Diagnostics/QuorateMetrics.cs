using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Quorate.Hosting;

namespace Quorate.Shell;

/// <summary>
/// Publishes a member's metrics through the "Quorate" meter, following OpenTelemetry conventions. All instruments are observable
/// instruments, which are read only when metrics are collected, so they add no cost to requests.
/// </summary>
public sealed class QuorateMetrics : IDisposable
{
    /// <summary>The name of the meter, for use with <c>AddMeter</c>.</summary>
    public const string MeterName = "Quorate";

    private const string PendingSyncDescription = "how long the current sync of the journal has been running, 0 for none";

    private static readonly MetricDefinition<MemberMetrics>[] s_metrics =
    [
        new("quorate.replica.serving", "", "1 while clients are served", false, f => f.Serving ? 1 : 0),
        new("quorate.replica.role", "", "0 follower, 1 pre-candidate, 2 candidate, 3 leader, 4 learner, 5 peer (leaderless)", false, f =>
            f.Role
        ),
        new("quorate.replica.term", "", "the current term", false, f => (double)f.Term),
        new("quorate.replica.leader", "", "the leader's id, 0 for none", false, f => f.Leader),
        new("quorate.replica.commit", "{entry}", "the last committed log index", false, f => f.Commit),
        new("quorate.replica.applied", "{entry}", "the last applied log index", false, f => f.Applied),
        new("quorate.replica.applied.size", "By", "payload bytes of the entries applied since startup", true, f => f.AppliedBytes),
        .. SnapshotMetrics.Table,
        new("quorate.gossip.received", "By", "gossip messages received from other members", true, f => f.GossipReceivedBytes),
        new("quorate.gossip.queued", "By", "gossip messages that wait for a busy link", false, f => f.GossipQueuedBytes),
        new("quorate.elections", "{election}", "elections in which this member was a candidate", true, f => f.Elections),
        new("quorate.mesh.refusals", "{link}", "peer connections that were refused, or closed because of invalid data", true, f =>
            f.Refusals
        ),
        new("quorate.mesh.frames", "{frame}", "frames sent to the other members", true, f => f.Frames),
        new("quorate.peers.sent", "By", "bytes sent to other members for membership and failure detection", true, f => f.PeerBytes),
        new("quorate.messages", "{message}", "client messages forwarded by this member", true, f => f.Messages),
        new("quorate.messages.lost", "{message}", "messages dropped because subscribers at this member read too slowly", true, f =>
            f.MessagesLost
        ),
        new("quorate.journal.batches", "{batch}", "batches written to the journal; with storage=disk, each takes one disk sync", true, f =>
            f.Batches
        ),
        new("quorate.journal.low_space", "", "1 while the disk of this member is full", false, f => f.LowSpace ? 1 : 0),
        new(
            "quorate.writes.refused",
            "",
            "1 while new writes are refused because too many disks are full, or a member's memory is full",
            false,
            f => f.WritesRefused ? 1 : 0
        ),
        .. MemoryMetrics.Table,
        .. ClockMetrics.Table,
        new("quorate.journal.damaged", "{entry}", "damaged entries of this member's log that are not repaired yet", false, f => f.Damaged),
        new("quorate.journal.damaged.highest", "{entry}", "the highest damaged log index, 0 for none", false, f => f.DamagedHighest),
        new(
            "quorate.journal.mended",
            "{entry}",
            "damaged entries resolved since startup: repaired from a leader, or discarded as uncommitted",
            true,
            f => f.Repaired
        ),
        new(
            "quorate.history.conflicts",
            "{replica}",
            "replicas of this member whose history conflicts with that of another member",
            false,
            f => f.HistoryConflicts
        ),
        new("quorate.history.stopped", "{replica}", "replicas of this member that a history conflict has stopped", false, f =>
            f.StoppedByConflicts
        ),
        new("quorate.stream.window", "By", "size of the client writes that this member has accepted but not yet applied", false, f =>
            f.WindowBytes
        ),
        new("quorate.uptime", "s", "the time since this member started, and its counters with it", false, f => f.UptimeMicros / 1e6),
        new("quorate.sessions", "{session}", "sessions of the cluster", false, f => f.Sessions),
        new("quorate.connections", "{connection}", "client connections of this member", false, f => f.Connections),
        new("quorate.connections.rejected", "{connection}", "connections rejected by the per-address limit", true, f => f.Rejected),
        new("quorate.watches", "{watch}", "watches of this member's connections", false, f => f.Watches),
        new("quorate.tree.nodes", "{node}", "znodes, as `mntr` counts them", false, f =>
            f.Nodes == 0 ? 0 : f.Nodes + QuorateMember.ExtraRootCount
        ),
        new("quorate.tree.size", "By", "total size of the znodes' paths and data", false, f => f.DataBytes),
        new("quorate.requests", "{request}", "requests read from clients", true, f => f.Received),
        new(
            "quorate.groups.troubled",
            "{group}",
            "groups that are stuck or that lack a leader, a voter or a replica: `quorate status` shows the reason",
            false,
            f => f.TroubledGroups
        ),
        new(
            "quorate.cluster.may_fail",
            "{member}",
            "members that may fail while every partition keeps serving; -1 if a partition is unavailable",
            false,
            f => f.ClusterMayFail
        ),
        new("quorate.cluster.id", "", "the upper 32 bits of the cluster id, 0 for none", false, f => f.ClusterId >> 32),
        new("quorate.cluster.voter_target", "{member}", "the number of voters that the cluster maintains, 0 without --join", false, f =>
            f.VoterTarget
        ),
        new("quorate.cluster.conflict", "", "1 while members of another cluster answer in the member list", false, f =>
            f.HasClusterConflict ? 1 : 0
        ),
        new("quorate.member.safe_to_stop", "", "1 while this member can stop without making any group unavailable", false, f =>
            f.SafeToStop ? 1 : 0
        ),
        new("quorate.member.caught_up", "", "1 once this member has caught up after its start", false, f => f.CaughtUp ? 1 : 0),
        new(
            "quorate.partitions.emptied",
            "{partition}",
            "partitions at storage level 'memory' or 'mapped' that have lost their data since startup",
            true,
            f => f.EmptiedPartitions
        ),
        new("quorate.partitions.moving", "{partition}", "partitions with a replica that is moving to another member", false, f =>
            f.MovingPartitions
        ),
        new("quorate.strand.allocated", "By", "bytes allocated by the event loop since startup", true, f => f.AllocatedBytes),
        new("quorate.loop.slow_turns", "{turn}", "event loop turns longer than 50 ms; the log has details", true, f => f.SlowTurns),
        new("quorate.loop.longest_turn", "s", "the longest event loop turn in the last minute", false, f => f.LongestTurnMicros / 1e6),
        new("quorate.loop.cpu", "s", "processor time of the event loop, on Linux", true, f => Math.Max(f.CpuMicros, 0) / 1e6),
        new("quorate.record.written", "By", "bytes written by the flight recorder", true, f => f.RecordedBytes),
        new("quorate.record.gaps", "{gap}", "recording segments that ended early because the disk was too slow", true, f => f.RecordGaps),
        new("quorate.record.opening", "us", "how long the flight recorder's last checkpoint blocked the event loop", false, f =>
            f.RecordOpeningMicros
        ),
        new("quorate.record.opening.duration", "s", "quorate.record.opening in seconds", false, f => f.RecordOpeningMicros / 1e6),
        new("quorate.replies", "{reply}", "replies and events written to clients", true, f => f.Sent),
    ];

    private readonly Meter _meter;

    /// <summary>Creates the instruments for a member.</summary>
    /// <param name="member">The member to observe.</param>
    /// <param name="factory">The factory for the meter, or <see langword="null"/> to create the meter directly.</param>
    public QuorateMetrics(QuorateMember member, IMeterFactory? factory = null)
    {
        _meter = factory?.Create(new MeterOptions(MeterName)) ?? new Meter(MeterName, QuorateVersion.Text);
        var tag = () => new KeyValuePair<string, object?>("quorate.replica.id", member.Options.Id); // it changes when an instance joins
        foreach (var definition in s_metrics)
        {
            string? unit = definition.Unit.Length == 0 ? null : definition.Unit;
            Measurement<double> Measure() => new(definition.Read(member.Metrics), tag());
            if (definition.IsCounter)
                _meter.CreateObservableCounter(definition.Name, Measure, unit, definition.Description);
            else
                _meter.CreateObservableGauge(definition.Name, Measure, unit, definition.Description);
        }
        Backups.BackupMetrics.AddTo(_meter, member, tag);
        _meter.CreateObservableGauge(
            LevelMetric.Name,
            () => new Measurement<int>(LevelMetric.Of(member), tag()),
            null,
            LevelMetric.Description
        );
        AddLinks(member, tag);
        var runner = MemberRunner.Of(member);
        PartitionMetrics.Family.AddTo(_meter, tag, () => member.Metrics.Partitions);
        LockMetrics.Family.AddTo(_meter, tag, () => member.Metrics.Locks);
        GroupUsage.Family.AddTo(_meter, tag, () => member.Metrics.Groups);
        MemberLag.Family.AddTo(_meter, tag, () => member.Metrics.Lags);
        BusiestTurnMetrics.Family.AddTo(_meter, tag, () => BusiestTurnMetrics.Within(member.Metrics, BusiestTurnMetrics.DefaultWindow));
        DiskUsage.Family.AddTo(_meter, tag, () => [member.DiskUsage]);
        CertificateExpiry.Family.AddTo(_meter, tag, () => runner.Certificates);
        foreach (var latency in LatencyMetric.All)
            latency.AddTo(_meter, tag, runner);
        _meter.CreateObservableGauge(
            "quorate.fsync.pending",
            () => new Measurement<double>(runner.PendingSync.TotalSeconds, tag()),
            "s",
            PendingSyncDescription
        );
        _meter.CreateObservableGauge(
            "quorate.protocol",
            () =>
                member
                    .Metrics.ProtocolValues.Where(w => w.Text is null)
                    .Select(w => new Measurement<double>(
                        w.Value,
                        tag(),
                        new("quorate.protocol.name", member.Options.Protocol),
                        new("quorate.protocol.figure", w.Name)
                    )),
            description: "protocol-specific metrics, identified by name"
        );
    }

    /// <summary>Adds the instruments for connections to other members.</summary>
    private void AddLinks(QuorateMember member, Func<KeyValuePair<string, object?>> tag)
    {
        _meter.CreateObservableGauge(
            "quorate.members.voting",
            () => new Measurement<int>(member.Metrics.Links.Voting, tag()),
            "{member}",
            "voting members of the cluster"
        );
        _meter.CreateObservableGauge(
            "quorate.members.linked",
            () => new Measurement<int>(member.Metrics.Links.VotingLinked, tag()),
            "{member}",
            "voting members connected to this member, including itself"
        );
        _meter.CreateObservableGauge(
            "quorate.member.linked",
            () =>
                member.Metrics.Links.Others.Select(o => new Measurement<int>(o.Linked ? 1 : 0, tag(), new("quorate.member.id", (int)o.Id))),
            null,
            "1 while this member is connected to the other member"
        );
    }

    /// <summary>Disposes of the meter.</summary>
    public void Dispose() => _meter.Dispose();

    /// <summary>
    /// Returns the member's metrics in the Prometheus text format. In the metric names, dots become underscores, counters end in
    /// <c>_total</c>, and sizes end in <c>_bytes</c>.
    /// </summary>
    public static string Prometheus(QuorateMember member) => Prometheus(member, BusiestTurnMetrics.DefaultWindow);

    /// <summary>Returns the metrics with the busiest turn of the specified window.</summary>
    internal static string Prometheus(QuorateMember member, TimeSpan turnWindow)
    {
        var text = new StringBuilder(4096);
        var metrics = member.Metrics;
        var id = member.Options.Id;
        PrometheusText.Add(text, s_metrics, metrics, id);
        if (member.Backups is { IsActive: true } backups)
            PrometheusText.Add(text, Backups.BackupMetrics.Table, backups, id);
        LevelMetric.AddTo(text, member);
        metrics.Links.AddTo(text, id);
        var runner = MemberRunner.Of(member);
        PartitionMetrics.Family.AddTo(text, id, metrics.Partitions);
        LockMetrics.Family.AddTo(text, id, metrics.Locks);
        GroupUsage.Family.AddTo(text, id, metrics.Groups);
        MemberLag.Family.AddTo(text, id, metrics.Lags);
        BusiestTurnMetrics.Family.AddTo(text, id, BusiestTurnMetrics.Within(metrics, turnWindow));
        DiskUsage.Family.AddTo(text, id, [member.DiskUsage]);
        CertificateExpiry.Family.AddTo(text, id, runner.Certificates);
        foreach (var latency in LatencyMetric.All)
            latency.AddTo(text, runner);
        PrometheusText.Add(text, "quorate_fsync_pending_seconds", PendingSyncDescription, false, runner.PendingSync.TotalSeconds, id);
        string protocol = "quorate_" + member.Options.Protocol.Replace('-', '_') + "_";
        foreach (var word in metrics.ProtocolValues.Where(static w => w.Text is null))
            PrometheusText.Add(text, protocol + word.Name.Replace('.', '_'), word.Description, word.IsCounter, word.Value, id);
        AddProcessMetric(text, "process_resident_memory_bytes", "resident memory", false, Environment.WorkingSet);
        AddProcessMetric(
            text,
            "dotnet_gc_pause_seconds_total",
            "time that garbage collections stopped the process",
            true,
            GC.GetTotalPauseDuration().TotalSeconds
        );
        return text.ToString();
    }

    private static void AddProcessMetric<T>(StringBuilder text, string name, string about, bool counts, T value)
        where T : IFormattable
    {
        PrometheusText.Heading(text, name, about, counts);
        text.Append(CultureInfo.InvariantCulture, $"{name} {value}\n");
    }
}
