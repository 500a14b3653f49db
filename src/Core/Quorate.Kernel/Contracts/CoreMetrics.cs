namespace Quorate.Kernel;

/// <summary>
/// A gauge, counter or text that a protocol core reports. Its name is the protocol's own term, in lowercase with dots, and its description
/// has one line. Text is null for a number, and Value is 0 for a string.
/// </summary>
internal readonly record struct CoreMetric(string Name, string Description, long Value, string? Text, bool IsCounter);

/// <summary>Collects the metrics of an <see cref="ICoreMetricsSource"/>.</summary>
internal sealed class CoreMetrics
{
    private readonly List<CoreMetric> _metrics = [];

    public IReadOnlyList<CoreMetric> Metrics => _metrics;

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
