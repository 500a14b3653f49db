using System.Diagnostics.Metrics;
using Quorate.Hosting;
using Quorate.Shell;

namespace Quorate.Backups;

/// <summary>Defines the metrics of scheduled backups. A member without a schedule has none, so it cannot hide an overdue backup.</summary>
internal static class BackupMetrics
{
    public static IReadOnlyList<MetricDefinition<BackupSchedule>> Table { get; } =
    [
        new("quorate.backup.age", "s", "the age of this member's newest scheduled backup", false, s => Math.Round(s.Age.TotalSeconds, 3)),
        new("quorate.backup.interval", "s", "the time between scheduled backups", false, s => s.Interval.TotalSeconds),
        new("quorate.backup.failures", "{backup}", "scheduled backups that failed since startup", true, s => s.Failures),
    ];

    public static void AddTo(Meter meter, QuorateMember member, Func<KeyValuePair<string, object?>> tag)
    {
        foreach (var metric in Table)
        {
            IEnumerable<Measurement<double>> Measure() =>
                member.Backups is { IsActive: true } schedule ? [new(metric.Read(schedule), tag())] : [];
            if (metric.IsCounter)
                meter.CreateObservableCounter(metric.Name, Measure, metric.Unit, metric.Description);
            else
                meter.CreateObservableGauge(metric.Name, Measure, metric.Unit, metric.Description);
        }
    }
}
