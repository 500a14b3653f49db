using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Expiring = Microsoft.Extensions.Caching.Distributed.DistributedCacheEntryOptions;

namespace Quorate.AspNetCore.Tests;

public class CacheTests(Instances instances) : IClassFixture<Instances>
{
    private static readonly Expiring s_forAnHour = new() { SlidingExpiration = TimeSpan.FromHours(1) };

    private async Task<IServiceProvider> StartAsync()
    {
        var builder = instances.Begin();
        builder.Services.AddQuorateCache(o => o.Timeout = Wait.Timeout); // a busy machine can stall for the default of a second
        builder.Services.AddHybridCache();
        return (await instances.StartAsync(builder)).Services;
    }

    [Fact]
    public async Task An_entry_of_one_instance_is_read_and_removed_by_another()
    {
        IDistributedCache here = (await StartAsync()).GetRequiredService<IDistributedCache>();
        IDistributedCache there = (await StartAsync()).GetRequiredService<IDistributedCache>();
        Assert.Null(await there.GetAsync("a"));
        await here.SetStringAsync("a", "one");
        await here.SetAsync("b", [], s_forAnHour);
        Assert.Equal(("one", 0), (await there.GetStringAsync("a"), (await there.GetAsync("b"))!.Length));
        await there.SetStringAsync("a", "two", s_forAnHour);
        Assert.Equal("two", await here.GetStringAsync("a"));
        await here.RemoveAsync("a");
        await here.RemoveAsync("a");
        Assert.Null(await there.GetAsync("a"));
    }

