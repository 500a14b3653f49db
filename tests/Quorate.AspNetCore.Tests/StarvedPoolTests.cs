using System.Buffers;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Quorate.AspNetCore.Tests;

/// <summary>Tests that synchronous calls do not depend on the thread pool.</summary>
[Collection(nameof(StarvedPoolTests))]
public sealed class StarvedPoolTests(Instances instances) : IClassFixture<Instances>
{
    [Fact]
    public async Task The_synchronous_methods_of_the_cache_need_no_thread_of_the_pool()
    {
        var builder = instances.Begin();
        builder.Services.AddQuorateCache();
        var services = (await instances.StartAsync(builder)).Services;
        await services.GetRequiredService<QuorateClient>().ConnectAsync();
        var cache = (IBufferDistributedCache)services.GetRequiredService<IDistributedCache>();
        await StarvedPool.RunAsync(() =>
        {
            var parts = new ArrayBufferWriter<byte>();
            Assert.Null(cache.Get("starved"));
            cache.Set("starved", [1, 2, 3], new() { SlidingExpiration = TimeSpan.FromHours(1) });
            Assert.Equal([1, 2, 3], cache.Get("starved"));
            cache.Set("starved", [1, 2, 3], new() { SlidingExpiration = TimeSpan.FromMilliseconds(400) });
            Thread.Sleep(50); // long enough for the refresh to renew the entry
            cache.Refresh("starved");
            cache.Set("starved", new ReadOnlySequence<byte>([4, 5]), new() { SlidingExpiration = TimeSpan.FromHours(1) });
            Assert.True(cache.TryGet("starved", parts));
            Assert.Equal([4, 5], parts.WrittenSpan.ToArray());
            cache.Remove("starved");
            Assert.False(cache.TryGet("starved", parts));
        });
    }

    [Fact]
    public async Task A_large_key_ring_is_read_without_a_thread_of_the_pool()
    {
        var builder = instances.Begin();
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToQuorate();
        var app = await instances.StartAsync(builder);
        var repository = app.Services.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository!;
        await StarvedPool.RunAsync(() =>
        {
            int before = repository.GetAllElements().Count;
            string large = new('x', 2000);
            for (int i = 0; i < 600; i++)
                repository.StoreElement(new XElement("key", large, i), "key-" + i);
            Assert.Equal(before + 600, repository.GetAllElements().Count);
        });
    }
}

/// <summary>Runs the tests that starve the thread pool alone, because they would stall all others.</summary>
[CollectionDefinition(nameof(StarvedPoolTests), DisableParallelization = true)]
public sealed class StarvedPoolIsolation;
