using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Lab.Bench;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests;

/// <summary>
/// Measures what a request allocates on the event loops of three warm members with real sockets and disks. The members report their
/// allocations at /metrics.
/// </summary>
[Trait("Tier", "Slow")]
[Trait("Category", "Exclusive")]
public sealed class CostTests(ITestOutputHelper output)
{
    private static readonly long s_writes = (long)Amounts.Of(10_000, 100_000);
    private static readonly long s_reads = (long)Amounts.Of(40_000, 100_000);

    private sealed record Count(double Seconds, double Allocated, double Requests, double Applied, double Payload, bool Leads);

    [Fact]
    public async Task A_read_allocates_nothing_and_a_write_its_payload_and_at_most_64_bytes()
    {
        await using var cluster = await ProcessCluster.StartAsync(3, "segmentBytes=67108864");
        var load = new LoadOptions
        {
            Servers = [.. cluster.Members.Select(member => new Address("127.0.0.1", member.Port))],
            Connections = 12,
            Pipeline = 8,
            Keys = (int)Amounts.Of(100, 1000),
            IsPolled = true,
        };
        new Load(load).Prepare();
        await CheckWritesAsync(cluster, load with { Mode = LoadMode.Set });
        await CheckReadsAsync(cluster, load with { Mode = LoadMode.Get });
        Assert.All(cluster.Members, member => Assert.Equal(0, member.Stop(12)));
    }

    private async Task CheckWritesAsync(ProcessCluster cluster, LoadOptions load)
    {
        await RunAsync(load, s_writes);
        foreach (var (before, after) in await CostsAsync(cluster, load, s_writes, static count => count.Applied))
        {
            double writes = after.Applied - before.Applied,
                payload = (after.Payload - before.Payload) / writes,
                allocated = (after.Allocated - before.Allocated) / writes;
            Report(after, $"{writes} writes, payload {payload:0.0}, allocated {allocated:0.0} bytes each");
            Assert.True(writes >= s_writes);
            Assert.InRange(allocated, 0, payload + 64);
        }
    }

    /// <summary>
    /// Heartbeats, metrics and a snapshot that the writes made due allocate a little, independently of reads. The first two are measured
    /// while the cluster is idle, and subtracted. The snapshot ends eventually, so several windows are tried.
    /// </summary>
    private async Task CheckReadsAsync(ProcessCluster cluster, LoadOptions load)
    {
        await RunAsync(load, s_reads);
        double[] idleRates = await IdleRatesAsync(cluster);
        double[] quietest = [double.MaxValue, double.MaxValue, double.MaxValue];
        for (int window = 0; window < 5 && quietest.Max() > 1; window++)
        {
            foreach (var (i, (before, after)) in (await CostsAsync(cluster, load, s_reads, static count => count.Requests)).Index())
            {
                double reads = after.Requests - before.Requests,
                    allocated = (after.Allocated - before.Allocated - idleRates[i] * (after.Seconds - before.Seconds)) / reads;
                Report(after, $"{reads} reads, allocated {allocated:0.000} bytes each, in addition to {idleRates[i]:0} bytes per second");
                Assert.True(reads >= s_reads);
                quietest[i] = Math.Min(quietest[i], allocated);
            }
        }
        // One small object per turn would add at least 2.
        Assert.All(quietest, allocated => Assert.True(allocated <= 1, $"{allocated} bytes per read"));
    }

    private void Report(Count member, string text) => output.WriteLine($"{(member.Leads ? "leader" : "follower")}: {text}");

    private static async Task<double[]> IdleRatesAsync(ProcessCluster cluster)
    {
        var first = await CountsAsync(cluster);
        await Task.Delay((int)Amounts.Of(700, 3000));
        var last = await CountsAsync(cluster);
        return [.. first.Zip(last, static (before, after) => (after.Allocated - before.Allocated) / (after.Seconds - before.Seconds))];
    }

    /// <summary>Returns the members' counts before and after each has handled the minimum number of requests.</summary>
    private static async Task<(Count Before, Count After)[]> CostsAsync(
        ProcessCluster cluster,
        LoadOptions load,
        long minimum,
        Func<Count, double> handled
    )
    {
        var before = await CountsAsync(cluster);
        var after = before;

        // The members share the load unevenly, so one round may give one of them too few requests.
        for (int round = 0; round < 3 && after.Zip(before, (a, b) => handled(a) - handled(b)).Min() < minimum; round++)
        {
            await RunAsync(load, 4 * minimum);
            after = await CountsAsync(cluster);
        }
        return [.. before.Zip(after)];
    }

    private static async Task RunAsync(LoadOptions options, long requests)
    {
        var load = new Load(options);
        load.Open();
        using var stop = new CancellationTokenSource();
        var running = load.RunAsync(stop.Token);
        await Wait.UntilAsync(() => load.Done >= requests || running.IsCompleted, details: () => $"{load.Done} of {requests} are done.");
        await stop.CancelAsync();
        await running;
        Assert.Equal(0, load.Errors);
    }

    /// <summary>Reads the counts. The members publish them ten times per second, so they are complete after 300 ms.</summary>
    private static async Task<Count[]> CountsAsync(ProcessCluster cluster)
    {
        await Task.Delay(300);
        using var client = new HttpClient();
        var counts = new Count[3];
        for (int i = 0; i < 3; i++)
        {
            string text = await client.GetStringAsync($"http://{cluster[i].HttpAddress}/metrics");
            double Of(string name) =>
                double.Parse(
                    Regex.Match(text, $@"^{name}{{[^}}]*}} (\S+)$", RegexOptions.Multiline).Groups[1].Value,
                    CultureInfo.InvariantCulture
                );
            counts[i] = new Count(
                Stopwatch.GetTimestamp() / (double)Stopwatch.Frequency,
                Of("quorate_strand_allocated_bytes_total"),
                Of("quorate_requests_total"),
                Of("quorate_replica_applied"),
                Of("quorate_replica_applied_size_bytes_total"),
                Of("quorate_replica_role") == 3
            );
        }
        return counts;
    }
}
