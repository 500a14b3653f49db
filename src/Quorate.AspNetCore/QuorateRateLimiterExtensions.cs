using System.Threading.RateLimiting;
using Quorate.AspNetCore;
using Quorate.Client;

namespace Quorate;

/// <summary>Provides extension methods that create rate limiters shared by all instances of an application.</summary>
public static class QuorateRateLimiterExtensions
{
    private const string Map = "rate-limiters";

    /// <summary>Creates a rate limiter whose token bucket is shared by all instances of the application.</summary>
    /// <remarks>
    /// Use the limiter with the rate limiting middleware or Polly. During an outage, <c>AcquireAsync</c> throws
    /// <see cref="QuorateUnavailableException"/>.
    /// </remarks>
    /// <param name="group">The client or group that stores the bucket.</param>
    /// <param name="name">The name of the bucket.</param>
    /// <param name="options">
    /// The bucket's size and rate, and the queue limit. Each application instance has its own queue. <c>AutoReplenishment</c> must be
    /// enabled.
    /// </param>
    public static RateLimiter GetRateLimiter(this QuorateGroup group, string name, TokenBucketRateLimiterOptions options) =>
        group.GetRateLimiter(name, options, RateLimiterOutage.Throw);

    /// <summary>
    /// Creates a rate limiter whose token bucket is shared by all instances of the application. This overload lets you choose what the
    /// limiter does during an outage.
    /// </summary>
    /// <param name="group">The client or group that stores the bucket.</param>
    /// <param name="name">The name of the bucket.</param>
    /// <param name="options">
    /// The bucket's size and rate, and the queue limit. Each application instance has its own queue. <c>AutoReplenishment</c> must be
    /// enabled.
    /// </param>
    /// <param name="outage">What the limiter does while the cluster is unavailable.</param>
    public static RateLimiter GetRateLimiter(
        this QuorateGroup group,
        string name,
        TokenBucketRateLimiterOptions options,
        RateLimiterOutage outage
    )
    {
        ArgumentNullException.ThrowIfNull(group);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.TokenLimit);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.TokensPerPeriod);
        ArgumentOutOfRangeException.ThrowIfNegative(options.QueueLimit);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.ReplenishmentPeriod, TimeSpan.Zero);
        if (!Enum.IsDefined(outage))
            throw new ArgumentOutOfRangeException(nameof(outage), outage, "Use Throw, Allow or Reject.");
        if (!options.AutoReplenishment)
            throw new ArgumentException("A shared bucket cannot be refilled manually. Set AutoReplenishment to true.", nameof(options));
        var copy = new TokenBucketRateLimiterOptions
        {
            TokenLimit = options.TokenLimit,
            TokensPerPeriod = options.TokensPerPeriod,
            ReplenishmentPeriod = options.ReplenishmentPeriod,
            QueueLimit = options.QueueLimit,
            QueueProcessingOrder = options.QueueProcessingOrder,
        };
        var map = group.GetMap<string, byte[]>(Map);
        return new SharedRateLimiter(
            (map as ConnectedMap<string, byte[]>)?.FailingFast(BlockingMap.DefaultTimeout) ?? map,
            name,
            copy,
            outage
        );
    }
}

/// <summary>Specifies what a rate limiter does while the cluster is unavailable.</summary>
/// <remarks>
/// The chosen behavior begins when a call has waited one second for the cluster, and ends when the cluster is available again.
/// </remarks>
public enum RateLimiterOutage
{
    /// <summary>
    /// While the cluster is unavailable, <c>AcquireAsync</c> throws <see cref="QuorateUnavailableException"/>, and <c>AttemptAcquire</c>
    /// fails.
    /// </summary>
    Throw,

    /// <summary>While the cluster is unavailable, every request is allowed (fail open).</summary>
    Allow,

    /// <summary>While the cluster is unavailable, every request is rejected (fail closed).</summary>
    Reject,
}
