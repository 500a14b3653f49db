namespace Quorate.Hosting;

/// <summary>The metrics of the members' wall clocks (time.md §3).</summary>
internal readonly record struct ClockMetrics(long SkewMillis, long LogAheadMillis)
{
    public static IReadOnlyList<MetricDefinition<MemberMetrics>> Table { get; } =
    [
        new("quorate.clock.skew", "s", "the largest difference between a reachable member's clock and the cluster's time", false, f =>
            f.Clocks.SkewMillis / 1000.0
        ),
        new("quorate.clock.log_ahead", "s", "how far the highest timestamp in this member's logs is in the future", false, f =>
            f.Clocks.LogAheadMillis / 1000.0
        ),
    ];
}
