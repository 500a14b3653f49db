using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Publishes the metrics and spans of an instance's jobs. An exception from a listener does not affect a job.</summary>
internal sealed class JobTelemetry : IDisposable
{
    private static readonly ActivitySource s_source = new(QuorateJobs.TelemetryName);
    private static readonly InstrumentAdvice<double> s_seconds = new()
    {
        HistogramBucketBoundaries = [0.01, 0.1, 1, 5, 15, 60, 300, 900, 3600],
    };

    private readonly Meter _meter = new(QuorateJobs.TelemetryName);
    private readonly JobInstance _instance;
    private readonly Histogram<double> _duration;
    private readonly Histogram<double> _delay;

    public JobTelemetry(JobInstance instance, JobMonitor[] monitors)
    {
        _instance = instance;
        _duration = _meter.CreateHistogram("quorate.job.duration", "s", "Duration of attempts.", tags: null, s_seconds);
        _delay = _meter.CreateHistogram("quorate.job.delay", "s", "Time from an occurrence to its first attempt.", tags: null, s_seconds);
        Observe("quorate.job.pending", "{occurrence}", "Occurrences that are waiting or running.", static queue => queue.Pending);
        Observe("quorate.job.dead_letters", "{occurrence}", "Occurrences that have failed too often.", static queue => queue.DeadLetters);
        Observe("quorate.job.overdue", "s", "Age of the oldest occurrence that has not started.", static queue =>
            queue.Overdue.TotalSeconds
        );
        _meter.CreateObservableGauge(
            "quorate.job.problems",
            () => instance.Problems.Count,
            "{problem}",
            "Problems that degrade the health check."
        );

        void Observe(string name, string unit, string description, Func<JobBacklog, double> read) =>
            _meter.CreateObservableGauge(
                name,
                () =>
                    monitors
                        .Where(static one => one.Backlog is not null)
                        .Select(one => new Measurement<double>(read(one.Backlog!), TagsOf(one.Job.Name))),
                unit,
                description
            );
    }

    public Attempt Begin(QuorateJobContext context, DateTimeOffset now)
    {
        var attempt = new Attempt(TagsOf(context.Name), Stopwatch.GetTimestamp(), null);
        try
        {
            Activity.Current = null; // each attempt is a trace of its own
            attempt = attempt with
            {
                Span = s_source.StartActivity($"job {context.Name}", ActivityKind.Consumer, default(ActivityContext), attempt.Tags),
            };
            attempt.Span?.SetTag("quorate.job.id", context.JobId ?? (object)context.Id).SetTag("quorate.job.attempt", context.Attempt);
            if (context.Attempt == 1)
                _delay.Record(Math.Max(0, (now - context.ScheduledAt).TotalSeconds), attempt.Tags);
        }
        catch (Exception listener)
        {
            Report(listener);
        }
        return attempt;
    }

    public void End(Attempt attempt, string outcome, Exception? failure = null)
    {
        try
        {
            using var span = attempt.Span?.SetTag("quorate.job.outcome", outcome);
            if (failure is not null)
                span?.SetStatus(ActivityStatusCode.Error, failure.Message).SetTag("error.type", failure.GetType().FullName);
            var tags = new TagList(attempt.Tags) { { "quorate.job.outcome", outcome } };
            _duration.Record(Stopwatch.GetElapsedTime(attempt.Began).TotalSeconds, tags);
        }
        catch (Exception listener)
        {
            Report(listener);
        }
    }

    public void Dispose() => _meter.Dispose();

    private KeyValuePair<string, object?>[] TagsOf(string job) =>
        [new("quorate.job.name", job), new("quorate.job.scope", _instance.Store.Scope ?? "")];

    private void Report(Exception listener) =>
        _instance.Logger.LogWarning(listener, "A listener to the telemetry of jobs threw an exception.");

    internal readonly record struct Attempt(KeyValuePair<string, object?>[] Tags, long Began, Activity? Span);
}
