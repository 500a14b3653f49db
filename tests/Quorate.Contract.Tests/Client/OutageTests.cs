namespace Quorate.Contract.Tests.Client;

/// <summary>How calls end when no member answers for longer than the session timeout (docs/client.md and docs/primitives).</summary>
public sealed class OutageTests(Outage outage) : IClassFixture<Outage>
{
    internal static readonly Func<OutageScene, Task>[] Scripts =
    [
        A_grant_is_lost_for_good_before_another_client_gets_the_lock,
        A_waiter_asks_again_and_a_leader_becomes_a_candidate_again,
        Calls_without_a_token_and_Try_methods_give_up_and_calls_with_a_token_wait,
        A_write_that_was_sent_happens_at_most_once,
        A_registered_entry_is_made_again_and_streams_continue,
        Ids_in_hand_are_used_up_before_NextAsync_fails,
        Waiting_ends_at_a_barrier_and_a_full_queue_and_continues_at_a_countdown,
        A_lost_item_can_be_completed_until_another_worker_has_it_and_RunAsync_continues,
    ];

    public static TheoryData<string, string> Scenes
    {
        get
        {
            var scenes = new TheoryData<string, string>();
            foreach (var script in Scripts)
            {
                scenes.Add(script.Method.Name, "default");
                scenes.Add(script.Method.Name, SharedCluster.Group);
            }
            return scenes;
        }
    }

    [Theory, MemberData(nameof(Scenes))]
    public Task During_an_outage(string promise, string group) => outage.ResultOf(promise, group);

    private static async Task A_grant_is_lost_for_good_before_another_client_gets_the_lock(OutageScene scene)
    {
        var rw = scene.Client.GetReaderWriterLock(scene.Name);
        await using var writer = await rw.AcquireWriteLockAsync(scene.Stop);
        var held = new TaskCompletionSource<ExclusiveGrant>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = scene
            .Client.GetLock(scene.Name)
            .RunAsync(
                (grant, token) =>
                {
                    held.SetResult(grant);
                    return Task.Delay(Timeout.Infinite, token);
                },
                scene.Stop
            );
        var lost = await held.Task;
        var next = scene.Survivor.GetLock(scene.Name).AcquireAsync(scene.Stop);
        await scene.BeginAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => running);
        await Wait.UntilAsync(() => writer.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<QuorateLostException>(() => rw.DowngradeAsync(writer, scene.Stop));
        await Assert.ThrowsAsync<QuorateLostException>(() => scene.Client.GetCounter(scene.Name).FencedBy(writer).GetAsync(scene.Stop));
        Assert.False(next.IsCompleted);
        await scene.EndAsync();
        await using var successor = await next;
        await scene.FlushAsync();
        Assert.Equal((true, false), (successor.Fence.Token > lost.Fence.Token, writer.IsHeld));
    }

    private static async Task A_waiter_asks_again_and_a_leader_becomes_a_candidate_again(OutageScene scene)
    {
        var held = await scene.Survivor.GetLock(scene.Name).AcquireAsync(scene.Stop);
        var waiting = scene.Client.GetLock(scene.Name).AcquireAsync(scene.Stop);
        var leads = OutageScene.NewSignal();
        var leading = scene
            .Client.GetElection(scene.Name)
            .RunAsync((_, token) => leads.TrySetResult() ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask, scene.Stop);
        await leads.Task;
        await scene.BeginAsync();
        await scene.EndAsync();
        await leading;
        await held.DisposeAsync();
        await (await waiting).DisposeAsync();
    }

    private static async Task Calls_without_a_token_and_Try_methods_give_up_and_calls_with_a_token_wait(OutageScene scene)
    {
        var (map, mutex) = (scene.Client.GetMap<int, int>(scene.Name), scene.Client.GetLock(scene.Name));
        await map.SetAsync(1, 7, scene.Stop);
        await scene.BeginAsync();
        await scene.WaitForLossAsync();
        var (read, write) = (map.GetAsync(1, scene.Stop), map.SetAsync(2, 7, scene.Stop));
        Task[] calls =
        [
            map.GetAsync(1),
            map.SetAsync(3, 7),
            mutex.AcquireAsync(),
            mutex.TryAcquireAsync(Timeout.InfiniteTimeSpan, scene.Stop),
            map.FollowAsync().FirstAsync().AsTask(),
            map.RegisterAsync(4, 7),
        ];
        foreach (var call in calls)
            await Assert.ThrowsAsync<QuorateUnavailableException>(() => call);
        await scene.EndAsync();
        await write;
        Assert.Equal((7, 2), ((await read)!.Value, await map.CountAsync(scene.Stop)));
        Assert.Null(await mutex.GetHolderAsync(scene.Stop));
    }

