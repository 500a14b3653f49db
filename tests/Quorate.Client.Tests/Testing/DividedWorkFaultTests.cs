using System.Collections.Concurrent;
using static Quorate.QuorateFaults;

namespace Quorate.Client.Tests.Testing;

/// <summary>Tests that a search finds the mistakes with assignments, ordering keys and ids, and passes their corrections.</summary>
[Trait("Tier", "Slow")]
[Trait("Platform", "NotWine")] // its many clusters saturate Wine's server process
public class DividedWorkFaultTests
{
    [Fact]
    public async Task An_assignment_adds_one_run_for_each_instance_however_many_keys_it_has()
    {
        var report = await SearchAsync(All, static async cluster =>
        {
            var working = new ConcurrentDictionary<ExclusiveGrant, int>();
            await RunInstancesAsync(
                cluster,
                instances: 2,
                shards: 64,
                async (_, grant, own, _) =>
                {
                    working[grant] = 0;
                    await Task.Delay(-1, own);
                },
                () =>
                    Task.FromResult(
                        working
                            .Keys.Where(static g => g.IsHeld)
                            .CountBy(static g => g.Fence.Waiter!.Client)
                            .Count(static s => s.Value == 32) == 2
                    )
            );
        });
        Assert.Equal((3, LostLock), (report.Runs, report.Injected));
    }

