namespace Quorate.Contract.Tests.Primitives;

/// <summary>The limits of docs/build/primitives/maps.md. The size of a page in bytes is in <see cref="Client.ProtocolTests"/>.</summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class MapLimitsTests(SharedCluster shared) : SharedClusterTest(shared)
{
    [Theory, MemberData(nameof(Groups))]
    public async Task A_key_an_item_a_path_and_a_pair_have_at_most_4096_bytes(string group)
    {
        var client = Connect(group);
        var (map, set, tree) = (client.GetMap<string, int>(Name), client.GetSet<string>(Name), client.GetTree<int>(Name));
        var pairs = client.GetMultimap<string, string>(Name);
        Func<int, Task>[] writes =
        [
            bytes => map.SetAsync(Names.Text(bytes), 1, Stop),
            bytes => map.RegisterAsync(Names.Text(bytes, "registered"), 1, Stop),
            bytes => set.AddAsync(Names.Text(bytes), Stop),
            bytes => tree.SetAsync(Names.Text(bytes, "/eu/"), 1, Stop),
            bytes => pairs.AddAsync("key", Names.Text(bytes - 5), Stop), // a string key counts two more bytes
        ];
        foreach (var write in writes)
        {
            await write(4096);
            await Assert.ThrowsAsync<InvalidOperationException>(() => write(4097));
        }
        Assert.Equal([4096, 4096], await map.ReadAllAsync(Stop).Select(entry => entry.Key.Length).ToListAsync(Stop));
        Assert.Equal(4096, (await set.ReadAllAsync(Stop).SingleAsync(Stop)).Length);
        Assert.Equal(4096, (await tree.ReadChildrenAsync("/eu", Stop).SingleAsync(Stop)).Key.Length);
        Assert.Equal(4091, Assert.Single(await pairs.GetAsync("key", Stop)).Length);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task The_largest_entry_is_written_read_and_watched_and_one_more_byte_is_refused(string group)
    {
        const int Largest = 4_186_112 - 32 - 4096; // a write has 32 bytes besides its key and value
        var map = Connect(group).GetMap<string, byte[]>(Names.Text(512, Name));
        string key = Names.Text(4096);
        await map.SetAsync("first", [], Stop);
        await using var changes = map.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await changes.NextAsync();
        await map.SetAsync(key, new byte[Largest], TimeSpan.FromHours(1), Stop);
        await Assert.ThrowsAsync<ArgumentException>(() => map.SetAsync(key, new byte[Largest + 1], Stop));
        await Assert.ThrowsAsync<ArgumentException>(() => map.RegisterAsync(key, new byte[Largest + 1], Stop));
        Assert.Null(await map.TryAddAsync(key, [], Stop)); // its answer contains the existing value
        Assert.Equal(Largest, (await changes.NextAsync()).Entry!.Value.Length);
        Assert.Equal(Largest, (await map.GetAsync(key, Stop))!.Value.Length);
        Assert.Equal(Largest, (await map.ReadAllAsync(Stop).LastAsync(Stop)).Value.Length);
        await using (await map.RegisterAsync(key, new byte[Largest], Stop))
            await map.DeleteAsync(Stop);
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_time_to_live_is_at_most_365000_days(string group)
    {
        var map = Connect(group).GetMap<string, int>(Name);
        var longest = TimeSpan.FromDays(365_000);
        await map.SetAsync("a", 1, longest, Stop);
        foreach (var tooLong in new[] { longest + TimeSpan.FromMilliseconds(1), TimeSpan.MaxValue })
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => map.SetAsync("a", 2, tooLong, Stop));
            await Assert.ThrowsAsync<InvalidOperationException>(() => map.ExpireAfterAsync("a", tooLong, Stop));
        }
        Assert.Equal(1, await map.GetValueOrDefaultAsync("a", Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task Listings_and_removals_continue_over_many_pages(string group)
    {
        var map = Connect(group).GetMap<int, int>(Name);
        int[] keys = [.. Enumerable.Range(0, 6000)]; // more than two full pages, and more than one step of a removal
        await Task.WhenAll(keys.Select(key => map.SetAsync(key, key, Stop)));
        var read = new List<int>();
        await foreach (var entry in map.ReadAllAsync(Stop))
        {
            read.Add(entry.Key);
            if (entry.Key % 1000 == 0)
                await map.SetAsync(-1 - entry.Key, 0, Stop); // a change before the reader's position shifts nothing
        }
        Assert.Equal(keys, read);
        Assert.Equal(6006, await map.CountAsync(Stop));
        Assert.Equal(6006, (await map.FollowAsync(Stop).FirstAsync(Stop)).Count);
        await map.DeleteAsync(Stop);
        Assert.Equal(0, await map.CountAsync(Stop));
    }

    [Theory, MemberData(nameof(Groups))]
    public async Task A_watch_that_is_more_than_1_MiB_behind_delays_no_writer_and_misses_nothing(string group)
    {
        var map = Connect(group).GetMap<int, byte[]>(Name);
        await map.SetAsync(0, [], Stop);
        await using var changes = map.WatchAsync(Stop).GetAsyncEnumerator(Stop);
        await changes.NextAsync();
        long[] versions = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => map.SetAsync(0, new byte[100_000], Stop)));
        foreach (long version in versions.Order())
            Assert.Equal(version, (await changes.NextAsync()).Entry!.Version);
    }
}
