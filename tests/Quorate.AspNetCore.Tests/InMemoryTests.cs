using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.AspNetCore.Tests;

public class InMemoryTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_configuration_source_moves_to_the_cluster_of_the_test(bool hasOtherCluster)
    {
        await using var other = QuorateInMemory.Start(out string address);
        await other.GetMap<string, string>("settings").SetAsync("Color", "red");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:quorate", hasOtherCluster ? address : null)]);
        builder.Configuration.AddQuorate(optional: !hasOtherCluster);
        builder.Services.AddQuorateClient().UseQuorateInMemory();
        using var host = builder.Build();
        await host.StartAsync();

        Assert.Null(builder.Configuration["Color"]);
        await host.Services.GetRequiredService<QuorateClient>().GetMap<string, string>("settings").SetAsync("Color", "blue");
        await Wait.UntilAsync(() => builder.Configuration["Color"] == "blue");
        await host.StopAsync();
    }

    [Fact]
    public async Task A_fake_clock_drives_a_rate_limiter()
    {
        var time = new FakeTimeProvider();
        await using var quorate = QuorateInMemory.Start(o => o.TimeProvider = time);
        var hourly = new System.Threading.RateLimiting.TokenBucketRateLimiterOptions
        {
            TokenLimit = 3,
            TokensPerPeriod = 1,
            ReplenishmentPeriod = TimeSpan.FromHours(1),
            QueueLimit = 1,
        };
        await using var limiter = quorate.GetRateLimiter("mails", hourly);
        Assert.Equal([true, false], [limiter.AttemptAcquire(3).IsAcquired, limiter.AttemptAcquire().IsAcquired]);

        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal([true, false], [limiter.AttemptAcquire().IsAcquired, limiter.AttemptAcquire().IsAcquired]);

        var queued = limiter.AcquireAsync().AsTask();
        time.Advance(TimeSpan.FromHours(1));
        Assert.True((await queued.WaitAsync(Wait.Timeout)).IsAcquired);
    }

    [Fact]
    public async Task A_fake_clock_drives_sliding_and_absolute_expiration()
    {
        var time = new FakeTimeProvider();
        var services = new ServiceCollection().AddSingleton<TimeProvider>(time).AddQuorateCache(o => o.Timeout = Wait.Timeout);
        await using var provider = services.UseQuorateInMemory().BuildServiceProvider();
        var cache = provider.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync(
            "k",
            "v",
            new DistributedCacheEntryOptions
            {
                SlidingExpiration = TimeSpan.FromMinutes(10),
                AbsoluteExpiration = time.GetUtcNow().AddMinutes(30),
            }
        );
        foreach (string? expected in (string?[])["v", "v", "v", null])
        {
            time.Advance(TimeSpan.FromMinutes(9));
            Assert.Equal(expected, await cache.GetStringAsync("k"));
        }
    }
}
