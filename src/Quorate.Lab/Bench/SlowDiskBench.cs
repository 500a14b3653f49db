using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench slow-disk</c>, which measures what clients notice when the disk of one member is slow.</summary>
internal sealed class SlowDiskBench(LocalBenchCluster members, double seconds, CancellationToken cancelled)
{
    private const int Rate = 200;
    private const int Keys = 100;
    private const int SettleSeconds = 5;

    /// <summary>The index of the member whose disk is made slow. Clients of the others connect to the next one.</summary>
    private const int Slow = 0;

    private readonly byte[] _value = new byte[100];

    public static Command Create()
    {
        var seconds = Flag.Seconds("--seconds", 10, "Duration of each measurement");
        var command = new Command(
            "slow-disk",
            "Benchmark latency at a fixed rate while one member's syncs are slow or stall. Uses a temporary cluster and strace."
        )
        {
            seconds,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                double length = parsed.GetPositive(seconds);
                if (!SlowSyncs.ArePossible)
                    throw new CommandException("this benchmark delays syncs with strace, which is not installed", 1);
                await using var members = new LocalBenchCluster("raft");
                await new SlowDiskBench(members, length, cancelled).RunAsync();
                return 0;
            })
        );
        return command;
    }

    private static void Show(string what, double value, string unit) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what, -72} {value, 10:#,0.#} {unit}").TrimEnd());

    private async Task RunAsync()
    {
        await WarmUpAsync();
        await MeasureOthersAsync("no slow disk", leader: Slow);
        await RestartAsync(SlowSyncs.Delayed(200));
        await MeasureOthersAsync("a follower's syncs take 200 ms", leader: Slow + 2);
        await MeasureOthersAsync("the leader's syncs take 200 ms", leader: Slow);
        await RestartAsync(SlowSyncs.Delayed(1_000, every: 3 * Rate));
        await MeasureStallsAsync();
    }

    /// <summary>Runs the code of the members and of this process often enough to have it compiled.</summary>
    private async Task WarmUpAsync()
    {
        await using var client = members.Connect();
        var map = client.GetMap<int, byte[]>("bench");
        await LoadAsync(map, map, 3 * SettleSeconds);
    }

    private async Task MeasureOthersAsync(string condition, int leader)
    {
        await LeadAsync(leader);
        await using var client = QuorateClient.Create(members.Servers[Slow + 1].ToString());
        var map = client.GetMap<int, byte[]>("bench");
        await LoadAsync(map, map, SettleSeconds);
        var (writes, reads) = await LoadAsync(map, map, seconds);
        Show($"{condition}: writes at another member, p99", writes.Quantile(0.99) / 1e6, "ms");
        Show($"{condition}: reads at another member, p99", reads.Quantile(0.99) / 1e6, "ms");
    }

    private async Task MeasureStallsAsync()
    {
        await LeadAsync(Slow);
        await using var writer = QuorateClient.Create(members.Servers[Slow + 1].ToString());
        await using var reader = QuorateClient.Create(members.Servers[Slow].ToString());
        var (written, read) = (writer.GetMap<int, byte[]>("bench"), reader.GetMap<int, byte[]>("bench").WithReads(ReadConsistency.Session));
        await LoadAsync(written, read, 1);
        var (elections, stalls) = (await ElectionsAsync(), await StallsAsync());
        var (writes, reads) = await LoadAsync(written, read, seconds);
        Show("some of the leader's syncs take 1 s: slowest write at another member", writes.Max / 1e6, "ms");
        Show("some of the leader's syncs take 1 s: slowest local read at the leader", reads.Max / 1e6, "ms");
        Show("some of the leader's syncs take 1 s: elections", await ElectionsAsync() - elections, "");
        Show("some of the leader's syncs take 1 s: such syncs", await StallsAsync() - stalls, "");
    }

    private async Task<(LatencyTable Writes, LatencyTable Reads)> LoadAsync(
        QuorateMap<int, byte[]> written,
        QuorateMap<int, byte[]> read,
        double length
    )
    {
        var writes = FixedRate.RunAsync(i => written.SetAsync(i % Keys, _value, cancelled), Rate, length, cancelled);
        var reads = FixedRate.RunAsync(i => read.GetAsync(i % Keys, cancelled), Rate, length, cancelled);
        return (await writes, await reads);
    }

    private async Task<double> ElectionsAsync() => (await members.MetricAsync("quorate_elections_total", cancelled)).Sum();

    /// <summary>Counts the slow member's syncs that took more than half a second.</summary>
    private async Task<double> StallsAsync()
    {
        var buckets = (await members.SeriesAsync("quorate_fsync_duration_seconds_bucket", cancelled))[Slow];
        return buckets[^1].Value
            - Array.Find(buckets, static bucket => bucket.Labels.Contains("le=\"0.5\"", StringComparison.Ordinal)).Value;
    }

    private async Task RestartAsync(IReadOnlyList<string> under)
    {
        Signals.Send(members.PidOf(Slow), Signals.Term);
        members.Restart(Slow, under);
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
    }

    private async Task LeadAsync(int index)
    {
        using var http = new HttpClient();
        for (int tries = 0; await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled) is var leader && leader != index; tries++)
        {
            using var answer = await http.PostAsync(new Uri($"http://{members.Http(leader)}/api/transfer?to={index + 1}"), null, cancelled);
            if (tries == 10)
                throw new CommandException(
                    $"member {index + 1} does not become the leader: {await answer.Content.ReadAsStringAsync(cancelled)}",
                    1
                );
        }
    }
}
