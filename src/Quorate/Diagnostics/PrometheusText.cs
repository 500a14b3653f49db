using System.Globalization;
using System.Text;

namespace Quorate.Hosting;

/// <summary>Defines a metric, which is exposed both as an instrument of the meter and in /metrics.</summary>
internal sealed record Figure<T>(string Name, string Unit, string About, bool Counts, Func<T, double> Read);

/// <summary>Writes the Prometheus text format. Dots become underscores, counters end in _total, and sizes end in _bytes.</summary>
internal static class PrometheusText
{
    public static void Add<T>(StringBuilder text, IEnumerable<Figure<T>> figures, T values, int id)
    {
        foreach (var figure in figures)
        {
            string unit = figure.Unit switch { "By" => "_bytes", "s" => "_seconds", _ => "" };
            Add(text, figure.Name.Replace('.', '_') + unit, figure.About, figure.Counts, figure.Read(values), id);
        }
    }

    public static void Add<T>(StringBuilder text, string name, string about, bool counts, T value, int id) where T : IFormattable
    {
        string full = name + (counts ? "_total" : "");
        Heading(text, full, about, counts);
        text.Append(CultureInfo.InvariantCulture, $"{full}{{id=\"{id}\"}} {value}\n");
    }

    public static void Heading(StringBuilder text, string name, string about, bool counts = false) =>
        text.Append("# HELP ").Append(name).Append(' ').Append(about).Append("\n# TYPE ").Append(name)
            .Append(counts ? " counter\n" : " gauge\n");
}
