using System.Diagnostics;

namespace Quorate.Report;

/// <summary>Measures the cost per item and the failover time at the usual size and at ten times that size.</summary>
internal sealed class GrowthSection(Run run)
{
    private const int BatchEntries = 100,
        ConcurrentBatches = 12;

    private enum Item
    {
        Entries,
        Clients,
        Locks,
    }

    private int Kills => run.Size(10, 1);

    public static async Task MeasureAsync(Run run)
    {
        var section = new GrowthSection(run);
        run.Page.Section(
            "Growth",
            $"""
            Each row fills a new, warm cluster once: with map entries of 100 bytes, connected clients that each write once, or held locks.
            Time is the duration of the fill, and memory is the growth of a member's resident memory, both divided by the number of items.
            The memory range is over the members; garbage collection can dominate it for small items. The failover range is over
            {section.Kills} kills of the leader, with the items in place. Entries are written in batches of {BatchEntries}. During the
            kills, the thousands of clients run in the idle scheduling class, because they would otherwise starve the members of CPU time.
            """
        );
        run.Page.Table("contents", "µs per item", "bytes per item", "failover, ms");
        await section.RowAsync(Item.Entries, 0);
        foreach (var (item, usual) in new[] { (Item.Entries, 1_000_000), (Item.Clients, 1000), (Item.Locks, 10_000) })
        {
            int count = run.Size(usual, usual / 500);
            if (!run.IsSmoke)
                await section.RowAsync(item, count);
            await section.RowAsync(item, 10 * count);
        }
    }

    private async Task RowAsync(Item item, int count)
    {
        await using var cluster = await Systems.QuorateAsync(run);
        await using (var store = new QuorateStore(cluster.Connection))
            await new StoreLoad(store, run.Size(6, 0.1), run.Cancelled).ManyAsync(store.SetAsync);
        double[] before = cluster.Each(static process => process.WorkingSet64);
        var clock = Stopwatch.StartNew();
        await using var clients = new BenchClients(item == Item.Clients ? count : StoreLoad.Clients, _ => cluster.Connection);
        var maps = clients.ConvertAll(static client => client.GetMap<int, byte[]>("growth"));
        var grants = new ExclusiveGrant[item == Item.Locks ? count : 0];
        if (item == Item.Entries)
            await FillAsync(maps, count);
        else
            await StoreLoad.ForEachAsync(
                count,
                async i =>
                {
                    if (item == Item.Locks)
                        grants[i] = await LockOf(i).AcquireAsync(run.Cancelled);
                    else
                        await maps[i % maps.Count].SetAsync(i, StoreLoad.Value);
                },
                run.Cancelled
            );
        double micros = clock.Elapsed.TotalMicroseconds;
        var bytes = cluster.Each(static process => process.WorkingSet64).Zip(before, (now, then) => (now - then) / count);
        if (item == Item.Clients)
            await LowerClientPriorityAsync();
        string failover = Page.Spread(await FailoverSection.KillAsync(run, cluster, Kills));
        await StoreLoad.ForEachAsync(
            grants.Length,
            async i =>
            {
                if (await LockOf(i).GetHolderAsync(run.Cancelled) is null)
                    throw new IOException($"lock {i} was lost during a failover");
                await grants[i].DisposeAsync();
            },
            run.Cancelled
        );
        if (count == 0)
            run.Page.Row("only the warm-up data", "not applicable", "not applicable", failover);
        else
            run.Page.Row($"{count:N0} {item.ToString().ToLowerInvariant()}", Page.Number(micros / count), Page.Spread(bytes), failover);

        QuorateLock LockOf(int i) => clients[i % clients.Count].GetLock($"lock{i}");
    }

    private Task FillAsync(List<QuorateMap<int, byte[]>> maps, int count) =>
        Parallel.ForAsync(
            0,
            count / BatchEntries,
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentBatches, CancellationToken = run.Cancelled },
            async (batch, cancelled) =>
                await maps[batch % maps.Count]
                    .SetManyAsync(
                        Enumerable.Range(batch * BatchEntries, BatchEntries).Select(key => KeyValuePair.Create(key, StoreLoad.Value)),
                        cancelled
                    )
        );

    /// <summary>Lowers the priority of the typed clients' threads, which exit when those clients are disposed.</summary>
    private async Task LowerClientPriorityAsync()
    {
        string threads = await Shell.OutputAsync(["ps", "-T", "-o", "tid=,comm=", "-p", $"{Environment.ProcessId}"], run.Cancelled);
        string[] ids =
        [
            .. threads
                .Split('\n')
                .Where(static line => line.EndsWith("quorate-client", StringComparison.Ordinal))
                .Select(static line => line.TrimStart().Split(' ')[0]),
        ];
        foreach (string id in ids)
            await Shell.OutputAsync(["chrt", "--idle", "--pid", "0", id], run.Cancelled);
    }
}
