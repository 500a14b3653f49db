using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.AspNetCore.Tests;

public class CacheSizeLimitTests(Instances instances) : IClassFixture<Instances>
{
    [Theory, InlineData("default", 1), InlineData("keyed", 4)]
    [Trait("Tier", "Slow")]
    public async Task Instances_share_one_limit_that_includes_the_entries_from_before_it(string group, int partitions)
    {
        const int Limit = 200_000,
            Entry = 129 + 1 + 5 + 65;
        var byKey = new QuorateGroupOptions { Partitions = partitions, PartitionBy = QuoratePartitionBy.Key };
        if (partitions > 1)
            await instances.Member.Groups.CreateAsync(group, byKey);
        var map = instances.Member.GetGroup(group).GetMap<string, byte[]>("m");
        var unlimited = await StartAsync(group, "m", null);
        var (one, two) = (await StartAsync(group, "m", Limit), await StartAsync(group, "m", Limit));
        await FillAsync(unlimited, 10_000);
        Assert.Equal(4_000, await map.CountAsync());
        Assert.Equal(new byte[65], await one.GetAsync("10000"));

        await Task.WhenAll(FillAsync(one, 20_000), FillAsync(two, 30_000));
        Assert.Equal(Limit / Entry, await map.CountAsync());

        var restarted = await StartAsync(group, "m", Limit);
        byte[] largest = new byte[Limit / partitions - (Entry - 65)];
        restarted.Set("large", largest);
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => restarted.SetAsync("large", [.. largest, 1]));
        Assert.Contains($"the size limit allows {Limit / partitions}", refused.Message);
        Assert.Equal(largest, await unlimited.GetAsync("large"));
        Assert.Equal(Limit / Entry / partitions * (partitions - 1) + 1, await map.CountAsync());
    }

    [Fact]
    public void The_limit_must_be_positive() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new ServiceCollection().AddQuorateCache(o => o.SizeLimit = 0));

    private static Task FillAsync(IDistributedCache cache, int first) =>
        Task.WhenAll(Enumerable.Range(first, 4_000).Select(i => cache.SetAsync($"{i}", new byte[65])));

    private async Task<IDistributedCache> StartAsync(string group, string map, long? limit)
    {
        var builder = instances.Begin();
        builder.Services.AddQuorateCache(o => (o.Group, o.Map, o.SizeLimit, o.Timeout) = (group, map, limit, TimeSpan.FromMinutes(1)));
        return (await instances.StartAsync(builder)).Services.GetRequiredService<IDistributedCache>();
    }
}
