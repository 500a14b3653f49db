namespace Quorate.Client.Tests.Hosting;

[Trait("Tier", "Slow")]
public class InMemoryClusterTests
{
    [Fact]
    public async Task The_minority_side_of_a_partition_loses_the_lock_before_the_majority_side_grants_it()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        using var limit = new CancellationTokenSource(Wait.Timeout); // without a token, a call fails after the short session timeout
        int leader = 0;
        await Wait.UntilAsync(() => (leader = cluster.Leader) != 0);
        await using var inside = cluster.Connect(leader);
        await using var outside = cluster.Connect();
        var held = await inside.GetLock("split").AcquireAsync(limit.Token);
        var waiting = outside.GetLock("split").AcquireAsync(limit.Token);
        cluster.Isolate(leader);
        await using var next = await waiting;
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(next.Fence.Token > held.Fence.Token, $"{next.Fence.Token} after {held.Fence.Token}");
        Assert.NotEqual(leader, cluster.Leader);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => inside.GetCounter("split").IncrementAsync());

        cluster.Heal();
        Assert.Equal(1, await inside.GetCounter("split").IncrementAsync(limit.Token));
        await held.DisposeAsync();
    }

    [Fact]
    public async Task An_isolated_client_loses_its_lock_and_can_acquire_it_again()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var client = cluster.Connect(10);
        using var limit = new CancellationTokenSource(Wait.Timeout); // without a token, a call fails after the short session timeout
        await using var held = await client.GetLock("cut").AcquireAsync(limit.Token);
        cluster.Isolate(10);
        Assert.True(held.Lost.WaitHandle.WaitOne(TimeSpan.FromSeconds(60)));
        cluster.Heal();
        await using var again = await client.GetLock("cut").AcquireAsync(limit.Token);
        Assert.True(again.Fence.Token > held.Fence.Token, $"{again.Fence.Token} after {held.Fence.Token}");
    }
}
