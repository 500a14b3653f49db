namespace Quorate.Kernel;

/// <summary>One gauge, counter or text value that a protocol core reports.</summary>
/// <param name="Name">The protocol's own term, in lowercase with dots.</param>
/// <param name="Description">A one-line description.</param>
/// <param name="Value">The numeric value, or 0 for a text value.</param>
/// <param name="Text">The text value, or null for a numeric one.</param>
/// <param name="IsCounter">Whether the value only increases while the process runs.</param>
internal readonly record struct CoreMetric(string Name, string Description, long Value, string? Text, bool IsCounter);

/// <summary>Collects the metrics of an <see cref="ICoreMetricsSource"/>.</summary>
internal sealed class CoreMetrics
{
    private readonly List<CoreMetric> _metrics = [];

    public IReadOnlyList<CoreMetric> Metrics => _metrics;

    /// <summary>Adds a current value.</summary>
    public void Gauge(string name, string about, long value) => _metrics.Add(new CoreMetric(name, about, value, null, false));

    /// <summary>Adds a count since the process started.</summary>
    public void Counter(string name, string about, long value) => _metrics.Add(new CoreMetric(name, about, value, null, true));

    public void Info(string name, string about, string text) => _metrics.Add(new CoreMetric(name, about, 0, text, false));
}

/// <summary>
/// A protocol core that reports protocol-specific status and metrics. The host collects them between steps, at most a few times per second.
/// Collecting must not change the core.
/// </summary>
internal interface ICoreMetricsSource
{
    void CollectMetrics(CoreMetrics words);
}
