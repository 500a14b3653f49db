using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class EnqueueTests : LetterHost
{
    [Fact]
    public async Task Jobs_run_now_or_when_they_are_due_and_leave_nothing_behind()
    {
        await StartSenderAsync();
        await Jobs.EnqueueAsync(new Letter("autumn"), Start.AddMonths(7).ToOffset(9 * Hour));
        string id = await Jobs.EnqueueAsync(new Letter("soon"), TimeSpan.FromTicks(1));
        string never = await Jobs.EnqueueAsync(new Letter("never"), DateTimeOffset.MaxValue);
        await Jobs.EnqueueAsync(Ada);
        await Jobs.EnqueueAsync(Ada, -Hour);
        await Jobs.EnqueueAsync(Ada, DateTimeOffset.MinValue);

        var listed = await WaitForAsync(static job => job.Pending <= 3);
        Assert.Equal((true, 3, Start.AddTicks(1)), (listed.IsOneOff, listed.Delayed, listed.NextRun));
        Clock.Advance(Hour);
        await WaitForAsync(static job => job.Pending == 2);
        Assert.Equal((id, Start.AddTicks(1)), (Attempts.Last().Context.JobId, Attempts.Last().Context.ScheduledAt));
        Clock.SetUtcNow(Start.AddMonths(7));
        Assert.True(await Jobs.CancelAsync(never));

        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(["ada", "ada", "ada", "soon", "autumn"], Sent);
    }

    [Theory, InlineData(-5), InlineData(5)]
    public async Task A_producer_with_a_wrong_clock_follows_the_others(int hours)
    {
        await StartSenderAsync(clock: TimeProvider.System);
        var skewed = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(hours));
        await new QuorateJobs(Client, skewed).EnqueueAsync(Ada);
        await WaitUntilNothingIsLeftAsync();

        await new QuorateJobs(Client, skewed).EnqueueAsync(Bob, Hour);

        Assert.InRange(Assert.Single(await Jobs.ListAsync()).NextRun!.Value - DateTimeOffset.UtcNow, 0.5 * Hour, 1.5 * Hour);
    }

    [Fact]
    public async Task A_transaction_in_another_group_enqueues_once_and_only_if_it_commits()
    {
        await Client.Groups.CreateAsync("orders", new QuorateGroupOptions { Partitions = 1 });
        var host = await StartSenderAsync();
        var (client, jobs) = (host.Services.GetRequiredService<QuorateClient>(), host.Services.GetRequiredService<QuorateJobs>());
        var orders = client.GetGroup("orders");
        int calls = 0;

        await Assert.ThrowsAsync<IOException>(() =>
            orders.TransactAsync(async (transaction, token) => throw new IOException(await jobs.EnqueueAsync(transaction, Bob, token)))
        );
        string id = await orders.TransactAsync(
            async (transaction, token) =>
            {
                transaction.Add(orders.GetCounter("n"), await transaction.GetAsync(orders.GetCounter("n"), token));
                if (++calls == 1)
                    await Client.GetGroup("orders").GetCounter("n").AddAsync(1, token);
                return await jobs.EnqueueAsync(transaction, Ada, Hour, token);
            }
        );
        Clock.Advance(Hour);

        await WaitUntilNothingIsLeftAsync();
        Assert.Equal((2, id), (calls, Assert.Single(Attempts).Context.JobId));
        Assert.DoesNotContain(Log.GetSnapshot(), static record => record.Level >= Microsoft.Extensions.Logging.LogLevel.Warning);
        await orders.TransactAsync((_, token) => jobs.EnqueueAsync(Ada, token));
        await Wait.UntilAsync(() => Log.Contains("Pass the outer transaction"));
    }

    [Fact]
    public async Task A_chosen_id_is_taken_while_its_job_exists_and_for_ten_minutes()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddSender(builder.Services).AddSingleton<TimeProvider>(Clock).AddQuorateClient().UseQuorateInMemory();
        using var host = builder.Build();
        await host.StartAsync();
        var (client, jobs) = (host.Services.GetRequiredService<QuorateClient>(), host.Services.GetRequiredService<QuorateJobs>());

        Assert.Single(await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => jobs.TryEnqueueAsync("7", Ada))), true);
        await WaitUntilNothingIsLeftAsync(client);
        Clock.Advance(TimeSpan.FromMinutes(9.9));
        Assert.False(await jobs.TryEnqueueAsync("7", Ada));
        Clock.Advance(TimeSpan.FromMinutes(0.1));
        Assert.Single(
            await client.TransactAsync(
                (transaction, token) =>
                    Task.WhenAll(Enumerable.Range(0, 8).Select(_ => jobs.TryEnqueueAsync(transaction, "7", Bob, 2 * Hour, token)))
            ),
            true
        );
        Clock.Advance(Hour);
        Assert.False(await jobs.TryEnqueueAsync("7", Ada));
        Clock.Advance(Hour);

        await WaitUntilNothingIsLeftAsync(client);
        Assert.Equal(["ada", "bob"], Sent);
        await host.StopAsync();
    }

    [Fact]
    public Task A_repeated_call_with_a_chosen_id_enqueues_once_under_every_fault() =>
        QuorateInMemory.RunWithFaultsAsync(
            static async cluster =>
            {
                var jobs = new QuorateJobs(cluster.Connect());
                await cluster.RetryAsync(() => jobs.TryEnqueueAsync("7", Ada, Hour));
                Assert.Equal(1, Assert.Single(await new QuorateJobs(cluster.ConnectWithoutFaults()).ListAsync()).Pending);
            },
            static o => o.Combinations = (int)Amounts.Of(0, 20)
        );

    [Fact, Trait("Tier", "Full")]
    public Task A_delayed_job_runs_and_ends_under_every_fault() =>
        QuorateInMemory.RunWithFaultsAsync(async cluster =>
        {
            Attempts.Clear();
            var observer = cluster.ConnectWithoutFaults();
            await new QuorateJobs(observer).EnqueueAsync(Ada, TimeSpan.FromTicks(1));
            var builder = Host.CreateEmptyApplicationBuilder(null);
            AddSender(builder.Services).AddQuorateClient().UseQuorateInMemory(cluster);
            using var host = builder.Build();
            await host.StartAsync();
            await WaitUntilNothingIsLeftAsync(observer);
            await host.StopAsync();
            Assert.NotEmpty(Sent);
        });

    [Fact]
    public async Task What_cannot_be_stored_is_refused_without_a_trace()
    {
        await Assert.ThrowsAsync<NotSupportedException>(() => Jobs.EnqueueAsync(new Lossy(new([1, 2]))));
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.EnqueueAsync(new Letter(new('x', 4_200_000))));
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.EnqueueAsync<IQuorateJobArguments>(Ada));
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.EnqueueAsync(new Generic<int>(1)));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Jobs.EnqueueAsync<Letter>(null!));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Jobs.EnqueueAsync(Ada, Timeout.InfiniteTimeSpan));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Jobs.EnqueueAsync(Ada, TimeSpan.MaxValue));
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.TryEnqueueAsync(new('i', 201), Ada));
        Assert.All([0, 1_001], count =>
            Assert.Throws<ArgumentException>(() => AddSender(new ServiceCollection(), o => o.Parallelism = count))
        );
        Assert.Throws<ArgumentException>(() => AddSender(AddSender(new ServiceCollection())));
        Assert.Empty(await Client.ListPrimitivesAsync("jobs").ToListAsync());

        Assert.True(await Jobs.TryEnqueueAsync(new('i', 200), new Letter(new('x', 3_990_000))));
        await StartSenderAsync();
        await WaitUntilNothingIsLeftAsync();
        Assert.Equal(3_990_000, Assert.Single(Sent).Length);
    }

    private sealed record Lossy(Stack<int> Pages) : IQuorateJobArguments;

    private sealed record Generic<T>(T Value) : IQuorateJobArguments;
}
