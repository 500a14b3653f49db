namespace Quorate.Contract.Tests.Primitives;

/// <summary>Batches, get-or-add and times to live in transactions (docs/build/primitives/maps.md and transactions.md).</summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class MapBatchTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private static readonly string[] s_keyInEach = Slots.KeyInEach(SharedCluster.Partitions);

    /// <summary>Gets the bytes that an entry of an unfenced batch takes besides its key and value.</summary>
    private int Overhead => 42 + Name.Length;

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_batch_writes_5000_entries_and_one_with_5001_writes_none(string group)
    {
        var map = Connect(group).GetMap<int, int>(Name);
        int[] keys = [.. Enumerable.Range(0, 5_001)];
        var entries = keys.Select(key => KeyValuePair.Create(key, -key));
        await Assert.ThrowsAsync<ArgumentException>("entries", () => map.SetManyAsync(entries, Stop));
        Assert.Equal(0, await map.CountAsync(Stop));
        await map.SetManyAsync(entries.Skip(1), Stop);
        await Assert.ThrowsAsync<ArgumentException>("keys", () => map.RemoveManyAsync(keys, Stop));
        Assert.Equal(keys.Select(key => key == 0 ? null : (int?)-key), (await map.GetManyAsync(keys, Stop)).Select(entry => entry?.Value));
        await map.RemoveManyAsync(keys.Skip(1), Stop);
        Assert.Equal(0, await map.CountAsync(Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_batch_in_one_partition_fills_a_log_entry_and_one_more_byte_writes_nothing(string group)
    {
        var map = Connect(group).GetMap<string, byte[]>(Name);
        int largest = 4_186_112 - 4 - 2 * (Overhead + "{a}1".Length) - 2_000_000;
        var refused = await Assert.ThrowsAsync<ArgumentException>(() => Write(largest + 1));
        Assert.Contains("4186113 bytes. The limit is 4186112", refused.Message, StringComparison.Ordinal);
        Assert.Equal(0, await map.CountAsync(Stop));
        await Write(largest);
        Assert.Equal([2_000_000, largest], (await map.GetManyAsync(["{a}1", "{a}2"], Stop)).Select(entry => entry!.Value.Length));
        await map.DeleteAsync(Stop);

        Task Write(int bytes) => map.SetManyAsync([new("{a}1", new byte[2_000_000]), new("{a}2", new byte[bytes])], Stop);
    }

    [Fact]
    public async Task A_batch_over_several_partitions_has_1_MiB_in_each_and_one_more_byte_writes_nothing()
    {
        var map = Connect(SharedCluster.KeyedGroup).GetMap<string, byte[]>(Name);
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => Write(excess: 1));
        Assert.Contains("1048577 bytes in one of its partitions", refused.Message, StringComparison.Ordinal);
        Assert.Equal(0, await map.CountAsync(Stop));
        await Write(excess: 0);
        Assert.Equal(s_keyInEach.Length, await map.CountAsync(Stop));
        await map.DeleteAsync(Stop);

        Task Write(int excess) =>
            map.SetManyAsync(
                s_keyInEach.Select(
                    (key, index) => KeyValuePair.Create(key, new byte[1024 * 1024 - 4 - Overhead - key.Length + (index == 2 ? excess : 0)])
                ),
                Stop
            );
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task One_bad_entry_or_a_stale_fence_refuses_the_whole_batch(string group)
    {
        var client = Connect(group);
        var map = client.GetMap<string, int>(Name);
        var entries = s_keyInEach.Select(key => KeyValuePair.Create(key, 1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => map.SetManyAsync([.. entries, new(Names.Text(4097), 1)], Stop));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => map.Until("x").SetManyAsync([.. entries, new("y", 1)], Stop));
        Fence stale;
        await using (var grant = await client.GetLock(Name).AcquireAsync(Stop))
            stale = new Fence(grant.Fence.Name, grant.Fence.Token);
        await using var next = await client.GetLock(Name).AcquireAsync(Stop);
        await map.FencedBy(next).SetManyAsync([new("y", 1)], Stop);
        await Assert.ThrowsAsync<QuorateLostException>(() => map.FencedBy(stale).SetManyAsync(entries, Stop));
        await Assert.ThrowsAsync<QuorateLostException>(() => map.FencedBy(stale).RemoveManyAsync(["y"], Stop));

        await map.Until("x").RemoveManyAsync(["y"], Stop);
        Assert.Null(Assert.Single(await map.Until("x").GetManyAsync(["y"], Stop)));
        Assert.False(await map.Until("x").ContainsKeyAsync("y", Stop));
        Assert.Equal("y", (await map.ReadAllAsync(Stop).SingleAsync(Stop)).Key);
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Concurrent_batches_do_not_mix(string group)
    {
        var maps = Enumerable.Range(0, 4).Select(_ => Connect(group).GetMap<string, int>(Name)).ToArray();
        for (int round = 0; round < 10; round++)
        {
            await Task.WhenAll(maps.Select((map, i) => map.SetManyAsync(s_keyInEach.Select(key => KeyValuePair.Create(key, i)), Stop)));
            Assert.Single((await maps[0].GetManyAsync(s_keyInEach, Stop)).DistinctBy(entry => entry!.Value));
        }
    }

    [Fact]
    public async Task An_unreadable_value_is_contained_and_does_not_affect_the_rest_of_a_batch()
    {
        var client = Connect();
        var map = client.GetMap<string, int>(Name);
        await client.GetMap<string, string>(Name).SetAsync("text", "no number", Stop);
        await map.SetAsync("number", 1, Stop);
        var entries = await map.GetManyAsync(["text", "number"], Stop);
        Assert.Throws<QuorateUnreadableException>(() => entries[0]!.Value);
        Assert.Equal(1, entries[1]!.Value);
        Assert.True(await map.ContainsKeyAsync("text", Stop));
        await Assert.ThrowsAsync<QuorateUnreadableException>(() => map.GetOrAddAsync("text", 2, Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Get_or_add_returns_the_entry_of_a_caller_that_added_it_first(string group)
    {
        var (map, other) = (Connect(group).GetMap<string, int>(Name), Connect(group).GetMap<string, int>(Name));
        using var hasRead = new SemaphoreSlim(0);
        using var isAdded = new SemaphoreSlim(0);
        var slow = Task.Run(() =>
            map.GetOrAddAsync(
                "k",
                _ =>
                {
                    hasRead.Release();
                    isAdded.Wait(Stop);
                    return 1;
                },
                Stop
            )
        );
        await hasRead.WaitAsync(Stop);
        var first = await other.GetOrAddAsync("k", 2, Stop);
        isAdded.Release();
        Assert.Equal((2, first), (first.Value, await slow));
        Assert.Equal(first, await map.GetOrAddAsync("k", _ => throw new InvalidOperationException("The key exists."), Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_transaction_sets_keeps_and_drops_times_to_live_as_single_writes_do(string group)
    {
        var client = Connect(group);
        var map = client.GetMap<string, int>(Name);
        var (brief, longest) = (TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(365_000));
        await map.SetAsync("shortened", 1, longest, Stop);
        await Assert.ThrowsAsync<InvalidOperationException>(() => Write(longest + TimeSpan.FromMilliseconds(1)));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Write(TimeSpan.Zero));
        Assert.Equal(1, await map.CountAsync(Stop));
        await Write(longest);
        await Wait.UntilAsync(async () => await map.CountAsync(Stop) <= 2);
        Assert.Equal(["long", "recreated"], await map.ReadAllAsync(Stop).Select(entry => entry.Key).ToListAsync(Stop));

        Task Write(TimeSpan timeToLive) =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Set(map, "recreated", 1, TimeSpan.FromMilliseconds(1));
                    transaction.Remove(map, "recreated");
                    transaction.Set(map, "recreated", 2);
                    foreach (string key in s_keyInEach.Append("shortened"))
                        transaction.Set(map, key, 1, brief);
                    transaction.Set(map, s_keyInEach[0], 2);
                    transaction.Set(map, "long", 1, timeToLive);
                    return Task.CompletedTask;
                },
                Stop
            );
    }
}
