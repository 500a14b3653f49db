using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Quorate.Hosting;

namespace Quorate.Shell;

/// <summary>
/// The meter "Quorate": observable instruments over the figures that the main loop publishes; nothing is recorded on the path of a request.
/// Names and units by OpenTelemetry's rules. The same table makes the Prometheus text of /metrics.
/// </summary>
public sealed class QuorateMetrics : IDisposable
{
    public const string MeterName = "Quorate";

    private static readonly Figure<MemberFigures>[] s_figures =
    [
        new("quorate.replica.serving", "", "1 while clients are served", false, f => f.Serving ? 1 : 0),
        new("quorate.replica.role", "", "0 follower, 1 pre-candidate, 2 candidate, 3 leader, 4 learner, 5 peer (nobody leads)", false,
            f => f.Role),
        new("quorate.replica.term", "", "the present term", false, f => (double)f.Term),
        new("quorate.replica.leader", "", "the leader's id, 0 for none", false, f => f.Leader),
        new("quorate.replica.commit", "{entry}", "the newest committed position", false, f => f.Commit),
        new("quorate.replica.applied", "{entry}", "the newest applied position", false, f => f.Applied),
        new("quorate.replica.applied.size", "By", "payloads of the entries applied since the start", true, f => f.AppliedBytes),
        new("quorate.elections", "{election}", "elections in which this member was a candidate", true, f => f.Elections),
        new("quorate.mesh.refusals", "{link}", "links that were refused, or closed because of what came on them", true, f => f.Refusals),
        new("quorate.mesh.frames", "{frame}", "frames sent to the other members", true, f => f.Frames),
        new("quorate.peers.sent", "By", "bytes sent to the other members to find out and tell who is there", true, f => f.PeerBytes),
        new("quorate.messages", "{message}", "messages between clients that this member passed on", true, f => f.Messages),
        new("quorate.messages.lost", "{message}", "messages that subscribers at this member read too slowly", true, f => f.MessagesLost),
        new("quorate.journal.batches", "{batch}", "batches written to the journal; with storage disk each is one sync", true,
            f => f.Batches),
        new("quorate.journal.low_space", "", "1 while the disk of this member is full", false, f => f.LowSpace ? 1 : 0),
        new("quorate.writes.refused", "", "1 while new writes are refused because too many disks are full, or a member's memory is", false,
            f => f.WritesRefused ? 1 : 0),
        .. MemoryFigures.Table,
        new("quorate.journal.damaged", "{entry}", "damaged entries of this member's log that are not repaired yet", false, f => f.Damaged),
        new("quorate.journal.damaged.highest", "{entry}", "the highest of them, 0 for none", false, f => f.DamagedHighest),
        new("quorate.journal.mended", "{entry}",
            "damaged entries that this member got back from a leader, or that turned out to be nobody's, since the start", true,
            f => f.Mended),
        new("quorate.stream.window", "By", "writes that this member took from its clients and has not applied yet", false,
            f => f.WindowBytes),
        new("quorate.sessions", "{session}", "sessions of the cluster", false, f => f.Sessions),
        new("quorate.connections", "{connection}", "client connections of this member", false, f => f.Connections),
        new("quorate.connections.rejected", "{connection}", "connections refused: one too many of an address", true, f => f.Rejected),
        new("quorate.watches", "{watch}", "watches of this member's connections", false, f => f.Watches),
        new("quorate.tree.nodes", "{node}", "znodes, as `mntr` counts them", false,
            f => f.Nodes == 0 ? 0 : f.Nodes + QuorateMember.RootTwice),
        new("quorate.tree.size", "By", "bytes of paths and data", false, f => f.DataBytes),
        new("quorate.requests", "{request}", "requests read from clients", true, f => f.Received),
        new("quorate.groups.troubled", "{group}", "groups that lack a leader, a voter or a copy, or are stuck: `quorate status` says why",
            false, f => f.TroubledGroups),
        new("quorate.cluster.may_fail", "{member}", "members that may fail while every partition keeps serving; -1: one does not serve",
            false, f => f.ClusterMayFail),
        new("quorate.member.safe_to_stop", "", "1 while every group can do without this member", false, f => f.SafeToStop ? 1 : 0),
        new("quorate.member.caught_up", "", "1 once this member has caught up after its start", false, f => f.CaughtUp ? 1 : 0),
        new("quorate.partitions.emptied", "{partition}", "partitions in memory or mapped files that lost their data, since the start", true,
            f => f.EmptiedPartitions),
        new("quorate.partitions.moving", "{partition}", "partitions of which a replica moves to another member", false,
            f => f.MovingPartitions),
        new("quorate.strand.allocated", "By", "bytes allocated by the main loop since the start", true, f => f.AllocatedBytes),
        new("quorate.loop.slow_turns", "{turn}", "turns of the main loop over 50 ms; the log says what they did", true, f => f.SlowTurns),
        new("quorate.loop.longest_turn", "s", "the main loop's longest turn of the last minute", false, f => f.LongestTurnMicros / 1e6),
        new("quorate.record.written", "By", "bytes of record written by the flight recorder", true, f => f.RecordedBytes),
        new("quorate.record.gaps", "{gap}", "segments of the record that ended early because the disk did not keep up", true,
            f => f.RecordGaps),
        new("quorate.record.opening", "us", "how long the last checkpoint record of the flight recorder kept the main loop", false,
            f => f.RecordOpeningMicros),
        new("quorate.record.opening.duration", "s", "quorate.record.opening in seconds", false, f => f.RecordOpeningMicros / 1e6),
        new("quorate.replies", "{reply}", "replies and events written to clients", true, f => f.Sent),
    ];

