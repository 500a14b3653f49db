using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class ManagementTests : LetterHost
{
    [Fact]
    public async Task The_status_follows_a_job_from_its_delay_to_its_end()
    {
        var end = new TaskCompletionSource();
        Work = (_, token) => end.Task.WaitAsync(token);
        Assert.Null(await Jobs.GetStatusAsync("7"));
        await Jobs.TryEnqueueAsync("7", Ada, Hour);
        await Jobs.TryEnqueueAsync("8", Bob);
        Assert.Equal(new("7", "Letter", QuorateJobState.Delayed, Start + Hour), await Jobs.GetStatusAsync("7"));
        Assert.Equal(new("8", "Letter", QuorateJobState.Queued, Start), await Jobs.GetStatusAsync("8"));
        await Jobs.CancelAsync("8");
        await StartSenderAsync(static o => (o.MaxAttempts, o.RetryDelay) = (2, TimeSpan.Zero));

        Clock.Advance(Hour);
        await Wait.UntilAsync(async () =>
            await Jobs.GetStatusAsync("7") is { State: QuorateJobState.Running, Attempts: 1, LastError: null }
        );
        end.SetException(new IOException("no paper"));
        await Wait.UntilAsync(async () =>
            await Jobs.GetStatusAsync("7")
                is { State: QuorateJobState.DeadLetter, Attempts: 2, LastError: "System.IO.IOException: no paper" }
        );
        Work = static (_, _) => Task.CompletedTask;
        await Queue.RetryAllDeadLettersAsync();

        await Wait.UntilAsync(async () => await Jobs.GetStatusAsync("7") is null);
        Assert.Equal([1, 2, 1], Attempts.Select(static attempt => attempt.Context.Attempt));
    }

    [Theory, InlineData("stop"), InlineData("replace"), InlineData("remove")]
    public async Task A_running_job_loses_its_token_and_is_not_retried(string how)
    {
        var canceled = new TaskCompletionSource();
        Work = async (_, token) =>
        {
            await using var registration = token.Register(canceled.SetResult);
            await canceled.Task;
        };
        await StartSenderAsync(static o => o.RetryDelay = TimeSpan.Zero);
        string id = await Jobs.EnqueueAsync(Ada);
        await Wait.UntilAsync(() => Sent.Length == 1);
        Work = static (_, _) => Task.CompletedTask;

        Assert.False(await Jobs.CancelAsync(id) || await Jobs.StopAsync("unknown"));
        Assert.True(
            await (
                how switch
                {
                    "stop" => Jobs.StopAsync(id),
                    "replace" => Jobs.ReplaceAsync(id, Bob),
                    _ => Jobs.RemoveAsync("Letter"),
                }
            )
        );

        await canceled.Task.WaitAsync(Wait.Timeout);
        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(how == "replace" ? ["ada", "bob"] : ["ada"], Sent);
    }

    [Fact]
    public async Task A_replacement_runs_whether_the_job_is_waiting_or_has_just_finished()
    {
        await StartSenderAsync();
        await Jobs.TryEnqueueAsync("7", new Letter("never"), Hour);

        Assert.True(await Jobs.ReplaceAsync("7", Ada));
        await WaitUntilNothingIsLeftAsync();
        Assert.False(await Jobs.TryEnqueueAsync("7", Bob) || await Jobs.ReplaceAsync("7", Bob, Hour));
        Clock.Advance(Hour);

        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(["ada", "bob"], Sent);
    }

    [Fact]
    public async Task A_delivery_that_never_started_leaves_a_failing_job_exactly_its_attempts()
    {
        await Jobs.EnqueueAsync(Ada);
        for (int i = 0; i < 2; i++)
            await (await Queue.TakeAsync()).RetryAsync(TimeSpan.Zero);
        Work = static (_, _) => throw new IOException("no paper");

        await StartSenderAsync(static o => (o.MaxAttempts, o.RetryDelay) = (3, TimeSpan.Zero));

        await WaitForAsync(job => job.DeadLetters == 1 && Sent.Length >= 3);
        Assert.Equal([1, 2, 3], Attempts.Select(static attempt => attempt.Context.Attempt));
        Assert.True(await Queue.DeadLetters.ReadAllAsync().SingleAsync() is { Attempts: 3, LastError: "System.IO.IOException: no paper" });
    }

    [Theory, InlineData("jobs.md"), InlineData("one-off-jobs.md")]
    public async Task The_retries_of_the_guides_outlast_an_outage_of_eleven_hours(string guide)
    {
        int attempts = int.Parse(
            Regex.Match(await File.ReadAllTextAsync(Checkout.PathOf($"docs/build/{guide}")), @"o\.MaxAttempts = (\d+)").Groups[1].Value
        );
        Work = (_, _) => Clock.GetUtcNow() < Start + 11 * Hour ? throw new IOException("The mail server is down.") : Task.CompletedTask;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddSender(builder.Services, o => o.MaxAttempts = attempts)
            .AddSingleton<TimeProvider>(Clock)
            .AddQuorateClient()
            .UseQuorateInMemory();
        using var host = builder.Build();
        await host.StartAsync();
        var (client, jobs) = (host.Services.GetRequiredService<QuorateClient>(), host.Services.GetRequiredService<QuorateJobs>());
        var queue = client.GetWorkQueue<byte[]>(Queue.Name);

        await jobs.EnqueueAsync(Ada);
        for (int failed = 1; Clock.GetUtcNow() < Start + 11 * Hour; failed++)
        {
            await Wait.UntilAsync(async () =>
                await queue.ReadAllAsync().AnyAsync(item => item.State == WorkItemState.Delayed && item.Attempts == failed)
            );
            Clock.Advance(TimeSpan.FromSeconds(5 << (failed - 1)));
        }

        await WaitUntilNothingIsLeftAsync(client);
        Assert.Equal(attempts, Sent.Length);
        await host.StopAsync();
    }
}
