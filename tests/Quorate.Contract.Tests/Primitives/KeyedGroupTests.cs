using System.Net;

namespace Quorate.Contract.Tests.Primitives;

/// <summary>docs/build/groups.md, "Partitioning by key", while all partitions serve.</summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class KeyedGroupTests(SharedCluster shared) : SharedClusterTest(shared)
{
    private const string Group = SharedCluster.KeyedGroup;
    private static readonly string[] s_keyInEach = Slots.KeyInEach(SharedCluster.Partitions);

    [Fact]
    public async Task Listings_counts_and_deletions_cover_all_partitions_in_key_order()
    {
        var map = Connect(Group).GetMap<int, int>(Name);
        Assert.Empty(await ListAsync(map.ReadAllAsync(Stop)));
        int[] keys = [.. Enumerable.Range(-500, 3_000)];
        await Task.WhenAll(keys.Select(key => map.SetAsync(key, key * 2, Stop)));

        var other = Connect(Group).GetMap<int, int>(Name);
        Assert.Equal(keys.Select(key => (key, key * 2)), (await ListAsync(other.ReadAllAsync(Stop))).Select(e => (e.Key, e.Value)));
        Assert.Equal(Enumerable.Reverse(keys), await KeysAsync(other.Descending()));
        Assert.Equal(Enumerable.Range(10, 990).Reverse(), await KeysAsync(other.From(10).Until(1_000).Descending()));
        Assert.Equal(990, await other.From(10).Until(1_000).CountAsync(Stop));

        await other.From(0).DeleteAsync(Stop);
        Assert.Equal(Enumerable.Range(-500, 500), await KeysAsync(map));
        await map.DeleteAsync(Stop);
        Assert.Equal(0, await other.CountAsync(Stop));
    }

    [Fact]
    public async Task Keys_of_4_kb_and_values_larger_than_a_page_are_listed_in_both_directions()
    {
        var map = Connect(Group).GetMap<string, byte[]>(Name);
        string[] keys = [.. Enumerable.Range(10, 24).Select(number => $"{number}".PadRight(4_096, 'x'))];
        for (int i = 0; i < keys.Length; i++)
            await map.SetAsync(keys[i], new byte[i % 3 == 0 ? 400_000 : 10], Stop);

        var entries = await ListAsync(map.ReadAllAsync(Stop));
        Assert.Equal(keys.Select((key, i) => (key, i % 3 == 0 ? 400_000 : 10)), entries.Select(entry => (entry.Key, entry.Value.Length)));
        Assert.Equal(Enumerable.Reverse(keys), await KeysAsync(map.Descending()));
        await map.DeleteAsync(Stop);
    }

    [Fact]
    public async Task Writes_to_one_key_keep_their_order_while_the_client_looks_the_group_up()
    {
        for (int round = 0; round < 5; round++)
        {
            var map = Connect(Group).GetMap<string, int>(Name);
            long[] versions = await Task.WhenAll(Enumerable.Range(0, 600).Select(i => map.SetAsync(s_keyInEach[i % 2], i, Stop)));
            Assert.All(Enumerable.Range(2, 598), i => Assert.True(versions[i] > versions[i - 2], $"write {i} overtook write {i - 2}"));
        }
    }

    [Fact]
    public async Task Sets_and_multimaps_are_spread_and_the_values_of_one_key_stay_together()
    {
        var (first, second) = (Connect(Group), Connect(Group));
        int[] numbers = [.. Enumerable.Range(0, 40)];
        foreach (int number in numbers)
        {
            Assert.True(await first.GetSet<int>(Name).AddAsync(number, Stop));
            Assert.True(await first.GetMultimap<string, int>(Name).AddAsync($"key{number % 10}", number, Stop));
        }
        var (set, multimap) = (second.GetSet<int>(Name), second.GetMultimap<string, int>(Name));
        Assert.True(await set.ContainsAsync(7, Stop) && await set.RemoveAsync(39, Stop));
        Assert.Equal(numbers[..39], await ListAsync(set.ReadAllAsync(Stop)));
        Assert.True(await multimap.RemoveAsync("key3", 13, Stop) && await multimap.RemoveAllAsync("key4", Stop));
        Assert.Equal([3, 23, 33], await multimap.GetAsync("key3", Stop));
        Assert.Equal(
            numbers.Where(number => number != 13 && number % 10 != 4).OrderBy(number => number % 10),
            (await ListAsync(multimap.ReadAllAsync(Stop))).Select(pair => pair.Value)
        );
    }

    [Fact]
    public async Task A_watch_reports_all_existing_entries_first_and_then_the_changes_of_each_key_in_order()
    {
        var map = Connect(Group).GetMap<string, int>(Name);
        foreach (string key in s_keyInEach)
            await map.SetAsync(key, 0, Stop);
        await using var watch = Connect(Group).GetMap<string, int>(Name).WatchAsync(Stop).GetAsyncEnumerator(Stop);
        var last = new Dictionary<string, int>();
        foreach (string _ in s_keyInEach)
            last.Add((await watch.NextAsync()).Key, watch.Current.Entry!.Value);

        await Task.WhenAll(Enumerable.Range(1, 100).SelectMany(value => s_keyInEach.Select(key => map.SetAsync(key, value, Stop))));
        while (last.Values.Any(value => value < 100))
            Assert.Equal(++last[(await watch.NextAsync()).Key], watch.Current.Entry!.Value);
    }

    [Fact]
    public async Task A_watch_reads_only_two_partitions_ahead_of_a_stalled_reader()
    {
        var map = Connect(Group).GetMap<string, byte[]>(Name);
        string[] keys = [.. s_keyInEach.Select(key => $"{{{key}}}")];
        foreach (string key in keys)
            await map.SetAsync(key, [1], Stop);
        await using var watch = map.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await watch.NextAsync();

        await map.SetAsync(keys[^1], [2], Stop);
        while (watch.Current.Key != keys[^1])
            await watch.NextAsync();
        Assert.Equal([2], watch.Current.Entry!.Value); // its partition had not been read yet
    }

    [Fact]
    public async Task A_follow_starts_with_all_partitions_and_never_shows_half_a_transaction_on_tagged_keys()
    {
        var group = Connect(Group);
        var map = group.GetMap<string, int>(Name);
        string[] tags = [.. s_keyInEach.Select(key => $"{{{key}}}")];
        await Task.WhenAll(tags.Select(tag => SetPairAsync(tag, 0)));
        await using var states = Connect(Group).GetMap<string, int>(Name).FollowAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Equal(2 * tags.Length, (await states.NextAsync()).Count);

        var writing = Task.WhenAll(
            tags.Select(async tag =>
            {
                for (int value = 1; value <= 30; value++)
                    await SetPairAsync(tag, value);
            })
        );
        while ((await states.NextAsync()).Values.Any(value => value < 30))
            Assert.All(tags, tag => Assert.Equal(states.Current[tag + "a"], states.Current[tag + "b"]));
        await writing;

        Task SetPairAsync(string tag, int value) =>
            group.TransactAsync(
                (transaction, _) =>
                {
                    transaction.Set(map, tag + "a", value);
                    transaction.Set(map, tag + "b", value);
                    return Task.CompletedTask;
                },
                Stop
            );
    }

    [Fact]
    public async Task Concurrent_transfers_between_partitions_keep_the_sum()
    {
        var accounts = Connect(Group).GetMap<string, int>(Name);
        foreach (string key in s_keyInEach)
            await accounts.SetAsync(key, 100, Stop);
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async worker =>
                {
                    var group = Connect(Group);
                    var map = group.GetMap<string, int>(Name);
                    for (int i = 0; i < 10; i++)
                    {
                        var (from, to) = (s_keyInEach[worker], s_keyInEach[(worker + 1 + i % 3) % 4]);
                        await group.TransactAsync(
                            async (transaction, token) =>
                            {
                                transaction.Set(map, from, (await transaction.GetAsync(map, from, token))!.Value - worker);
                                transaction.Set(map, to, (await transaction.GetAsync(map, to, token))!.Value + worker);
                                transaction.Add(group.GetCounter(Name), 1);
                            },
                            Stop
                        );
                    }
                })
        );
        Assert.Equal(400, (await ListAsync(accounts.ReadAllAsync(Stop))).Sum(entry => entry.Value));
        Assert.Equal(40, await Connect(Group).GetCounter(Name).GetAsync(Stop));
    }

    [Theory]
    [MemberData(nameof(AllGroups))]
    public async Task One_use_of_a_newer_fence_locks_the_older_holder_out_of_every_key(string lockGroup)
    {
        var (older, newer) = (Connect(), Connect());
        Fence stale;
        await using (var grant = await older.GetGroup(lockGroup).GetLock(Name).AcquireAsync(Stop))
        {
            stale = new Fence(grant.Fence.Name, grant.Fence.Token); // as another process has it, which does not learn of the release
            await older.GetGroup(Group).GetMap<string, int>(Name).FencedBy(stale).SetAsync(s_keyInEach[0], 1, Stop);
        }
        await using var next = await newer.GetGroup(lockGroup).GetLock(Name).AcquireAsync(Stop);
        await newer.GetGroup(Group).GetVariable<int>(Name).FencedBy(next).GetAsync(Stop); // marks only the partition of the name
        await newer.GetGroup(Group).GetMap<string, int>(Name).FencedBy(next).GetAsync(s_keyInEach[0], Stop);

        var map = older.GetGroup(Group).GetMap<string, int>(Name).FencedBy(stale);
        foreach (string key in s_keyInEach)
        {
            await Assert.ThrowsAsync<QuorateLostException>(() => map.SetAsync(key, 2, Stop));
            await Assert.ThrowsAsync<QuorateLostException>(() =>
                older.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Set(map, key, 2);
                        return Task.CompletedTask;
                    },
                    Stop
                )
            );
        }
        await Assert.ThrowsAsync<QuorateLostException>(() => map.CountAsync(Stop));
        await Assert.ThrowsAsync<QuorateLostException>(() => map.DeleteAsync(Stop));
    }

    [Fact]
    public async Task Entries_expire_and_registered_entries_end_with_their_client_in_every_partition()
    {
        var owner = Connect();
        var map = Connect(Group).GetMap<string, int>(Name);
        var registered = new List<IAsyncDisposable>();
        foreach (string key in s_keyInEach)
        {
            registered.Add(await owner.GetGroup(Group).GetMap<string, int>(Name).RegisterAsync(key, 1, Stop));
            await map.SetAsync($"{{{key}}}brief", 1, TimeSpan.FromMilliseconds(100), Stop);
        }
        await Wait.UntilAsync(async () => await map.CountAsync(Stop) == s_keyInEach.Length);
        await registered[1].DisposeAsync();
        await Wait.UntilAsync(async () => await map.GetAsync(s_keyInEach[1], Stop) is null);
        await owner.DisposeAsync();
        await Wait.UntilAsync(async () => await map.CountAsync(Stop) == 0);
    }

    [Fact]
    public async Task The_command_line_and_http_find_the_key_type_in_whichever_partition_has_entries()
    {
        var map = Connect(Group).GetMap<int, int>(Name);
        await map.SetAsync(7, 70, Stop);
        using var http = Cluster[0].CreateHttpClient();
        for (int key = 1; key <= 6; key++)
        {
            using var body = new StringContent($"{key * 10}");
            Assert.Equal(HttpStatusCode.OK, (await http.PutAsync($"/api/maps/{Name}/{key}?group={Group}", body, Stop)).StatusCode);
        }
        Assert.Equal(Enumerable.Range(1, 7), await KeysAsync(map));
        Assert.Equal("70", Cluster.Run("map", "get", Name, "7", "--group", Group).Output.Trim());
        string page = await http.GetStringAsync($"/api/maps/{Name}?group={Group}&limit=3", Stop);
        Assert.Matches("\"1\".*\"2\".*\"3\"", page.ReplaceLineEndings(""));
    }

    private async Task<IEnumerable<TKey>> KeysAsync<TKey, TValue>(QuorateMap<TKey, TValue> map)
        where TKey : notnull => (await ListAsync(map.ReadAllAsync(Stop))).Select(entry => entry.Key);

    private static async Task<List<T>> ListAsync<T>(IAsyncEnumerable<T> items)
    {
        var list = new List<T>();
        await foreach (var item in items)
            list.Add(item);
        return list;
    }
}
