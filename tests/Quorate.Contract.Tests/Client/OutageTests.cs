namespace Quorate.Contract.Tests.Client;

/// <summary>
/// How calls end when no member answers for longer than the session timeout (docs/build/client.md and docs/build/primitives).
/// </summary>
public sealed class OutageTests(OutageFixture outage) : IClassFixture<OutageFixture>
{
    internal static readonly Func<OutageScenario, Task>[] Scripts =
    [
        A_grant_is_lost_permanently_before_another_client_gets_the_lock,
        A_waiter_requests_the_lock_again_and_a_leader_becomes_a_candidate_again,
        Calls_without_a_token_and_Try_methods_give_up_and_calls_with_a_token_wait,
        A_write_that_was_sent_happens_at_most_once,
        A_registered_entry_is_recreated_and_streams_continue,
        Reserved_ids_are_used_up_before_NextAsync_fails,
        Waiting_ends_at_a_barrier_and_a_full_queue_and_continues_at_a_countdown,
        A_lost_item_can_be_completed_until_another_worker_has_it_and_RunAsync_continues,
    ];

    public static TheoryData<string, string> Scenarios
    {
        get
        {
            var scenarios = new TheoryData<string, string>();
            foreach (var script in Scripts)
            {
                scenarios.Add(script.Method.Name, "default");
                scenarios.Add(script.Method.Name, SharedCluster.Group);
            }
            return scenarios;
        }
    }

    [Theory, MemberData(nameof(Scenarios))]
    public Task During_an_outage(string promise, string group) => outage.ResultOf(promise, group);

    private static async Task A_grant_is_lost_permanently_before_another_client_gets_the_lock(OutageScenario scenario)
    {
        var rw = scenario.Client.GetReaderWriterLock(scenario.Name);
        await using var writer = await rw.AcquireWriteLockAsync(scenario.Stop);
        var held = new TaskCompletionSource<ExclusiveGrant>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = scenario
            .Client.GetLock(scenario.Name)
            .RunAsync(
                (grant, token) =>
                {
                    held.SetResult(grant);
                    return Task.Delay(Timeout.Infinite, token);
                },
                scenario.Stop
            );
        var lost = await held.Task;
        var next = scenario.Survivor.GetLock(scenario.Name).AcquireAsync(scenario.Stop);
        await scenario.BeginAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => running);
        await Wait.UntilAsync(() => writer.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<QuorateLostException>(() => rw.DowngradeAsync(writer, scenario.Stop));
        await Assert.ThrowsAsync<QuorateLostException>(() =>
            scenario.Client.GetCounter(scenario.Name).FencedBy(writer).GetAsync(scenario.Stop)
        );
        Assert.False(next.IsCompleted);
        await scenario.EndAsync();
        await using var successor = await next;
        await scenario.FlushAsync();
        Assert.Equal((true, false), (successor.Fence.Token > lost.Fence.Token, writer.IsHeld));
    }

    private static async Task A_waiter_requests_the_lock_again_and_a_leader_becomes_a_candidate_again(OutageScenario scenario)
    {
        var held = await scenario.Survivor.GetLock(scenario.Name).AcquireAsync(scenario.Stop);
        var waiting = scenario.Client.GetLock(scenario.Name).AcquireAsync(scenario.Stop);
        var leads = OutageScenario.NewSignal();
        var leading = scenario
            .Client.GetElection(scenario.Name)
            .RunAsync((_, token) => leads.TrySetResult() ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask, scenario.Stop);
        await leads.Task;
        await scenario.BeginAsync();
        await scenario.EndAsync();
        await leading;
        await held.DisposeAsync();
        await (await waiting).DisposeAsync();
    }

    private static async Task Calls_without_a_token_and_Try_methods_give_up_and_calls_with_a_token_wait(OutageScenario scenario)
    {
        var (map, mutex) = (scenario.Client.GetMap<int, int>(scenario.Name), scenario.Client.GetLock(scenario.Name));
        await map.SetAsync(1, 7, scenario.Stop);
        await scenario.BeginAsync();
        await scenario.WaitForLossAsync();
        var (read, write) = (map.GetAsync(1, scenario.Stop), map.SetAsync(2, 7, scenario.Stop));
        Task[] calls =
        [
            map.GetAsync(1),
            map.SetAsync(3, 7),
            mutex.AcquireAsync(),
            mutex.TryAcquireAsync(Timeout.InfiniteTimeSpan, scenario.Stop),
            map.FollowAsync().FirstAsync().AsTask(),
            map.RegisterAsync(4, 7),
        ];
        foreach (var call in calls)
            await Assert.ThrowsAsync<QuorateUnavailableException>(() => call);
        await scenario.EndAsync();
        await write;
        Assert.Equal((7, 2), ((await read)!.Value, await map.CountAsync(scenario.Stop)));
        Assert.Null(await mutex.GetHolderAsync(scenario.Stop));
    }

