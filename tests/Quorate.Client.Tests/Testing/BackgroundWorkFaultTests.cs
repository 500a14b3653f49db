using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Quorate.QuorateFaults;

namespace Quorate.Client.Tests.Testing;

/// <summary>Tests that a search finds the common mistakes of background work, and passes their corrections.</summary>
[Trait("Tier", "Slow")]
[Trait("Platform", "NotWine")] // its many clusters saturate Wine's server process
public class BackgroundWorkFaultTests
{
    [Fact]
    public async Task One_worker_that_relies_on_the_order_of_a_work_queue_fails()
    {
        var failure = await FailAsync(RepeatedDelivery, static async cluster => Assert.Equal([1, 2, 3], await WorkAsync(cluster)));
        Assert.Equal("RepeatedDelivery@attempt(q)#1", failure.Replay);
        Assert.Contains("keeps no order", failure.Message, StringComparison.Ordinal);
        await SearchAsync(RepeatedDelivery, static async cluster => Assert.Equal([1, 2, 3], (await WorkAsync(cluster)).Order()));
    }

    [Fact]
    public async Task A_registered_entry_is_missing_for_a_while_and_then_returns()
    {
        var report = await SearchAsync(LostLock, static async cluster =>
        {
            var seen = cluster.ConnectWithoutFaults().GetMap<string, int>("alive");
            await using var changes = seen.WatchAsync().GetAsyncEnumerator();
            await seen.SetAsync("begin", 0);
            await changes.MoveNextAsync();
            await using var own = await cluster.Connect().GetMap<string, int>("alive").RegisterAsync("a", 1);
            for (int i = 0; i < (cluster.Faults!.Schedule.Injected is [] ? 1 : 3); i++)
                await changes.MoveNextAsync();
            Assert.True(await seen.ContainsKeyAsync("a"));
        });
        Assert.Equal(new(2, LostLock, 0), report);
    }

    [Fact]
    public async Task Instances_that_take_a_registration_for_exclusion_fail()
    {
        var failure = await FailAsync(LostLock, static async cluster =>
        {
            var (first, second) = (cluster.Connect().GetMap<int, int>("alive"), cluster.ConnectWithoutFaults().GetMap<int, int>("alive"));
            await using var view = second.FollowAsync().GetAsyncEnumerator();
            await view.MoveNextAsync();
            await using var own = await first.RegisterAsync(1, 1);
            await view.MoveNextAsync();
            var next = view.MoveNextAsync().AsTask();
            await first.GetAsync(1);
            await second.SetAsync(2, 2);
            await next;
            Assert.True(view.Current.ContainsKey(1), "The second instance would take over the work of the first.");
        });
        Assert.Equal(LostLock, failure.Faults);
    }

    [Fact]
    public async Task A_leader_that_waits_for_the_token_of_its_caller_fails()
    {
        var failure = await FailAsync(LostLock, static cluster => LeadAsync(cluster, static (_, stopping) => Task.Delay(-1, stopping)));
        Assert.Contains(
            "Election \"e\" lost its grant, and kept waiting for the token of its caller",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_leader_that_ends_after_the_test_has_stopped_it_passes_within_the_grace_period()
    {
        var report = await SearchAsync(LostLock, static cluster => LeadAsync(cluster, static async (own, _) =>
            {
                await Task.Delay(-1, own)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                await Task.Delay(300, CancellationToken.None);
            }));
        Assert.Equal(LostLock, report.Injected);
    }

    [Fact]
    public async Task A_loop_of_takes_that_relies_on_the_order_fails()
    {
        var failure = await FailAsync(RepeatedDelivery, static async cluster =>
        {
            await cluster.ConnectWithoutFaults().GetWorkQueue<int>("q").AddRangeAsync([1, 2]);
            await using var first = await cluster.Connect().GetWorkQueue<int>("q").TakeAsync();
            Assert.Equal(1, first.Value);
        });
        Assert.Equal("RepeatedDelivery@attempt(q)#1", failure.Replay);
    }

    [Fact]
    public async Task A_hosted_leader_that_stops_only_with_its_application_fails()
    {
        var failure = await FailAsync(LostLock, static async cluster =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            var rounds = new ConcurrentQueue<int>();
            builder.Services.AddQuorateClient().AddSingleton(rounds).AddLeaderService<DeafLeader>("e").UseQuorateInMemory(cluster);
            using var host = builder.Build();
            await host.StartAsync();
            await Wait.UntilAsync(() => rounds.Count >= 10);
            var counter = cluster.ConnectWithoutFaults().GetCounter("c");
            for (int i = 0; i < 20; i++)
                await counter.AddAsync(1); // outlasts the calls that take the grant away, however busy the machine is
            await host.StopAsync();
        });
        Assert.Contains("lost its grant, and had not ended 3 s later", failure.Message, StringComparison.Ordinal);
    }

    private static Task<QuorateFaultReport> SearchAsync(QuorateFaults faults, Func<QuorateInMemoryCluster, Task> test) =>
        QuorateInMemory.RunWithFaultsAsync(test, o => (o.Faults, o.Combinations) = (faults, 0));

    private static Task<QuorateFaultException> FailAsync(QuorateFaults faults, Func<QuorateInMemoryCluster, Task> test) =>
        Assert.ThrowsAsync<QuorateFaultException>(() => SearchAsync(faults, test));

    /// <summary>Returns the items in the order of their first runs.</summary>
    private static async Task<List<int>> WorkAsync(QuorateInMemoryCluster cluster)
    {
        await cluster.ConnectWithoutFaults().GetWorkQueue<int>("q").AddRangeAsync([1, 2, 3]);
        var handled = new ConcurrentQueue<int>();
        using var stop = new CancellationTokenSource();
        var worker = cluster
            .Connect()
            .GetWorkQueue<int>("q")
            .RunAsync(
                1,
                (item, _) =>
                {
                    handled.Enqueue(item.Value);
                    return Task.CompletedTask;
                },
                stop.Token
            );
        await Wait.UntilAsync(() => handled.Distinct().Count() == 3);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        return [.. handled.Distinct()];
    }

    /// <summary>Runs a leader that makes a call, and then works with its own token and that of its caller.</summary>
    private static async Task LeadAsync(QuorateInMemoryCluster cluster, Func<CancellationToken, CancellationToken, Task> work)
    {
        using var stop = new CancellationTokenSource();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = cluster.Connect();
        var leading = client
            .GetElection("e")
            .RunAsync(
                async (_, own) =>
                {
                    await client.GetCounter("settings").GetAsync(own);
                    var working = work(own, stop.Token);
                    started.TrySetResult();
                    await working;
                },
                stop.Token
            );
        await started.Task;
        await stop.CancelAsync();
        await leading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private sealed class DeafLeader(IHostApplicationLifetime lifetime, ConcurrentQueue<int> rounds) : IHostedService
    {
        private Task _running = Task.CompletedTask;

        /// <summary>Starts at once. A <see cref="BackgroundService"/> never runs if it loses its grant before it gets a thread.</summary>
        public Task StartAsync(CancellationToken cancellationToken)
        {
            _running = RunAsync();
            return Task.CompletedTask;
        }

        public async Task StopAsync(CancellationToken cancellationToken) =>
            await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        private async Task RunAsync()
        {
            for (; ; rounds.Enqueue(0))
                await Task.Delay(10, lifetime.ApplicationStopping);
        }
    }
}
