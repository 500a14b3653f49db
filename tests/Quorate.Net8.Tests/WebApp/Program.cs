// A web application that uses every adapter, for WebOutageTests.
using System.Threading.RateLimiting;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using Quorate;

var builder = WebApplication.CreateBuilder(args);
builder.Configuration.AddQuorate(optional: true);
builder.Services.AddQuorateClient().AddQuorateCache().AddSession().AddHybridCache();
builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToQuorate();
builder.Services.AddSingleton<IDistributedLockProvider, QuorateDistributedSynchronizationProvider>();
var bucket = new TokenBucketRateLimiterOptions
{
    TokenLimit = 1000,
    TokensPerPeriod = 1000,
    ReplenishmentPeriod = TimeSpan.FromSeconds(1),
};
builder.Services.AddRateLimiter(limiting =>
{
    foreach (var outage in new[] { RateLimiterOutage.Allow, RateLimiterOutage.Reject })
        limiting.AddPolicy(outage.ToString(), context =>
            RateLimitPartition.Get(outage, _ =>
                context.RequestServices.GetRequiredService<QuorateClient>().GetRateLimiter("api", bucket, outage)
            )
        );
});

var app = builder.Build();
app.UseRateLimiter().UseWhen(context => context.Request.Path == "/visits", pages => pages.UseSession());
app.MapGet("/runtime", () => Environment.Version.Major);
app.MapGet("/visits", (HttpContext context) =>
{
    int visits = (context.Session.GetInt32("visits") ?? 0) + 1;
    context.Session.SetInt32("visits", visits);
    return visits;
});
app.MapGet("/cached/{key}", async (string key, HybridCache cache, CancellationToken token) =>
    await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(Environment.Version.Major), cancellationToken: token)
);
app.MapGet("/setting", (IConfiguration settings) => settings["Color"] ?? "none");
app.MapGet("/lock", async (IDistributedLockProvider locks, CancellationToken token) =>
{
    await using var handle = await locks.TryAcquireLockAsync("orders", TimeSpan.FromSeconds(1), token);
    return handle is not null;
});
app.MapGet("/open", () => "served").RequireRateLimiting(nameof(RateLimiterOutage.Allow));
app.MapGet("/closed", () => "served").RequireRateLimiting(nameof(RateLimiterOutage.Reject));
await app.RunAsync();
