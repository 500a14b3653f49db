using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Shell;

namespace Quorate.Cli.Http;

/// <summary>Serves a member's metrics under the names of ZooKeeper's Prometheus provider.</summary>
internal sealed class ZooKeeperMetrics(QuorateMember member, ServerReports reports)
{
    public const string Route = "/metrics";

    private static readonly CultureInfo s_invariant = CultureInfo.InvariantCulture;

    public async Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path != Route)
        {
            await Reply.TextAsync(context, 404, $"not found; the metrics are at {Route}\n");
            return;
        }
        var values = (await reports.TakeAsync(withConnections: false, context.RequestAborted))?.Values ?? [];
        new ProcessMetrics().AddTo(values);
        var text = new StringBuilder();
        // The values are untyped, because Prometheus reserves names such as znode_count for other types than gauges.
        foreach (var (name, value) in values.Where(static v => ServerReport.IsNumber(v.Key) && v.Key != "state_digest"))
            text.Append(s_invariant, $"# HELP {name} zk_{name} of the mntr command\n# TYPE {name} untyped\n{name} {value}\n");
        var runner = MemberRunner.Of(member);
        var latencies = runner.Latencies;
        Summary(text, "election_time", "without a leader, for each new leader", member.Metrics.ElectionTime);
        Summary(text, "snapshottime", "to write or receive a snapshot of the znodes", member.Metrics.SnapshotTime);
        Summary(text, "fsynctime", "to write and sync one batch of the journal", Total(runner.Syncs));
        Summary(text, "readlatency", "to answer a read", Total(latencies?.Of(TimedOperation.ZooKeeperRead)));
        Summary(text, "updatelatency", "to answer a write", Total(latencies?.Of(TimedOperation.ZooKeeperWrite)));
        Summary(text, "quorum_ack_latency", "for the leader to commit a batch", Total(latencies?.Of(TimedOperation.Commit)));
        await Reply.TextAsync(context, 200, text.ToString(), "text/plain; version=0.0.4; charset=utf-8");
    }

    private static (long Count, long Micros) Total(LatencyHistogram? live) => live?.Copy() is { } all ? (all.Count, all.SumMicros) : (0, 0);

    private static void Summary(StringBuilder text, string name, string help, (long Count, long Micros) total) =>
        text.Append(
            s_invariant,
            $"# HELP {name} milliseconds {help}\n# TYPE {name} summary\n{name}_count {total.Count}\n{name}_sum {total.Micros / 1e3}\n"
        );
}
