using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Integrations.Tests.Jobs;

/// <summary>Runs a job in real time, because the cluster's clock has a vote.</summary>
public sealed class ClockTests : JobHost
{
    private const string EverySecond = "* * * * * *";

    [Theory, InlineData(365), InlineData(-365)]
    public async Task An_instance_with_a_wrong_clock_follows_the_others_and_reports_it(int days)
    {
        var clock = new ShiftedClock();
        await StartAsync(EverySecond, RunAll, TimeProvider.System);
        var wrong = await StartAsync(EverySecond, RunAll, clock);
        await Wait.UntilAsync(() => Runs.Length > 0);

        clock.Days = days;
        await Wait.UntilAsync(() => Log.Contains(days > 0 ? "minutes ahead" : "minutes behind") || !Runs.All(IsPresent));
        Assert.Equal(HealthStatus.Degraded, await HealthOfAsync(wrong));
        int count = Runs.Length;
        clock.Days = 0;
        await Wait.UntilAsync(async () => Runs.Length > count + 1 && await HealthOfAsync(wrong) == HealthStatus.Healthy);

        var runs = Runs;
        Assert.Equal(Enumerable.Range(0, runs.Length), runs.Select(run => (int)(run.ScheduledAt - runs[0].ScheduledAt).TotalSeconds));
    }

    [Fact]
    public async Task An_outvoted_clock_stays_outvoted_when_the_other_instance_stops()
    {
        var correct = await StartAsync(EverySecond, clock: TimeProvider.System);
        await Wait.UntilAsync(() => Runs.Length > 0);
        await StartAsync(EverySecond, clock: new ShiftedClock { Days = 365 });
        await Wait.UntilAsync(() => Log.Contains("minutes ahead"));

        await correct.StopAsync();

        var afterNextComparison = DateTimeOffset.UtcNow.AddSeconds(6);
        await Wait.UntilAsync(() => Runs[^1].ScheduledAt > afterNextComparison);
        Assert.True(Runs.All(IsPresent));
    }

    [NeedsFact(Needs.FakeTime), Trait("Platform", "Linux")]
    public async Task Three_members_outvote_the_fast_system_clock_of_a_single_instance()
    {
        await using var cluster = await ProcessCluster.StartAsync(3);
        await using var client = QuorateClient.Create(cluster.Servers);
        await Wait.UntilAsync(async () => (await client.Members.ListAsync()).Count(static peer => peer.IsMember) == 3);
        using var fast = new TestApplication(
            new MisbehavingHost(),
            [
                ("LD_PRELOAD", Prerequisites.FakeTime!),
                ("FAKETIME", "+365d"),
                ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
                ("FAKETIME_FORCE_MONOTONIC_FIX", "0"),
            ],
            $"ConnectionStrings:quorate={cluster.Servers}",
            $"job={EverySecond}"
        );

        await fast.WaitForAsync("ran the job");

        Assert.True(Assert.Single(await new QuorateJobs(client).ListAsync()).NextRun < DateTimeOffset.UtcNow.AddDays(1));
    }

    [Theory, InlineData(10), InlineData(525_600)]
    public async Task The_future_that_an_earlier_release_has_stored_is_discarded(int minutes)
    {
        var future = DateTimeOffset.UtcNow.AddMinutes(minutes);
        await StoreEarlierScheduleAsync(EverySecond, future);
        await EnqueueAsync(future);

        await StartAsync(EverySecond, clock: TimeProvider.System);

        await Wait.UntilAsync(() => Runs.Length > 0);
        Assert.True(Runs.All(IsPresent));
    }

    [Fact]
    public async Task A_single_instance_continues_without_a_gap_after_its_clock_was_ahead()
    {
        var clock = new ShiftedClock();
        await StartAsync(EverySecond, clock: clock);
        await Wait.UntilAsync(() => Runs.Length > 0);

        clock.Days = 365;
        await Wait.UntilAsync(() => !Runs.All(IsPresent));
        var last = Runs.Last(IsPresent).ScheduledAt;
        clock.Days = 0;

        await Wait.UntilAsync(() => Runs.Any(run => run.ScheduledAt == last.AddSeconds(1)));
        Assert.Distinct(Runs.Select(static run => run.ScheduledAt));
    }

    [Fact]
    public async Task A_job_that_a_slow_clock_created_has_missed_nothing()
    {
        var slow = await StartAsync("@monthly", RunAll, new ShiftedClock { Days = -365 });
        await WaitForAsync(static _ => true);
        await slow.StopAsync();

        await StartAsync("@monthly", RunAll, TimeProvider.System);

        await WaitForAsync(static job => job.NextRun > DateTimeOffset.UtcNow && job.Pending == 0);
        Assert.True(Runs.All(IsPresent));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Slow_clocks_do_not_make_a_correct_one_repeat_the_past(int slowInstances)
    {
        var clock = new ShiftedClock { Days = -365 };
        await StoreEarlierScheduleAsync("@monthly", DateTimeOffset.UtcNow);
        var hosts = new List<Microsoft.Extensions.Hosting.IHost>();
        for (int i = 0; i < slowInstances; i++)
        {
            hosts.Add(await StartAsync("@monthly", RunAll, clock));
            await Wait.UntilAsync(() => Log.Contains(i == 0 ? "this clock is slow" : "continues from the present"));
        }
        await Task.WhenAll(hosts.Select(static host => host.StopAsync()));

        await StartAsync("@monthly", RunAll, TimeProvider.System);

        await WaitForAsync(static job => job.NextRun > DateTimeOffset.UtcNow && job.Pending == 0);
        Assert.True(Runs.All(IsPresent));
    }

    private static void RunAll(QuorateJobOptions options) => options.Missed = MissedOccurrences.RunAll;

    private static bool IsPresent(QuorateJobContext run) => (run.ScheduledAt - DateTimeOffset.UtcNow).Duration().TotalMinutes < 5;

    private sealed class ShiftedClock : TimeProvider
    {
        public int Days { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(Days);
    }
}
