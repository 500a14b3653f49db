using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Client.Tests.Hosting;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests that the work which the client runs under a grant stops with that grant, whatever the application blocks.</summary>
[Collection(nameof(StarvedPoolTests))]
[Trait("Tier", "Slow")]
public sealed class WorkUnderGrantsTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Theory]
    [InlineData("lock"), InlineData("election"), InlineData("queue")]
    public async Task A_blocked_callback_on_Lost_does_not_delay_the_token_of_the_work(string kind)
    {
        await using var client = (ConnectedClient)member.Connect();
        using var stop = new CancellationTokenSource();
        var seen = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task WorkAsync(Grant grant, CancellationToken token)
        {
            grant.Lost.Register(() => seen.TrySetResult(SpinWait.SpinUntil(() => token.IsCancellationRequested, TimeSpan.FromSeconds(10))));
            client.Root.Abandon();
            return seen.Task;
        }

        var running = RunAsync(client, kind, WorkAsync, stop.Token);

        Assert.True(await seen.Task);
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    [Theory]
    [InlineData("lock"), InlineData("election"), InlineData("queue")]
    public async Task Work_does_not_begin_if_its_grant_was_lost_while_it_waited_for_the_thread_pool(string kind)
    {
        await using var client = (ConnectedClient)member.Connect();
        using var stop = new CancellationTokenSource();
        var began = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task running = null!;

        await StarvedPool.RunAsync(() =>
        {
            client.Root.Deliver(_ => SpinWait.SpinUntil(() => Volatile.Read(ref running) is not null)); // no grant before the first await
            running = RunAsync(client, kind, (grant, _) => Task.FromResult(began.TrySetResult(grant.IsHeld)), stop.Token);
            Blocking.Run(() => client.GetCounter("answered after the grant").IncrementAsync());
            client.Root.Abandon();
        });

        if (kind == "lock")
            await Assert.ThrowsAsync<QuorateLostException>(() => running);
        Assert.True(kind == "lock" ? !began.Task.IsCompleted : await began.Task.WaitAsync(Wait.Timeout));
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    [Theory]
    [InlineData("lock", true), InlineData("lock", false), InlineData("election", false), InlineData("queue", false)]
    public async Task Tasks_that_a_failed_callback_leaves_behind_are_canceled_before_the_release(string kind, bool isSynchronous)
    {
        await using var client = member.Connect();
        using var stop = new CancellationTokenSource();
        var failure = new IOException("of the logger");
        bool? wasHeld = null;
        int runs = 0;
        Task WorkAsync(Grant grant, CancellationToken token)
        {
            if (++runs > 1)
                return stop.CancelAsync();
            token.Register(() => wasHeld = grant.IsHeld);
            token.Register(static () => throw new InvalidOperationException("of the logger, again"));
            return isSynchronous ? throw failure : Task.FromException(failure);
        }

        var thrown = await Record.ExceptionAsync(() => RunAsync(client, kind, WorkAsync, stop.Token).WaitAsync(Wait.Timeout));

        Assert.True(wasHeld);
        Assert.True(kind == "lock" ? thrown == failure : runs == 2, $"{thrown}");
    }

    [Fact]
    public async Task Only_work_that_outlasts_its_grant_is_logged()
    {
        using var provider = new FakeLoggerProvider();
        using var loggers = LoggerFactory.Create(logging => logging.AddProvider(provider));
        await using var client = new ConnectedClient(
            new QuorateClientOptions { ConnectionString = member.Address, LoggerFactory = loggers }
        );
        bool IsLogged(string name) => provider.Collector.GetSnapshot().Any(line => line.Message.Contains($"\"{name}\" has not ended"));
        Task LoseAsync(string name, Func<CancellationToken, Task> work) =>
            client
                .GetLock(name)
                .RunAsync(
                    (_, token) =>
                    {
                        client.Root.Abandon();
                        return work(token);
                    }
                );

        // A queue's run stays open after its callback, until a member has confirmed the item's completion.
        await using var grant = await client.GetLock("returned").AcquireAsync();
        using var run = new GrantWork(grant, grant.Fence.Waiter, CancellationToken.None);
        await run.WaitAsync(Task.CompletedTask);
        await Assert.ThrowsAsync<QuorateLostException>(() => LoseAsync("prompt", static token => Task.Delay(Timeout.Infinite, token)));
        await Assert.ThrowsAsync<QuorateLostException>(() => LoseAsync("late", _ => Wait.UntilAsync(() => IsLogged("late"))));

        Assert.False(IsLogged("prompt"));
        Assert.False(IsLogged("returned"));
    }

    [Fact]
    public Task Work_that_a_full_heap_kept_from_ending_is_abandoned() =>
        Task.WhenAll(AbandonAsync("lock"), AbandonAsync("election"), AbandonAsync("queue"));

    [Fact]
    public async Task A_leader_service_is_stopped_although_the_thread_pool_and_a_callback_are_blocked()
    {
        var builder = Hosts.With(member.Address);
        var calls = new System.Collections.Concurrent.ConcurrentQueue<string>();
        builder.Services.AddSingleton<Action<string>>(calls.Enqueue).AddLeaderService<PlainService>("plain");
        Leadership term = null!;
        builder.Services.AddSingleton<Action<Leadership>>(current => term = current);
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => calls.Contains("start"));

        await StarvedPool.RunAsync(() =>
        {
            term.Lost.Register(() => SpinWait.SpinUntil(() => calls.Contains("stop"), Wait.Timeout));
            ((ConnectedClient)host.Services.GetRequiredService<QuorateClient>()).Root.Abandon();
            Wait.Until(() => calls.Contains("stop"));
        });

        await Wait.UntilAsync(() => calls.SequenceEqual(["start", "stop", "start"]));
        await host.StopAsync();
    }

    [Fact]
    public async Task The_worker_of_a_fenced_queue_is_canceled_without_the_thread_pool()
    {
        await using var holder = (ConnectedClient)member.Connect();
        await using var client = member.Connect();
        await using var grant = await holder.GetLock("fence").AcquireAsync();
        var queue = client.GetWorkQueue<int>("fenced").FencedBy(grant);
        await queue.AddAsync(1);
        var began = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = queue.RunAsync(1, (_, stop) => Task.Delay(began.TrySetResult(stop) ? Timeout.Infinite : 0, stop));
        var token = await began.Task;

        await StarvedPool.RunAsync(() =>
        {
            holder.Root.Abandon();
            Wait.Until(() => token.IsCancellationRequested);
        });

        await Assert.ThrowsAsync<QuorateLostException>(() => running);
    }

    private async Task AbandonAsync(string kind)
    {
        await using var client = (ConnectedClient)member.Connect();
        using var stop = new CancellationTokenSource();
        int runs = 0;
        Task WorkAsync(Grant grant, CancellationToken token)
        {
            if (Interlocked.Increment(ref runs) > 1)
                return stop.CancelAsync();
            token.Register(static () => throw new InsufficientMemoryException());
            client.Root.Abandon();
            return new TaskCompletionSource().Task;
        }

        var failure = await Record.ExceptionAsync(() => RunAsync(client, kind, WorkAsync, stop.Token).WaitAsync(Wait.Timeout));

        Assert.True(kind == "lock" ? failure is QuorateLostException : runs == 2, $"{kind}: {failure}");
    }

    private static Task RunAsync(QuorateClient client, string kind, Func<Grant, CancellationToken, Task> work, CancellationToken stop)
    {
        string name = $"{Guid.NewGuid()}";
        return kind switch
        {
            "lock" => client.GetLock(name).RunAsync(work, stop),
            "election" => client.GetElection(name).RunAsync(work, stop),
            _ => Task.WhenAll(client.GetWorkQueue<int>(name).AddAsync(1, stop), client.GetWorkQueue<int>(name).RunAsync(1, work, stop)),
        };
    }

    private sealed class PlainService(Action<string> record, Action<Leadership> publish, Leadership term) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Record("start");

        public Task StopAsync(CancellationToken cancellationToken) => Record("stop");

        private Task Record(string call)
        {
            publish(term);
            record(call);
            return Task.CompletedTask;
        }
    }
}
