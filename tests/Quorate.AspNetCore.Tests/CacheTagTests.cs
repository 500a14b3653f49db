using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.AspNetCore.Tests;

/// <summary>Tests the tags of <see cref="HybridCache"/> in a cache with a size limit.</summary>
[Trait("Tier", "Slow")]
public class CacheTagTests(Instances instances) : IClassFixture<Instances>
{
    private const int Limit = 100_000;

    [Theory, InlineData("default", 0), InlineData("keyed", 0), InlineData("default", 700), FullData("keyed2", 700)]
    public async Task Eviction_never_undoes_an_invalidation(string group, int otherTags)
    {
        if (group != "default")
            await instances.Member.Groups.CreateAsync(
                group,
                new QuorateGroupOptions { Partitions = 4, PartitionBy = QuoratePartitionBy.Key }
            );
        string map = $"tags{otherTags}";
        var first = await StartAsync(group, map);
        for (int i = 0; i < 200; i++)
            await first.SetAsync($"product:{i}", "stale", tags: ["products"]);
        await first.RemoveByTagAsync("products");
        for (int i = 0; i < otherTags; i++)
            await first.RemoveByTagAsync($"tag:{i}");
        for (int i = 0; i < 250; i++)
            await first.SetAsync($"basket:{i}", new string('x', 200), tags: ["baskets"]);

        var entries = await instances.Member.GetGroup(group).GetMap<string, byte[]>(map).ReadAllAsync().ToListAsync();
        Assert.InRange(entries.Sum(entry => 128 + map.Length + entry.Key.Length + entry.Value.Length), Limit / 2, Limit);
        var products = entries.FindAll(entry => entry.Key.StartsWith("product:", StringComparison.Ordinal));
        Assert.NotEmpty(products);
        var second = await StartAsync(group, map);
        Assert.NotEqual("fresh", await second.GetOrCreateAsync("basket:249", _ => ValueTask.FromResult("fresh"), tags: ["baskets"]));
        foreach (var product in products)
            Assert.Equal("fresh", await second.GetOrCreateAsync(product.Key, _ => ValueTask.FromResult("fresh"), tags: ["products"]));
    }

    /// <summary>Most tags are in another partition than their entry, so either reply can be the first.</summary>
    [Fact]
    public async Task An_invalidation_counts_even_if_the_entry_is_read_faster_than_its_tag()
    {
        var byKey = new QuorateGroupOptions { Partitions = 4, PartitionBy = QuoratePartitionBy.Key };
        await instances.Member.Groups.CreateAsync("racing", byKey);
        var first = await StartAsync("racing", "tags");
        int[] numbers = [.. Enumerable.Range(0, 100)];
        await Task.WhenAll(numbers.Select(i => first.SetAsync($"product:{i}", "stale", tags: [$"tag:{i}"]).AsTask()));
        await Task.WhenAll(numbers.Select(i => first.RemoveByTagAsync($"tag:{i}").AsTask()));

        var second = await StartAsync("racing", "tags");

        foreach (int i in numbers)
            Assert.Equal("fresh", await second.GetOrCreateAsync($"product:{i}", _ => ValueTask.FromResult("fresh"), tags: [$"tag:{i}"]));
    }

    /// <summary>Checks a limitation of <see cref="HybridCache"/> that docs/build/aspnetcore.md states.</summary>
    [Fact]
    public async Task An_instance_reads_the_invalidation_of_a_tag_only_once()
    {
        var (first, second) = (await StartAsync("default", "once"), await StartAsync("default", "once"));
        var shared = new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableLocalCache };
        ValueTask<string> ReadAsync(HybridCache cache) => cache.GetOrCreateAsync("k", _ => ValueTask.FromResult("new"), shared, ["t"]);
        await first.SetAsync("k", "old", shared, ["t"]);
        Assert.Equal("old", await ReadAsync(second));
        await first.RemoveByTagAsync("t");
        Assert.Equal("old", await ReadAsync(second));
        await first.SetAsync("k", "overwritten", shared, ["t"]);
        Assert.Equal("overwritten", await ReadAsync(second));
    }

    private async Task<HybridCache> StartAsync(string group, string map)
    {
        var builder = instances.Begin();
        builder.Services.AddQuorateCache(o => (o.Group, o.Map, o.SizeLimit, o.Timeout) = (group, map, Limit, Wait.Timeout));
        builder.Services.AddHybridCache();
        return (await instances.StartAsync(builder)).Services.GetRequiredService<HybridCache>();
    }
}
