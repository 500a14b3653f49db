namespace Quorate.Report;

/// <summary>Measures and plots the distribution of failover times.</summary>
internal static class FailoverSection
{
    private const int LoadConnections = 6;

    public static async Task MeasureAsync(Run run)
    {
        int kills = run.Size(100, 2);
        run.Page.Section("Leader failover", $"""
            The leader is killed {kills} times under a write load. Failover lasts from `kill -9` until a surviving server acknowledges a
            new write. Each killed server restarts before the next kill, so neither system is warm. The reset of the leader's connections
            starts the election immediately. When a machine fails silently, Quorate first waits for its election timeout of 150 to 250 ms.
            """);
        run.Page.Table("system", "median and range, ms", "p90, ms");
        var plot = new Plot("failover time, ms", "failovers completed, %", isLogarithmic: false);
        Func<Task<Cluster>>[] systems = [() => Systems.QuorateAsync(run), () => Systems.ZooKeeperAsync(run)];
        foreach (var (system, start) in systems.Index())
        {
            await using var cluster = await start();
            double[] times = [.. (await KillAsync(run, cluster, kills)).Order()];
            run.Page.Row(cluster.Name, Page.Spread(times), Page.Number(times[(int)Math.Ceiling(0.9 * kills) - 1]));
            plot.Add(system, cluster.Name, times.Select((millis, i) => (millis, 100.0 * (i + 1) / kills)));
        }
        run.Page.Image("failover", "Cumulative distribution of failover times", plot.ToSvg());
    }

    /// <summary>Returns the milliseconds of each failover. The last killed server is not restarted.</summary>
    public static async Task<IReadOnlyList<double>> KillAsync(Run run, Cluster cluster, int kills)
    {
        var times = await new Failover(cluster, LoadConnections, run.Log).RunAsync(kills, run.Cancelled);
        return times.Count == kills ? times
            : throw new IOException($"{cluster.Name} acknowledged no write after {kills - times.Count} of {kills} kills");
    }
}
