using Quorate.Transport.Sockets;

namespace Quorate.Http.Overview;

/// <summary>The load of about one second.</summary>
/// <param name="Time">The end of the interval, in Unix milliseconds.</param>
/// <param name="Rate">The requests per second at this member.</param>
/// <param name="ClusterRate">The same, plus the last reports of the connected members; null if they do not report it.</param>
/// <param name="P50">The median latency at this member in milliseconds; null if no request was timed.</param>
/// <param name="P99">The 99th percentile.</param>
internal sealed record LoadSample(long Time, double Rate, double? ClusterRate, double? P50, double? P99);

/// <summary>Derives samples from the counters and histograms that the metrics already keep, so requests do no extra work.</summary>
internal sealed class LoadSampler
{
    private const long MinMicros = 500_000;

    private static readonly TimedOperation[] s_requests =
    [
        TimedOperation.TypedRead,
        TimedOperation.TypedWrite,
        TimedOperation.ZooKeeperRead,
        TimedOperation.ZooKeeperWrite,
    ];

    private readonly long[] _buckets = new long[LatencyHistogram.BoundsMicros.Length + 1];
    private long? _at;
    private long _requests;

    /// <summary>Returns the sample since the previous one, or null if the interval is too short for a meaningful rate.</summary>
    public LoadSample? Take(Instant now, long requests, TurnLatencies latencies, MemberStatus status)
    {
        long micros = now.Micros - (_at ??= now.Micros);
        if (micros < MinMicros)
            return null;
        double rate = Math.Round(Math.Max(0, requests - _requests) * 1e6 / micros, 1); // ZooKeeper's srst resets the counter
        _at = now.Micros;
        _requests = requests;
        Span<long> added = stackalloc long[_buckets.Length];
        for (int i = 0; i < added.Length; i++)
        {
            long total = 0;
            foreach (var operation in s_requests)
                total += latencies.Of(operation).Counts[i];
            added[i] = total - _buckets[i];
            _buckets[i] = total;
        }
        double? others = status.Members.All(static m => m.RequestsPerSecond is null)
            ? null
            : status.Members.Where(m => m.Id != status.Id).Sum(static m => (double)Math.Max(0, m.RequestsPerSecond ?? 0));
        return new LoadSample(now.WallMillis, rate, rate + others, Quantile(added, 0.5), Quantile(added, 0.99));
    }

    /// <summary>Estimates a quantile in milliseconds by interpolating within its bucket, as Prometheus does.</summary>
    internal static double? Quantile(ReadOnlySpan<long> buckets, double quantile)
    {
        long total = 0;
        foreach (long count in buckets)
            total += count;
        if (total == 0)
            return null;
        var bounds = LatencyHistogram.BoundsMicros;
        double rank = total * quantile;
        for (int i = 0; i < bounds.Length; rank -= buckets[i++])
        {
            int lower = i == 0 ? 0 : bounds[i - 1];
            if (rank <= buckets[i])
                return Math.Round(lower + (bounds[i] - lower) * rank / buckets[i]) / 1000;
        }
        return bounds[^1] / 1000.0;
    }
}
