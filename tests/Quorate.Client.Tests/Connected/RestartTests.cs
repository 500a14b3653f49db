namespace Quorate.Client.Tests.Connected;

/// <summary>Tests how a client continues after an exception in its loop (hosts.md §2).</summary>
[Trait("Tier", "Slow")]
public sealed class RestartTests(MemberFixture member) : IClassFixture<MemberFixture>, IDisposable
{
    private readonly CancellationTokenSource _timeout = new(Wait.Timeout);

    private CancellationToken Stop => _timeout.Token;

    [Theory]
    [InlineData("default"), InlineData("orders")]
    public async Task After_a_failure_at_any_step_no_call_hangs_no_write_is_repeated_and_no_change_is_skipped(string group)
    {
        await using var observer = member.Connect();
        if (group != observer.Name)
            await observer.Groups.CreateAsync(group, new QuorateGroupOptions { Partitions = 2, Storage = "memory" }, Stop);

        await Task.WhenAll(Enumerable.Range(1, 40).Select(step => FailAtAsync(step, observer.GetGroup(group))));
    }

    [Fact]
    public async Task Grants_are_lost_and_waits_registrations_and_subscriptions_continue()
    {
        var network = new FailingNetwork();
        await using var client = Connect(network);
        await using var other = member.Connect();
        var ahead = await other.GetLock("awaited").AcquireAsync(Stop);
        var awaited = client.GetLock("awaited").AcquireAsync(Stop);
        await using var held = await client.GetLock("held").AcquireAsync(Stop);
        await using var registered = await client.GetMap<int, int>("registry").RegisterAsync(1, 1, Stop);
        await using var news = (await client.Messages.SubscribeAsync<int>("news", Stop)).GetAsyncEnumerator(Stop);

        network.FailAfter(1);
        await using var successor = await other.GetLock("held").AcquireAsync(Stop);

        Assert.True(held.Lost.IsCancellationRequested);
        await ahead.DisposeAsync();
        await using var granted = await awaited;
        await held.DisposeAsync(); // its number may be that of another grant in the new session
        Assert.Null(await other.GetLock("awaited").TryAcquireAsync(TimeSpan.Zero, Stop));
        Assert.Equal(1, await client.GetMap<int, int>("registry").CountAsync(Stop));
        await client.Messages.PublishAsync("news", 7, Stop);
        Assert.Equal(7, (await news.NextAsync()).Value);
    }

    [Fact]
    public async Task An_internal_error_ends_the_calls_of_its_session_but_not_the_client()
    {
        await using var client = Connect(new FailingNetwork());
        await using var held = await client.GetLock("bug").AcquireAsync(Stop);
        var waiting = client.GetLock("bug").AcquireAsync(Stop);

        client.Root.Deliver(static _ => throw new InvalidCastException());

        Assert.IsType<InvalidCastException>((await Assert.ThrowsAsync<QuorateUnavailableException>(() => waiting)).InnerException);
        await using var again = await client.GetLock("bug").AcquireAsync(Stop);
        Assert.True(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_gossip_group_works_again_after_a_failure()
    {
        var network = new FailingNetwork();
        await using var client = Connect(network);
        await client.Groups.CreateAsync("presence", new QuorateGroupOptions { Protocol = "gossip" }, Stop);
        var flag = client.GetGossip("presence").GetFlag("up");
        await using var states = flag.FollowAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.False(await states.NextAsync());

        network.FailAfter(1);
        var next = states.NextAsync();
        await Wait.UntilAsync(() => network.HasFailed);
        await RetryAsync(() => flag.RaiseAsync(Stop));

        Assert.True(await next);
    }

    public void Dispose() => _timeout.Dispose();

    /// <summary>Repeats a call until it succeeds. Returns the number of attempts whose outcome is unknown.</summary>
    private static async Task<int> RetryAsync(Func<Task> call)
    {
        for (int unknown = 0; ; )
        {
            var failure = await Record.ExceptionAsync(call);
            if (failure is null)
                return unknown;
            Assert.True(failure is QuorateUnavailableException or QuorateOutcomeUnknownException, failure.ToString());
            unknown += failure is QuorateOutcomeUnknownException ? 1 : 0;
        }
    }

    private ConnectedClient Connect(FailingNetwork network) => new(new() { ConnectionString = member.Address, WrapNetwork = network.Wrap });

    private async Task FailAtAsync(int step, QuorateGroup observer)
    {
        var network = new FailingNetwork();
        network.FailAfter(step);
        await using var client = Connect(network);
        var (group, name) = (client.GetGroup(observer.Name), $"step {step}");
        await using var changes = group.GetMap<int, int>(name).WatchAsync(Stop).GetAsyncEnumerator(Stop);
        var (rounds, unknown) = (0, 0);
        for (bool isLast = false; !isLast; rounds++)
        {
            isLast = network.HasFailed;
            var change = changes.NextAsync();
            var increment = RetryAsync(() => group.GetCounter(name).IncrementAsync(Stop));
            await using var grant = await group.GetLock(name).AcquireAsync(Stop);
            await RetryAsync(() => client.Messages.PublishAsync(name, 1, Stop));
            await observer.GetMap<int, int>(name).SetAsync(rounds, 1, Stop);
            unknown += await increment;
            Assert.Equal(rounds, (await change).Key);
        }
        Assert.InRange(await observer.GetCounter(name).GetAsync(Stop), rounds, rounds + unknown);
    }
}
