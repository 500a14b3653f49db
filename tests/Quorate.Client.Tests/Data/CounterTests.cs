namespace Quorate.Client.Tests.Data;

/// <summary>Tests counters, id generators, sets, multimaps and trees against a real member.</summary>
public class CounterTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Fact]
    public async Task A_counter_starts_at_zero_and_returns_its_new_value()
    {
        await using var client = member.Connect();
        var counter = client.GetCounter("visits");
        Assert.Equal(0, await counter.GetAsync());
        Assert.Equal(1, await counter.IncrementAsync());
        Assert.Equal(-4, await counter.AddAsync(-5));
        await counter.SetAsync(long.MaxValue);
        await Assert.ThrowsAsync<InvalidOperationException>(() => counter.IncrementAsync());
        Assert.Equal(long.MaxValue, await counter.GetAsync());
        await counter.DeleteAsync();
        Assert.Equal(0, await counter.GetAsync());
    }

    private sealed record Seat(int Row, string Letter);

    [Fact]
    public async Task Following_a_set_yields_complete_states()
    {
        await using var client = member.Connect();
        var seats = client.GetSet<Seat>("followed");
        await seats.AddAsync(new(1, "a"));
        await using var states = seats.FollowAsync().GetAsyncEnumerator();
        Assert.True(await states.MoveNextAsync());
        Assert.Equal([new(1, "a")], states.Current);
        await seats.AddAsync(new(2, "b"));
        await seats.RemoveAsync(new(1, "a"));
        do Assert.True(await states.MoveNextAsync());
        while (states.Current.Count != 1 || !states.Current.Contains(new(2, "b")));
    }

    [Fact]
    public async Task A_watch_on_a_subtree_reports_only_that_subtree()
    {
        await using var client = member.Connect();
        var tree = client.GetTree<int>("watched");
        await tree.SetAsync("/eu", 1);
        await tree.SetAsync("/eu-north", 2);
        await tree.SetAsync("/eu/berlin", 3);
        await using var changes = tree.WatchAsync("/eu").GetAsyncEnumerator();
        async Task<string> Next() => await changes.MoveNextAsync() ? $"{changes.Current.Key} {changes.Current.Entry?.Value}" : "";
        Assert.Equal(("/eu 1", "/eu/berlin 3"), (await Next(), await Next()));
        await tree.SetAsync("/eu-north", 4);
        await tree.RemoveAsync("/eu/berlin");
        Assert.Equal("/eu/berlin ", await Next());
    }

    [Fact]
    public async Task Ids_are_unique_and_increase_within_a_client()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        async Task<long[]> Take(QuorateClient client)
        {
            long[] ids = new long[5000];
            for (int i = 0; i < ids.Length; i++)
                ids[i] = await client.GetIdGenerator("orders").NextAsync();
            return ids;
        }
        long[][] taken = await Task.WhenAll(Take(one), Take(two), Take(one), Take(two));
        foreach (long[] ids in taken)
            for (int i = 1; i < ids.Length; i++)
                Assert.True(ids[i] > ids[i - 1]);
        Assert.Equal(20_000, taken.SelectMany(ids => ids).Distinct().Count());
        Assert.True(taken.Min(ids => ids[0]) == 1);
    }

    [Fact]
    public async Task A_set_has_each_item_once()
    {
        await using var client = member.Connect();
        var numbers = client.GetSet<int>("numbers");
        foreach (int i in new[] { 300, -1, 20 })
            Assert.True(await numbers.AddAsync(i));
        Assert.False(await numbers.AddAsync(20));
        Assert.Equal([-1, 20, 300], await numbers.ReadAllAsync().ToListAsync());
        Assert.True(await numbers.RemoveAsync(20));
        Assert.False(await numbers.RemoveAsync(20));
        Assert.Equal((true, false), (await numbers.ContainsAsync(300), await numbers.ContainsAsync(20)));

        var places = client.GetSet<Place>("places");
        Assert.True(await places.AddAsync(new("Berlin", 10115)));
        Assert.False(await places.AddAsync(new("Berlin", 10115)));
        Assert.Equal(new Place("Berlin", 10115), await places.ReadAllAsync().SingleAsync());
        await places.DeleteAsync();
        Assert.Empty(await places.ReadAllAsync().ToListAsync());
    }

    [Fact]
    public async Task A_multimap_has_a_set_under_each_key()
    {
        await using var client = member.Connect();
        var roles = client.GetMultimap<string, string>("roles");
        foreach (var (user, role) in new[] { ("ann", "writer"), ("ann", "admin"), ("ann\0", "x"), ("an", "reader") })
            Assert.True(await roles.AddAsync(user, role));
        Assert.False(await roles.AddAsync("ann", "admin"));
        Assert.Equal(["admin", "writer"], await roles.GetAsync("ann"));
        Assert.Equal(
            [new("an", "reader"), new("ann", "admin"), new("ann", "writer"), new("ann\0", "x")],
            await roles.ReadAllAsync().ToListAsync()
        );
        Assert.True(await roles.RemoveAsync("ann", "admin"));
        Assert.False(await roles.RemoveAsync("ann", "admin"));
        Assert.True(await roles.RemoveAllAsync("ann"));
        Assert.False(await roles.RemoveAllAsync("ann"));
        Assert.Equal(["x"], await roles.GetAsync("ann\0"));
    }

    [Fact]
    public async Task A_tree_has_children_and_loses_them_with_their_parent()
    {
        await using var client = member.Connect();
        var tree = client.GetTree<int>("places");
        foreach (string path in new[] { "/", "/eu-x", "/eu/berlin/mitte", "/eu", "/us/ny" })
            await tree.SetAsync(path, path.Length);
        for (int i = 0; i < 200; i++)
            await tree.SetAsync($"/eu/paris/{i}", i);
        async Task<List<(string, int)>> Children(string path) =>
            await tree.ReadChildrenAsync(path).Select(e => (e.Key, e.Version == 0 ? -1 : e.Value)).ToListAsync();
        Assert.Equal([("/eu", 3), ("/eu-x", 5), ("/us", -1)], await Children("/"));
        Assert.Equal([("/eu/berlin", -1), ("/eu/paris", -1)], await Children("/eu"));
        Assert.Equal(200, (await Children("/eu/paris")).Count);
        Assert.Empty(await Children("/eu-x"));
        Assert.Equal(3, (await tree.GetAsync("/eu"))?.Value);
        Assert.Null(await tree.GetAsync("/us"));
        Assert.True(await tree.RemoveAsync("/eu"));
        Assert.False(await tree.RemoveAsync("/eu"));
        Assert.Equal([("/eu-x", 5), ("/us", -1)], await Children("/"));
        foreach (string wrong in new[] { "", "eu", "/eu/", "//", "/a//b" })
            await Assert.ThrowsAsync<ArgumentException>(() => tree.GetAsync(wrong));
    }

    private sealed record Place(string City, int Code);
}
