using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Quorate.Integrations.Tests.Jobs;

public sealed class ScopeTests : JobHost
{
    private const string Hourly = "0 * * * *";

    private IEnumerable<int> Hours => Runs.Select(static run => run.ScheduledAt.Hour);

    [Fact]
    public async Task Two_applications_with_one_job_name_are_reported_until_one_stops()
    {
        var billing = await StartAsync("@yearly", build: Application("Billing"));
        var shop = await StartAsync(Hourly, build: Application("Shop"));

        await Wait.UntilAsync(async () =>
            (await HealthOfAsync(billing), await HealthOfAsync(shop)) is (HealthStatus.Degraded, HealthStatus.Degraded)
        );
        await shop.StopAsync();

        await Wait.UntilAsync(async () => await HealthOfAsync(billing) == HealthStatus.Healthy);
        Assert.Contains(Log.GetSnapshot(), static line =>
            line.Level == LogLevel.Error && line.Message.Contains("Billing and") && line.Message.Contains("Shop")
        );
    }

    [Fact]
    public async Task At_the_strict_level_a_job_waits_while_another_application_has_its_name()
    {
        var billing = await StartAsync("@yearly", build: Application("Billing") + Strict);
        await WaitForAsync(static job => job.Instances == 1);
        var shop = await StartAsync(Hourly, build: Application("Shop") + Strict + OnRun(static _ => throw new IOException("not this one")));
        await Wait.UntilAsync(() => Log.GetSnapshot().Count(static line => line.Message.Contains("neither schedules nor runs")) == 2);

        await Jobs.TriggerAsync("Report");
        await Wait.UntilAsync(async () =>
            await Client.GetWorkQueue<byte[]>("jobs:Report").ReadAllAsync().AnyAsync(static item => item.State == WorkItemState.Ready)
        );
        Assert.Equal((0, "@yearly"), (Runs.Length, Assert.Single(await Jobs.ListAsync()).Schedule));
        await shop.StopAsync();

        await WaitForAsync(static job => job is { Pending: 0, LastRun.Attempt: 1, LastFailure: null });
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(billing));
    }

    [Fact]
    public async Task A_release_with_another_class_and_schedule_is_no_collision_and_neither_is_an_earlier_one()
    {
        await using var earlier = await RegisterEarlierReleaseAsync("@daily");
        await StartAsync(Hourly);
        await AdvanceToAsync(Start);

        var renamed = await StartAsync(
            "@never",
            static o => o.Name = "Other",
            build: static b => b.Services.AddQuorateJob<Renamed>("@weekly", static o => o.Name = "Report")
        );

        await Wait.UntilAsync(async () => (await Jobs.ListAsync()).Any(static job => job.Schedule == "@weekly"));
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(renamed));
        Assert.False(Log.Contains("is used by both"));
    }

    [Theory, InlineData("billing", Hourly, null), InlineData(null, "@hourly", null), InlineData(null, Hourly, false)]
    public async Task A_scope_is_separate_from_other_applications(string? other, string schedule, bool? continues)
    {
        var own = new ConcurrentQueue<QuorateJobContext>();
        await StartAsync(schedule, build: Application("Billing") + (other is null ? null : Scope(other)));
        var shop = await StartAsync(Hourly, build: Application("Shop") + Scope("shop", continues) + OnRun(own.Enqueue));

        for (int hour = 1; hour <= 2; hour++)
            await AdvanceAllAsync(hour, listed: 2);

        Assert.Equal([1, 1, 2, 2], Hours);
        Assert.Equal([1, 2], own.Select(static run => run.ScheduledAt.Hour));
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(shop));
    }

    [Fact]
    public async Task A_move_into_a_scope_and_its_rollback_run_each_occurrence_once()
    {
        static void RunAll(QuorateJobOptions o) => o.Missed = MissedOccurrences.RunAll;
        var unscoped = await StartAsync(Hourly, RunAll);
        await AdvanceAllAsync(1, listed: 1);
        var scoped = await StartAsync(Hourly, RunAll, build: Scope("shop"));
        await Wait.UntilAsync(() => Log.Contains("starts in the scope shop when"));
        await AdvanceAllAsync(2, listed: 1);

        await unscoped.StopAsync();
        await AdvanceAllAsync(4, listed: 2);
        await StartAsync(Hourly, RunAll);
        await AdvanceToAsync(Start.AddHours(5));
        await Wait.UntilAsync(() => Runs.Length >= 5);
        await scoped.StopAsync();
        await AdvanceToAsync(Start.AddHours(6));

        Assert.Equal([1, 2, 3, 4, 5, 6], Hours);
    }

    [Theory, InlineData(Hourly, null), InlineData("@daily", true)]
    public async Task A_scope_takes_over_the_pause_and_the_interrupted_run_of_an_earlier_release(string schedule, bool? continues)
    {
        await StoreEarlierScheduleAsync(schedule, Start, isPaused: true);
        await EnqueueAsync(Start);
        var item = await Client.GetWorkQueue<byte[]>("jobs:Report").TakeAsync();
        var earlier = await RegisterEarlierReleaseAsync(schedule);
        await StartAsync(Hourly, build: Scope("shop", continues));
        await StartAsync(Hourly, build: Scope("shop", continues));
        await Wait.UntilAsync(() => Log.Contains("starts in the scope shop when"));

        await earlier.DisposeAsync();
        await item.RetryAsync(TimeSpan.Zero);
        await WaitForAsync(job => job is { MovedTo: "shop", Pending: 0 } && Runs.Length > 0);

        Assert.Equal(item.Id, Assert.Single(Runs).Id);
        Assert.True(Assert.Single(await Jobs.InScope("shop").ListAsync()).IsPaused);
        Assert.True(await Jobs.ResumeAsync("Report"));
        Assert.False(Assert.Single(await Jobs.InScope("shop").ListAsync()).IsPaused);
    }

    [Fact]
    public async Task An_earlier_release_with_another_schedule_is_left_alone_and_logged()
    {
        await StoreEarlierScheduleAsync("@yearly", Start);
        await using var earlier = await RegisterEarlierReleaseAsync("@yearly");
        await StartAsync(Hourly, build: Scope("shop"));

        Clock.Advance(TimeSpan.FromHours(1));

        await Wait.UntilAsync(() => Runs.Length == 1 && Log.Contains("does not continue it"));
        Assert.Equal("@yearly", Assert.Single(await Jobs.ListAsync()).Schedule);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_changed_schedule_does_not_repeat_what_an_earlier_release_enqueues(bool enqueues)
    {
        const string EvenHours = "0 */2 * * *";
        var two = Start.AddHours(2).AddSeconds(-Start.Second);
        await StoreEarlierScheduleAsync(EvenHours, Start, nextRun: two);
        var earlier = await RegisterEarlierReleaseAsync(EvenHours);
        var host = await StartAsync(Hourly, static o => o.Missed = MissedOccurrences.RunAll, build: Scope("shop"));

        Clock.SetUtcNow(two);
        await Wait.UntilAsync(async () => Runs.Length > 1 || (Runs.Length == 1 && await HealthOfAsync(host) == HealthStatus.Degraded));
        if (enqueues)
            await StoreEarlierScheduleAsync(EvenHours, two, nextRun: two.AddHours(2));
        await earlier.DisposeAsync();
        await Wait.UntilAsync(async () => await HealthOfAsync(host) == HealthStatus.Healthy);
        await AdvanceAllAsync(4, listed: 1);

        Assert.Equal(enqueues ? [1, 3, 4] : [1, 2, 3, 4], Hours);
    }

    [Fact]
    public async Task A_scope_that_waits_runs_and_pauses_the_unscoped_job()
    {
        var unscoped = await StartAsync(Hourly);
        await AdvanceToAsync(Start);
        var jobs = (await StartAsync(Hourly, build: Scope("shop"))).Services.GetRequiredService<QuorateJobs>();

        await Wait.UntilAsync(() => jobs.TriggerAsync("Report"));
        await jobs.PauseAsync("Report");

        await WaitForAsync(job => job is { IsPaused: true, Pending: 0 } && Runs.Length == 1);
        await unscoped.StopAsync();
        await Wait.UntilAsync(async () => await jobs.ListAsync() is [{ IsPaused: true }]);
    }

    [Fact]
    public async Task After_a_rollback_to_an_earlier_release_a_pause_and_a_run_apply_to_it()
    {
        await StoreEarlierScheduleAsync(Hourly, Start);
        var scoped = await StartAsync(Hourly, build: Scope("shop"));
        await WaitForAsync(static job => job.MovedTo == "shop");
        await scoped.StopAsync();
        await using var earlier = await RegisterEarlierReleaseAsync(Hourly);

        TestedCommand.Run("jobs", "run", "Report", "--servers", Address).AssertSuccess();
        await Jobs.PauseAsync("Report");

        var job = Assert.Single(await Jobs.ListAsync());
        Assert.Equal((true, 1, null), (job.IsPaused, job.Pending, job.MovedTo));
    }

    [Fact]
    public async Task A_scope_continues_an_unscoped_job_that_it_may_only_read()
    {
        using var directory = new TemporaryDirectory();
        string users = directory.PathOf("users");
        await File.WriteAllTextAsync(users, "anyone - read=* write=jobs: hold=jobs:\n");
        await using var cluster = await ProcessCluster.StartAsync(1, new ClusterOptions { Settings = [$"users={users}"] });
        var unscoped = await StartAsync(Hourly, servers: cluster.Servers);
        Clock.Advance(TimeSpan.FromHours(1));
        await Wait.UntilAsync(() => Runs.Length == 1);
        await unscoped.StopAsync();
        await File.WriteAllTextAsync(users, "anyone - read=* write=jobs.shop: hold=jobs.shop:\n");
        Clock.Advance(TimeSpan.FromHours(1));

        var strict = await StartAsync(Hourly, servers: cluster.Servers, build: Scope("shop") + Strict);
        await Wait.UntilAsync(() => Log.Contains("would leave its waiting occurrences behind"));
        await strict.StopAsync();
        Assert.Single(Runs);
        var scoped = await StartAsync(Hourly, servers: cluster.Servers, build: Scope("shop"));

        await Wait.UntilAsync(() => Runs.Length == 2 && Log.Contains("occurrences do not move"));
        var jobs = scoped.Services.GetRequiredService<QuorateJobs>();
        await jobs.PauseAsync("Report");
        Clock.Advance(TimeSpan.FromHours(1));
        var schedules = scoped.Services.GetRequiredService<QuorateClient>().GetMap<string, byte[]>("jobs.shop:schedules");
        await Wait.UntilAsync(async () => (await schedules.GetAsync("Report"))!.Value.AsSpan().IndexOf("T04:00"u8) >= 0);
        Assert.True(Assert.Single(await jobs.ListAsync()).IsPaused);
        await scoped.StopAsync();
        Assert.Equal([1, 2], Hours);
    }

    [Fact]
    public void An_invalid_or_second_scope_is_refused()
    {
        var services = new ServiceCollection().AddQuorateJobScope(new string('x', 64));

        Assert.Throws<ArgumentException>(() => services.AddQuorateJobScope("other"));
        Assert.All(["", "a:b", "a b", new string('x', 65)], static name =>
            Assert.Throws<ArgumentException>(() => new ServiceCollection().AddQuorateJobScope(name))
        );
    }

    private static void Strict(HostApplicationBuilder builder) =>
        builder.Services.ConfigureAll<QuorateClientOptions>(static o => o.Strict = QuorateStrictLevel.V0_5);

    private static Action<HostApplicationBuilder> Application(string name) => builder => builder.Environment.ApplicationName = name;

    private static Action<HostApplicationBuilder> Scope(string name, bool? continues = null) =>
        builder => builder.Services.AddQuorateJobScope(name, continues);

    private async Task<IAsyncDisposable> RegisterEarlierReleaseAsync(string expression) =>
        await Client
            .GetMap<long, byte[]>("jobs:instances")
            .RegisterAsync(
                await Client.GetCounter("jobs:starts").AddAsync(1),
                JsonSerializer.SerializeToUtf8Bytes(new { jobs = new { Report = new { expression, timeZone = "UTC" } } })
            );

    private Task AdvanceAllAsync(int hour, int listed)
    {
        Clock.SetUtcNow(Start.AddHours(hour));
        return Wait.UntilAsync(async () =>
            (await Jobs.ListAllAsync()).Count(job => job.NextRun > Clock.GetUtcNow() && job.Pending == 0) == listed
        );
    }

    private sealed class Renamed : IQuorateJob
    {
        public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
