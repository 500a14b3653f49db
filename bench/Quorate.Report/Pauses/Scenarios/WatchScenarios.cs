namespace Quorate.Report.Pauses;

/// <summary>Single writes that cause much work for watches. The watchers are spread over the servers, and keep reading.</summary>
internal static class WatchScenarios
{
    public const int ValueBytes = 20;

    public static Scenario DeepPath(int levels, int writes) =>
        new("deep-path", $"a multi of {writes:N0} writes at a depth of {levels:N0}, under a recursive watch", async trial =>
        {
            var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
            string path = string.Concat(Enumerable.Repeat("/d", levels));
            foreach (int[] depths in Enumerable.Range(1, levels).Chunk(50))
                await session.MultiAsync(depths.Select(depth => ZooKeeperOperation.Create(path[..(2 * depth)])));
            var watchers = await WatchSubtreeAsync(trial, "/d", trial.Cluster.Servers.Count);
            await trial.MeasureAsync(async () =>
            {
                await session.MultiAsync(Enumerable.Repeat(ZooKeeperOperation.Set(path), writes));
                await trial.UntilEventsAsync(watchers, writes);
            });
        });

    public static Scenario Subtree(int watchers, int znodes, int heapMiB) =>
        new(
            "subtree-watchers",
            $"a multi creates {znodes:N0} znodes under {watchers:N0} recursive watchers, with a heap of {heapMiB} MiB",
            trial => SubtreeAsync(trial, watchers, znodes)
        )
        {
            HeapMiB = heapMiB,
        };

    public static Scenario MapBatch(int watchers, int entries) =>
        new("map-watchers", $"one batch writes {entries:N0} entries to a map with {watchers:N0} watchers", trial =>
            MapBatchAsync(trial, watchers, entries)
        )
        {
            Peer = PauseSystem.EtcdName,
            OnEtcd = trial => EtcdScenarios.BatchAsync(trial, watchers, entries),
        };

    private static async Task SubtreeAsync(Trial trial, int count, int znodes)
    {
        var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
        await session.CallAsync(ZooKeeperOperation.Create("/subtree"));
        var watchers = await WatchSubtreeAsync(trial, "/subtree", count);
        await trial.MeasureAsync(async () =>
        {
            await session.MultiAsync(Enumerable.Range(0, znodes).Select(static i => ZooKeeperOperation.Create($"/subtree/node-{i:D10}")));
            await trial.UntilEventsAsync(watchers, znodes);
        });
    }

    private static async Task MapBatchAsync(Trial trial, int count, int entries)
    {
        await using var client = QuorateClient.Create($"{await trial.FollowerAsync()}");
        var map = client.GetMap<string, byte[]>("watched");
        await map.SetManyAsync([new("first", [])], trial.Cancelled);
        var watchers = await trial.PrepareAsync(count, async i =>
        {
            var watcher = await trial.Clients.TypedAsync(trial.ServerOf(i));
            await watcher.WatchMapAsync("watched");
            return watcher;
        });
        var batch = Enumerable.Range(0, entries).ToDictionary(static i => $"key{i}", static _ => new byte[ValueBytes]);
        await trial.MeasureAsync(async () =>
        {
            await map.SetManyAsync(batch, trial.Cancelled);
            await trial.UntilEventsAsync(watchers, entries);
        });
    }

    private static Task<ZooKeeperSession[]> WatchSubtreeAsync(Trial trial, string path, int count) => trial.PrepareAsync(count, async i =>
        {
            var watcher = await trial.Clients.ZooKeeperAsync(trial.ServerOf(i));
            await watcher.WatchSubtreeAsync(path);
            return watcher;
        });
}
