using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Jobs;

public sealed class RunTests : JobHost
{
    private const string Hourly = "0 * * * *";

    [Fact]
    public async Task A_failing_occurrence_is_retried_and_then_becomes_a_dead_letter()
    {
        Work = static (run, _) => throw new InvalidOperationException($"attempt {run.Attempt}");
        await StartAsync(Hourly, static o => (o.MaxAttempts, o.RetryDelay) = (3, TimeSpan.Zero));

        var failed = await AdvanceToAsync(Start.AddHours(1));
        Work = static (_, _) => Task.CompletedTask;
        await Client.GetWorkQueue<byte[]>(failed.QueueName).RetryAllDeadLettersAsync();
        var repaired = await WaitForAsync(static job => job is { Pending: 0, DeadLetters: 0 });

        Assert.Equal((1, "System.InvalidOperationException: attempt 3"), (failed.DeadLetters, failed.LastRun!.Error));
        Assert.Equal([1, 2, 3, 1], Runs.Select(static run => run.Attempt));
        Assert.Single(Runs.DistinctBy(static run => run.Id));
        Assert.Equal((null, failed.LastRun), (repaired.LastRun!.Error, repaired.LastFailure));
    }

    [Theory]
    [InlineData(JobOverlap.Wait, 1, 3)]
    [InlineData(JobOverlap.Skip, 1, 1)]
    [InlineData(JobOverlap.Allow, 3, 3)]
    public async Task Occurrences_during_a_long_run_wait_or_are_skipped_or_overlap(JobOverlap overlap, int concurrent, int total)
    {
        var finish = new TaskCompletionSource();
        Work = (_, token) => finish.Task.WaitAsync(token);
        await StartAsync(Hourly, o => o.Overlap = overlap);
        await StartAsync(Hourly, o => o.Overlap = overlap);

        for (int hour = 1; hour <= 3; hour++)
        {
            Clock.SetUtcNow(Start.AddHours(hour));
            await WaitForAsync(job => job.NextRun > Clock.GetUtcNow());
        }
        await Wait.UntilAsync(() => Runs.Length >= concurrent);
        int started = Runs.Length;
        finish.SetResult();
        await WaitForAsync(static job => job.Pending == 0);

        Assert.Equal((concurrent, total), (started, Runs.Length));
    }

    [Fact]
    public async Task An_attempt_fails_after_its_timeout_even_if_the_job_returns_quietly()
    {
        Work = static async (_, token) => await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StartAsync(Hourly, static o => (o.Timeout, o.MaxAttempts) = (TimeSpan.FromMinutes(10), 1));
        Clock.Advance(TimeSpan.FromHours(1));
        await Wait.UntilAsync(() => Runs.Length == 1);

        Clock.Advance(TimeSpan.FromMinutes(10));

        Assert.StartsWith("System.TimeoutException", (await WaitForAsync(static job => job.DeadLetters == 1)).LastFailure!.Error);
    }

    [Fact]
    public async Task An_attempt_that_ignores_its_timeout_fails_and_does_not_block_the_next_occurrence()
    {
        Work = static (_, _) => Task.Delay(Timeout.Infinite, CancellationToken.None);
        await StartAsync(Hourly, static o => (o.Timeout, o.MaxAttempts) = (TimeSpan.FromMinutes(10), 1));
        Clock.Advance(TimeSpan.FromHours(1));
        await Wait.UntilAsync(() => Runs.Length == 1);
        Work = static (_, _) => Task.CompletedTask;

        Clock.Advance(TimeSpan.FromHours(1));

        var listed = await WaitForAsync(job => job is { DeadLetters: 1, Pending: 0 } && Runs.Length == 2);
        Assert.Contains("ignores its cancellation token", listed.LastFailure!.Error);
    }

    [Theory, InlineData(false, 1), InlineData(true, 2)]
    public async Task Another_instance_repeats_an_interrupted_run_and_a_graceful_stop_costs_no_attempt(bool losesSession, int attempt)
    {
        Work = static (_, token) => Task.Delay(Timeout.Infinite, token);
        var first = await StartAsync(
            Hourly,
            static o => o.RetryDelay = TimeSpan.Zero,
            build: static b => b.Services.Configure<HostOptions>(static o => o.ShutdownTimeout = TimeSpan.FromSeconds(1))
        );
        Clock.Advance(TimeSpan.FromHours(1));
        await Wait.UntilAsync(() => Runs.Length == 1);
        Work = static (_, _) => Task.CompletedTask;
        await StartAsync(Hourly);

        await (losesSession ? QuorateInMemory.ExpireSessionAsync(first.Services.GetRequiredService<QuorateClient>()) : first.StopAsync());

        Assert.Null((await WaitForAsync(static job => job.Pending == 0)).LastFailure);
        Assert.Equal([(Runs[0].Id, 1), (Runs[0].Id, attempt)], Runs.Select(static run => (run.Id, run.Attempt)));
    }

    /// <summary>Release 0.4.0 takes and fails an occurrence without recording the attempt.</summary>
    [Fact]
    public async Task An_occurrence_that_failed_in_an_earlier_release_stays_a_dead_letter()
    {
        await StoreEarlierScheduleAsync("@never", Start);
        await Client
            .GetMap<long, byte[]>("jobs:instances")
            .SetAsync(long.MaxValue, [.. """{"jobs":{"Report":{"expression":"@never","timeZone":"UTC"}}}"""u8]);
        var queue = Client.GetWorkQueue<byte[]>("jobs:Report", new() { MaxAttempts = 2 });
        Assert.True(await Jobs.TriggerAsync("Report"));
        for (int i = 0; i < 2; i++)
            await (await queue.TakeAsync()).RetryAsync(TimeSpan.Zero);
        var records = Client.GetMap<string, byte[]>("jobs:attempts:use-reserve");

        var host = await StartAsync("@never", static o => o.MaxAttempts = 2);

        await Wait.UntilAsync(async () => await records.CountAsync() == 0);
        await host.StopAsync();
        Assert.Empty(Runs);
        Assert.Equal(1, await queue.DeadLetters.CountAsync());
    }
}
