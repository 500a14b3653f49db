using System.Text.Json;

namespace Quorate.Contract.Tests.Primitives;

/// <summary>
/// The promises of docs/build/primitives/maps.md. Outages are in <see cref="Client.OutageTests"/> and <see cref="Client.FailoverTests"/>,
/// and permissions in Client.Tests' UsersTests and RevocationTests. Primitives.Tests' TimeToLiveTests covers when exactly a time to live
/// ends.
/// </summary>
public sealed class MapsTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_read_at_any_member_shows_every_acknowledged_write(string group)
    {
        var variables = Enumerable.Range(0, 3).Select(i => ConnectTo(i).GetGroup(group).GetVariable<int>(Name)).ToArray();
        for (int i = 0; i < 30; i++)
        {
            long version = await variables[i % 3].SetAsync(i, Stop);
            var reads = variables
                .Select(variable => variable.GetAsync(Stop))
                .Append(variables[i % 3].WithReads(ReadConsistency.Session).GetAsync(Stop));
            Assert.All(await Task.WhenAll(reads), read => Assert.Equal((i, version), (read!.Value, read.Version)));
        }
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Versions_grow_over_a_removal_and_a_failed_condition_changes_nothing(string group)
    {
        var map = Connect(group).GetMap<string, int>(Name);
        long first = await map.SetAsync("a", 1, Stop);
        Assert.True(await map.RemoveAsync("a", Stop));
        Assert.False(await map.RemoveAsync("a", Stop));
        Assert.False(await map.ExpireAfterAsync("a", TimeSpan.FromHours(1), Stop));
        Assert.Null(await map.TryUpdateAsync("a", 2, first, Stop));
        long? second = await map.TryAddAsync("a", 3, Stop);
        Assert.True(second > first);
        Assert.Null(await map.TryAddAsync("a", 4, Stop));
        Assert.Null(await map.TryUpdateAsync("a", 5, first, Stop));
        Assert.False(await map.TryRemoveAsync("a", first, Stop));
        Assert.Equal(new Entry<string, int>("a", 3, second.Value), await map.GetAsync("a", Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Concurrent_updates_lose_nothing(string group)
    {
        QuorateMap<string, int>[] maps = [Connect(group).GetMap<string, int>(Name), Connect(group).GetMap<string, int>(Name)];
        await Task.WhenAll(Enumerable.Range(0, 16).Select(i => maps[i % 2].UpdateAsync("a", old => (old?.Value ?? 0) + 1, Stop)));
        Assert.Equal(16, await maps[0].GetValueOrDefaultAsync("a", Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Entries_are_sorted_by_every_key_type_and_views_select_a_part(string group)
    {
        var client = Connect(group);
        await AssertSortedAsync("", "a", "a\0", "ab", "b", "é");
        await AssertSortedAsync(long.MinValue, -256, -1, 0, 255, 256, long.MaxValue);
        await AssertSortedAsync(Guid.Empty, new Guid("00000001-0000-0000-0000-000000000000"), new Guid(new string('f', 32)));
        await AssertSortedAsync(DateOnly.MinValue, new DateOnly(2024, 2, 29), DateOnly.MaxValue);
        await AssertSortedAsync(DateTimeOffset.MinValue, DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue);
        string[] prefixed = await KeysAsync(client.GetMap<string, int>($"{Name}:String").StartingWith("a"));
        Assert.Equal(["a", "a\0", "ab"], prefixed);

        async Task AssertSortedAsync<TKey>(params TKey[] keys)
            where TKey : notnull
        {
            var map = client.GetMap<TKey, int>($"{Name}:{typeof(TKey).Name}");
            await Task.WhenAll(Enumerable.Reverse(keys).Select(key => map.SetAsync(key, 0, Stop)));
            Assert.Equal(keys, await KeysAsync(map));
            Assert.Equal(Enumerable.Reverse(keys), await KeysAsync(map.Descending()));
            Assert.Equal(keys[1..^1], await KeysAsync(map.From(keys[1]).Until(keys[^1])));
        }
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_follow_shows_whole_states_and_always_the_last(string group)
    {
        var client = Connect(group);
        var map = client.GetMap<string, int>(Name);
        await using var states = Connect(group).GetMap<string, int>(Name).FollowAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.Empty(await states.NextAsync());
        var writes = Task.Run(async () =>
        {
            for (int i = 1; i <= 30; i++)
                await client.TransactAsync(
                    (transaction, _) =>
                    {
                        transaction.Set(map, "a", i);
                        transaction.Set(map, "b", i);
                        return Task.FromResult(true);
                    },
                    Stop
                );
        });
        do await states.NextAsync();
        while (states.Current["a"] == states.Current["b"] && states.Current["a"] < 30);
        Assert.Equal((30, 30), (states.Current["a"], states.Current["b"]));
        await writes;
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_watch_shows_what_exists_and_then_each_change_in_order(string group)
    {
        var map = Connect(group).GetMap<string, int>(Name);
        await map.SetAsync("old", 1, Stop);
        await using var changes = map.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        Assert.True(await changes.NextAsync() is { Key: "old", Existing: true, Entry.Value: 1 });
        long[] versions = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => map.SetAsync("new", i, Stop)));
        await map.RemoveAsync("old", Stop);
        foreach (long version in versions.Order())
            Assert.Equal(version, (await changes.NextAsync()).Entry!.Version);
        Assert.Equal(new MapChange<string, int>("old", null, false), await changes.NextAsync());
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task An_entry_ends_with_its_time_to_live_and_not_with_that_of_another(string group)
    {
        var map = Connect(group).GetMap<string, int>(Name);
        await map.SetAsync("long", 1, TimeSpan.FromHours(1), Stop);
        await map.SetAsync("short", 1, TimeSpan.FromMilliseconds(200), Stop);
        await Wait.UntilAsync(async () => await map.GetAsync("short", Stop) is null);
        Assert.NotNull(await map.GetAsync("long", Stop));
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_registered_entry_belongs_to_its_last_writer_and_ends_with_it(string group)
    {
        var (map, other) = (Connect(group).GetMap<string, int>(Name), Connect());
        await (await map.RegisterAsync("disposed", 1, Stop)).DisposeAsync();
        await Wait.UntilAsync(async () => await map.CountAsync(Stop) == 0);

        var replaced = await map.RegisterAsync("a", 1, Stop);
        await other.GetGroup(group).GetMap<string, int>(Name).RegisterAsync("a", 2, Stop);
        await replaced.DisposeAsync();
        Assert.Equal(2, await map.GetValueOrDefaultAsync("a", Stop));
        await other.DisposeAsync();
        await Wait.UntilAsync(async () => await map.CountAsync(Stop) == 0);
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task Sets_multimaps_and_trees_hold_what_was_added_and_remove_whole_parts(string group)
    {
        var client = Connect(group);
        var (set, pairs, tree) = (client.GetSet<int>(Name), client.GetMultimap<string, int>(Name), client.GetTree<int>(Name));
        Assert.Equal((true, false), (await set.AddAsync(1, Stop), await set.AddAsync(1, Stop)));
        Assert.Equal((true, false), (await set.RemoveAsync(1, Stop), await set.ContainsAsync(1, Stop)));

        await Task.WhenAll(pairs.AddAsync("a", 2, Stop), pairs.AddAsync("a", 1, Stop), pairs.AddAsync("ab", 3, Stop));
        Assert.Equal([1, 2], await pairs.GetAsync("a", Stop));
        await pairs.RemoveAllAsync("a", Stop);
        Assert.Equal(new("ab", 3), await pairs.ReadAllAsync(Stop).SingleAsync(Stop));

        await Task.WhenAll(tree.SetAsync("/eu/de/berlin", 1, Stop), tree.SetAsync("/europe", 2, Stop));
        await using var changes = tree.WatchAsync("/eu", Stop).GetAsyncEnumerator(Stop);
        Assert.Equal("/eu/de/berlin", (await changes.NextAsync()).Key);
        await tree.RemoveAsync("/eu", Stop);
        Assert.True(await changes.NextAsync() is { Key: "/eu/de/berlin", Entry: null });
        Assert.Equal("/europe", (await tree.ReadChildrenAsync("/", Stop).SingleAsync(Stop)).Key);
    }

    [Theory, MemberData(nameof(AllGroups))]
    public async Task A_name_that_was_used_with_another_type_is_an_error(string group)
    {
        var client = Connect(group);
        await client.GetMap<string, string>(Name).SetAsync("key", "text", Stop);
        await Assert.ThrowsAnyAsync<JsonException>(() => client.GetMap<string, int>(Name).GetAsync("key", Stop));
        await Assert.ThrowsAnyAsync<FormatException>(() => client.GetMap<Guid, string>(Name).ReadAllAsync(Stop).FirstAsync(Stop).AsTask());
    }

    private async Task<TKey[]> KeysAsync<TKey>(QuorateMap<TKey, int> map)
        where TKey : notnull => await map.ReadAllAsync(Stop).Select(entry => entry.Key).ToArrayAsync(Stop);
}
