using System.Text;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.AspNetCore.Tests;

/// <summary>Edge cases in which the adapters must behave like .NET's own implementations.</summary>
public sealed class ContractTests(Instances instances) : IClassFixture<Instances>
{
    [Fact]
    public async Task An_entry_is_not_served_after_its_absolute_expiration_although_the_members_still_have_it()
    {
        var cache = CacheOf(instances.Member, options => options.Map = "late");
        var (map, end) = (instances.Member.GetMap<string, byte[]>("late"), DateTimeOffset.UtcNow.AddSeconds(1));
        await cache.SetAsync("code", [7], new() { AbsoluteExpiration = end });
        byte[] stored = (await map.GetAsync("code"))!.Value;

        // The layout that 0.1.1 reads: a 1, no sliding time, the absolute end, and the value.
        Assert.Equal([1, .. new byte[8], .. BitConverter.GetBytes(end.ToUnixTimeMilliseconds()), 7], stored);
        await map.SetAsync("code", stored, TimeSpan.FromHours(1)); // as if the members' clock had been paused
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > end);
        Assert.Null(await cache.GetAsync("code"));
    }

    [Fact]
    public async Task The_cache_can_be_in_a_group_and_takes_any_key()
    {
        await using var member = QuorateInMemory.Start(options => options.Groups = "cache=2");
        var cache = CacheOf(member, options => (options.Group, options.Timeout) = ("cache", TimeSpan.FromMinutes(1)));
        string key = new string('a', 63) + "😀" + new string('b', 2_000);

        await cache.SetAsync(key, [1]);

        Assert.Equal([1], await cache.GetAsync(key));
        Assert.Equal(1, await member.GetGroup("cache").GetMap<string, byte[]>("cache").CountAsync());
        Assert.Throws<ArgumentOutOfRangeException>(() => cache.Set("a", [1], new() { AbsoluteExpiration = DateTimeOffset.UnixEpoch }));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task In_a_group_partitioned_by_key_an_outage_of_one_partition_fails_only_its_own_keys()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync(o => o.Groups = "cache=3:replicas=1:partition-by=key");
        await using var client = cluster.Connect();
        var cache = CacheOf(client, options => (options.Group, options.Timeout) = ("cache", TimeSpan.FromSeconds(3)));
        string[] keys = [.. Enumerable.Range(0, 30).Select(number => $"key{number}")];
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await client.GetGroup("cache").GetMap<string, byte[]>("cache").CountAsync(stop.Token); // waits until all partitions serve
        foreach (string key in keys)
            cache.Set(key, [1]);

        await cluster.StopAsync(cluster.Leader % 3 + 1);
        bool[] first = await Task.WhenAll(keys.Select(IsServedAsync)),
            duringKnownOutage = await Task.WhenAll(keys.Select(IsServedAsync));

        Assert.InRange(first.Count(isServed => isServed), 15, 25);
        Assert.Equal(first, duringKnownOutage);

        async Task<bool> IsServedAsync(string key) =>
            await Record.ExceptionAsync(async () => Assert.Equal([1], await cache.GetAsync(key))) is null;
    }

    [Fact]
    public async Task A_badly_encoded_setting_does_not_affect_the_others()
    {
        var map = instances.Member.GetMap<string, byte[]>("encoded");
        await map.SetAsync("Latin", Encoding.Latin1.GetBytes("\"Köln\""));
        await map.SetAsync("Cut", "\"ab\\ud83d\""u8.ToArray());
        await map.SetAsync("Section", """{"Rate":5,"Empty":[]}"""u8.ToArray());

        using var settings = (ConfigurationRoot)
            new ConfigurationBuilder()
                .AddInMemoryCollection([new("ConnectionStrings:quorate", instances.ConnectionString)])
                .AddQuorate("encoded")
                .Build();

        Assert.Equal(("5", null), (settings["Section:Rate"], settings["Latin"]));
        Assert.Contains(settings.GetSection("Section").GetChildren(), child => child.Key == "Empty");
        var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listening = settings.GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(), null);
        await map.SetAsync("Later", "6"u8.ToArray());
        await reloaded.Task.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal("6", settings["Later"]);
    }

    private static IDistributedCache CacheOf(QuorateClient client, Action<QuorateCacheOptions> configure) =>
        new ServiceCollection()
            .AddSingleton(client)
            .AddQuorateCache(configure)
            .BuildServiceProvider()
            .GetRequiredService<IDistributedCache>();
}
