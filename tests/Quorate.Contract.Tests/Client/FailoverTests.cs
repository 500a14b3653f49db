namespace Quorate.Contract.Tests.Client;

/// <summary>
/// What docs/build/client.md, docs/build/primitives and docs/build/gossip.md promise when a client's member stops or is killed.
/// </summary>
public sealed class FailoverTests : IDisposable
{
    private readonly ProcessCluster _cluster = ContractCluster.Start(3);
    private readonly CancellationTokenSource _timeout = new(3 * Wait.Timeout);
    private volatile bool _isKilled;

    private CancellationToken Stop => _timeout.Token;

    [Fact]
    public async Task Writes_take_effect_once_streams_have_no_gap_and_locks_stay_when_the_leader_is_killed()
    {
        await SharedCluster.CreateGroupsAsync(_cluster);
        string[] groups = ["default", SharedCluster.Group];
        var leader = _cluster.Leader(60);
        var log = new ClientLog();
        await using var client = _cluster.Connect(options => (options.ConnectionString, options.LoggerFactory) = (leader.Address, log));
        var scenarios = await Task.WhenAll(groups.Select(group => PrepareAsync(client, client.GetGroup(group))));
        var running = scenarios.Select(run => run()).ToArray();
        await Wait.UntilAsync(async () => await client.GetCounter("data").GetAsync(Stop) >= 20);
        leader.Kill();
        _isKilled = true;
        await Task.WhenAll(running);
        await log.WaitForAsync(2001);
        Assert.Equal(0, log.Count(2002));
    }

    [Fact]
    public async Task The_only_subscriber_of_a_topic_misses_nothing_when_its_member_fails()
    {
        var leader = _cluster.Leader(60);
        var follower = _cluster.Members.First(member => member != leader);
        await using var subscriber = _cluster.Connect(options => options.ConnectionString = follower.Address);
        await using var publisher = _cluster.Connect(options => options.ConnectionString = leader.Address);
        var messages = await subscriber.GetTopic<int>("news").SubscribeAsync(Stop);
        follower.Pause();
        for (int i = 0; i < 20; i++)
            await publisher.GetTopic<int>("news").PublishAsync(i, Stop);
        follower.Kill();
        var received = await messages.Take(20).Select(message => (message.Value, message.Missed)).ToArrayAsync(Stop);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => (i, 0L)), received);
    }

    [Fact]
    public async Task A_stopping_member_hands_over_its_gossip_and_a_removed_entry_does_not_come_back()
    {
        await SharedCluster.CreateGroupsAsync(_cluster);
        await using var first = _cluster.Connect(options => options.ConnectionString = _cluster[0].Address);
        await using var second = _cluster.Connect(options => options.ConnectionString = _cluster[1].Address);
        await using var third = _cluster.Connect(options => options.ConnectionString = _cluster[2].Address);
        var maps = new[] { first, second, third }.Select(c => c.GetGossip(SharedCluster.GossipGroup).GetMap<int, int>("data")).ToArray();
        await maps[0].PutAsync(-1, 0, null, Stop);
        foreach (var map in maps)
            await map.WatchAsync(Stop).FirstAsync(Stop);

        _cluster[2].Pause();
        await maps[0].RemoveAsync(-1, null, Stop);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(key => maps[0].PutAsync(key, key, null, Stop)));
        Assert.Equal(0, _cluster[0].Stop(60));
        _cluster[2].Resume();
        foreach (var map in maps) // the first client continues at a member that it was not given
            await Wait.UntilAsync(async () => await map.SeeAllAsync(Stop).ToArrayAsync(Stop) is { Length: 100 } and [{ Key: 0 }, ..]);
    }

    [Fact]
    public async Task A_member_that_resumes_discards_the_gossip_write_that_its_client_gave_up_on()
    {
        await SharedCluster.CreateGroupsAsync(_cluster);
        await using var writer = _cluster.Connect(options =>
            (options.ConnectionString, options.SessionTimeout) = (_cluster[0].Address, TimeSpan.FromSeconds(9))
        );
        await writer.GetCounter("addresses").IncrementAsync(Stop); // the client learns of the other members
        var map = writer.GetGossip(SharedCluster.GossipGroup).GetMap<int, int>("stalled");
        await map.PutAsync(0, 0, null, Stop);
        await Task.Delay(100, Stop); // the member finishes its turn

        _cluster[0].Pause();
        await Task.Delay(100, Stop); // the signal arrives
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => map.PutAsync(1, 1, null, Stop));
        await map.RemoveAsync(1, null, Stop);
        await map.PutAsync(2, 2, null, Stop);
        _cluster[0].Resume();

        await using var reader = _cluster.Connect(options => options.ConnectionString = _cluster[0].Address);
        var resumed = reader.GetGossip(SharedCluster.GossipGroup).GetMap<int, int>("stalled");
        await Wait.UntilAsync(async () => await resumed.GetAsync(2, Stop) is not null);
        Assert.Null(await resumed.GetAsync(1, Stop));
    }

    public void Dispose()
    {
        _timeout.Dispose();
        _cluster.Dispose();
    }

    /// <summary>Takes a lock and opens streams, and returns the work that runs while the member is killed.</summary>
    /// <remarks>The watch and the topic are in the default partition, because only there can a test choose a client's member.</remarks>
    private async Task<Func<Task>> PrepareAsync(QuorateClient root, QuorateGroup client)
    {
        var grant = await client.GetLock("data").AcquireAsync(Stop);
        var (counter, map) = (client.GetCounter("data").FencedBy(grant), root.GetMap<int, int>(client.Name));
        var (log, topic) = (client.GetLog<int>("data"), root.GetTopic<int>(client.Name));
        await map.SetAsync(0, 0, Stop);
        var changes = map.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await changes.NextAsync();
        var messages = await topic.SubscribeAsync(Stop);
        return async () =>
        {
            int writes = 0;
            for (int afterKill = 0; afterKill < 20; afterKill += _isKilled ? 1 : 0)
            {
                int i = ++writes;
                var added = counter.IncrementAsync(Stop);
                await Task.WhenAll(added, map.SetAsync(0, i, Stop), log.AppendAsync(i, Stop), topic.PublishAsync(i, Stop));
                Assert.Equal(i, await added);
            }
            for (int i = 1; i <= writes; i++)
                Assert.Equal(i, (await changes.NextAsync()).Entry!.Value);
            await changes.DisposeAsync();
            foreach (var stream in new[] { messages, log.ReadAsync(1, Stop) })
                Assert.Equal(Enumerable.Range(1, writes), await stream.Take(writes).Select(message => message.Value).ToArrayAsync(Stop));
            Assert.True(grant.IsHeld);
        };
    }
}
