using Quorate.Client.Tests.Connected;
using Quorate.Wire;

namespace Quorate.Client.Tests.Groups;

/// <summary>Calls that are under way when a partition in memory is lost, and begins again under a new number.</summary>
public class LostPartitionTests(OneMember member) : IClassFixture<OneMember>
{
    private const int Old = 7,
        New = 9;
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(30);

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
            SeeAsync(map, "here"),
            group.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Add(group.GetCounter("first:a"), 1);
                    transaction.Add(group.GetCounter("first:b"), 1);
                    return Task.FromResult(true);
                }
            ),
        ];
        await UntilAsync(() => cluster.Asked.Count > 1);

        cluster.Refuse(Old, HandshakeResult.Deleted); // the root still lists the partition
        int asked = cluster.Questions;
        await UntilAsync(() =>
        {
            if (sums.Count < 500)
                sums.Add(counter.IncrementAsync());
            return cluster.Questions > asked + 1;
        });
        cluster.Put("cache", New);

        Assert.Equal(Enumerable.Range(1, sums.Count).Select(i => (long)i), await Task.WhenAll(sums).WaitAsync(s_long));
        await using var grant = await acquiring.WaitAsync(s_long);
        await using var entry = await registering.WaitAsync(s_long);
        await Task.WhenAll(others).WaitAsync(s_long);
    }

    [Fact]
    public async Task A_grant_and_its_fenced_write_are_lost_while_a_waiter_goes_on()
    {
        await using var cluster = NewCluster();
        await using var client = cluster.Connect(seconds: 30);
        var group = client.GetGroup("cache");
        await using var grant = await client.GetLock("held:taken").AcquireAsync(); // all partitions share the member's one space
        await using var lost = await group.GetLock("held:lost").AcquireAsync();
        using var giveUp = new CancellationTokenSource();
        var waiting = group.GetLock("held:taken").AcquireAsync(giveUp.Token);
        var counter = group.GetCounter("held:counter");
        await counter.GetAsync();
        int asked = cluster.Asked.Count;
        cluster.Refuse(Old, HandshakeResult.NotServing);
        await UntilAsync(() => cluster.Asked.Count > asked);
        var (fenced, plain) = (counter.FencedBy(lost).AddAsync(100), counter.IncrementAsync());

        BeginAgain(cluster);

        await Assert.ThrowsAsync<QuorateLostException>(() => fenced.WaitAsync(s_long));
        Assert.False(lost.IsHeld);
        Assert.Equal(1, await plain.WaitAsync(s_long));
        await giveUp.CancelAsync();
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
        while (await client.GetCounter("sent").GetAsync() == 0)
            await Task.Delay(1);

        BeginAgain(cluster);

        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => sent.WaitAsync(s_long));
        cluster.DropsAnswers = false;
        Assert.Equal(2, await counter.IncrementAsync().WaitAsync(s_long));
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
        using var giveUp = new CancellationTokenSource();
        var waiting = client.GetGroup("cache").GetLock("ends").AcquireAsync(giveUp.Token).WaitAsync(s_long);
        await UntilAsync(() => cluster.Questions > 2);
        Assert.False(waiting.IsCompleted);
        if (how == "deleted")
        {
            cluster.Delete();
            var gone = await Assert.ThrowsAnyAsync<QuorateException>(() => waiting);
            Assert.Contains("The group \"cache\" does not exist", gone.Message, StringComparison.Ordinal);
        }
        else if (how == "canceled")
        {
            await giveUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            BeginAgain(cluster);
            await using var free = await client.GetGroup("cache").GetLock("ends").AcquireAsync().WaitAsync(s_long);
        }
        else
        {
            await client.DisposeAsync();
            await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        }
    }

    private static void BeginAgain(FakeGroups cluster)
    {
        cluster.Put("cache", New);
        cluster.Refuse(Old, HandshakeResult.Deleted);
    }

    private static async Task SeeAsync(QuorateMap<string, int> map, string key)
    {
        await foreach (var all in map.FollowAsync())
            if (all.ContainsKey(key))
                return;
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var end = new CancellationTokenSource(s_long);
        while (!condition())
            await Task.Delay(1, end.Token);
    }

    private FakeGroups NewCluster()
    {
        var cluster = new FakeGroups(member.Address) { Storage = GroupRow.Memory };
        cluster.Put("cache", Old);
        return cluster;
    }
}
