using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Integrations.Tests.Jobs;

public sealed class ScheduleTests : JobHost
{
    private const string Hourly = "0 * * * *";

    private IEnumerable<string> Times => Runs.Select(static run => run.ScheduledAt.ToString("dd HH:mm", CultureInfo.InvariantCulture));

    [Fact]
    public async Task Three_instances_run_each_occurrence_once()
    {
        for (int i = 0; i < 3; i++)
            await StartAsync("0 3 * * *");

        QuorateJobInfo job = null!;
        for (int day = 0; day < 4; day++)
            job = await AdvanceToAsync(Start.AddDays(day).AddHours(3));

        Assert.Equal(["27 03:00", "28 03:00", "29 03:00", "30 03:00"], Times);
        Assert.Equal(("Report", "0 3 * * *", "UTC", null), (job.Name, job.Schedule, job.TimeZone, job.LastFailure));
        Assert.Equal((Runs[^1].ScheduledAt.AddDays(1), Clock.GetUtcNow()), (job.NextRun, job.LastRun!.FinishedAt));
    }

    [Theory]
    [InlineData(MissedOccurrences.RunLatest, 0, "27 03:00")]
    [InlineData(MissedOccurrences.RunLatest, 31, "27 03:00")]
    [InlineData(MissedOccurrences.RunAll, 31, "27 01:00", "27 02:00", "27 03:00")]
    [InlineData(MissedOccurrences.Skip, 30, "27 03:00")]
    [InlineData(MissedOccurrences.Skip, 31)]
    public async Task An_occurrence_that_is_over_a_minute_late_is_missed(MissedOccurrences missed, int seconds, params string[] expected)
    {
        var first = await StartAsync(Hourly, o => o.Missed = missed);
        await AdvanceToAsync(Start);
        await first.StopAsync();

        Clock.SetUtcNow(Start.AddHours(3).AddSeconds(seconds));
        await StartAsync(Hourly, o => o.Missed = missed);
        await AdvanceToAsync(Clock.GetUtcNow());

        Assert.Equal(expected, Times);
    }

    [Fact]
    public async Task More_missed_occurrences_than_fit_into_a_transaction_all_run()
    {
        await StartAsync("* * * * *", static o => o.Missed = MissedOccurrences.RunAll);

        await AdvanceToAsync(Start.AddMinutes(201));

        Assert.Equal(Enumerable.Range(1, 201), Runs.Select(static run => (int)(run.ScheduledAt - Start.Date).TotalMinutes));
    }

    [Theory]
    [InlineData("2026-03-28", "28 01:30", "29 01:00", "30 00:30")] // 02:30 does not exist on March 29
    [InlineData("2026-10-24", "24 00:30", "25 00:30", "26 01:30")] // 02:30 occurs twice on October 25
    public async Task A_daily_job_runs_once_on_the_day_of_a_clock_change(string firstDay, params string[] expected)
    {
        var from = DateTimeOffset.Parse(firstDay + "T00:00Z", CultureInfo.InvariantCulture);
        Clock.SetUtcNow(from);
        await StartAsync("30 2 * * *", static o =>
            (o.TimeZone, o.Missed) = (TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"), MissedOccurrences.RunAll)
        );

        await AdvanceToAsync(from.AddDays(2.5));

        Assert.Equal(expected, Times);
    }

    [Fact]
    public async Task The_fastest_clock_decides_and_a_slower_one_repeats_nothing()
    {
        var fast = new FakeTimeProvider(Start);
        await StartAsync(Hourly);
        var early = await StartAsync(Hourly, clock: fast);
        await AdvanceToAsync(Start);

        fast.Advance(TimeSpan.FromHours(1));
        await WaitForAsync(static job => job.LastRun is not null && job.Pending == 0);
        await early.StopAsync();
        Clock.Advance(TimeSpan.FromMinutes(1));
        await Wait.UntilAsync(() => Log.Contains("this clock is slow or another was fast"));
        await AdvanceToAsync(Start.AddHours(1));
        await AdvanceToAsync(Start.AddHours(2));

        Assert.Equal(["27 01:00", "27 02:00"], Times);
    }

    [Fact]
    public async Task The_schedule_of_the_newest_running_instance_applies_from_its_start()
    {
        await StartAsync(Hourly);
        await AdvanceToAsync(Start.AddHours(1));
        Clock.Advance(TimeSpan.FromMinutes(40));

        var newer = await StartAsync("30 * * * *");
        await WaitForAsync(static job => job.Schedule == "30 * * * *");
        await AdvanceToAsync(Start.AddHours(2.5));
        await newer.StopAsync();
        await WaitForAsync(static job => job.Schedule == Hourly);
        await AdvanceToAsync(Start.AddHours(3));

        Assert.Equal(["27 01:00", "27 02:30", "27 03:00"], Times);
    }

    [Fact]
    public async Task A_paused_job_skips_its_occurrences_but_can_be_run_by_hand()
    {
        await StartAsync(Hourly);
        await AdvanceToAsync(Start);

        Assert.True(await Jobs.PauseAsync("Report"));
        var schedules = Client.GetMap<string, byte[]>("jobs:schedules");
        long paused = (await schedules.GetAsync("Report"))!.Version;
        Clock.Advance(TimeSpan.FromHours(1));
        await Wait.UntilAsync(async () => (await schedules.GetAsync("Report"))!.Version > paused, "the occurrence is skipped");
        Assert.True(await Jobs.TriggerAsync("Report"));
        Assert.Null((await WaitForAsync(static job => job is { IsPaused: true, Pending: 0 })).NextRun);
        Assert.True(await Jobs.ResumeAsync("Report"));
        await AdvanceToAsync(Start.AddHours(2));

        Assert.Equal(
            [(true, Start.AddHours(1)), (false, Start.AddHours(2).AddSeconds(-30))],
            Runs.Select(static run => (run.IsManual, run.ScheduledAt))
        );
    }

    [Fact]
    public async Task A_job_that_no_instance_has_keeps_its_queue_until_it_is_removed()
    {
        var retired = await StartAsync(Hourly);
        await AdvanceToAsync(Start);
        await retired.StopAsync();
        await Jobs.TriggerAsync("Report");
        await WaitForAsync(static job => job.Pending == 1);

        Assert.True(await Jobs.RemoveAsync("Report"));

        Assert.Empty(await Jobs.ListAsync());
        Assert.False(await Jobs.TriggerAsync("Report") || await Jobs.PauseAsync("") || await Jobs.RemoveAsync("Report"));
        Assert.Equal(0, await Client.GetWorkQueue<byte[]>("jobs:Report").CountAsync());
    }

    [Fact]
    public async Task No_occurrence_is_lost_or_enqueued_twice_when_the_leader_is_killed()
    {
        await using var cluster = await ProcessCluster.StartAsync(3);
        var hosts = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => StartAsync("* * * * * *", clock: TimeProvider.System, servers: cluster.Servers))
        );
        await Wait.UntilAsync(() => Runs.Length >= 2);

