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
    private const long MaxWrites = 400_000;
    private static readonly long s_writesPerRound = (long)Amounts.Of(50_000, MaxWrites);
    private static readonly long s_reads = (long)Amounts.Of(40_000, 100_000);

    private sealed record Count(double Seconds, double Allocated, double Requests, double Applied, double Payload, bool Leads);

    private sealed record WriteCost(Count Before, Count After)
    {
        public double Writes => After.Applied - Before.Applied;
        public double Payload => (After.Payload - Before.Payload) / Writes;
        public double Allocated => (After.Allocated - Before.Allocated) / Writes;
        public double Limit => Payload + 64;
    }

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
        };
        new Load(load).Prepare();
        await CheckWritesAsync(cluster, load with { Mode = LoadMode.Set });
        await CheckReadsAsync(cluster, load with { Mode = LoadMode.Get });
        Assert.All(cluster.Members, member => Assert.Equal(0, member.Stop(12)));
    }

    /// <summary>Buffers that still grow raise the average of a short run, so the run continues while the average is too high.</summary>
    private async Task CheckWritesAsync(ProcessCluster cluster, LoadOptions load)
    {
        await RunAsync(load, (long)Amounts.Of(20_000, 100_000));
        var before = await CountsAsync(cluster);
        WriteCost[] costs;
        do
        {
            await RunAsync(load, s_writesPerRound);
            costs = [.. before.Zip(await CountsAsync(cluster), static (first, last) => new WriteCost(first, last))];
        } while (costs.Any(static cost => cost.Writes < MaxWrites && cost.Allocated > cost.Limit));
        foreach (var cost in costs)
            Report(cost.After, $"{cost.Writes} writes, payload {cost.Payload:0.0}, allocated {cost.Allocated:0.0} bytes each");
        Assert.All(costs, static cost => Assert.True(cost.Writes >= s_writesPerRound / 2));
        Assert.All(costs, static cost => Assert.InRange(cost.Allocated, 0, cost.Limit));
    }

    /// <summary>
    /// Heartbeats and metrics allocate a little, independently of reads. That rate is measured while the cluster is idle, and subtracted.
    /// A snapshot that the writes made due also allocates until it ends, so several windows are tried.
    /// </summary>
    private async Task CheckReadsAsync(ProcessCluster cluster, LoadOptions load)
    {
        await RunAsync(load, s_reads);
        double[] idleRates = [.. (await IdleRatesAsync(cluster)).Zip(await IdleRatesAsync(cluster), Math.Min)];
        double[] quietest = [double.MaxValue, double.MaxValue, double.MaxValue];
        for (int window = 0; window < 5 && quietest.Max() > 1; window++)
        {
            foreach (var (i, (before, after)) in (await MeasureReadsAsync(cluster, load)).Index())
            {
                double reads = after.Requests - before.Requests,
                    allocated = (after.Allocated - before.Allocated - idleRates[i] * (after.Seconds - before.Seconds)) / reads;
                Report(after, $"{reads} reads, allocated {allocated:0.000} bytes each, in addition to {idleRates[i]:0} bytes per second");
                quietest[i] = Math.Min(quietest[i], allocated);
            }
        }
        // IdleTurnTests checks exactly what a turn allocates.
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

    /// <summary>Returns the members' counts before and after each has served enough reads. Connecting is not counted.</summary>
    private static async Task<(Count Before, Count After)[]> MeasureReadsAsync(ProcessCluster cluster, LoadOptions options)
    {
        (Count Before, Count After)[] counts = [];
        await RunAsync(options, async _ =>
        {
            var before = await CountsAsync(cluster);
            await Wait.UntilAsync(async () =>
            {
                counts = [.. before.Zip(await CountsAsync(cluster))];
                return counts.All(static member => member.After.Requests - member.Before.Requests >= s_reads);
            });
        });
        return counts;
    }

    private static Task RunAsync(LoadOptions options, long requests) =>
        RunAsync(options, load =>
            Wait.UntilAsync(() => load.Done >= requests || load.Errors > 0, details: () => $"{load.Done} of {requests} are done.")
        );

    private static async Task RunAsync(LoadOptions options, Func<Load, Task> meanwhile)
    {
        var load = new Load(options);
        load.Open();
        using var stop = new CancellationTokenSource();
        var running = load.RunAsync(stop.Token);
        await meanwhile(load);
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
