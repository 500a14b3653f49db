using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;

namespace Quorate.Hosting;

/// <summary>Defines a label of /metrics and the corresponding tag of the meter.</summary>
internal sealed record MetricLabel<T>(string Name, string Tag, Func<T, object> Read);

/// <summary>Defines gauges that have one series for each item, such as a partition. A value of NaN is unknown, and is left out.</summary>
internal sealed class MetricFamily<T>(MetricLabel<T>[] labels, MetricDefinition<T>[] gauges)
{
    /// <summary>Appends the gauges in the Prometheus text format.</summary>
    public void AddTo(StringBuilder text, int id, IReadOnlyList<T> items)
    {
        foreach (var gauge in gauges)
        {
            string name = PrometheusText.NameOf(gauge);
            if (Known(gauge, items).Any())
                PrometheusText.Heading(text, name, gauge.Description);
            foreach (var item in Known(gauge, items))
            {
                text.Append(CultureInfo.InvariantCulture, $"{name}{{id=\"{id}\"");
                foreach (var label in labels)
                    text.Append(CultureInfo.InvariantCulture, $",{label.Name}=\"{label.Read(item)}\"");
                text.Append(CultureInfo.InvariantCulture, $"}} {gauge.Read(item)}\n");
            }
        }
    }

    public void AddTo(Meter meter, Func<KeyValuePair<string, object?>> member, Func<IReadOnlyList<T>> items)
    {
        KeyValuePair<string, object?>[] Tags(T item) =>
            [member(), .. labels.Select(l => KeyValuePair.Create(l.Tag, (object?)l.Read(item)))];
        foreach (var gauge in gauges)
            meter.CreateObservableGauge(
                gauge.Name,
                () => Known(gauge, items()).Select(item => new Measurement<double>(gauge.Read(item), Tags(item))),
                gauge.Unit.Length == 0 ? null : gauge.Unit,
                gauge.Description
            );
    }

    private static IEnumerable<T> Known(MetricDefinition<T> gauge, IEnumerable<T> items) => items.Where(i => !double.IsNaN(gauge.Read(i)));
}
