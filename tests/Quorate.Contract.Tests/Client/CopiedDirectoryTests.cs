namespace Quorate.Contract.Tests.Client;

/// <summary>
/// docs/build/primitives/watches.md: a start from copied directories gives a gap, although it issues the same versions again.
/// </summary>
public sealed class CopiedDirectoryTests : IDisposable
{
    private readonly CancellationTokenSource _timeout = new(3 * Wait.Timeout);

    private CancellationToken Stop => _timeout.Token;

    /// <summary>The only lost change is a deletion before the listing, and the listed entry is older than the history.</summary>
    [Theory, InlineData("raft", 1), FullData("raft", 3), FullData("zab", 3), FullData("multi-paxos", 3)]
    [FullData("totem", 3), FullData("pbft", 4)]
    public async Task Only_a_position_from_after_the_copy_has_a_gap(string protocol, int members)
    {
        await using var cluster = await ProcessCluster.StartAsync(members, new ClusterOptions { Protocol = protocol });
        var kept = await ListAfterAsync(cluster, map => Task.WhenAll(map.SetAsync(1, 1, Stop), map.SetAsync(2, 2, Stop)));
        Restart(cluster, data => ChildProcess.Run(["/bin/cp", "-a", data, data + ".copy"]).AssertSuccess());
        var lost = await ListAfterAsync(cluster, map => map.RemoveAsync(2, Stop));
        long lostVersion = cluster.Members.Max(member => member.AppliedZxid());
        Restart(cluster, data =>
        {
            Directory.Delete(data, recursive: true);
            Directory.Move(data + ".copy", data);
        });
        if (protocol == "pbft") // it issues versions without a client or an election
            await cluster.WaitUntilAsync(() => cluster[0].AppliedZxid() > lostVersion, "the lost versions are issued again", 60);

        await using var client = cluster.Connect();
        for (int i = 0; i < 20; i++)
            await client.GetMap<int, int>("other").SetAsync(0, i, Stop);
        var map = client.GetMap<int, int>("data");
        await map.SetAsync(1, 3, Stop);
        Assert.Equal("3", await map.WatchEventsAsync(kept, Stop).DescribeAsync(1, change => change.Entry?.Value));
        Assert.Equal("HistoryUnavailable", await map.WatchEventsAsync(lost, Stop).DescribeAsync(1, change => change.Entry?.Value));
    }

    public void Dispose() => _timeout.Dispose();

    private async Task<WatchPosition> ListAfterAsync(ProcessCluster cluster, Func<QuorateMap<int, int>, Task> write)
    {
        await using var client = cluster.Connect();
        var map = client.GetMap<int, int>("data");
        await write(map);
        return WatchPosition.Parse((await map.WatchEventsAsync(null, Stop).SynchronizeAsync()).ToString());
    }

    private static void Restart(ProcessCluster cluster, Action<string> changeDirectory)
    {
        foreach (var member in cluster.Members)
            member.Kill();
        foreach (var member in cluster.Members)
            changeDirectory(member.Data);
        foreach (var member in cluster.Members)
            member.Start();
        cluster.WaitUntil(() => cluster.Members.All(member => member.ReadyLine is not null), "the members are ready", 60);
    }
}
