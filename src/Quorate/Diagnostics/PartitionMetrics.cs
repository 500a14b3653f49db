using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Quorate.Runtime;
using Quorate.Shell;
using Quorate.Storage;

namespace Quorate.Hosting;

/// <summary>The metrics of one partition replica at this member, which has at most 256.</summary>
/// <param name="Number">The partition's ID, which is never reused.</param>
/// <param name="Leader">The leader's ID, or 0 if it is unknown.</param>
internal sealed record PartitionMetrics(string Group, int Number, bool Serving, int Leader, long Applied)
{
    private static readonly (string Name, string About, Func<PartitionMetrics, double> Read)[] s_metrics =
    [
        ("quorate.partition.serving", "1 while this member serves clients of the partition", p => p.Serving ? 1 : 0),
        ("quorate.partition.leader", "the ID of the partition's leader, 0 for none", p => p.Leader),
        ("quorate.partition.applied", "the last applied log index of the partition", p => p.Applied),
    ];

    /// <summary>Collects the metrics on the event loop, including those of replicas that are stopped by damaged records.</summary>
    public static IReadOnlyList<PartitionMetrics> Of(Member member)
    {
        if (member.Groups is not { } groups) return [];
        var all = new List<PartitionMetrics>();
        foreach (var assignment in groups.Assignments)
        {
            if (assignment.State != AssignmentState.Begun) continue;
            var partition = groups.Find(assignment.Partition);
            all.Add(new PartitionMetrics(assignment.Group, assignment.Partition, partition?.Sessions.Serving == true,
                partition?.Status.Leader.Value ?? 0, partition?.Sessions.AppliedIndex ?? 0));
        }
        return all;
    }

    /// <summary>Appends the metrics in the Prometheus text format.</summary>
    public static void AddTo(StringBuilder text, int id, IReadOnlyList<PartitionMetrics> partitions)
    {
        if (partitions.Count == 0) return;
        foreach (var (dotted, about, read) in s_metrics)
        {
            string name = dotted.Replace('.', '_');
            PrometheusText.Heading(text, name, about);
            foreach (var p in partitions)
                text.Append(CultureInfo.InvariantCulture,
                    $"{name}{{id=\"{id}\",group=\"{p.Group}\",partition=\"{p.Number}\"}} {read(p)}\n");
        }
    }

    public static void AddTo(Meter meter, QuorateMember member, KeyValuePair<string, object?> tag)
    {
        foreach (var (name, about, read) in s_metrics)
            meter.CreateObservableGauge(name, () => member.Metrics.Partitions.Select(p => new Measurement<double>(read(p), tag,
                new("quorate.group", p.Group), new("quorate.partition.id", p.Number))), null, about);
    }
}
