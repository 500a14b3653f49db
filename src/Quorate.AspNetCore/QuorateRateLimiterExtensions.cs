using System.Threading.RateLimiting;
using Quorate.AspNetCore;
using Quorate.Client;

namespace Quorate;

public static class QuorateRateLimiterExtensions
{
    private const string Map = "rate-limiters";

    /// <summary>
    /// Gets a token bucket that all instances share, for the rate limiting middleware and for Polly. While no member serves, AcquireAsync
    /// throws <see cref="QuorateUnavailableException"/>. The machines' clocks should agree to a fraction of the period.
    /// </summary>
    public static RateLimiter GetRateLimiter(this QuorateGroup group, string name, TokenBucketRateLimiterOptions options) =>
        group.GetRateLimiter(name, options, RateLimiterOutage.Throw);

    /// <summary>Gets a shared token bucket that allows or rejects all requests while no member serves.</summary>
    public static RateLimiter GetRateLimiter(
        this QuorateGroup group, string name, TokenBucketRateLimiterOptions options, RateLimiterOutage outage)
    {
        ArgumentNullException.ThrowIfNull(group);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.TokenLimit);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.TokensPerPeriod);
        ArgumentOutOfRangeException.ThrowIfNegative(options.QueueLimit);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.ReplenishmentPeriod, TimeSpan.Zero);
        if (!Enum.IsDefined(outage)) throw new ArgumentOutOfRangeException(nameof(outage), outage, "Use Throw, Allow or Reject.");
        if (!options.AutoReplenishment)
            throw new ArgumentException("a shared bucket fills by time alone: leave AutoReplenishment on", nameof(options));
        var copy = new TokenBucketRateLimiterOptions
        {
            TokenLimit = options.TokenLimit, TokensPerPeriod = options.TokensPerPeriod, ReplenishmentPeriod = options.ReplenishmentPeriod,
            QueueLimit = options.QueueLimit, QueueProcessingOrder = options.QueueProcessingOrder,
        };
        var map = group.GetMap<string, byte[]>(Map);
        return new SharedRateLimiter((map as ConnectedMap<string, byte[]>)?.FailingFast(SeatMap.DefaultTimeout) ?? map, name, copy, outage);
    }
}

/// <summary>Specifies what a rate limiter does after a call has waited for one second, and then for as long as no member serves.</summary>
public enum RateLimiterOutage
{
    /// <summary>AcquireAsync throws <see cref="QuorateUnavailableException"/>, and AttemptAcquire fails.</summary>
    Throw,

    /// <summary>Fails open: every request is allowed.</summary>
    Allow,

    /// <summary>Fails closed: every request is rejected.</summary>
    Reject,
}
