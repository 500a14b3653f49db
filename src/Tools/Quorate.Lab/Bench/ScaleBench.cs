using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>The options of <c>quorate bench scale</c>.</summary>
internal sealed record ScaleOptions(double Seconds, int Rounds, int Partitions, int Entries, int Clients, int? FirstPort);

/// <summary>Measures the figures of docs/run/scaling.md on new clusters, and reports each with its JSON name.</summary>
internal sealed partial class ScaleBench(ScaleOptions options, Action<string, BenchMeasurement> report, CancellationToken cancelled)
{
    /// <summary>The number of ports that the two clusters of a comparison use.</summary>
    public const int Ports = 3 * (Few + Many);

    private const int Few = 3;
    private const int Many = 9;
    private const int SetPartitions = 8;
    private const int ListPartitions = 16;
    private const int IdlePartitions = 64;

    // Durations in turns. Tiered compilation must finish first, or it would count as the cost of the work.
    private const int WarmTurns = 4;
    private const int SettleTurns = 10;
    private const int IdleTurns = 5;

    /// <summary>The write loads: the prefix of their JSON names, and the concurrent callers of each client.</summary>
    private static readonly (string Prefix, int Callers)[] s_loads = [("", ScaleMap.Callers), ("peak_", ScaleMap.PeakCallers)];

    public static IReadOnlyList<string> Parts { get; } = ["balance", "cpu", "sets", "idle", "list"];

    public async Task RunAsync(IReadOnlyList<string> parts)
    {
        if (parts.Contains("balance") || parts.Contains("cpu"))
        {
            await using var members = new LocalBenchCluster(Many, options.FirstPort + (3 * Few), "raft");
            await using var map = await ScaleMap.CreateAsync(members, options.Partitions, cancelled);
            if (parts.Contains("balance"))
                await BalanceAsync(members, map);
            if (parts.Contains("cpu"))
                await CpuAsync(map);
        }
        if (parts.Contains("sets"))
            await SetsAsync();
        if (parts.Contains("idle"))
            await IdleAsync();
        if (parts.Contains("list"))
            await ListAsync();
    }

    private static double TimesEven(IReadOnlyList<int> shares) => shares.Max() / shares.Average();

    private static double Median<T>(List<T> rounds, Converter<T, double> of) => LatencyTable.Median(rounds.ConvertAll(of));

    [GeneratedRegex("partition=\"([0-9]+)\"")]
    private static partial Regex PartitionLabel();

    private static int NumberOf(string labels) =>
        int.Parse(PartitionLabel().Match(labels).Groups[1].ValueSpan, CultureInfo.InvariantCulture);

    private LocalBenchCluster StartFew() => new(Few, options.FirstPort, "raft");

    private Task WaitAsync(int turns) => Task.Delay(TimeSpan.FromSeconds(turns * options.Seconds), cancelled);

    private void Report(string key, FormattableString what, double value, string unit) =>
        report(key, new BenchMeasurement(FormattableString.Invariant(what), value, unit));

    /// <summary>
    /// Asks the members which partitions they hold and lead. The entries of each partition are counted by their keys, which is exact
    /// because a partition refuses all other keys.
    /// </summary>
    private async Task BalanceAsync(LocalBenchCluster members, ScaleMap map)
    {
        int entries = (options.Entries + 9) / 10;
        await map.FillAsync(entries);
        await map.ListAsync(entries);
        await WaitAsync(WarmTurns); // until the preferred leaders have taken over
        var held = await ReplicasAsync(members);
        var numbers = held.SelectMany(static partitions => partitions).Select(static p => p.Number).Distinct().Order().ToList();
        var leaders = held.ConvertAll(static partitions => partitions.Count(static p => p.Leads));
        var sizes = Enumerable
            .Range(0, entries)
            .CountBy(i => numbers[ScaleMap.PartitionOf(ScaleMap.KeyOf(i), numbers.Count)])
            .ToDictionary();
        var stored = held.ConvertAll(partitions => partitions.Sum(p => sizes.GetValueOrDefault(p.Number)));
        Report("entries_share", $"entries of the busiest of {Many} members, {options.Partitions} partitions", TimesEven(stored), "x even");
        Report("leaders_share", $"leaders of the busiest of {Many} members", TimesEven(leaders), "x even");
    }