        (await cluster.LeaderAsync()).Kill();
        await Wait.UntilAsync(() => Runs.Length >= 7);
        await Task.WhenAll(hosts.Select(static host => host.StopAsync()));

        var seconds = Runs.DistinctBy(static run => run.Id)
            .Select(run => (int)(run.ScheduledAt - Runs[0].ScheduledAt).TotalSeconds)
            .ToList();
        Assert.Equal(Enumerable.Range(0, seconds.Count), seconds);
    }

    [Fact]
    public async Task An_occurrence_of_two_schedules_is_not_lost_between_them()
    {
        var old = await StartAsync("*/20 * * * *");
        await WaitForAsync(static job => job.NextRun is not null);
        await old.StopAsync();
        Clock.SetUtcNow(Start.AddHours(1));

        await StartAsync("0 * * * *");

        await WaitForAsync(job => job.NextRun > Clock.GetUtcNow() && job.Pending == 0);
        Assert.Equal(Start.AddHours(1).AddSeconds(-30), Assert.Single(Runs).ScheduledAt);
    }

    [Theory]
    [InlineData("0 0 9 ? * 2-6", "are Friday 2026-03-27 09:00:00, Saturday 2026-03-28 09:00:00, Tuesday")]
    [InlineData("0 0 9 ? * 6L", "Quartz")]
    [InlineData("0 9 1 * MON", "Unix cron")]
    [InlineData("0 9 * * ? *", "EventBridge")]
    [InlineData("0 0 31 2 *", "never occurs")]
    [InlineData("0 0 9 ? * MON#2", null)]
    [InlineData("0 9 * * 1-5", null)]
    [InlineData("@never", null)]
    public async Task Only_an_ambiguous_schedule_is_logged_and_its_job_can_be_run(string schedule, string? warning)
    {
        await StartAsync(schedule);

        await Wait.UntilAsync(() => Jobs.TriggerAsync("Report"));
        await Wait.UntilAsync(() => Runs.Length == 1);

        Assert.Equal(warning is not null, Log.Contains(warning ?? "may not mean"));
    }

    [Theory]
    [InlineData("0 3 * *", "Report", "is not a cron expression")]
    [InlineData("0 25 * * *", "Report", "Hours")]
    [InlineData("0 0 4 ? * * *", "Report", "a year is not supported")]
    [InlineData("H 3 * * *", "Report", "contains H")]
    [InlineData("@daily", "Taken", "already a job named")]
    [InlineData("@daily", " ", "Name must have")]
    public void An_invalid_job_is_refused_when_it_is_added(string schedule, string name, string expected)
    {
        var services = new ServiceCollection().AddQuorateJob<Idle>(" 0  3 * * *\t", static o => o.Name = "Taken");
        services.AddQuorateJob<Idle>("@daily", static o => o.Name = new string('x', 200));

        Assert.Contains(
            expected,
            Assert.Throws<ArgumentException>(() => services.AddQuorateJob<Idle>(schedule, o => o.Name = name)).Message
        );
        Assert.Throws<ArgumentException>(() => services.AddQuorateJob<Idle>("@daily", static o => o.Name = new string('x', 201)));
    }

    private sealed class Idle : IQuorateJob
    {
        public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
