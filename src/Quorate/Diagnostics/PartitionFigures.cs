using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Quorate.Runtime;
using Quorate.Shell;
using Quorate.Storage;

namespace Quorate.Hosting;

/// <summary>A partition of a group that this member holds: 64 at most.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Number">Its own, which no other partition ever has.</param>
/// <param name="Serving">Its clients are served here.</param>
/// <param name="Leader">Who leads it; 0: nobody is known to.</param>
/// <param name="Applied">The newest position of its log that is applied here.</param>
internal sealed record PartitionFigures(string Group, int Number, bool Serving, int Leader, long Applied)
{
    private static readonly (string Name, string About, Func<PartitionFigures, double> Read)[] s_figures =
    [
        ("quorate.partition.serving", "1 while clients of this partition are served here", p => p.Serving ? 1 : 0),
        ("quorate.partition.leader", "the id of who leads this partition, 0 for none", p => p.Leader),
        ("quorate.partition.applied", "the newest applied position of this partition", p => p.Applied),
    ];

    /// <summary>On the main loop. One that is written down here and does not run, because its records are damaged, is among them.</summary>
    public static IReadOnlyList<PartitionFigures> Of(Member member)
    {
        if (member.Groups is not { } groups) return [];
        var all = new List<PartitionFigures>();
        foreach (var seat in groups.Seats)
        {
            if (seat.State != SeatState.Begun) continue;
            var partition = groups.Find(seat.Partition);
            all.Add(new PartitionFigures(seat.Group, seat.Partition, partition?.Sessions.Serving == true,
                partition?.Standing.Leader.Value ?? 0, partition?.Sessions.AppliedIndex ?? 0));
        }
        return all;
    }

    /// <summary>The lines of Prometheus' text.</summary>
    public static void AddTo(StringBuilder text, int id, IReadOnlyList<PartitionFigures> partitions)
    {
        if (partitions.Count == 0) return;
        foreach (var (dotted, about, read) in s_figures)
        {
            string name = dotted.Replace('.', '_');
            text.Append("# HELP ").Append(name).Append(' ').Append(about).Append("\n# TYPE ").Append(name).Append(" gauge\n");
            foreach (var p in partitions)
                text.Append(CultureInfo.InvariantCulture,
                    $"{name}{{id=\"{id}\",group=\"{p.Group}\",partition=\"{p.Number}\"}} {read(p)}\n");
        }
    }

    public static void AddTo(Meter meter, QuorateMember member, KeyValuePair<string, object?> tag)
    {
        foreach (var (name, about, read) in s_figures)
            meter.CreateObservableGauge(name, () => member.Figures.Partitions.Select(p => new Measurement<double>(read(p), tag,
                new("quorate.group", p.Group), new("quorate.partition.id", p.Number))), null, about);
    }
}