    [Fact]
    public async Task An_entry_expires_by_each_kind_of_expiration()
    {
        var cache = (await StartAsync()).GetRequiredService<IDistributedCache>();
        var soon = TimeSpan.FromMilliseconds(100);
        await cache.SetStringAsync("at a time", "x", new Expiring { AbsoluteExpiration = DateTimeOffset.UtcNow + soon });
        await cache.SetStringAsync("after a time", "x", new Expiring { AbsoluteExpirationRelativeToNow = soon });
        await cache.SetStringAsync("unread", "x", new Expiring { SlidingExpiration = soon });
        var atMost = new Expiring { SlidingExpiration = TimeSpan.FromHours(1), AbsoluteExpirationRelativeToNow = soon };
        await cache.SetStringAsync("read", "x", atMost);
        var forever = new Expiring { AbsoluteExpiration = DateTimeOffset.MaxValue, SlidingExpiration = TimeSpan.MaxValue };
        await cache.SetStringAsync("kept", "x", forever);
        foreach (string name in new[] { "at a time", "after a time", "unread" })
            await Wait.UntilAsync(async () => await instances.Member.GetMap<string, byte[]>("cache").GetAsync(name) is null);
        await Wait.UntilAsync(async () => await cache.GetAsync("read") is null);
        Assert.Equal("x", await cache.GetStringAsync("kept"));
        var past = new Expiring { AbsoluteExpiration = DateTimeOffset.UtcNow.AddSeconds(-1) };
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cache.SetStringAsync("past", "x", past));
    }

    [Fact]
    public async Task An_entry_that_is_read_outlives_its_sliding_time()
    {
        var cache = (await StartAsync()).GetRequiredService<IDistributedCache>();
        var unread = instances.Member.GetMap<string, byte[]>("cache");
        var sliding = TimeSpan.FromSeconds(1);
        string? value;
        TimeSpan longest;
        do
        {
            longest = default;
            long lastUsed = Stopwatch.GetTimestamp();
            await cache.SetStringAsync("session", "x", new Expiring { SlidingExpiration = sliding });
            await cache.SetStringAsync("other", "x", new Expiring { SlidingExpiration = sliding });
            bool hasOtherExpired;
            do
            {
                await Task.Delay(10);
                hasOtherExpired = await unread.GetAsync("other") is null;
                long began = Stopwatch.GetTimestamp();
                value = await cache.GetStringAsync("session");
                // The gap runs from the start of one use to the end of the next, so it includes a stall at any point.
                if (Stopwatch.GetElapsedTime(lastUsed) is var gap && gap > longest)
                    longest = gap;
                lastUsed = began;
            } while (!hasOtherExpired);
        } while (value is null && longest > sliding / 4); // this machine was too slow to keep it
        Assert.Equal("x", value);
    }

    [Fact]
    public async Task Only_few_reads_renew_the_sliding_expiration()
    {
        int renewed = 0;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == QuorateClient.TelemetryName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = done =>
                renewed += done.OperationName == "map.expire_after" && done.GetTagItem("db.collection.name") is "counted" ? 1 : 0,
        };
        ActivitySource.AddActivityListener(listener);
        var builder = instances.Begin();
        builder.Services.AddQuorateCache(o => (o.Map, o.Timeout) = ("counted", Wait.Timeout));
        var cache = (await instances.StartAsync(builder)).Services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("a", "x", s_forAnHour);
        for (int i = 0; i < 50; i++)
            Assert.Equal("x", await cache.GetStringAsync("a"));
        Assert.Equal(0, renewed);
        await cache.SetStringAsync("a", "x", new Expiring { SlidingExpiration = TimeSpan.FromSeconds(10) });
        await Wait.UntilAsync(async () =>
        {
            await cache.RefreshAsync("a");
            return renewed > 0;
        }); // within a second
    }

    [Fact]
    public async Task HybridCache_calls_the_factory_once_for_all_instances()
    {
        var here = (await StartAsync()).GetRequiredService<HybridCache>();
        var there = (await StartAsync()).GetRequiredService<HybridCache>();
        int asked = 0;
        ValueTask<string> Ask(CancellationToken cancellationToken) => new($"answer {++asked}");
        Assert.Equal("answer 1", await here.GetOrCreateAsync("rates", Ask));
        // HybridCache returns the value before it stores it.
        await Wait.UntilAsync(async () => await instances.Member.GetMap<string, byte[]>("cache").GetAsync("rates") is not null);
        Assert.Equal("answer 1", await there.GetOrCreateAsync("rates", Ask));
        await here.RemoveAsync("rates");
        var third = (await StartAsync()).GetRequiredService<HybridCache>();
        Assert.Equal("answer 2", await third.GetOrCreateAsync("rates", Ask));
    }

    [Fact]
    public async Task A_session_is_held_by_the_cluster()
    {
        var builder = instances.Begin();
        builder.Services.AddQuorateCache("sessions");
        builder.Services.AddSession();
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        var app = await instances.StartAsync(builder, app =>
        {
            app.UseSession();
            app.MapGet("/", (HttpContext context) =>
            {
                int visits = (context.Session.GetInt32("visits") ?? 0) + 1;
                context.Session.SetInt32("visits", visits);
                return visits;
            });
        });
        using var browser = new HttpClient { BaseAddress = new Uri(app.Urls.First()) }; // keeps its cookies
        using var other = new HttpClient { BaseAddress = browser.BaseAddress };
        Assert.Equal("1", await browser.GetStringAsync("/"));
        Assert.Equal("2", await browser.GetStringAsync("/"));
        Assert.Equal("1", await other.GetStringAsync("/"));
        var sessions = instances.Member.GetMap<string, byte[]>("sessions");
        Assert.Equal(2, await sessions.CountAsync());
        await sessions.DeleteAsync();
        Assert.Equal("1", await browser.GetStringAsync("/"));
    }

    [Fact]
    public async Task Keys_of_any_length_stay_distinct()
    {
        var cache = (await StartAsync()).GetRequiredService<IDistributedCache>();
        string key = new('é', 3000);
        await cache.SetStringAsync(key, "one");
        await cache.SetStringAsync(key + "x", "two");
        Assert.Equal(("one", "two"), (await cache.GetStringAsync(key), await cache.GetStringAsync(key + "x")));
        await cache.RemoveAsync(key);
        Assert.Equal((null, "two"), (await cache.GetStringAsync(key), await cache.GetStringAsync(key + "x")));
    }
}
