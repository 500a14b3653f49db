using Quorate.Contract.Tests.Operations;

namespace Quorate.Contract.Tests.Client;

/// <summary>docs/build/primitives/watches.md: watches continue without a gap while members stop, restart and are replaced.</summary>
public sealed class WatchFailoverTests : IDisposable
{
    private const int Keys = 8;
    private readonly CancellationTokenSource _timeout = new(6 * Wait.Timeout);
    private readonly ClientLog _log = new();
    private volatile bool _isDone;

    private CancellationToken Stop => _timeout.Token;

    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos"), FullData("totem"), FullData("pbft")]
    public async Task No_change_is_skipped_in_a_rolling_restart_with_kills_and_graceful_stops(string protocol)
    {
        var options = new ClusterOptions { Protocol = protocol, Settings = ["maxSessionTimeout=2min", "snapshotDueBytes=1MiB"] };
        await using var cluster = await ProcessCluster.StartAsync(protocol == "pbft" ? 4 : 3, options);
        await using var writer = cluster.Connect();
        await using var watcher = cluster.Connect(client => client.LoggerFactory = _log);
        string[] groups = protocol is "totem" or "pbft" ? ["default"] : ["default", "spread"];
        if (groups.Length > 1)
            await writer.Groups.CreateAsync("spread", new() { Partitions = 2, PartitionBy = QuoratePartitionBy.Key }, Stop);
        var checks = await Task.WhenAll(groups.Select(group => BeginAsync(cluster, writer.GetGroup(group), watcher.GetGroup(group))));

        foreach (var member in cluster.Members)
        {
            if (member.Id == 2)
                Assert.Equal(0, member.Stop(60));
            else
                member.Kill();
            foreach (string group in groups) // enough for a snapshot, so that the log no longer has the first changes
                for (int i = 0; i < Keys; i++)
                    await writer.GetGroup(group).GetMap<int, byte[]>("filler").SetAsync(i, new byte[400_000], Stop);
            member.Start();
            await cluster.WaitUntilAsync(() => member.ReadyLine is not null, "the member is ready", 60);
        }
        _isDone = true;
        foreach (var check in checks)
            await check();
        Assert.Equal(0, _log.Count(2005));
    }

    [Fact]
    public async Task A_position_survives_the_move_of_its_partition()
    {
        await using var cluster = await ProcessCluster.StartAsync(2, "maxSessionTimeout=2min");
        await using var client = cluster.Connect();
        await client.Groups.CreateAsync("moving", new() { Partitions = 1, Replicas = 1 }, Stop);
        var map = client.GetGroup("moving").GetMap<string, int>("data");
        var position = await map.WatchEventsAsync(null, Stop).SynchronizeAsync();
        await map.SetAsync("a", 1, Stop);
        await map.RemoveAsync("a", Stop);

        int holder = await HolderAsync();
        await cluster[2 - holder].RepeatAsync($"members remove {holder} --timeout 60", "done", "was removed from the cluster");
        cluster[holder - 1].Kill();
        Assert.NotEqual(holder, await HolderAsync());

        Assert.Equal(
            "a=1 a=",
            await map.WatchEventsAsync(position, Stop).DescribeAsync(2, change => $"{change.Key}={change.Entry?.Value}")
        );

        async Task<int> HolderAsync() => (await client.Groups.ListAsync(Stop)).Single(group => group.Name == "moving").Members.Single();
    }

    public void Dispose()
    {
        _timeout.Dispose();
        _log.Dispose();
    }

    /// <summary>Starts several watches and a writer, and returns the check that each watch has every write.</summary>
    private async Task<Func<Task>> BeginAsync(ProcessCluster cluster, QuorateGroup writer, QuorateGroup watcher)
    {
        var (written, watched) = (writer.GetMap<int, int>("data"), watcher.GetMap<int, int>("data"));
        await written.SetAsync(-1, -1, Stop);
        var stored = await watched.WatchEventsAsync(null, Stop).SynchronizeAsync();
        var plain = watched.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await plain.NextAsync();
        var quiet = watched.FollowAsync(-1, Stop).GetAsyncEnumerator(Stop); // its key does not change while the members restart
        await quiet.NextAsync();
        var events = watched.WatchEventsAsync(stored, Stop).GetAsyncEnumerator(Stop);
        var first = events.NextAsync();
        var writing = WriteAsync(written);
        await first;
        return async () =>
        {
            int count = await writing;
            AssertComplete(count, await Rest(plain).Take(count).ToListAsync(Stop));
            AssertComplete(count, await Changes(Rest(events).Prepend(await first)).Take(count).ToListAsync(Stop));
            await using var later = cluster.Connect();
            var resumed = later.GetGroup(watcher.Name).GetMap<int, int>("data").WatchEventsAsync(stored, Stop);
            if (cluster.Options.Protocol != "pbft") // its snapshots have no history
                AssertComplete(count, await Changes(resumed).Take(count).ToListAsync(Stop));
            await written.RemoveAsync(-1, Stop);
            Assert.Null(await Rest(quiet).FirstAsync(Stop));
        };
    }

    private async Task<int> WriteAsync(QuorateMap<int, int> map)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        int count = 0;
        for (; !_isDone && await pace.WaitForNextTickAsync(Stop); count++)
            await map.SetAsync(count % Keys, count, Stop);
        return count;
    }

    private static async IAsyncEnumerable<T> Rest<T>(IAsyncEnumerator<T> items)
    {
        await using (items)
            while (await items.MoveNextAsync())
                yield return items.Current;
    }

    private static IAsyncEnumerable<MapChange<int, int>> Changes(IAsyncEnumerable<WatchEvent<MapChange<int, int>>> events) =>
        events
            .Where(next => next.Kind != WatchEventKind.Progress)
            .Select(next => next.Change ?? throw new InvalidOperationException($"{next}"));

    /// <summary>Partitions are not ordered among each other, so the order is checked for each key.</summary>
    private static void AssertComplete(int count, List<MapChange<int, int>> changes) =>
        Assert.Equal(Enumerable.Range(0, count).OrderBy(value => value % Keys), changes.OrderBy(c => c.Key).Select(c => c.Entry!.Value));
}