    /// <summary>Returns each member's partitions, at a moment when every partition has one leader.</summary>
    private async Task<List<(int Number, bool Leads)[]>> ReplicasAsync(LocalBenchCluster members)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < 60; await Task.Delay(200, cancelled))
        {
            var held = (await members.SeriesAsync("quorate_partition_leader", cancelled))
                .Select(
                    static (series, index) =>
                        Array.ConvertAll(series, one => (Number: NumberOf(one.Labels), Leads: (int)one.Value == index + 1))
                )
                .ToList();
            var led = held.SelectMany(static partitions => partitions).Where(static p => p.Leads).ToList();
            if (led.Count == options.Partitions && led.Distinct().Count() == led.Count)
                return held;
        }
        throw new CommandException("not all partitions have a leader after 60 s; the machine may be overloaded", 1);
    }

    private async Task CpuAsync(ScaleMap many)
    {
        await using var members = StartFew();
        await using var few = await ScaleMap.CreateAsync(members, options.Partitions, cancelled);
        foreach (var (prefix, callers) in s_loads)
        {
            var rounds = await CompareWritesAsync(few, many, callers);
            Report(
                prefix + "cpu_ratio",
                $"CPU per write of the busiest member, {Many} members compared with {Few}, {callers} callers",
                Median(rounds, static r => r.Other.Micros / r.Baseline.Micros),
                "x"
            );
            Report(prefix + "cpu_us_3", $"    with {Few} members", Median(rounds, static r => r.Baseline.Micros), "us");
            Report(prefix + "cpu_us_9", $"    with {Many} members", Median(rounds, static r => r.Other.Micros), "us");
            Report(prefix + "cpu_sets_per_s_3", $"    sets with {Few} members", Median(rounds, static r => r.Baseline.PerSecond), "/s");
            Report(prefix + "cpu_sets_per_s_9", $"    sets with {Many} members", Median(rounds, static r => r.Other.PerSecond), "/s");
        }
    }

    private async Task SetsAsync()
    {
        await using var members = StartFew();
        await using var one = await ScaleMap.CreateAsync(members, 1, cancelled);
        await using var spread = await ScaleMap.CreateAsync(members, SetPartitions, cancelled);
        foreach (var (prefix, callers) in s_loads)
        {
            var rounds = await CompareWritesAsync(one, spread, callers);
            Report(
                prefix + "sets_ratio",
                $"sets into one map, {SetPartitions} partitions compared with 1, {callers} callers",
                Median(rounds, static r => r.Other.PerSecond / r.Baseline.PerSecond),
                "x"
            );
            Report(prefix + "sets_per_s_1", $"    with 1 partition", Median(rounds, static r => r.Baseline.PerSecond), "/s");
            Report(prefix + "sets_per_s_8", $"    with {SetPartitions} partitions", Median(rounds, static r => r.Other.PerSecond), "/s");
        }
    }

    private async Task IdleAsync()
    {
        await using var members = StartFew();
        string group = await ScaleMap.CreateGroupAsync(members, IdlePartitions, cancelled);
        string[] keys =
        [
            .. Enumerable
                .Range(0, int.MaxValue)
                .Select(ScaleMap.KeyOf)
                .DistinctBy(static key => ScaleMap.PartitionOf(key, IdlePartitions))
                .Take(IdlePartitions),
        ];
        await using var clients = new BenchClients(options.Clients, _ => string.Join(',', members.Servers));
        await Parallel.ForEachAsync(
            clients,
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancelled },
            async (client, stop) => await Task.WhenAll(keys.Select(key => ScaleMap.MapOf(client, group).SetAsync(key, [], stop)))
        );
        await WaitAsync(SettleTurns);
        double[] before = members.ProcessorSeconds();
        var watch = Stopwatch.StartNew();
        await WaitAsync(IdleTurns);
        Report(
            "idle_cpu_percent",
            $"CPU of the busiest member, {options.Clients:#,0} idle clients of {IdlePartitions} partitions",
            100 * members.BusiestSince(before) / watch.Elapsed.TotalSeconds,
            "% of a core"
        );
    }

    private async Task ListAsync()
    {
        await using var members = StartFew();
        await using var one = await ScaleMap.CreateAsync(members, 1, cancelled);
        await using var spread = await ScaleMap.CreateAsync(members, ListPartitions, cancelled);
        foreach (var map in new[] { one, spread })
        {
            await map.FillAsync(options.Entries);
            await map.ListAsync(options.Entries); // the warm-up
        }
        var rounds = await AlternateAsync(one, spread, map => map.ListAsync(options.Entries));
        Report(
            "list_ratio",
            $"time to list {options.Entries:#,0} entries, {ListPartitions} partitions compared with 1",
            Median(rounds, static r => r.Other / r.Baseline),
            "x"
        );
        Report("list_ms_1", $"    with 1 partition", 1e3 * Median(rounds, static r => r.Baseline), "ms");
        Report("list_ms_16", $"    with {ListPartitions} partitions", 1e3 * Median(rounds, static r => r.Other), "ms");
    }

    private async Task<List<(WriteCost Baseline, WriteCost Other)>> CompareWritesAsync(ScaleMap baseline, ScaleMap other, int callers)
    {
        await baseline.LoadAsync(WarmTurns * options.Seconds, callers);
        await other.LoadAsync(WarmTurns * options.Seconds, callers);
        return await AlternateAsync(baseline, other, map => map.LoadAsync(options.Seconds, callers));
    }

    /// <summary>Measures both maps in each round. They take turns going first, so that a drift in speed affects them equally.</summary>
    private async Task<List<(T Baseline, T Other)>> AlternateAsync<T>(ScaleMap baseline, ScaleMap other, Func<ScaleMap, Task<T>> measure)
    {
        List<(T, T)> rounds = [];
        for (int round = 0; round < options.Rounds; round++)
        {
            bool isBaselineFirst = round % 2 == 0;
            var first = await measure(isBaselineFirst ? baseline : other);
            var second = await measure(isBaselineFirst ? other : baseline);
            rounds.Add(isBaselineFirst ? (first, second) : (second, first));
        }
        return rounds;
    }
}