    private static async Task A_write_that_was_sent_happens_at_most_once(OutageScene scene)
    {
        var counter = scene.Client.GetCounter(scene.Name);
        await scene.BeginAsync();
        var failure = await Assert.ThrowsAnyAsync<QuorateException>(() => counter.IncrementAsync());
        // Unavailable is right only if the client has noticed the outage before it could send the write.
        Assert.True(failure is QuorateOutcomeUnknownException or QuorateUnavailableException, failure.ToString());
        await scene.EndAsync();
        await scene.FlushAsync();
        Assert.InRange(await counter.GetAsync(scene.Stop), 0, failure is QuorateUnavailableException ? 0 : 1);
    }

    private static async Task A_registered_entry_is_made_again_and_streams_continue(OutageScene scene)
    {
        var map = scene.Client.GetMap<int, int>(scene.Name);
        await using var registered = await map.RegisterAsync(1, 7, scene.Stop);
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        long before = (await changes.NextAsync()).Entry!.Version;
        var messages = await scene.Client.GetTopic<int>(scene.Name).SubscribeAsync();
        await scene.BeginAsync();
        await scene.EndAsync();
        await scene.Survivor.GetTopic<int>(scene.Name).PublishAsync(8, scene.Stop);
        Assert.Null((await changes.NextAsync()).Entry);
        Assert.True((await changes.NextAsync()).Entry is { Value: 7 } entry && entry.Version > before);
        Assert.True(await messages.FirstAsync() is { Value: 8, Missed: 0 });
    }

    private static async Task Ids_in_hand_are_used_up_before_NextAsync_fails(OutageScene scene)
    {
        var ids = scene.Client.GetIdGenerator(scene.Name);
        Assert.Equal(1, await ids.NextAsync(scene.Stop));
        await scene.BeginAsync();
        for (int id = 2; id <= 16; id++)
            Assert.Equal(id, await ids.NextAsync());
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => ids.NextAsync());
        var waiting = ids.NextAsync(scene.Stop);
        await scene.EndAsync();
        Assert.True(await waiting > 16);
    }

    private static async Task Waiting_ends_at_a_barrier_and_a_full_queue_and_continues_at_a_countdown(OutageScene scene)
    {
        var queue = scene.Client.GetQueue<int>(scene.Name, 1);
        await queue.EnqueueAsync(1, scene.Stop);
        var enqueuing = queue.EnqueueAsync(2, scene.Stop);
        var arrived = scene.Client.GetBarrier(scene.Name, 2).SignalAndWaitAsync(scene.Stop);
        var counting = scene.Client.GetCountdown(scene.Name, 1).WaitAsync(scene.Stop);
        await scene.FlushAsync();
        await scene.BeginAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => arrived);
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => enqueuing);
        await scene.EndAsync();
        await scene.Survivor.GetCountdown(scene.Name, 1).SignalAsync(scene.Stop);
        await counting;
    }

    private static async Task A_lost_item_can_be_completed_until_another_worker_has_it_and_RunAsync_continues(OutageScene scene)
    {
        var queue = scene.Client.GetWorkQueue<int>(scene.Name, new WorkQueueOptions { RetryDelay = TimeSpan.FromDays(1) });
        await queue.AddAsync(1, scene.Stop);
        await using var item = await queue.TakeAsync(scene.Stop);
        var worked = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = queue.RunAsync(2, (next, _) => Task.FromResult(worked.TrySetResult(next.Value)), scene.Stop);
        await scene.BeginAsync();
        await Wait.UntilAsync(() => item.Lost.IsCancellationRequested);
        await scene.EndAsync();
        await item.CompleteAsync(scene.Stop);
        await scene.Survivor.GetWorkQueue<int>(scene.Name).AddAsync(2, scene.Stop);
        Assert.Equal(2, await worked.Task);
        await Wait.UntilAsync(async () => await queue.CountAsync(scene.Stop) == 0);
    }
}
