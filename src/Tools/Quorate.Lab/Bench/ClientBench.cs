using System.Diagnostics;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>A measured value with its description and unit.</summary>
internal sealed record BenchMeasurement(string What, double Value, string Unit);

/// <summary>Benchmarks Quorate.Client, and the ZooKeeper protocol in the same run for comparison.</summary>
internal sealed class ClientBench(
    IReadOnlyList<Address> servers,
    string group,
    int clients,
    int callers,
    double seconds,
    Action<string> report,
    System.Net.Security.SslClientAuthenticationOptions? tls = null
)
{
    public const int WarmSeconds = 1;
    private const int Bytes = 100;
    private const int Keys = 1000;
    private const int Followers = 10_000;
    private readonly string _connection = string.Join(',', servers);
    private readonly byte[] _value = new byte[Bytes];

    public async Task<List<BenchMeasurement>> RunAsync(bool writesOnly, CancellationToken cancelled)
    {
        var metrics = new List<BenchMeasurement>();
        void Add(string what, double value, string unit)
        {
            metrics.Add(new BenchMeasurement(what, value, unit));
            report(what);
        }

        Add("writes through the ZooKeeper protocol, 100 bytes", await ZooKeeperAsync(cancelled), "/s");
        await using var all = new BenchClients(clients, _ => _connection, tls);
        var maps = all.Select((client, i) => MapOf(client, i)).ToList();
        Add("map set, 100 bytes", await ManyAsync(maps, (map, key) => map.SetAsync(key, _value, cancelled), cancelled), "/s");
        if (writesOnly)
            return metrics;
        Add("map get, linearizable", await ManyAsync(maps, (map, key) => map.GetAsync(key, cancelled), cancelled), "/s");
        maps = [.. maps.Select(map => map.WithReads(ReadConsistency.Session))];
        Add("map get, session", await ManyAsync(maps, (map, key) => map.GetAsync(key, cancelled), cancelled), "/s");

        var alone = MapOf(all[0], 0);
        Add("map get from a cache, mean", await CachedAsync(alone, cancelled), "ns");
        Add("one set at a time, median", await OneAsync(() => alone.SetAsync(1, _value, cancelled), cancelled), "us");
        Add(
            "lock acquire and release, median",
            await OneAsync(
                async () =>
                {
                    await using var grant = await In(all[0]).GetLock("bench").AcquireAsync(cancelled);
                },
                cancelled
            ),
            "us"
        );
        Add("lock handoff to the next waiter, median", await HandOverAsync(all, cancelled), "us");
        Add("10,000 followers notified of a change, median", await FollowersAsync(all, cancelled), "ms");
        return metrics;
    }

    /// <summary>Measures only the rate of map writes.</summary>
    public async Task<double> SetsAsync(CancellationToken cancelled)
    {
        await using var all = new BenchClients(clients, _ => _connection, tls);
        var maps = all.Select((client, i) => MapOf(client, i)).ToList();
        return await ManyAsync(maps, (map, key) => map.SetAsync(key, _value, cancelled), cancelled);
    }

    private async Task<double> ZooKeeperAsync(CancellationToken cancelled)
    {
        var load = Load.Start(
            new LoadOptions
            {
                Servers = servers,
                Tls = tls,
                Connections = clients,
                Pipeline = callers,
                Size = Bytes,
                Keys = Keys,
                Seconds = seconds,
                WarmSeconds = WarmSeconds,
            }
        );
        var result = await load.MeasureAsync(null, cancelled);
        return result.Clean ? result.OpsPerS : throw new CommandException($"the load through the ZooKeeper protocol failed: {result}", 1);
    }

    private QuorateGroup In(QuorateClient client) => client.GetGroup(group);

    /// <summary>Returns a client's map. In a partition group each client has its own, which spreads the load over the partitions.</summary>
    private QuorateMap<int, byte[]> MapOf(QuorateClient client, int place) =>
        In(client).GetMap<int, byte[]>(group == "default" ? "bench" : "bench" + place);

    /// <summary>Measures calls per second, with the same concurrency and warm-up as the ZooKeeper load.</summary>
    private async Task<double> ManyAsync(
        List<QuorateMap<int, byte[]>> maps,
        Func<QuorateMap<int, byte[]>, int, Task> act,
        CancellationToken cancelled
    )
    {
        long done = 0;
        long began = Stopwatch.GetTimestamp() + WarmSeconds * Stopwatch.Frequency;
        await Task.WhenAll(
            Enumerable
                .Range(0, maps.Count * callers)
                .Select(caller =>
                    Task.Run(
                        async () =>
                        {
                            var map = maps[caller % maps.Count];
                            long mine = 0;
                            for (int key = caller * 7; ; key++)
                            {
                                await act(map, key % Keys);
                                double elapsed = Stopwatch.GetElapsedTime(began).TotalSeconds;
                                if (elapsed >= seconds)
                                    break;
                                if (elapsed >= 0)
                                    mine++;
                            }
                            Interlocked.Add(ref done, mine);
                        },
                        cancelled
                    )
                )
        );
        return done / seconds;
    }

    /// <summary>Measures reads of all keys in turn. The time includes the reads from the cluster that fill the cache.</summary>
    private async Task<double> CachedAsync(QuorateMap<int, byte[]> map, CancellationToken cancelled)
    {
        await using var cache = map.CreateCache();
        long began = Stopwatch.GetTimestamp();
        long reads = 0;
        for (; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; reads += Keys)
        for (int key = 0; key < Keys; key++)
            await cache.GetAsync(key, cancelled);
        return Stopwatch.GetElapsedTime(began).TotalNanoseconds / reads;
    }

    private async Task<double> OneAsync(Func<Task> act, CancellationToken cancelled)
    {
        var took = new List<double>();
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began).TotalSeconds < seconds && !cancelled.IsCancellationRequested)
        {
            long start = Stopwatch.GetTimestamp();
            await act();
            took.Add(Stopwatch.GetElapsedTime(start).TotalMicroseconds);
        }
        return LatencyTable.Median(took);
    }

    /// <summary>Measures the time from releasing a lock until the next waiter is granted it.</summary>
    private async Task<double> HandOverAsync(List<QuorateClient> all, CancellationToken cancelled)
    {
        var took = new List<double>();
        var held = await In(all[0]).GetLock("bench").AcquireAsync(cancelled);
        for (int turn = 1; took.Count < 500; turn++)
        {
            var next = In(all[turn % all.Count]).GetLock("bench").AcquireAsync(cancelled);
            await Task.Delay(2, cancelled); // let it join the wait queue
            long start = Stopwatch.GetTimestamp();
            var leaving = held.DisposeAsync();
            held = await next;
            took.Add(Stopwatch.GetElapsedTime(start).TotalMicroseconds);
            await leaving;
        }
        await held.DisposeAsync();
        return LatencyTable.Median(took);
    }

    /// <summary>Measures the time from setting a value until all followers have received it.</summary>
    private async Task<double> FollowersAsync(List<QuorateClient> all, CancellationToken cancelled)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        var map = In(all[0]).GetMap<string, long>("bench-followed");
        await map.SetAsync("a", 0, cancelled);
        long latest = 0;
        int left = Followers;
        var notified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var following = Enumerable
            .Range(0, Followers)
            .Select(i =>
                Task.Run(
                    async () =>
                    {
                        var followed = In(all[i % all.Count]).GetMap<string, long>("bench-followed");
                        await foreach (var entry in followed.FollowAsync("a", end.Token))
                            if (entry?.Value == Volatile.Read(ref latest) && Interlocked.Decrement(ref left) == 0)
                                notified.TrySetResult();
                    },
                    end.Token
                )
            )
            .ToList();
        await notified.Task.WaitAsync(cancelled);
        var took = new List<double>();
        for (int round = 1; round <= 15; round++)
        {
            notified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref left, Followers);
            Volatile.Write(ref latest, round);
            long start = Stopwatch.GetTimestamp();
            await map.SetAsync("a", round, cancelled);
            await notified.Task.WaitAsync(cancelled);
            took.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        }
        await end.CancelAsync();
        await Task.WhenAll(following).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return LatencyTable.Median(took);
    }
}
