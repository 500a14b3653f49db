using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Integrations.Tests.Jobs;

public sealed class TelemetryTests : JobHost
{
    private const string Hourly = "0 * * * *";

    [Fact]
    public async Task A_dead_letter_shows_in_metrics_a_span_and_the_health_check()
    {
        var values = new ConcurrentDictionary<string, double>();
        using var meters = Listen("Measured", values);
        using var spans = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == QuorateJobs.TelemetryName,
            Sample = static (ref options) => options.Name == "job Measured" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = static _ => throw new IOException("The exporter is broken."),
        };
        ActivitySource.AddActivityListener(spans);
        Activity? span = null;
        Work = static (_, _) => throw new IOException("no paper");
        var host = await StartAsync(
            Hourly,
            static o => (o.Name, o.MaxAttempts) = ("Measured", 1),
            build: OnRun(_ => span = Activity.Current)
        );

        await AdvanceToAsync(Start.AddHours(1));
        await Wait.UntilAsync(async () => await HealthOfAsync(host) == HealthStatus.Degraded);
        meters.RecordObservableInstruments();

        Assert.Equal((ActivityStatusCode.Error, "no paper"), (span!.Status, span.StatusDescription));
        Assert.Equal((1, 30), (values["quorate_job_dead_letters"], values["quorate_job_delay_seconds"]));
        Assert.True(values["quorate_job_duration_seconds"] > 0);
        string rules = await File.ReadAllTextAsync(Checkout.PathOf("deploy/prometheus/jobs.yml"));
        Assert.All(Regex.Matches(rules, @"quorate_job_(?!name|scope)\w+"), metric => Assert.Contains(metric.Value, values.Keys));
    }

    [Fact]
    public async Task An_occurrence_that_waits_too_long_degrades_health()
    {
        await using var stuck = await Client.GetLock("jobs:Report").AcquireAsync();
        await EnqueueAsync(Start.AddMinutes(-6));

        var host = await StartAsync(Hourly);

        await Wait.UntilAsync(() => Log.Contains("over 5 minutes late"));
        Assert.Equal(HealthStatus.Degraded, await HealthOfAsync(host));
    }

    [Theory, InlineData(-3, 7_230), InlineData(-1, 0)]
    public async Task A_run_that_causes_skips_for_over_an_hour_makes_the_job_overdue(int hours, int seconds)
    {
        var values = new ConcurrentDictionary<string, double>();
        using var meters = Listen("Skipping", values);
        var queue = Client.GetWorkQueue<byte[]>("jobs:Skipping");
        await queue.AddAsync(System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(new { scheduledAt = Start.AddHours(hours) }));
        await using var stuck = await queue.TakeAsync();

        await StartAsync(Hourly, static o => (o.Name, o.Overlap) = ("Skipping", JobOverlap.Skip));

        await Wait.UntilAsync(() =>
        {
            meters.RecordObservableInstruments();
            return values.GetValueOrDefault("quorate_job_pending") == 1;
        });
        Assert.Equal(seconds, values["quorate_job_overdue_seconds"]);
    }

    [Fact]
    public async Task The_last_ten_attempts_are_listed()
    {
        Work = static (_, _) => throw new IOException(new string('x', 5_000));
        await StartAsync(Hourly, static o => (o.MaxAttempts, o.RetryDelay) = (11, TimeSpan.Zero));

        await AdvanceToAsync(Start.AddHours(1));

        var runs = Assert.Single(await Jobs.ListAsync()).RecentRuns;
        Assert.Equal(Enumerable.Range(2, 10).Reverse(), runs.Select(static run => run.Attempt));
        Assert.Equal([1024, 200], runs.Select(static run => run.Error!.Length).Distinct());
    }

    [NeedsFact(Needs.Promtool)]
    public void The_alert_rules_pass_their_tests() =>
        ChildProcess.Run([Prerequisites.Promtool, "test", "rules", Checkout.PathOf("deploy/prometheus/jobs.test.yml")]).AssertSuccess();

    /// <summary>Collects the last value of each metric of one job, under its name in Prometheus.</summary>
    private static MeterListener Listen(string job, ConcurrentDictionary<string, double> values)
    {
        var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name != QuorateJobs.TelemetryName)
                return;
            string name = instrument.Name.Replace('.', '_') + (instrument.Unit == "s" ? "_seconds" : "");
            values.TryAdd(name, 0);
            meters.EnableMeasurementEvents(instrument, name);
        };
        meters.SetMeasurementEventCallback<double>(
            (_, value, tags, name) =>
            {
                if (job.Equals(tags[0].Value as string, StringComparison.Ordinal))
                    values[(string)name!] = value;
            }
        );
        meters.Start();
        return meters;
    }
}
