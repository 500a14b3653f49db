namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/build/groups.md, "Partitioning by key", when partitions fail or the group is deleted.</summary>
public sealed class KeyedGroupFailureTests
{
    private static readonly string[] s_keys = Slots.KeyInEach(3);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Without_one_partition_other_keys_keep_working_and_whole_map_operations_fail_without_effect()
    {
        using var cluster = Procedures.StartCluster(3, "groups=orders=3:replicas=1:partition-by=key");
        await cluster[2].UntilHoldsAsync("orders", count => count == 1);
        await using var client = cluster.Connect();
        var map = client.GetGroup("orders").GetMap<string, int>("stock");
        foreach (string key in s_keys)
            await map.SetAsync(key, 1);
        using var stop = new CancellationTokenSource(2 * Wait.Timeout);
        await using var states = map.FollowAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        await states.NextAsync();
        cluster.Command("groups").Expect(0, "by key");

        cluster[2].Kill();
        await cluster[0].UntilAsync("/api/maps/any?group=default", response => response.Code == 200);
        await using var late = cluster.Connect(options => options.OperationTimeout = s_timeout);
        await using var grant = await late.GetLock("night").AcquireAsync();
        var brief = late.GetGroup("orders").GetMap<string, int>("stock");
        var writes = s_keys.Select(key => Record.ExceptionAsync(() => brief.SetAsync(key, 2))).ToArray();
        Task[] whole = [brief.CountAsync(), brief.DeleteAsync(), brief.ReadAllAsync().FirstAsync().AsTask()];
        var fenced = s_keys.Select(key => brief.FencedBy(grant).SetAsync(key, 3));
        foreach (var call in whole.Concat(fenced).ToArray())
            await Assert.ThrowsAsync<QuorateUnavailableException>(() => call);
        var failures = await Task.WhenAll(writes);
        Assert.IsType<QuorateUnavailableException>(Assert.Single(failures, failure => failure is not null));
        string down = s_keys[Array.FindIndex(failures, failure => failure is not null)];
        while ((await states.NextAsync()).Values.Sum() < 5)
            Assert.Equal(3, states.Current.Count);
        foreach (string key in s_keys.Where(key => key != down))
            (await cluster[0].SendAsync($"GET /api/maps/stock/{key}?group=orders")).Expect(200, "2");

        await cluster[2].StartUntilReadyAsync();
        await map.SetAsync(down, 9, stop.Token);
        Assert.Equal(13, (await states.NextAsync()).Values.Sum());
        AssertForeignKeyIsRefused(cluster[2], down);
    }

    [Fact]
    public async Task A_release_does_not_wait_for_a_fenced_write_that_needs_an_unavailable_partition()
    {
        using var cluster = Procedures.StartCluster(3, "groups=orders=3:replicas=1:partition-by=key");
        await cluster[2].UntilHoldsAsync("orders", count => count == 1);
        await using var client = cluster.Connect();
        using var stop = new CancellationTokenSource(Wait.Timeout);
        var orders = client.GetGroup("orders");
        var map = orders.GetMap<string, int>("stock");
        await map.CountAsync(stop.Token);
        cluster[2].Kill();

        // One of the three locks in the group is in the lost partition.
        QuorateLock[] locks = [client.GetLock("night"), .. s_keys.Select(key => orders.GetLock(key + ":night"))];
        var handovers = locks.Select(HandOverAsync).ToList();
        await handovers[0];
        await Wait.UntilAsync(() => handovers.Count(static handover => handover.IsCompletedSuccessfully) == 3);
        await stop.CancelAsync();

        async Task HandOverAsync(QuorateLock shared)
        {
            var grant = await shared.AcquireAsync(stop.Token);
            var write = map.FencedBy(grant).SetAsync(s_keys[0], 1, stop.Token);
            await grant.DisposeAsync();
            await using var next = await shared.AcquireAsync(stop.Token);
            Assert.False(write.IsCompletedSuccessfully); // it is still waiting, or has failed because its grant has ended
        }
    }