    private readonly Meter _meter;

    public QuorateMetrics(QuorateMember member, IMeterFactory? factory = null)
    {
        _meter = factory?.Create(new MeterOptions(MeterName)) ?? new Meter(MeterName, QuorateVersion.Text);
        var tag = new KeyValuePair<string, object?>("quorate.replica.id", member.Options.Id);
        foreach (var figure in s_figures)
        {
            string? unit = figure.Unit.Length == 0 ? null : figure.Unit;
            Measurement<double> Measure() => new(figure.Read(member.Figures), tag);
            if (figure.Counts) _meter.CreateObservableCounter(figure.Name, Measure, unit, figure.About);
            else _meter.CreateObservableGauge(figure.Name, Measure, unit, figure.About);
        }
        _meter.CreateObservableGauge(LevelMetric.Name, () => new Measurement<int>(LevelMetric.Of(member), tag), null, LevelMetric.About);
        AddLinks(member, tag);
        PartitionFigures.AddTo(_meter, member, tag);
        _meter.CreateObservableGauge("quorate.protocol", () => member.Figures.Words.Where(w => w.Text is null)
            .Select(w => new Measurement<double>(w.Value, tag, new("quorate.protocol.name", member.Options.Protocol),
                new("quorate.protocol.figure", w.Name))), description: "what the protocol says of itself, a figure by its name");
    }

    /// <summary>What has a value for each other member, or is of several members.</summary>
    private void AddLinks(QuorateMember member, KeyValuePair<string, object?> tag)
    {
        _meter.CreateObservableGauge("quorate.members.voting", () => new Measurement<int>(member.Figures.Links.Voting, tag), "{member}",
            "voters of the cluster");
        _meter.CreateObservableGauge("quorate.members.linked", () => new Measurement<int>(member.Figures.Links.VotingLinked, tag),
            "{member}",
            "voters that this member has a link to, itself among them");
        _meter.CreateObservableGauge("quorate.member.linked",
            () => member.Figures.Links.Others.Select(o => new Measurement<int>(o.Linked ? 1 : 0, tag,
                new("quorate.member.id", (int)o.Id))), null,
            "1 while this member has a link to that one");
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>The text format that Prometheus scrapes: dots become underscores, counters end in _total, bytes in _bytes.</summary>
    public static string Prometheus(QuorateMember member)
    {
        var text = new StringBuilder(4096);
        var (figures, id) = (member.Figures, member.Options.Id);
        PrometheusText.Add(text, s_figures, figures, id);
        LevelMetric.AddTo(text, member);
        figures.Links.AddTo(text, id);
        PartitionFigures.AddTo(text, id, figures.Partitions);
        string protocol = "quorate_" + member.Options.Protocol.Replace('-', '_') + "_";
        foreach (var word in figures.Words.Where(static w => w.Text is null))
            PrometheusText.Add(text, protocol + word.Name.Replace('.', '_'), word.About, word.Counts, word.Value, id);
        OfProcess(text, "process_resident_memory_bytes", "resident memory", false, Environment.WorkingSet);
        OfProcess(text, "dotnet_gc_pause_seconds_total", "time that garbage collections stopped the process", true,
            GC.GetTotalPauseDuration().TotalSeconds);
        return text.ToString();
    }

    private static void OfProcess<T>(StringBuilder text, string name, string about, bool counts, T value) where T : IFormattable
    {
        PrometheusText.Heading(text, name, about, counts);
        text.Append(CultureInfo.InvariantCulture, $"{name} {value}\n");
    }
}
