namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/faults.md, Slow links, at the real sizes. The simulator's SlowMemberTests cover every protocol at small ones.</summary>
[Trait("Tier", "Full")]
public sealed class SlowMemberLinkTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(6);

    [Theory]
    [InlineData(0), InlineData(200)]
    public async Task The_largest_value_on_a_slow_link_causes_no_election_and_loses_no_session(int delayMillis)
    {
        using var stop = new CancellationTokenSource(s_timeout);
        await using var cluster = ProcessCluster.Create(3);
        await using var first = Relay.Before(cluster[0]);
        await using var second = Relay.Before(cluster[1]);
        await using var third = Relay.Before(cluster[2]);
        await cluster.StartAllAsync();
        var (leader, slow) = (await cluster.LeaderAsync(), cluster.Follower());
        var link = new[] { first, second, third }[slow.Id - 1];
        (link.BytesPerSecond, link.Delay) = (250_000, TimeSpan.FromMilliseconds(delayMillis));
        await using var near = QuorateClient.Create(slow.Address); // it moves on when the member is 10 s behind
        await using var grant = await near.GetLock("held").AcquireAsync(stop.Token);
        await using var writer = QuorateClient.Create(leader.Address);

        await writer.GetMap<int, byte[]>("large").SetAsync(0, new byte[4_000_000], stop.Token);
        Assert.Equal(1, await near.GetMap<int, byte[]>("large").CountAsync(stop.Token));

        Assert.True(grant.IsHeld, cluster.Output());
        Assert.Same(leader, await cluster.LeaderAsync());
        Assert.DoesNotContain("no longer leading", leader.Process.Tail(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_member_catches_up_with_300_MiB_while_writes_take_three_quarters_of_its_link()
    {
        const int Rate = 25_000_000;
        const int Values = 1200;
        byte[] value = new byte[256 * 1024];
        using var stop = new CancellationTokenSource(s_timeout);
        // A new leader has not kept the log, so a busy machine must not cause an election.
        await using var cluster = ProcessCluster.Create(3, new() { Settings = ["electionTimeoutMs=3000", "minSessionTimeout=24s"] });
        await using var link = Relay.Before(cluster[2]);
        await cluster.StartAllAsync();
        cluster[2].Kill();
        Directory.Delete(cluster[2].Data, recursive: true);
        await using var client = QuorateClient.Create((await cluster.LeaderAsync()).Address);
        var map = client.GetMap<int, byte[]>("large");
        for (int key = 0; key < Values; key++)
            await map.SetAsync(key, value, stop.Token);
        link.BytesPerSecond = Rate;

        cluster[2].Start();
        var serving = cluster[2].WaitUntilServingAsync(s_timeout.TotalSeconds);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(4 * value.Length / (0.75 * Rate)));
        for (int key = 0; !serving.IsCompleted && await timer.WaitForNextTickAsync(stop.Token); key += 4)
            await Task.WhenAll(Enumerable.Range(key, 4).Select(next => map.SetAsync(next % Values, value, stop.Token)));
        await serving;

        Assert.True(CountInstalls() == 1, cluster.Output());

        int CountInstalls() => (cluster[2].Process.Output + cluster[2].Process.Error).Split("installing a snapshot").Length - 1;
    }
}
