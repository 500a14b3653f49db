using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.AspNetCore.Tests;

public class FakeClockTests
{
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
