namespace Quorate.Client.Tests.Data;

/// <summary>The fence of a view also applies to calls that began before its grant ended (primitives.md §4).</summary>
public sealed class FencedWaitTests(MemberFixture member) : IClassFixture<MemberFixture>, IDisposable
{
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));

    private CancellationToken Limit => _limit.Token;

    public void Dispose() => _limit.Dispose();

    [Fact]
    public async Task Every_waiting_call_ends_when_its_grant_is_released()
    {
        await using var client = member.Connect();
        var grant = await client.GetLock("released").AcquireAsync(Limit);
        var waits = await BeginWaitsAsync(client, "released", grant);
        await grant.DisposeAsync();
        await AssertAllLostAsync(waits);
        await WakeAllAsync(client, "released");
        await AssertNothingTakenOrAddedAsync(client, "released");
    }

    [Fact]
    public async Task Every_waiting_call_of_an_earlier_holder_is_refused_at_its_turn()
    {
        await using var client = member.Connect();
        var first = await client.GetLock("earlier").AcquireAsync(Limit);
        var waits = await BeginWaitsAsync(client, "earlier", new Fence(first.Fence.Name, first.Fence.Token));
        await first.DisposeAsync();
        await using var second = await client.GetLock("earlier").AcquireAsync(Limit);
        await client.GetCounter("earlier").FencedBy(second).GetAsync(Limit);
        await WakeAllAsync(client, "earlier");
        await AssertAllLostAsync(waits);
        await AssertNothingTakenOrAddedAsync(client, "earlier");
    }

    [Fact]
    public async Task Every_waiting_call_of_the_current_holder_is_served()
    {
        await using var client = member.Connect();
        await using var grant = await client.GetLock("current").AcquireAsync(Limit);
        var waits = await BeginWaitsAsync(client, "current", grant);
        await WakeAllAsync(client, "current");
        await Task.WhenAll(waits.Values);
    }

    [Fact]
    public async Task Workers_stop_with_their_grant_and_the_interrupted_work_is_no_attempt()
    {
        await using var client = member.Connect();
        var queue = client.GetWorkQueue<int>("workers");
        await queue.AddAsync(1, Limit);
        var grant = await client.GetLock("workers").AcquireAsync(Limit);
        var working = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = queue
            .FencedBy(grant)
            .RunAsync(
                1,
                (_, token) =>
                {
                    working.SetResult();
                    return Task.Delay(Timeout.Infinite, token);
                },
                Limit
            );
        await working.Task.WaitAsync(Limit);
        await grant.DisposeAsync();
        await Assert.ThrowsAsync<QuorateLostException>(() => run);
        await using var item = await queue.TakeAsync(Limit);
        Assert.Equal(1, item.Attempt);
    }

    [Fact]
    public async Task An_enqueue_that_races_with_the_release_reports_what_happened()
    {
        await using var client = member.Connect();
        await using var other = member.Connect();
        var queue = other.GetQueue<int>("race", capacity: 1);
        for (int round = 0; round < (int)Amounts.Of(20, 100); round++)
        {
            await queue.EnqueueAsync(0, Limit);
            var grant = await client.GetLock("race").AcquireAsync(Limit);
            var fenced = client.GetQueue<int>("race", capacity: 1).FencedBy(grant);
            await fenced.CountAsync(Limit);
            var adding = fenced.EnqueueAsync(1, Limit);
            if (round % 4 > 0)
                await fenced.CountAsync(Limit);
            var clearing = queue.DequeueAsync(Limit);
            for (int i = 0; i < round % 5; i++)
                await fenced.CountAsync(Limit);
            await grant.DisposeAsync();
            var failure = await Record.ExceptionAsync(() => adding);
            await clearing;
            Assert.True(failure is null or QuorateLostException, failure?.ToString());
            Assert.Equal(failure is null ? 1 : 0, await queue.CountAsync(Limit));
            await queue.DeleteAsync(Limit);
        }
    }

    [Fact]
    public async Task A_write_that_was_called_before_the_release_is_applied()
    {
        await using var client = member.Connect();
        for (int round = 1; round <= 50; round++)
        {
            var grant = await client.GetLock("ahead").AcquireAsync(Limit);
            var counter = client.GetCounter("ahead").FencedBy(grant);
            await counter.GetAsync(Limit);
            var adding = counter.IncrementAsync(Limit);
            await grant.DisposeAsync();
            Assert.Equal(round, await adding);
        }
    }

    [Fact]
    public async Task Calls_that_wait_for_a_member_are_not_sent_after_their_grant_has_ended()
    {
        await using var proxy = new Relay(member.Address);
        await using var holder = member.Connect();
        await using var client = new ConnectedClient(new() { ConnectionString = proxy.Address });
        var grant = await holder.GetLock("outage").AcquireAsync(Limit);
        var counter = client.GetCounter("outage").FencedBy(grant);
        Assert.Equal(1, await counter.IncrementAsync(Limit));
        proxy.IsOpen = false;
        proxy.Cut();
        await Wait.UntilAsync(() => !client.Root.Core.IsServed);
        var committing = client.TransactAsync(
            (transaction, _) =>
            {
                transaction.Add(counter, 1);
                return Task.FromResult(true);
            },
            Limit
        );
        var waits = new Dictionary<string, Task>
        {
            ["write"] = counter.IncrementAsync(Limit),
            ["read"] = counter.GetAsync(Limit),
            ["enqueue"] = client.GetQueue<int>("outage", capacity: 1).FencedBy(grant).EnqueueAsync(1, Limit),
        };
        await grant.DisposeAsync();
        await AssertAllLostAsync(waits);
        proxy.IsOpen = true;
        await Assert.ThrowsAsync<QuorateLostException>(() => committing);
        Assert.Equal(1, await client.GetCounter("outage").GetAsync(Limit));
        Assert.Equal(0, await client.GetQueue<int>("outage", capacity: 1).CountAsync(Limit));
    }

    [Fact]
    public async Task A_registration_is_removed_although_its_fence_no_longer_passes()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("registered");
        var first = await client.GetLock("registered").AcquireAsync(Limit);
        var own = await map.FencedBy(first).RegisterAsync("own", 1, Limit);
        var replaced = await map.FencedBy(first).RegisterAsync("replaced", 1, Limit);
        await first.DisposeAsync();
        await using var second = await client.GetLock("registered").AcquireAsync(Limit);
        await map.FencedBy(second).SetAsync("replaced", 2, Limit);
        await own.DisposeAsync();
        await replaced.DisposeAsync();
        Assert.Equal([("replaced", 2)], await map.ReadAllAsync(Limit).Select(static e => (e.Key, e.Value)).ToListAsync(Limit));
    }

    /// <summary>Begins each kind of call that waits, and returns when all of them have reached the member.</summary>
    private async Task<Dictionary<string, Task>> BeginWaitsAsync(QuorateClient client, string name, Fence fence)
    {
        var full = client.GetQueue<int>($"{name}/full", capacity: 1).FencedBy(fence);
        await full.EnqueueAsync(0, Limit);
        var messages = await client.GetTopic<int>(name).FencedBy(fence).SubscribeAsync(Limit);
        var waits = new Dictionary<string, Task>
        {
            ["enqueue"] = full.EnqueueAsync(1, Limit),
            ["dequeue"] = client.GetQueue<int>($"{name}/empty", capacity: 1).FencedBy(fence).DequeueAsync(Limit),
            ["take"] = client.GetWorkQueue<int>(name).FencedBy(fence).TakeAsync(Limit),
            ["countdown"] = client.GetCountdown(name, 1).FencedBy(fence).WaitAsync(Limit),
            ["topic"] = messages.FirstAsync(Limit).AsTask(),
            ["log"] = client.GetLog<int>(name).FencedBy(fence).ReadAsync(1, Limit).FirstAsync(Limit).AsTask(),
            ["watch"] = client.GetMap<int, int>(name).FencedBy(fence).WatchAsync(Limit).FirstAsync(Limit).AsTask(),
            ["map"] = client.GetMap<int, int>(name).FencedBy(fence).FollowAsync(Limit).FirstAsync(static m => m.Count > 0, Limit).AsTask(),
            ["set"] = client.GetSet<int>(name).FencedBy(fence).FollowAsync(Limit).FirstAsync(static s => s.Count > 0, Limit).AsTask(),
        };
        await client.GetCounter(name).IncrementAsync(Limit); // the commands of one session are applied in order
        return waits;
    }

    private async Task WakeAllAsync(QuorateClient client, string name)
    {
        Assert.Equal(0, await client.GetQueue<int>($"{name}/full", capacity: 1).DequeueAsync(Limit));
        await client.GetQueue<int>($"{name}/empty", capacity: 1).EnqueueAsync(1, Limit);
        await client.GetWorkQueue<int>(name).AddAsync(1, Limit);
        await client.GetCountdown(name, 1).SignalAsync(Limit);
        await client.GetTopic<int>(name).PublishAsync(1, Limit);
        await client.GetLog<int>(name).AppendAsync(1, Limit);
        await client.GetMap<int, int>(name).SetAsync(1, 1, Limit);
        await client.GetSet<int>(name).AddAsync(1, Limit);
    }

    private async Task AssertNothingTakenOrAddedAsync(QuorateClient client, string name)
    {
        Assert.Equal(0, await client.GetQueue<int>($"{name}/full", capacity: 1).CountAsync(Limit));
        Assert.Equal(1, await client.GetQueue<int>($"{name}/empty", capacity: 1).DequeueAsync(Limit));
        await using var item = await client.GetWorkQueue<int>(name).TakeAsync(Limit);
        Assert.Equal(1, item.Attempt);
    }

    private static async Task AssertAllLostAsync(Dictionary<string, Task> waits)
    {
        foreach (var (what, wait) in waits)
            Assert.Equal((what, typeof(QuorateLostException)), (what, (await Record.ExceptionAsync(() => wait))?.GetType()));
    }
}