    [Fact]
    public async Task A_listing_fails_when_its_group_is_replaced_and_the_map_object_then_uses_the_new_partitions()
    {
        using var cluster = Procedures.StartMemberWithShortWaits();
        await using var client = cluster.Connect();
        var map = client.GetGroup("orders").GetMap<int, int>("stock");
        IAsyncEnumerator<Entry<int, int>>? paused = null;
        foreach (string options in new[] { "2 --partition-by name", "3 --partition-by key", "3 --partition-by key", "2" })
        {
            cluster.Command($"groups create orders --partitions {options}").Expect(0);
            await Task.WhenAll(Enumerable.Range(0, 500).Select(key => map.SetAsync(key, key)));
            await using var fresh = cluster.Connect();
            Assert.Equal(500, await fresh.GetGroup("orders").GetMap<int, int>("stock").CountAsync());
            Assert.Equal(500, await map.CountAsync());
            if (paused is not null)
            {
                var failure = await Assert.ThrowsAsync<QuorateException>(async () =>
                {
                    for (int key = 1; await paused.MoveNextAsync(); key++)
                        Assert.Equal(key, paused.Current.Key);
                });
                Assert.Contains("deleted and created again", failure.Message, StringComparison.Ordinal);
            }
            await (paused = map.ReadAllAsync().GetAsyncEnumerator()).NextAsync();
            cluster.Command("groups delete orders --yes").Expect(0);
        }
    }

    [Fact]
    public async Task A_partition_that_restarts_empty_refuses_an_older_holder_ends_listings_and_gets_its_registered_entries_back()
    {
        using var cluster = Procedures.StartCluster(3, "maxSessionTimeout=4s", "groups=cache=3:replicas=1:storage=memory:partition-by=key");
        await cluster[2].UntilHoldsAsync("cache", count => count == 1);
        await using var client = cluster.Connect();
        using var stop = new CancellationTokenSource(2 * Wait.Timeout);
        var map = client.GetGroup("cache").GetMap<string, int>("stock");
        var stale = map.FencedBy(await UseNextGrantAsync());
        await stale.GetAsync(s_keys[0], stop.Token); // from now on, this view does not mark its fence again
        await using var other = cluster.Connect();
        await using (var grant = await other.GetLock("night").AcquireAsync(stop.Token))
            await other.GetGroup("cache").GetMap<string, int>("stock").FencedBy(grant).SetAsync(s_keys[0], 2, stop.Token);
        var (instances, numbers) = (other.GetGroup("cache").GetMap<string, int>("alive"), other.GetGroup("cache").GetSet<int>("numbers"));
        var entries = await Task.WhenAll(s_keys.Select(key => instances.RegisterAsync(key, 1, stop.Token)));
        await Task.WhenAll(Enumerable.Range(0, 300).Select(number => numbers.AddAsync(number, stop.Token)));
        await using var listing = numbers.ReadAllAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        await listing.NextAsync();

        cluster[2].Kill();
        await cluster[2].StartUntilReadyAsync();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => map.CountAsync(stop.Token)) is null);
        foreach (string key in s_keys)
            await Assert.ThrowsAsync<QuorateLostException>(() => stale.SetAsync(key, 1, stop.Token));
        await Wait.UntilAsync(async () => await instances.CountAsync(stop.Token) == entries.Length);
        var failure = await Assert.ThrowsAsync<QuorateException>(async () =>
        {
            for (int number = 1; await listing.MoveNextAsync(); number++)
                Assert.Equal(number, listing.Current);
        });
        Assert.Contains("was lost during this call", failure.Message, StringComparison.Ordinal);

        async Task<Fence> UseNextGrantAsync()
        {
            await using var grant = await client.GetLock("night").AcquireAsync(stop.Token);
            var fence = new Fence(grant.Fence.Name, grant.Fence.Token);
            await map.FencedBy(fence).GetAsync(s_keys[0], stop.Token);
            return fence;
        }
    }

    /// <summary>Writes every key to the member's only partition, as a client would that places maps by name.</summary>
    private static void AssertForeignKeyIsRefused(ClusterMember member, string own)
    {
        int partition = Array.IndexOf(s_keys, own) + 1;
        using var wire = new WireConnection(member.Port, [.. "quop"u8, .. BitConverter.GetBytes(partition)]);
        wire.Send(WireConnection.Frame(1, (ushort)1, 0L, 0L, 0L, 10_000, 0L, "test"));
        Assert.Equal(0, wire.Expect(1).ReadByte());
        long number = 0;
        foreach (string key in s_keys)
        {
            object[] set = [(byte)0, 1, (byte)1, (byte)0, 0L, key, "5", 0L, false];
            wire.Send(WireConnection.Frame(2, ++number, number - 1, (byte)5, "stock", (byte)1, set));
            wire.Send(WireConnection.Frame(3, number, 0L, false, (byte)5, "stock", (byte)2, (byte)0, key));
            byte[] expected = key == own ? [2, 3] : [6, 6];
            Assert.Equal(expected, new[] { wire.Receive().Kind, wire.Receive().Kind }.Order());
            wire.Send(WireConnection.Frame(3, number, 0L, false, (byte)21, "counters", (byte)2, (byte)0, key));
            Assert.Equal(expected[1], wire.Receive().Kind);
        }
    }
}
