namespace Quorate.Contract.Tests.Primitives;

/// <summary>The counter map of docs/build/primitives/numbers.md. <see cref="CollectionModelTests"/> has its sequential behavior.</summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class CounterMapTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private static readonly string[] s_keyInEach = Slots.KeyInEach(SharedCluster.Partitions);

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Concurrent_additions_comparisons_and_transactions_lose_nothing(string group)
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async _ =>
                {
                    var client = Connect(group);
                    var counters = client.GetCounterMap<string>(Name).WithReads(ReadConsistency.Session);
                    for (int i = 0; i < 10; i++)
                    {
                        long seen;
                        do seen = await counters.GetAsync(s_keyInEach[0], Stop);
                        while (!await counters.CompareAndSetAsync(s_keyInEach[0], seen, seen + 1, Stop));
                        await counters.IncrementAsync(s_keyInEach[0], Stop);
                        await client.TransactAsync(
                            async (transaction, token) =>
                            {
                                transaction.Add(counters, s_keyInEach[0], 1);
                                transaction.Set(counters, s_keyInEach[1], await transaction.GetAsync(counters, s_keyInEach[1], token) - 1);
                            },
                            Stop
                        );
                    }
                })
        );
        var all = Connect(group).GetCounterMap<string>(Name);
        Assert.Equal((120, -40), (await all.GetAsync(s_keyInEach[0], Stop), await all.GetAsync(s_keyInEach[1], Stop)));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_sum_has_64_bits_and_a_key_4096_bytes(string group)
    {
        var client = Connect(group);
        var counters = client.GetCounterMap<string>(Name);
        string key = Names.Text(4096);
        Assert.Equal(long.MaxValue, await counters.AddAsync(key, long.MaxValue, Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() => counters.IncrementAsync(key, Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() => counters.IncrementAsync(key + "x", Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    foreach (string each in s_keyInEach.Append(key))
                        transaction.Add(counters, each, 1);
                    return Task.CompletedTask;
                },
                Stop
            )
        );
        await Assert.ThrowsAsync<OverflowException>(() =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Set(counters, "other", long.MinValue);
                    transaction.Add(counters, "other", -1);
                    return Task.CompletedTask;
                },
                Stop
            )
        );
        Assert.Equal(new(key, long.MaxValue), await counters.ReadAllAsync(Stop).SingleAsync(Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_newer_fence_locks_the_older_holder_out_of_every_counter_and_multimap_key(string group)
    {
        var (older, newer) = (Connect(group), Connect(group));
        await using var grant = await older.GetLock(Name).AcquireAsync(Stop);
        var stale = new Fence(grant.Fence.Name, grant.Fence.Token); // as another process has it, which does not learn of the release
        var (counters, multimap) = (older.GetCounterMap<string>(Name).FencedBy(stale), older.GetMultimap<int, int>(Name).FencedBy(stale));
        await counters.IncrementAsync(s_keyInEach[0], Stop);
        await grant.DisposeAsync();
        await using var next = await newer.GetLock(Name).AcquireAsync(Stop);
        Assert.Equal(1, await newer.GetCounterMap<string>(Name).FencedBy(next).GetAsync(s_keyInEach[0], Stop));
        foreach (var (index, key) in s_keyInEach.Select((key, index) => (index, key)))
        {
            await Assert.ThrowsAsync<QuorateLostException>(() => counters.IncrementAsync(key, Stop));
            await Assert.ThrowsAsync<QuorateLostException>(() => counters.CompareAndSetAsync(key, 0, 1, Stop));
            await Assert.ThrowsAsync<QuorateLostException>(() =>
                older.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Add(multimap, index, 1);
                        return Task.CompletedTask;
                    },
                    Stop
                )
            );
        }
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_counter_map_has_its_own_key_family_until_it_is_deleted(string group)
    {
        var client = Connect(group);
        var (numbers, texts) = (client.GetCounterMap<int>(Name), client.GetCounterMap<string>(Name));
        await client.GetMap<string, int>(Name).SetAsync("a", 1, Stop);
        await numbers.IncrementAsync(1, Stop);
        await Assert.ThrowsAsync<InvalidOperationException>(() => texts.IncrementAsync("a", Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() => texts.SetAsync("a", 1, Stop));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            client.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Add(texts, "a", 1);
                    return Task.CompletedTask;
                },
                Stop
            )
        );
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.GetMap<int, int>(Name).SetAsync(1, 1, Stop));
        await numbers.DeleteAsync(Stop);
        Assert.Equal(1, await texts.IncrementAsync("a", Stop));
    }
}
