using System.Globalization;
using System.Text;

namespace Quorate.Hosting;

/// <summary>Defines a metric, which is exposed both as an instrument of the meter and in /metrics.</summary>
internal sealed record MetricDefinition<T>(string Name, string Unit, string Description, bool IsCounter, Func<T, double> Read);

/// <summary>Writes the Prometheus text format. Dots become underscores, counters end in _total, and sizes end in _bytes.</summary>
internal static class PrometheusText
{
    public static void Add<T>(StringBuilder text, IEnumerable<MetricDefinition<T>> metrics, T values, int id)
    {
        foreach (var definition in metrics)
            Add(text, NameOf(definition), definition.Description, definition.IsCounter, definition.Read(values), id);
    }

    public static string NameOf<T>(MetricDefinition<T> definition) =>
        definition.Name.Replace('.', '_')
        + definition.Unit switch
        {
            "By" => "_bytes",
            "s" => "_seconds",
            _ => "",
        };

    public static void Add<T>(StringBuilder text, string name, string about, bool counts, T value, int id)
        where T : IFormattable
    {
        string full = name + (counts ? "_total" : "");
        Heading(text, full, about, counts);
        text.Append(CultureInfo.InvariantCulture, $"{full}{{id=\"{id}\"}} {value}\n");
    }

    public static void Heading(StringBuilder text, string name, string about, bool counts = false) =>
        text.Append("# HELP ")
            .Append(name)
            .Append(' ')
            .Append(about)
            .Append("\n# TYPE ")
            .Append(name)
            .Append(counts ? " counter\n" : " gauge\n");
}
