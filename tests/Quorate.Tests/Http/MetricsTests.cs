using System.Diagnostics.Metrics;
using Quorate.Hosting;
using Quorate.Runtime.Membership;
using Quorate.Shell;
using Quorate.Transport.Sockets;

namespace Quorate.Tests.Http;

/// <summary>Tests the latency histograms, and the thresholds of the warnings about disks and certificates.</summary>
public class MetricsTests
{
    [Fact]
    public void A_bucket_includes_its_bound()
    {
        foreach (int bound in LatencyHistogram.BoundsMicros)
        {
            var histogram = new LatencyHistogram();
            histogram.Add(bound, 2);
            histogram.Add(bound + 1);
            Assert.Equal((2L, 3L, 3L * bound + 1), (histogram.CountUpTo(bound), histogram.Count, histogram.SumMicros));
        }
    }

    [Theory, InlineData(TurnLatencies.Slots), InlineData(TurnLatencies.Slots + 1)]
    public void A_turn_counts_every_operation_without_allocating(int distinct)
    {
        var latencies = new TurnLatencies();
        Turn();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Turn();
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(4 * distinct, latencies.Of(TimedOperation.TypedRead).Count);

        void Turn()
        {
            for (int i = 0; i < 2 * distinct; i++)
                latencies.Add(TimedOperation.TypedRead, i / 2);
            latencies.Measure(10_000);
        }
    }

    [Theory]
    [InlineData(0, 30, 100_000, false), InlineData(0, 30, 100_001, true), InlineData(0, 29, 100_001, false)]
    [InlineData(10, 10, 900_000, false), InlineData(9, 10, 900_000, true)]
    public void A_disk_is_slow_for_30_seconds_after_most_syncs_were(int fast, int others, int micros, bool isSlow)
    {
        var (detector, syncs) = (new SlowDiskDetector(), new LatencyHistogram());
        detector.Observe(syncs, 0);
        syncs.Add(500, fast);
        syncs.Add(micros, others);
        for (int second = 0; second < 30; second++)
            Assert.Equal(isSlow, detector.Observe(syncs, 0) > 0);
        Assert.Equal(0, detector.Observe(syncs, 4_999_999));
        Assert.Equal(5_000_000, detector.Observe(syncs, 5_000_000));
    }

    [Theory]
    [InlineData(99, 1000, true), InlineData(100, 1000, false), InlineData(-1, 1000, false)]
    [InlineData(9_999_999_999, 1L << 40, true), InlineData(10_000_000_000, 1L << 40, false)]
    public void A_disk_is_nearly_full_below_a_tenth_and_10_GB(long free, long size, bool warns) =>
        Assert.Equal(warns, ResourceWarnings.Of(1, new MeasuredLoad(free, size, 0, ""), 0).Any());

    [Theory]
    [InlineData(8760, 336, false), InlineData(8760, 335, true), InlineData(25, 5, false), InlineData(25, 4, true), InlineData(25, -1, true)]
    public void A_certificate_is_due_in_its_last_fifth_and_14_days(int validHours, int hoursLeft, bool isDue)
    {
        var end = DateTimeOffset.UnixEpoch;
        Assert.Equal(isDue, new CertificateExpiry("member", end.AddHours(-validHours), end).IsDue(end.AddHours(-hoursLeft)));
    }

    [Theory, InlineData(long.MinValue), InlineData(long.MaxValue)]
    public void An_impossible_expiry_from_a_peer_is_ignored(long millis) =>
        Assert.Empty(ResourceWarnings.Of(1, new MeasuredLoad(-1, -1, 0, "") { CertificateDueMillis = millis }, 0));

    [Fact]
    public async Task The_meter_can_be_read_before_the_start_and_has_the_histograms_afterwards()
    {
        await using var cluster = EmbeddedCluster.Create(1, options => options.Storage = "memory");
        using var metrics = new QuorateMetrics(cluster[1]);
        var positive = new HashSet<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, subscriber) =>
        {
            if (instrument is { IsObservable: true, Meter.Name: QuorateMetrics.MeterName })
                subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (instrument, value, _, _) =>
            {
                if (value > 0)
                    positive.Add(instrument.Name);
            }
        );
        listener.Start();
        listener.RecordObservableInstruments();
        await cluster.StartAllAsync();
        await cluster.WaitUntilAsync(() =>
        {
            listener.RecordObservableInstruments();
            return positive.IsSupersetOf(["quorate.commit.duration.bucket", "quorate.commit.duration.sum", "quorate.group.size"]);
        });
    }
}