    [Theory]
    [InlineData(true, "kept waiting for the token of its caller"), InlineData(false, "had not ended 3 s later")]
    public async Task A_callback_that_ignores_its_token_fails(bool waitsForCaller, string message)
    {
        var failure = await FailAsync(LostLock, async cluster =>
        {
            bool hasStarted = false;
            await RunInstancesAsync(
                cluster,
                instances: 1,
                shards: 1,
                async (client, grant, _, stopping) =>
                {
                    await client.GetCounter("settings").GetAsync(CancellationToken.None);
                    var working = waitsForCaller
                        ? Task.Delay(-1, stopping)
                        : Task.Delay(-1, stopping).ContinueWith(_ => Task.Delay(grant.IsHeld ? 0 : 4_000)).Unwrap();
                    hasStarted = true;
                    await working;
                },
                () => Task.FromResult(hasStarted && (cluster.Faults!.Schedule.Injected is not [] || cluster.Faults.Schedule.IsComplete))
            );
        });
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_callback_that_writes_without_its_fence_fails()
    {
        var failure = await FailAsync(LostLock, static cluster => WriteTokensAsync(cluster, isFenced: false));
        Assert.StartsWith("LostLock@map.set(owner)", failure.Replay, StringComparison.Ordinal);
        await SearchAsync(All, static cluster => WriteTokensAsync(cluster, isFenced: true));
    }

    /// <summary>In one run of ten, the new planner first waits for returning instances, and no client makes a call.</summary>
    [Fact, Trait("Tier", "Full")]
    public async Task A_write_without_its_fence_is_found_in_every_search()
    {
        for (int search = 0; search < 50; search++)
            await FailAsync(LostLock, static cluster => WriteTokensAsync(cluster, isFenced: false));
    }

    [Fact]
    public async Task Work_that_relies_on_the_order_needs_an_ordering_key()
    {
        var failure = await FailAsync(RepeatedDelivery, static cluster => WorkInOrderAsync(cluster, orderingKey: null));
        Assert.Contains("OrderingKey", failure.Message, StringComparison.Ordinal);
        var report = await SearchAsync(RepeatedDelivery, static cluster => WorkInOrderAsync(cluster, "tenant"));
        Assert.Equal(RepeatedDelivery, report.Injected);
    }

    [Fact]
    public async Task A_repeated_addition_needs_an_id()
    {
        var failure = await FailAsync(All, static cluster => AddOnceAsync(cluster, id: null));
        Assert.Contains("DeduplicationId", failure.Message, StringComparison.Ordinal);
        var report = await QuorateInMemory.RunWithFaultsAsync(
            static cluster => AddOnceAsync(cluster, "order-1"),
            static o => o.Combinations = 5
        );
        Assert.True(report.Injected.HasFlag(UnknownApplied | UnknownNotApplied));
    }

    private static Task<QuorateFaultReport> SearchAsync(QuorateFaults faults, Func<QuorateInMemoryCluster, Task> test) =>
        QuorateInMemory.RunWithFaultsAsync(test, o => (o.Faults, o.Combinations) = (faults, 0));

    private static Task<QuorateFaultException> FailAsync(QuorateFaults faults, Func<QuorateInMemoryCluster, Task> test) =>
        Assert.ThrowsAsync<QuorateFaultException>(() => SearchAsync(faults, test));

    /// <summary>Runs instances until a condition holds. A callback gets its own token, and that of the assignment's caller.</summary>
    private static async Task RunInstancesAsync(
        QuorateInMemoryCluster cluster,
        int instances,
        int shards,
        Func<QuorateClient, ExclusiveGrant, CancellationToken, CancellationToken, Task> work,
        Func<Task<bool>> isDone
    )
    {
        using var stop = new CancellationTokenSource();
        Task RunAsync(QuorateClient client) =>
            client.GetAssignment("tenants").RunAsync(shards, (_, grant, own) => work(client, grant, own, stop.Token), stop.Token);
        var running = Task.WhenAll(Enumerable.Range(0, instances).Select(_ => RunAsync(cluster.Connect())));
        await Wait.UntilAsync(isDone);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    /// <summary>Lets each owner of a shard store its token, and requires that the latest owner's token remains.</summary>
    private static async Task WriteTokensAsync(QuorateInMemoryCluster cluster, bool isFenced)
    {
        var written = new ConcurrentQueue<ExclusiveGrant>();
        await RunInstancesAsync(
            cluster,
            instances: 2,
            shards: 1,
            async (client, grant, own, _) =>
            {
                await Wait.UntilAsync(async () => await client.GetAssignment("tenants").GetStatusAsync(own) is { Instances.Count: > 1 });
                var owner = client.GetMap<int, long>("owner");
                await (isFenced ? owner.FencedBy(grant) : owner).SetAsync(0, grant.Fence.Token, own);
                written.Enqueue(grant);
            },
            () => Task.FromResult(written.Any(static grant => grant.IsHeld))
        );
        long stored = await cluster.ConnectWithoutFaults().GetMap<int, long>("owner").GetValueOrDefaultAsync(0);
        Assert.True(stored >= written.Max(static grant => grant.Fence.Token), "A former owner has overwritten its successor.");
    }

    private static async Task WorkInOrderAsync(QuorateInMemoryCluster cluster, string? orderingKey)
    {
        var queue = cluster.ConnectWithoutFaults().GetWorkQueue<int>("q");
        for (int i = 1; i <= 3; i++)
            await queue.AddAsync(i, new WorkItemOptions { OrderingKey = orderingKey });
        var handled = new ConcurrentQueue<int>();
        using var stop = new CancellationTokenSource();
        Task HandleAsync(WorkItem<int> item, CancellationToken _)
        {
            handled.Enqueue(item.Value);
            return Task.CompletedTask;
        }
        var worker = cluster.Connect().GetWorkQueue<int>("q").RunAsync(1, HandleAsync, stop.Token);
        await Wait.UntilAsync(async () => await queue.CountAsync() == 0);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        Assert.Equal(handled.Order(), handled);
        Assert.Equal([1, 2, 3], handled.Distinct());
    }

    private static async Task AddOnceAsync(QuorateInMemoryCluster cluster, string? id)
    {
        var queue = cluster.Connect().GetWorkQueue<int>("q");
        await cluster.RetryAsync(() => queue.AddAsync(1, new WorkItemOptions { DeduplicationId = id }));
        Assert.Equal(1, await cluster.ConnectWithoutFaults().GetWorkQueue<int>("q").CountAsync());
    }
}
