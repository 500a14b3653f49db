using System.Net.Sockets;

namespace Quorate.Report;

/// <summary>A closed-loop load through the ZooKeeper protocol.</summary>
internal sealed record Workload(LoadMode Mode, int Size = 100, int Connections = 30, int Pipeline = 16, bool IsPolled = true)
{
    public static Workload Writes { get; } = new(LoadMode.Set);
    public static Workload Reads { get; } = new(LoadMode.Get);
    public static Workload Creates { get; } = new(LoadMode.Create);
    public static Workload SingleWrites { get; } = new(LoadMode.Set, Connections: 1, Pipeline: 1);
    public static Workload SingleReads { get; } = SingleWrites with { Mode = LoadMode.Get };
    private static Workload LargeWrites { get; } = new(LoadMode.Set, Size: 1024);

    /// <summary>Gets the throughput workloads that use the znodes of <see cref="WarmUpAsync"/>.</summary>
    public static (string Title, Workload Load)[] Rates { get; } =
    [
        ("writes of 100 bytes per second", Writes),
        ("writes of 1 KiB per second", LargeWrites),
        ("reads of 100 bytes per second", Reads),
        ("reads of 1 KiB per second", LargeWrites with { Mode = LoadMode.Get }),
        ("operations of 1 KiB per second, nine reads for each write", LargeWrites with { Mode = LoadMode.Mix }),
        ("writes per second, 200 connections with one write each", SingleWrites with { Connections = 200 }),
    ];

    /// <summary>Creates the znodes of both sizes, and runs a mix of workloads.</summary>
    public static async Task WarmUpAsync(Run run, Cluster cluster, double seconds)
    {
        run.Log($"warming up {cluster.Name} for {seconds} s");
        Writes.Prepare(run, cluster);
        LargeWrites.Prepare(run, cluster);
        (Workload, double)[] shares = [(Writes, 0.35), (new(LoadMode.Mix), 0.1), (Reads, 0.2), (SingleWrites, 0.1), (Writes, 0.25)];
        foreach (var (load, share) in shares)
            await load.MeasureAsync(run, cluster, seconds * share);
    }

    /// <summary>Creates the znodes that all reads and writes of this size use.</summary>
    public void Prepare(Run run, Cluster cluster) => new Load(Options(run, cluster.Servers)).Prepare();

    public LoadOptions Options(Run run, IReadOnlyList<Address> servers) =>
        new()
        {
            Servers = servers,
            Mode = Mode,
            Size = Size,
            Connections = Connections,
            Pipeline = Pipeline,
            IsPolled = IsPolled,
            Keys = run.Size(1000, 20),
            WarmSeconds = run.Size(0.25, 0.02),
            Root = Mode == LoadMode.Create ? $"/{Random.Shared.Next():x8}" : $"/b{Size}",
        };

    /// <summary>Measures the load. Throws if a reply is wrong or a connection fails.</summary>
    public async Task<LoadResult> MeasureAsync(Run run, Cluster cluster, double? seconds = null)
    {
        try
        {
            // Starting at the leader keeps the result for a single connection independent of which member won the election.
            var servers = cluster.Servers;
            int leader = servers.Count == 1 ? 0 : await Failover.WaitUntilAllServeAsync(servers, 0, run.Cancelled);
            var load = new Load(Options(run, [.. servers.Skip(leader), .. servers.Take(leader)]) with { Seconds = seconds ?? run.Seconds });
            if (Mode == LoadMode.Create)
                load.Prepare();
            load.Open();
            var result = await load.MeasureAsync(null, run.Cancelled);
            run.Cancelled.ThrowIfCancellationRequested();
            // A cold server can take longer for its first reply than a smoke measurement lasts.
            if (run.IsSmoke && result is { Clean: true, Ops: 0 } && seconds is not >= 2)
                return await MeasureAsync(run, cluster, 2);
            return result is { Clean: true, Ops: > 0 } ? result : throw new IOException($"replies were wrong or missing: {result}");
        }
        catch (Exception error) when (error is SocketException or IOException or CommandException)
        {
            cluster.ThrowIfExited();
            throw new IOException($"{cluster.Name} failed under {this}: {error.Message}", error);
        }
    }
}
