using System.Diagnostics.Metrics;

namespace Quorate.TestKit.Application;

/// <summary>Measures what this process holds.</summary>
internal static class Usage
{
    /// <summary>Returns pairs of the form NAME=NUMBER: heap, threads, descriptors, and the gauges of an embedded member.</summary>
    public static string Describe()
    {
        var values = new Dictionary<string, long>
        {
            // Counted before the collection, whose finalizers would close forgotten descriptors.
            ["descriptors"] = Directory.GetFileSystemEntries("/proc/self/fd").Length,
            ["threads"] = Directory.GetDirectories("/proc/self/task").Length - ThreadPool.ThreadCount,
            ["heap"] = GC.GetTotalMemory(forceFullCollection: true),
        };
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, subscriber) =>
        {
            if (instrument is ObservableGauge<double> { Meter.Name: "Quorate" })
                subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (gauge, value, _, _) => values[gauge.Name] = values.GetValueOrDefault(gauge.Name) + (long)value
        );
        listener.Start();
        listener.RecordObservableInstruments();
        return string.Join(' ', values.Select(static pair => $"{pair.Key}={pair.Value}"));
    }
}
