using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class CancelTests : LetterHost
{
    [Fact]
    public async Task A_delayed_job_is_canceled_once_and_frees_its_memory_without_any_instance()
    {
        string id = await Jobs.EnqueueAsync(Ada, 1_000 * Hour);
        await Assert.ThrowsAsync<IOException>(() =>
            Client.TransactAsync(async (transaction, token) => throw new IOException($"{await Jobs.CancelAsync(transaction, id, token)}"))
        );
        Assert.False(await Jobs.InScope("other").CancelAsync(id));

        Assert.True(await Jobs.CancelAsync(id));

        Assert.False(await Jobs.CancelAsync(id) || await Jobs.CancelAsync("unknown") || await Jobs.CancelAsync(new('x', 9_000)));
        await WaitUntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task The_item_of_a_canceled_job_does_not_start_its_replacement()
    {
        Assert.True(await Jobs.TryEnqueueAsync("7", Ada));
        Assert.True(
            await Client.TransactAsync(
                async (transaction, token) =>
                    await Jobs.CancelAsync(transaction, "7", token) && await Jobs.TryEnqueueAsync(transaction, "7", Bob, Hour, token)
            )
        );
        await StartSenderAsync();

        await Wait.UntilAsync(async () => await Queue.CountAsync() == 0);
        Assert.Empty(Sent);
        Clock.Advance(Hour);
        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(["bob"], Sent);
    }

    [Fact]
    public async Task In_a_race_with_its_start_a_job_is_either_canceled_or_runs()
    {
        await StartSenderAsync();
        await StartSenderAsync();
        var kept = new List<string>();

        for (int i = 0; i < 200; i++)
        {
            string id = await Jobs.EnqueueAsync(new Letter($"{i}"));
            for (int roundTrips = i % 8; roundTrips > 0; roundTrips--)
                await Queue.CountAsync();
            if (!await Jobs.CancelAsync(id))
                kept.Add($"{i}");
        }

        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(kept.Order(), Sent.Order());
    }

    [Fact]
    public async Task A_job_cannot_be_canceled_while_it_runs_but_between_its_attempts()
    {
        var end = new TaskCompletionSource();
        Work = (_, token) => end.Task.WaitAsync(token);
        await StartSenderAsync(static o => o.RetryDelay = TimeSpan.Zero);
        string id = await Jobs.EnqueueAsync(Ada);
        await Wait.UntilAsync(() => Sent.Length == 1);

        Assert.False(await Jobs.CancelAsync(id));
        await Jobs.PauseAsync("Letter");
        end.SetException(new IOException("no paper"));
        await Wait.UntilAsync(() => Log.Contains($"{id} failed in attempt 1"));
        Assert.True(await Jobs.CancelAsync(id));
        await Jobs.ResumeAsync("Letter");

        await WaitUntilNothingIsLeftAsync();
        Assert.Single(Sent);
    }

    [Fact]
    public async Task A_job_counts_as_running_in_a_later_session_and_while_its_instance_stops()
    {
        var end = new TaskCompletionSource();
        Work = (_, token) => end.Task.WaitAsync(token);
        var host = await StartSenderAsync(static o => o.RetryDelay = TimeSpan.Zero);
        string id = await Jobs.EnqueueAsync(Ada);
        await Wait.UntilAsync(() => Sent.Length == 1);
        await QuorateInMemory.ExpireSessionAsync(host.Services.GetRequiredService<QuorateClient>());
        await Wait.UntilAsync(() => Sent.Length == 2);

        var stopping = host.StopAsync();
        await WaitForInstancesAsync(0);

        Assert.False(await Jobs.CancelAsync(id));
        end.SetResult();
        await stopping;
        Assert.Empty(await Client.ListPrimitivesAsync("jobs:worker").ToListAsync());
    }

    [Fact]
    public async Task Dead_letters_are_retried_removed_or_canceled_without_affecting_each_other()
    {
        Work = static (_, _) => throw new IOException("no paper");
        await StartSenderAsync(static o => (o.MaxAttempts, o.RetryDelay) = (2, TimeSpan.Zero));
        foreach (string id in (string[])["removed", "canceled", "retried"])
            Assert.True(await Jobs.TryEnqueueAsync(id, new Letter(id)));
        var failed = await WaitForAsync(static job => job is { DeadLetters: 3, LastFailure: not null });
        Work = static (_, _) => Task.CompletedTask;

        await Queue.DeadLetters.RemoveAsync((await Queue.DeadLetters.ReadAllAsync().FirstAsync()).Id);
        Assert.True(await Jobs.CancelAsync("canceled"));
        await Wait.UntilAsync(async () =>
        {
            Clock.Advance(TimeSpan.FromSeconds(5));
            return await Client.GetMap<string, Letter>(failed.ArgumentsMapName!).CountAsync() <= 1;
        });
        Assert.Equal(1, await Queue.RetryAllDeadLettersAsync());

        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(["retried"], Sent[6..]);
        Assert.Equal((0, "System.IO.IOException: no paper"), (failed.Pending, failed.LastFailure!.Error));
    }
}
