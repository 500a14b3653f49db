namespace Quorate.Client.Tests.Connected;

/// <summary>Tests that sessions do not depend on the thread pool. Starving the pool stalls other tests, so these run alone.</summary>
[CollectionDefinition(nameof(StarvedPoolTests), DisableParallelization = true)]
[Collection(nameof(StarvedPoolTests))]
[Trait("Tier", "Slow")]
public sealed class StarvedPoolTests
{
    [Fact]
    public async Task Pings_need_no_thread_pool()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, MemberFixture.Configure);
        await using var client = cluster.Connect(o => o.SessionTimeout = TimeSpan.FromSeconds(2));
        await using var grant = await client.GetLock("starved").AcquireAsync();
        var core = ((ConnectedClient)client).Root.Core;
        await StarvedPool.RunAsync(() =>
        {
            long lostAt = core.LostAt;
            Wait.Until(() => core.LostAt > lostAt);
        });
    }

    [Fact]
    public async Task Losses_are_reported_while_the_loop_of_the_client_is_blocked()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, MemberFixture.Configure);
        await using var client = cluster.Connect(o => o.SessionTimeout = TimeSpan.FromSeconds(4));
        var queue = client.GetWorkQueue<int>("brief", new WorkQueueOptions { MaxDuration = TimeSpan.FromMilliseconds(300) });
        await queue.AddAsync(1);
        await using var grant = await client.GetLock("a").AcquireAsync();
        await using var item = await queue.TakeAsync();
        var seen = new TaskCompletionSource<(bool, bool, bool)>(TaskCreationOptions.RunContinuationsAsynchronously);

        ((ConnectedClient)client).Root.Deliver(_ =>
            seen.SetResult((item.Lost.WaitHandle.WaitOne(Wait.Timeout), grant.IsHeld, grant.Lost.WaitHandle.WaitOne(Wait.Timeout)))
        );

        Assert.Equal((true, true, true), await seen.Task);
    }

    [Fact]
    public async Task Grants_are_lost_after_the_session_timeout_and_running_work_is_canceled()
    {
        await using var cluster = await EmbeddedCluster.StartAsync(1, MemberFixture.Configure);
        await using var client = cluster.Connect(o => o.SessionTimeout = TimeSpan.FromSeconds(1));
        var grant = await client.GetLock("a").AcquireAsync();
        var working = new TaskCompletionSource();
        var work = client
            .GetLock("b")
            .RunAsync(
                async (held, token) =>
                {
                    Assert.True(held.IsHeld);
                    working.SetResult();
                    await Task.Delay(Timeout.Infinite, token);
                }
            );
        await working.Task;
        await cluster[1].StopAsync();

        await StarvedPool.RunAsync(() => Assert.True(grant.Lost.WaitHandle.WaitOne(Wait.Timeout)));
        Assert.False(grant.IsHeld);
        var thrown = await Assert.ThrowsAsync<QuorateLostException>(() => work);
        Assert.Contains("The lock \"b\" was lost while the callback was running", thrown.Message, StringComparison.Ordinal);
        await grant.DisposeAsync(); // neither throws nor waits
    }
}
