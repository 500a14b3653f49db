using Quorate.Wire;

namespace Quorate.Client.Tests.Groups;

/// <summary>Tests calls that are in progress when an in-memory partition is lost and restarts with a new number.</summary>
public class LostPartitionTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private const int Old = 7,
        New = 9;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_first_calls_of_a_client_wait_for_the_partition_and_keep_their_order()
    {
        await using var cluster = NewCluster();
        cluster.Refuse(Old, HandshakeResult.NotServing);
        await using var client = cluster.Connect(seconds: 30);
        var group = client.GetGroup("cache");
        var (counter, map) = (group.GetCounter("first:counter"), group.GetMap<string, int>("first:map"));
        var sums = Enumerable.Range(0, 50).Select(_ => counter.IncrementAsync()).ToList();
        var acquiring = group.GetLock("first:lock").AcquireAsync();
        var registering = map.RegisterAsync("here", 1);
        Task[] others =
        [
            group.GetElection("first:election").RunAsync(static (_, _) => Task.CompletedTask),
            group.GetLock("first:lock").GetHolderAsync(),
            group.GetCounter("first:read").GetAsync(),
            WaitForKeyAsync(map, "here"),
            group.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Add(group.GetCounter("first:a"), 1);
                    transaction.Add(group.GetCounter("first:b"), 1);
                    return Task.FromResult(true);
                }
            ),
        ];
        await Wait.UntilAsync(() => cluster.RequestedPartitions.Count > 1);

        cluster.Refuse(Old, HandshakeResult.Deleted); // the root still lists the partition
        int asked = cluster.GroupQueries;
        await Wait.UntilAsync(() =>
        {
            if (sums.Count < 500)
                sums.Add(counter.IncrementAsync());
            return cluster.GroupQueries > asked + 1;
        });
        cluster.Put("cache", New);

        Assert.Equal(Enumerable.Range(1, sums.Count).Select(i => (long)i), await Task.WhenAll(sums).WaitAsync(s_timeout));
        await using var grant = await acquiring.WaitAsync(s_timeout);
        await using var entry = await registering.WaitAsync(s_timeout);
        await Task.WhenAll(others).WaitAsync(s_timeout);
    }

    [Fact]
    public async Task A_grant_and_its_fenced_write_are_lost_while_a_waiter_keeps_waiting()
    {
        await using var cluster = NewCluster();
        await using var client = cluster.Connect(seconds: 30);
        var group = client.GetGroup("cache");
        await using var grant = await client.GetLock("held:taken").AcquireAsync(); // all partitions share the member's default group
        await using var lost = await group.GetLock("held:lost").AcquireAsync();
        using var cancellation = new CancellationTokenSource();
        var waiting = group.GetLock("held:taken").AcquireAsync(cancellation.Token);
        var counter = group.GetCounter("held:counter");
        await counter.GetAsync();
        int asked = cluster.RequestedPartitions.Count;
        cluster.Refuse(Old, HandshakeResult.NotServing);
        await Wait.UntilAsync(() => cluster.RequestedPartitions.Count > asked);
        var (fenced, plain) = (counter.FencedBy(lost).AddAsync(100), counter.IncrementAsync());

        RestartPartition(cluster);

        await Assert.ThrowsAsync<QuorateLostException>(() => fenced.WaitAsync(s_timeout));
        Assert.False(lost.IsHeld);
        Assert.Equal(1, await plain.WaitAsync(s_timeout));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting); // it was still waiting
    }

    [Fact]
    public async Task A_write_that_was_sent_is_not_repeated()
    {
        await using var cluster = NewCluster();
        await using var client = cluster.Connect(seconds: 30);
        var counter = client.GetGroup("cache").GetCounter("sent");
        await counter.GetAsync();
        cluster.DropsAnswers = true;
        var sent = counter.IncrementAsync();
        await Wait.UntilAsync(async () => await client.GetCounter("sent").GetAsync() != 0);

        RestartPartition(cluster);

        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => sent.WaitAsync(s_timeout));
        cluster.DropsAnswers = false;
        Assert.Equal(2, await counter.IncrementAsync().WaitAsync(s_timeout));
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("canceled")]
    [InlineData("disposed")]
    public async Task A_call_that_waits_for_the_partition_can_still_end(string how)
    {
        await using var cluster = NewCluster();
        cluster.Refuse(Old, HandshakeResult.Deleted);
        await using var client = cluster.Connect();
        using var cancellation = new CancellationTokenSource();
        var waiting = client.GetGroup("cache").GetLock("ends").AcquireAsync(cancellation.Token).WaitAsync(s_timeout);
        await Wait.UntilAsync(() => cluster.GroupQueries > 2);
        Assert.False(waiting.IsCompleted);
        if (how == "deleted")
        {
            cluster.Delete();
            var gone = await Assert.ThrowsAnyAsync<QuorateException>(() => waiting);
            Assert.Contains("The group \"cache\" does not exist", gone.Message, StringComparison.Ordinal);
        }
        else if (how == "canceled")
        {
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            RestartPartition(cluster);
            await using var free = await client.GetGroup("cache").GetLock("ends").AcquireAsync().WaitAsync(s_timeout);
        }
        else
        {
            await client.DisposeAsync();
            await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        }
    }

    private static void RestartPartition(FakeGroups cluster)
    {
        cluster.Put("cache", New);
        cluster.Refuse(Old, HandshakeResult.Deleted);
    }

    private static async Task WaitForKeyAsync(QuorateMap<string, int> map, string key)
    {
        await foreach (var all in map.FollowAsync())
            if (all.ContainsKey(key))
                return;
    }

    private FakeGroups NewCluster()
    {
        var cluster = new FakeGroups(member.Address) { Storage = GroupRow.Memory };
        cluster.Put("cache", Old);
        return cluster;
    }
}
