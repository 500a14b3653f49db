using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class DeploymentTests : LetterHost
{
    [Theory, InlineData(0), InlineData(1)]
    public async Task A_job_without_a_handler_is_reported_and_runs_under_its_name_when_one_starts(int hours)
    {
        var producer = await StartHostAsync(static b => b.Services.AddQuorateJobScope("shop").AddQuorateJobs());
        await producer.Services.GetRequiredService<QuorateJobs>().EnqueueAsync(new Renamed("ada"), hours * Hour);

        Clock.Advance(2 * Hour);
        await Wait.UntilAsync(() => Log.Contains("Jobs named Letter are overdue"));
        Assert.Equal(HealthStatus.Degraded, await HealthOfAsync(producer));
        Assert.True(Assert.Single(await Jobs.ListAllAsync()) is { Scope: "shop", Instances: 0, Pending: 1 });
        await StartSenderAsync(add: static s => s.AddQuorateJobScope("shop"));

        await Wait.UntilAsync(async () => Sent is ["ada"] && await HealthOfAsync(producer) == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Jobs_that_stay_behind_in_a_move_into_a_scope_are_reported()
    {
        await Jobs.EnqueueAsync(Ada);
        Clock.Advance(Hour);

        await StartSenderAsync(add: static s => s.AddQuorateJobScope("shop"));

        await Wait.UntilAsync(() => Log.Contains("no instance without a scope has their handler"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Unreadable_arguments_wait_for_another_release_for_an_hour(bool isDeployed)
    {
        var old = await StartHostAsync(static b => b.Services.AddQuorateJob<OldSender, OldLetter>(static o => o.MaxAttempts = 1));
        await Jobs.EnqueueAsync(Ada);
        await WaitForAsync(static job => job.Delayed == 1);
        await Wait.UntilAsync(() => Log.Contains("is postponed"));
        if (isDeployed)
        {
            await old.StopAsync();
            await StartSenderAsync();
        }

        Clock.Advance(Hour);

        if (isDeployed)
            await Wait.UntilAsync(() => Attempts.ToArray() is [("ada", { Attempt: 1 })]);
        else
            Assert.Contains(
                "Cannot read",
                (await WaitForAsync(static job => job is { DeadLetters: 1, LastFailure: not null })).LastFailure!.Error
            );
    }

    [Fact]
    public async Task A_scheduled_job_of_the_same_name_neither_takes_nor_removes_one_off_jobs()
    {
        await Jobs.EnqueueAsync(Ada);
        var old = await StartAsync("@hourly", static o => o.Name = "Letter");
        Clock.Advance(Hour);
        await Wait.UntilAsync(() => Runs.Length == 1);
        await old.StopAsync();

        Assert.True(await Jobs.RemoveAsync("Letter"));
        await StartSenderAsync();

        await Wait.UntilAsync(() => Sent is ["ada"]);
    }

    [Fact]
    public async Task A_backlog_uses_only_its_own_workers_and_a_graceful_stop_costs_no_attempt()
    {
        Work = static (run, token) => Task.Delay(run.JobId is null ? 0 : Timeout.Infinite, token);
        var first = await StartAsync("@hourly", build: b =>
            AddSender(b.Services, static o => o.Parallelism = 3)
                .AddQuorateJob<OldSender, Ping>()
                .Configure<HostOptions>(static o => o.ShutdownTimeout = TimeSpan.FromSeconds(1))
        );
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Jobs.EnqueueAsync(Ada)));
        await Wait.UntilAsync(() => Sent.Length >= 3);

        await Jobs.EnqueueAsync(new Ping(), Hour);
        Clock.Advance(Hour);
        await Wait.UntilAsync(async () =>
            Runs.Length == 1
            && (await Jobs.ListAsync()).Single(static job => job.Name.EndsWith(".Ping")) is { Pending: 0, LastRun.Error: null }
        );
        Assert.Equal(3, Sent.Length);
        await first.StopAsync();
        Work = static (_, _) => Task.CompletedTask;
        await StartSenderAsync();

        await Wait.UntilAsync(() => Sent.Length == 23);
        Assert.All(Attempts, static attempt => Assert.Equal(1, attempt.Context.Attempt));
    }

    [Fact]
    public async Task Paused_jobs_wait_without_losing_an_attempt()
    {
        await Jobs.EnqueueAsync(Ada, Hour);
        Assert.True(await Jobs.PauseAsync("Letter"));
        await StartSenderAsync(static o => o.MaxAttempts = 1);
        Clock.Advance(Hour);
        await WaitForAsync(static job => job is { IsPaused: true, Delayed: 0 });
        await Wait.UntilAsync(async () => await Queue.ReadAllAsync().AllAsync(static item => item.State == WorkItemState.Ready));
        Assert.Empty(Sent);

        Assert.True(await Jobs.ResumeAsync("Letter"));

        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(1, Assert.Single(Attempts).Context.Attempt);
    }

    [Fact]
    public async Task Only_several_failures_in_a_row_make_an_instance_leave_the_jobs_to_others()
    {
        var published = new List<long>();
        Work = async (_, token) =>
        {
            published.Add(await Client.GetMap<string, byte[]>("jobs:failures").CountAsync(token));
            if (published.Count != 2)
                throw new IOException("no such address");
        };
        await StartSenderAsync(static o => (o.Parallelism, o.MaxAttempts) = (1, 1));
        await WaitForInstancesAsync(1);

        await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => Jobs.EnqueueAsync(Ada)));

        await WaitForAsync(static job => job.DeadLetters == 5);
        Assert.Equal([0, 0, 0, 0, 0, 1], published);
    }

    [Fact]
    public async Task The_name_includes_the_namespace_so_that_no_handler_of_a_namesake_runs_the_job()
    {
        await Jobs.EnqueueAsync(new Ping());

        Assert.Equal($"{typeof(DeploymentTests).FullName}.Ping", Assert.Single(await Jobs.ListAsync()).Name);
    }

    [QuorateJobName("Letter")]
    private sealed record Renamed(string To) : IQuorateJobArguments;

    [QuorateJobName("Letter")]
    private sealed record OldLetter(int To) : IQuorateJobArguments;

    private sealed record Ping : IQuorateJobArguments;

    private sealed class OldSender : IQuorateJob<OldLetter>, IQuorateJob<Ping>
    {
        public Task RunAsync(OldLetter arguments, QuorateJobContext context, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task RunAsync(Ping arguments, QuorateJobContext context, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
