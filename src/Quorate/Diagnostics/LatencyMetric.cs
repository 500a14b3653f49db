using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;

namespace Quorate.Hosting;

/// <summary>
/// Publishes a latency histogram. .NET has no observable histogram, and a recording one would run its listeners on the event loop for each
/// request. The meter therefore gets the buckets, the count and the sum as observable counters.
/// </summary>
internal sealed class LatencyMetric(string name, string description, params LatencyMetric.Series[] series)
{
    /// <param name="Read">Returns the live histogram, or null before the member has started.</param>
    internal sealed record Series(Func<MemberRunner, LatencyHistogram?> Read, params (string Name, string Value)[] Labels);

    public static IReadOnlyList<LatencyMetric> All { get; } =
    [
        new(
            "quorate.request.duration",
            "time from reading a client's request to sending the response",
            Request(TimedOperation.TypedRead, "typed", "read"),
            Request(TimedOperation.TypedWrite, "typed", "write"),
            Request(TimedOperation.ZooKeeperRead, "zookeeper", "read"),
            Request(TimedOperation.ZooKeeperWrite, "zookeeper", "write")
        ),
        new(
            "quorate.commit.duration",
            "time from appending a batch of entries as the leader to its commit",
            new Series(static runner => runner.Latencies?.Of(TimedOperation.Commit))
        ),
        new("quorate.fsync.duration", "time to write and sync one batch of the journal", new Series(static runner => runner.Syncs)),
    ];

    /// <summary>Appends the histogram in the Prometheus text format.</summary>
    public void AddTo(StringBuilder text, MemberRunner runner)
    {
        var invariant = CultureInfo.InvariantCulture;
        string full = name.Replace('.', '_') + "_seconds";
        text.Append(invariant, $"# HELP {full} {description}\n# TYPE {full} histogram\n");
        foreach (var one in series)
        {
            var histogram = Snapshot(one, runner);
            string labels =
                string.Create(invariant, $"id=\"{runner.Options.Id}\"")
                + string.Concat(one.Labels.Select(static label => $",{label.Name}=\"{label.Value}\""));
            foreach (var (bound, count) in Buckets(histogram))
                text.Append(invariant, $"{full}_bucket{{{labels},le=\"{bound}\"}} {count}\n");
            text.Append(invariant, $"{full}_sum{{{labels}}} {histogram.SumMicros / 1e6}\n{full}_count{{{labels}}} {histogram.Count}\n");
        }
    }

    public void AddTo(Meter meter, Func<KeyValuePair<string, object?>> member, MemberRunner runner)
    {
        KeyValuePair<string, object?>[] Tags(Series one, params KeyValuePair<string, object?>[] more) =>
            [member(), .. one.Labels.Select(static label => KeyValuePair.Create("quorate." + label.Name, (object?)label.Value)), .. more];
        meter.CreateObservableCounter(
            name + ".bucket",
            () =>
                series.SelectMany(s =>
                    Buckets(Snapshot(s, runner))
                        .Select(b => new Measurement<double>(b.Count, Tags(s, KeyValuePair.Create("le", (object?)b.Bound))))
                ),
            null,
            description
        );
        meter.CreateObservableCounter(
            name + ".count",
            () => series.Select(s => new Measurement<double>(Snapshot(s, runner).Count, Tags(s))),
            null,
            description
        );
        meter.CreateObservableCounter(
            name + ".sum",
            () => series.Select(s => new Measurement<double>(Snapshot(s, runner).SumMicros / 1e6, Tags(s))),
            "s",
            description
        );
    }

    private static Series Request(TimedOperation operation, string api, string type) =>
        new(runner => runner.Latencies?.Of(operation), ("api", api), ("type", type));

    private static LatencyHistogram Snapshot(Series one, MemberRunner runner) => one.Read(runner)?.Copy() ?? new LatencyHistogram();

    private static IEnumerable<(string Bound, long Count)> Buckets(LatencyHistogram histogram) =>
        LatencyHistogram
            .BoundsMicros.ToArray()
            .Select(bound => ((bound / 1e6).ToString(CultureInfo.InvariantCulture), histogram.CountUpTo(bound)))
            .Append(("+Inf", histogram.Count));
}
