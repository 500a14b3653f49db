namespace Quorate.Contract.Tests.Primitives;

/// <summary>
/// Runs seeded random operations, alone and in transactions, and compares every result and change with a model. Each watch first receives
/// the removal of an existing entry, which shows that it has listed all partitions.
/// </summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class CollectionModelTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private const int Keys = 8,
        End = 1_000;

    private static readonly int s_steps = (int)Amounts.Of(50, 100);

    private readonly Random _random = new(26);

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_map_and_its_previous_values_follow_the_model(string group)
    {
        var map = Connect(group).GetMap<int, int>(Name);
        var model = new Dictionary<int, int>();
        var history = new List<(int Key, int? Before, int? After)>();
        await map.SetAsync(0, 0, Stop);
        await using var watch = Connect(group).GetMap<int, int>(Name).WatchWithPreviousAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.True(await watch.NextAsync() is { Key: 0, Existing: true, Previous: null });
        await map.RemoveAsync(0, Stop);
        Assert.True(await watch.NextAsync() is { Entry: null, Existing: false, Previous.Value: 0 });
        for (int step = 1; step <= s_steps; step++)
        {
            int[] keys = [.. Enumerable.Range(0, _random.Next(5)).Select(_ => _random.Next(Keys))];
            int key = _random.Next(Keys);
            var before = new Dictionary<int, int>(model);
            switch (_random.Next(5))
            {
                case 0:
                    Assert.Equal(model.ContainsKey(key), await map.ContainsKeyAsync(key, Stop));
                    break;
                case 1:
                    model.TryAdd(key, -step);
                    var entry = await map.GetOrAddAsync(key, -step, Stop);
                    Assert.Equal((model[key], entry), (entry.Value, await map.GetAsync(key, Stop)));
                    break;
                case 2:
                    Assert.Equal(keys.Select(k => Find(model, k)), (await map.GetManyAsync(keys, Stop)).Select(found => found?.Value));
                    break;
                case 3:
                    var entries = keys.Select((k, i) => KeyValuePair.Create(k, step * 10 + i)).ToList();
                    await map.SetManyAsync(entries, Stop);
                    entries.ForEach(pair => model[pair.Key] = pair.Value);
                    break;
                default:
                    await map.RemoveManyAsync(keys, Stop);
                    Array.ForEach(keys, k => model.Remove(k));
                    break;
            }
            history.AddRange(
                Enumerable
                    .Range(0, Keys)
                    .Select(k => (Key: k, Before: Find(before, k), After: Find(model, k)))
                    .Where(change => change.Before != change.After)
            );
        }
        var seen = await TakeAsync(watch, history.Count);
        Assert.Equal(
            history.OrderBy(change => change.Key),
            seen.OrderBy(change => change.Key).Select(change => (change.Key, change.Previous?.Value, change.Entry?.Value))
        );
        foreach (var ofKey in seen.GroupBy(change => change.Key))
            Assert.Equal(ofKey.SkipLast(1).Select(change => change.Entry), ofKey.Skip(1).Select(change => change.Previous));

        static int? Find(Dictionary<int, int> entries, int key) => entries.TryGetValue(key, out int value) ? value : null;
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_set_and_its_changes_follow_the_model(string group)
    {
        var client = Connect(group);
        var set = client.GetSet<int>(Name);
        var (model, history) = (new HashSet<int>(), new List<SetChange<int>>());
        await set.AddAsync(End, Stop);
        await using var watch = Connect(group).GetSet<int>(Name).WatchAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Equal(new SetChange<int>(End, Added: true, Existing: true), await watch.NextAsync());
        await set.RemoveAsync(End, Stop);
        Assert.Equal(new SetChange<int>(End, Added: false, Existing: false), await watch.NextAsync());
        for (int step = 0; step < s_steps; step++)
        {
            var (item, adds) = (_random.Next(Keys), _random.Next(2) == 0);
            bool existed = adds ? !model.Add(item) : model.Remove(item);
            if (existed != adds)
                history.Add(new(item, adds, Existing: false));
            if (_random.Next(2) == 0)
                Assert.Equal(existed != adds, await (adds ? set.AddAsync(item, Stop) : set.RemoveAsync(item, Stop)));
            else
                await client.TransactAsync(
                    async (transaction, token) =>
                    {
                        Assert.Equal(existed, await transaction.ContainsAsync(set, item, token));
                        if (adds)
                            transaction.Add(set, item); // this writes an existing item again, which is no change
                        else
                            transaction.Remove(set, item);
                    },
                    Stop
                );
            Assert.Equal((model.Count, adds), (await set.CountAsync(Stop), await set.ContainsAsync(item, Stop)));
        }
        Assert.Equal(history.OrderBy(change => change.Item), (await TakeAsync(watch, history.Count)).OrderBy(change => change.Item));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_multimap_and_its_changes_follow_the_model(string group)
    {
        var client = Connect(group);
        var (multimap, watched) = (client.GetMultimap<string, int>(Name), Connect(group).GetMultimap<string, int>(Name));
        var (model, history) = (new HashSet<(string Key, int Value)>(), new List<MultimapChange<string, int>>());
        await multimap.AddAsync("k", End, Stop);
        await using var all = watched.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await using var ofOne = watched.WatchAsync("k", Stop).GetAsyncEnumerator(Stop);
        Assert.All([await all.NextAsync(), await ofOne.NextAsync()], first => Assert.Equal(new("k", End, true, true), first));
        await multimap.RemoveAsync("k", End, Stop);
        Assert.All([await all.NextAsync(), await ofOne.NextAsync()], next => Assert.Equal(new("k", End, false, false), next));
        for (int step = 0; step < s_steps; step++)
        {
            // Each key is a prefix of the longer ones.
            var pairs = Enumerable
                .Range(0, 3)
                .Select(_ => (Key: new string('k', _random.Next(Keys)), Value: _random.Next(2)))
                .Distinct()
                .Select(pair => (pair.Key, pair.Value, Existed: model.Contains(pair), Adds: _random.Next(2) == 0))
                .ToArray();
            await client.TransactAsync(
                async (transaction, token) =>
                {
                    foreach (var (key, value, existed, adds) in pairs)
                    {
                        if (value == 0)
                            Assert.Equal(existed, await transaction.ContainsAsync(multimap, key, value, token));
                        if (adds)
                            transaction.Add(multimap, key, value);
                        else
                            transaction.Remove(multimap, key, value);
                        Assert.Equal(adds, await transaction.ContainsAsync(multimap, key, value, token));
                    }
                },
                Stop
            );
            foreach (var (key, value, _, adds) in pairs)
                if (adds ? model.Add((key, value)) : model.Remove((key, value)))
                    history.Add(new(key, value, adds, Existing: false));
            string asked = new('k', _random.Next(Keys));
            int count = model.Count(pair => pair.Key == asked);
            Assert.Equal((count, count > 0), (await multimap.CountAsync(asked, Stop), await multimap.ContainsKeyAsync(asked, Stop)));
            Assert.Equal(model.Contains((asked, 1)), await multimap.ContainsAsync(asked, 1, Stop));
            Assert.Equal(model.Count, await multimap.CountAsync(Stop));
        }
        Assert.Equal(ByPair(history), ByPair(await TakeAsync(all, history.Count)));
        history.RemoveAll(change => change.Key != "k");
        Assert.Equal(ByPair(history), ByPair(await TakeAsync(ofOne, history.Count)));

        static MultimapChange<string, int>[] ByPair(List<MultimapChange<string, int>> changes) =>
            [.. changes.OrderBy(change => (change.Key.Length, change.Value))];
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_counter_map_follows_the_model(string group)
    {
        var client = Connect(group);
        var counters = client.GetCounterMap<int>(Name);
        var model = new SortedDictionary<int, long>();
        for (int step = 0; step < 3 * s_steps; step++)
        {
            var (key, number) = (_random.Next(Keys), _random.Next(-1, 2));
            long value = model.GetValueOrDefault(key);
            switch (_random.Next(9))
            {
                case 0:
                    Assert.Equal(model[key] = value + number, await counters.AddAsync(key, number, Stop));
                    break;
                case 1:
                    Assert.Equal(model[key] = value + 1, await counters.IncrementAsync(key, Stop));
                    break;
                case 2:
                    await counters.SetAsync(key, model[key] = number, Stop);
                    break;
                case 3:
                    Assert.Equal(model.TryAdd(key, number), await counters.SetIfAbsentAsync(key, number, Stop));
                    break;
                case 4:
                    Assert.Equal(value == number, await counters.CompareAndSetAsync(key, number, 2, Stop));
                    if (value == number)
                        model[key] = 2;
                    break;
                case 5:
                    Assert.Equal(model.Remove(key), await counters.RemoveAsync(key, Stop));
                    break;
                case 6 or 7:
                    int seed = _random.Next();
                    model = await client.TransactAsync((transaction, _) => ChangeAsync(transaction, counters, new(model), new(seed)), Stop);
                    break;
                default:
                    Assert.Equal(model.ToList(), await counters.ReadAllAsync(Stop).ToListAsync(Stop));
                    Assert.Equal(model.Count, await counters.CountAsync(Stop));
                    break;
            }
            Assert.Equal(model.GetValueOrDefault(key), await counters.GetAsync(key, Stop));
        }
        await counters.DeleteAsync(Stop);
        Assert.Equal(0, await counters.CountAsync(Stop));
    }

    /// <summary>Makes several changes to few counters, so that they follow each other in every order.</summary>
    private async Task<SortedDictionary<int, long>> ChangeAsync(
        QuorateTransaction transaction,
        QuorateCounterMap<int> counters,
        SortedDictionary<int, long> model,
        Random random
    )
    {
        for (int left = 6, first = random.Next(Keys - 1); left > 0; left--)
        {
            var (key, number) = (first + random.Next(2), random.Next(-5, 6));
            switch (random.Next(5))
            {
                case 0:
                    transaction.Set(counters, key, model[key] = number);
                    break;
                case 1:
                    transaction.Remove(counters, key);
                    model.Remove(key);
                    break;
                case 2:
                    Assert.Equal(model.GetValueOrDefault(key), await transaction.GetAsync(counters, key, Stop));
                    break;
                default:
                    transaction.Add(counters, key, number);
                    model[key] = model.GetValueOrDefault(key) + number;
                    break;
            }
        }
        return model;
    }

    private static async Task<List<T>> TakeAsync<T>(IAsyncEnumerator<T> stream, int count)
    {
        var items = new List<T>();
        while (items.Count < count)
            items.Add(await stream.NextAsync());
        return items;
    }
}