    private static async Task A_write_that_was_sent_happens_at_most_once(OutageScenario scenario)
    {
        var counter = scenario.Client.GetCounter(scenario.Name);
        await scenario.BeginAsync();
        var failure = await Assert.ThrowsAnyAsync<QuorateException>(() => counter.IncrementAsync());
        // Unavailable is right only if the client has noticed the outage before it could send the write.
        Assert.True(failure is QuorateOutcomeUnknownException or QuorateUnavailableException, failure.ToString());
        await scenario.EndAsync();
        await scenario.FlushAsync();
        Assert.InRange(await counter.GetAsync(scenario.Stop), 0, failure is QuorateUnavailableException ? 0 : 1);
    }

    private static async Task A_registered_entry_is_recreated_and_streams_continue(OutageScenario scenario)
    {
        var map = scenario.Client.GetMap<int, int>(scenario.Name);
        await using var registered = await map.RegisterAsync(1, 7, scenario.Stop);
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        long before = (await changes.NextAsync()).Entry!.Version;
        var messages = await scenario.Client.GetTopic<int>(scenario.Name).SubscribeAsync();
        await scenario.BeginAsync();
        await scenario.EndAsync();
        await scenario.Survivor.GetTopic<int>(scenario.Name).PublishAsync(8, scenario.Stop);
        Assert.Null((await changes.NextAsync()).Entry);
        Assert.True((await changes.NextAsync()).Entry is { Value: 7 } entry && entry.Version > before);
        Assert.True(await messages.FirstAsync() is { Value: 8, Missed: 0 });
    }

    private static async Task Reserved_ids_are_used_up_before_NextAsync_fails(OutageScenario scenario)
    {
        var ids = scenario.Client.GetIdGenerator(scenario.Name);
        Assert.Equal(1, await ids.NextAsync(scenario.Stop));
        await scenario.BeginAsync();
        for (int id = 2; id <= 16; id++)
            Assert.Equal(id, await ids.NextAsync());
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => ids.NextAsync());
        var waiting = ids.NextAsync(scenario.Stop);
        await scenario.EndAsync();
        Assert.True(await waiting > 16);
    }

    private static async Task Waiting_ends_at_a_barrier_and_a_full_queue_and_continues_at_a_countdown(OutageScenario scenario)
    {
        var queue = scenario.Client.GetQueue<int>(scenario.Name, 1);
        await queue.EnqueueAsync(1, scenario.Stop);
        var enqueuing = queue.EnqueueAsync(2, scenario.Stop);
        var arrived = scenario.Client.GetBarrier(scenario.Name, 2).SignalAndWaitAsync(scenario.Stop);
        var counting = scenario.Client.GetCountdown(scenario.Name, 1).WaitAsync(scenario.Stop);
        await scenario.FlushAsync();
        await scenario.BeginAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => arrived);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => enqueuing);
        await scenario.EndAsync();
        await scenario.Survivor.GetCountdown(scenario.Name, 1).SignalAsync(scenario.Stop);
        await counting;
    }

    private static async Task A_lost_item_can_be_completed_until_another_worker_has_it_and_RunAsync_continues(OutageScenario scenario)
    {
        var queue = scenario.Client.GetWorkQueue<int>(scenario.Name, new WorkQueueOptions { RetryDelay = TimeSpan.FromDays(1) });
        await queue.AddAsync(1, scenario.Stop);
        await using var item = await queue.TakeAsync(scenario.Stop);
        var worked = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = queue.RunAsync(2, (next, _) => Task.FromResult(worked.TrySetResult(next.Value)), scenario.Stop);
        await scenario.BeginAsync();
        await Wait.UntilAsync(() => item.Lost.IsCancellationRequested);
        await scenario.EndAsync();
        await item.CompleteAsync(scenario.Stop);
        await scenario.Survivor.GetWorkQueue<int>(scenario.Name).AddAsync(2, scenario.Stop);
        Assert.Equal(2, await worked.Task);
        await Wait.UntilAsync(async () => await queue.CountAsync(scenario.Stop) == 0);
    }
}
