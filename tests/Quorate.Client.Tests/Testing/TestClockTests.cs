using Microsoft.Extensions.Time.Testing;

namespace Quorate.Client.Tests.Testing;

public class TestClockTests
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(1);
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData("default")]
    [InlineData("other")]
    public async Task An_entry_expires_exactly_when_the_clock_reaches_its_time_to_live(string group)
    {
        await using var client = QuorateInMemory.Start(o => (o.TimeProvider, o.Groups) = (_time, "other=2:primary-backup"));
        await using var grant = await client.GetGroup(group).GetLock("kept").AcquireAsync();
        var map = client.GetGroup(group).GetMap<int, int>("holds");
        _time.Advance(TimeSpan.FromDays(3));
        await Task.WhenAll(Enumerable.Range(0, 1500).Select(key => map.SetAsync(key, 1, TimeSpan.FromDays(30))));

        _time.Advance(TimeSpan.FromDays(30) - s_tick);
        Assert.Equal(1500, await map.CountAsync());
        _time.Advance(s_tick);

        Assert.Equal(0, await map.CountAsync());
        Assert.True(grant.IsHeld);
        Assert.Null(await client.GetGroup(group).GetLock("kept").TryAcquireAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task Real_time_expires_nothing()
    {
        await using var client = QuorateInMemory.Start(o => o.TimeProvider = _time);
        await using var control = QuorateInMemory.Start();
        await client.GetMap<int, int>("m").SetAsync(1, 1, s_tick);
        await control.GetMap<int, int>("m").SetAsync(1, 1, TimeSpan.FromMilliseconds(200));
        await Wait.UntilAsync(async () => await control.GetMap<int, int>("m").CountAsync() == 0);
        Assert.Equal(1, await client.GetMap<int, int>("m").CountAsync());
    }

    [Fact]
    public async Task The_clock_drives_delays_retries_and_the_longest_duration_of_work()
    {
        await using var client = QuorateInMemory.Start(o => o.TimeProvider = _time);
        var queue = client.GetWorkQueue<int>("q", new() { RetryDelay = TimeSpan.FromMinutes(5) });
        await queue.AddAsync(1, TimeSpan.FromHours(2));
        await AssertReadyAfterAsync(TimeSpan.FromHours(2));
        await (await queue.TakeAsync()).DisposeAsync();
        await AssertReadyAfterAsync(TimeSpan.FromMinutes(5));

        await using var item = await queue.TakeAsync();
        _time.Advance(TimeSpan.FromHours(1) - s_tick);
        Assert.True(item.IsHeld);
        _time.Advance(s_tick);
        Assert.False(item.IsHeld);
        await Wait.UntilAsync(() => item.Lost.IsCancellationRequested);
        await Wait.UntilAsync(async () => (await queue.ReadAllAsync().SingleAsync()).State == WorkItemState.Ready);

        async Task AssertReadyAfterAsync(TimeSpan delay)
        {
            _time.Advance(delay - s_tick);
            Assert.Equal(WorkItemState.Delayed, (await queue.ReadAllAsync().SingleAsync()).State);
            _time.Advance(s_tick);
            Assert.Equal(WorkItemState.Ready, (await queue.ReadAllAsync().SingleAsync()).State);
        }
    }

    [Fact]
    public async Task A_clock_that_advances_with_each_reading_can_be_used()
    {
        _time.AutoAdvanceAmount = TimeSpan.FromSeconds(1);
        await using var client = QuorateInMemory.Start(o => o.TimeProvider = _time);
        var map = client.GetMap<int, int>("m");
        await map.SetAsync(1, 1, TimeSpan.FromMinutes(1));
        Assert.Equal(1, await map.CountAsync());
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, await map.CountAsync());
    }

    [Fact]
    public async Task A_cluster_follows_one_clock_and_only_under_a_leader()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync(o => o.TimeProvider = _time, members: 1);
        cluster.UseTimeProvider(_time);
        Assert.Throws<InvalidOperationException>(() => cluster.UseTimeProvider(new FakeTimeProvider()));
        var refused = await Assert.ThrowsAsync<QuorateConfigurationException>(() =>
            QuorateInMemoryCluster.StartAsync(o => (o.TimeProvider, o.ConfigureMember) = (_time, member => member.Protocol = "totem"))
        );
        Assert.Contains("TimeProvider", refused.Message, StringComparison.Ordinal);
    }
}
