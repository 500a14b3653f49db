namespace Quorate.Contract.Tests.Client;

/// <summary>The 64 MiB of changes that a member remembers for slow readers (docs/build/primitives/maps.md and queues.md).</summary>
public sealed class RememberedChangesTests(SingleMember member) : IClassFixture<SingleMember>
{
    private const int MiB = 1024 * 1024;

    public static TheoryData<string> Groups => SharedClusterTest.SampleGroups;

    [Theory, MemberData(nameof(Groups))]
    public async Task A_slow_reader_misses_nothing_within_64_MiB_and_learns_what_it_missed_beyond(string group)
    {
        using var timeout = new CancellationTokenSource(3 * Wait.Timeout);
        var (log, stop) = (new ClientLog(), timeout.Token);
        await using var client = member.Cluster.Connect(options => options.LoggerFactory = log);
        var (map, topic) = (client.GetGroup(group).GetMap<string, byte[]>("slow"), client.GetGroup(group).GetTopic<byte[]>("slow"));
        await map.SetAsync("removed", [], stop);
        await using var changes = map.WatchAsync(stop).GetAsyncEnumerator(stop);
        await changes.NextAsync();
        await using var withPrevious = map.WatchWithPreviousAsync(stop).GetAsyncEnumerator(stop);
        var removed = (await withPrevious.NextAsync()).Entry!;
        await using var events = map.WatchEventsAsync(null, stop).GetAsyncEnumerator(stop);
        await events.NextAsync();
        Assert.Equal(WatchEventKind.Synchronized, (await events.NextAsync()).Kind);
        await using var within = (await topic.SubscribeAsync(stop)).GetAsyncEnumerator(stop);
        await using var beyond = (await topic.SubscribeAsync(stop)).GetAsyncEnumerator(stop);

        await map.SetAsync("large", new byte[2 * MiB], stop); // more than a reader buffers, so it pauses here
        await topic.PublishAsync(new byte[2 * MiB], stop);
        await map.CountAsync(stop); // the reply follows both changes
        await map.SetAsync("changed", [1], stop);
        await map.RemoveAsync("removed", stop);
        await map.SetAsync("changed", [2], stop);
        for (int i = 0; i < 62; i++)
            await topic.PublishAsync(new byte[MiB], stop);
        for (int i = 0; i < 63; i++)
            Assert.Equal(0, (await within.NextAsync()).Missed);
        Assert.Equal(0, log.Count(2005));

        await topic.PublishAsync(new byte[2 * MiB], stop);
        Assert.Equal(1, (await beyond.NextAsync()).Position);
        await log.WaitForAsync(2005, "Topic");
        var oldestRetained = await beyond.NextAsync();
        Assert.InRange(oldestRetained.Position, 3, 5);
        Assert.Equal(oldestRetained.Position - 2, oldestRetained.Missed);
        Assert.Equal("large", (await changes.NextAsync()).Key);
        MapChange<string, byte[]>[] differences = [await changes.NextAsync(), await changes.NextAsync()];
        Assert.Contains(differences, change => change is { Key: "changed", Entry.Value: [2] });
        Assert.Contains(differences, change => change is { Key: "removed", Entry: null, Previous: null });

        await log.WaitForAsync(2005, "Map");
        Assert.Equal("large", (await events.NextAsync()).Change!.Key);
        Assert.Equal(WatchGapReason.HistoryUnavailable, (await events.NextAsync()).GapReason);
        Assert.True((await events.NextAsync()).Change!.Existing);

        Assert.Equal("large", (await withPrevious.NextAsync()).Key);
        differences = [await withPrevious.NextAsync(), await withPrevious.NextAsync()];
        Assert.Contains(differences, change => change is { Key: "changed", Entry.Value: [2], Previous: null }); // [1] was skipped
        Assert.Contains(differences, change => change is { Key: "removed", Entry: null } && change.Previous?.Version == removed.Version);
    }
}
