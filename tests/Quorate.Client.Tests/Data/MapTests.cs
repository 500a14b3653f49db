namespace Quorate.Client.Tests.Data;

/// <summary>Tests maps and variables against a real member.</summary>
public class MapTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private sealed record Rate(string Currency, decimal Value);

    [Fact]
    public async Task One_entry_is_written_read_and_removed()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, Rate>("rates");
        Assert.Null(await map.GetAsync("eur"));
        Assert.Null(await map.GetValueOrDefaultAsync("eur"));
        long first = await map.SetAsync("eur", new("EUR", 1.5m));
        Assert.Equal(new Entry<string, Rate>("eur", new("EUR", 1.5m), first), await map.GetAsync("eur"));
        long second = await map.SetAsync("eur", new("EUR", 1.6m));
        Assert.True(second > first);
        Assert.Equal(1.6m, (await map.GetValueOrDefaultAsync("eur"))?.Value);
        Assert.False(await map.TryRemoveAsync("eur", first));
        Assert.True(await map.TryRemoveAsync("eur", second));
        Assert.False(await map.RemoveAsync("eur"));
        Assert.True(await map.SetAsync("eur", new("EUR", 1)) > second);
        Assert.True(await map.RemoveAsync("eur"));
        Assert.Null(await map.GetAsync("eur"));
        Assert.Null(await client.GetMap<string, Rate>("other").GetAsync("eur"));
    }

    [Fact]
    public async Task A_conditional_write_reports_whether_it_was_applied()
    {
        await using var client = member.Connect();
        var map = client.GetMap<int, byte[]>("conditions");
        long? added = await map.TryAddAsync(7, [1, 2]);
        Assert.NotNull(added);
        Assert.Null(await map.TryAddAsync(7, [3]));
        Assert.Null(await map.TryUpdateAsync(7, [3], added.Value - 1));
        Assert.Null(await map.TryUpdateAsync(8, [3], added.Value));
        long? updated = await map.TryUpdateAsync(7, [], added.Value);
        Assert.True(updated > added);
        Assert.Empty((await map.GetAsync(7))!.Value);
    }

    [Fact]
    public async Task A_view_restricts_reads_and_writes_to_an_ordered_range()
    {
        await using var client = member.Connect();
        var map = client.GetMap<int, int>("parts");
        await Task.WhenAll(Enumerable.Range(-500, 1000).Select(i => map.TryAddAsync(i, i * i)));
        Assert.Equal(Enumerable.Range(-500, 1000), await map.ReadAllAsync().Select(e => e.Key).ToListAsync());
        Assert.Equal(Enumerable.Range(-500, 1000).Reverse(), await map.Descending().ReadAllAsync().Select(e => e.Key).ToListAsync());
        var part = map.From(-3).Until(400).From(-9).Until(4);
        Assert.Equal([9, 4, 1, 0, 1, 4, 9], await part.ReadAllAsync().Select(e => e.Value).ToListAsync());
        Assert.Equal(3, (await part.Descending().ReadAllAsync().FirstAsync()).Key);
        Assert.Equal((7, 1000), (await part.CountAsync(), await map.CountAsync()));
        Assert.Equal(0, await map.From(4).Until(4).CountAsync());
        Assert.Empty(await map.From(5).Until(4).ReadAllAsync().ToListAsync());

        Assert.Null(await part.GetAsync(4));
        Assert.False(await part.RemoveAsync(4));
        var outside = await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => part.TryAddAsync(4, 1));
        Assert.Contains("is outside the range of this view", outside.Message, StringComparison.Ordinal);
        await part.DeleteAsync();
        Assert.Equal((0, 993), (await part.CountAsync(), await map.CountAsync()));
        Assert.NotNull(await map.GetAsync(4));
    }

    [Fact]
    public async Task A_prefix_view_contains_exactly_the_keys_with_that_prefix()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("names");
        string[] names = ["", "a", "a/", "a/1", "a/\uffff", "a/😀", "a0", "a\ud7ff", "a\ud7ffb", "a\ue000", "\U0010ffff", "\U0010ffffz"];
        for (int i = 0; i < names.Length; i++)
            Assert.NotNull(await map.TryAddAsync(names[i], i));
        foreach (string prefix in names.Append("b"))
        {
            var found = await map.StartingWith(prefix).ReadAllAsync().Select(e => e.Key).ToListAsync();
            Assert.Equal(
                names.Where(n => n.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal),
                found.Order(StringComparer.Ordinal)
            );
        }
    }

    [Fact]
    public async Task Large_values_come_in_pages()
    {
        await using var client = member.Connect();
        var map = client.GetMap<long, byte[]>("large");
        byte[] value = new byte[100_000];
        for (int i = 0; i < 10; i++)
        {
            value[0] = (byte)i;
            await map.TryAddAsync(i, value);
        }
        int next = 0;
        await foreach (var entry in map.ReadAllAsync())
        {
            Assert.Equal((next, 100_000, (byte)next), ((int)entry.Key, entry.Value.Length, entry.Value[0]));
            next++;
        }
        Assert.Equal(10, next);
        await Assert.ThrowsAsync<ArgumentException>(() => map.TryAddAsync(99, new byte[5_000_000]));
        var longest = client.GetMap<string, int>("large keys");
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => longest.TryAddAsync(new string('x', 5000), 1));
        Assert.Contains("The cluster rejected the request for the Map \"large keys\": ", refused.Message, StringComparison.Ordinal);
        Assert.Equal(10, await map.CountAsync());
    }

    [Fact]
    public async Task Concurrent_updates_of_one_entry_lose_nothing()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        int each = (int)Amounts.Of(12, 50);
        int runs = 0;
        async Task Add(QuorateClient client)
        {
            for (int i = 0; i < each; i++)
            {
                await client
                    .GetMap<string, int>("contended")
                    .UpdateAsync("sum", old =>
                    {
                        Interlocked.Increment(ref runs);
                        return (old?.Value ?? 0) + 1;
                    });
            }
        }
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => Add(i % 2 == 0 ? one : two)));
        Assert.Equal(8 * each, await one.GetMap<string, int>("contended").GetValueOrDefaultAsync("sum"));
        Assert.True(runs > 8 * each, "no update was retried, so there was no contention");
    }

    [Fact]
    public async Task Only_one_of_several_concurrent_adds_updates_or_removals_succeeds()
    {
        await using var one = member.Connect();
        await using var two = member.Connect();
        QuorateMap<int, int>[] maps = [one.GetMap<int, int>("race"), two.GetMap<int, int>("race")];
        for (int round = 0; round < (int)Amounts.Of(15, 100); round++)
        {
            long?[] added = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => maps[i % 2].TryAddAsync(round, i)));
            long version = Assert.Single(added, v => v is not null)!.Value;
            Assert.Equal(Array.IndexOf(added, version), (await maps[0].GetAsync(round))!.Value);
            long?[] updated = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => maps[i % 2].TryUpdateAsync(round, i, version)));
            long next = Assert.Single(updated, v => v is not null)!.Value;
            bool[] removed = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => maps[i % 2].TryRemoveAsync(round, next)));
            Assert.Single(removed, r => r);
        }
    }

    [Fact]
    public async Task Own_writes_are_seen_by_weaker_reads()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("weak").WithReads(ReadConsistency.Session);
        for (int i = 0; i < (int)Amounts.Of(40, 200); i++)
        {
            await map.SetAsync("own", i);
            Assert.Equal(i, await map.GetValueOrDefaultAsync("own"));
        }
        Assert.Throws<ArgumentOutOfRangeException>(() => map.WithReads((ReadConsistency)7));
    }

    [Fact]
    public async Task A_registered_entry_is_removed_with_its_client()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, string>("services");
        var one = member.Connect();
        var mine = await one.GetMap<string, string>("services").RegisterAsync("a", "10.0.0.1:80");
        await using var other = await one.GetMap<string, string>("services").RegisterAsync("b", "10.0.0.1:81");
        Assert.Equal(["a", "b"], await map.ReadAllAsync().Select(e => e.Key).ToListAsync());
        await mine.DisposeAsync();
        await mine.DisposeAsync();
        Assert.Equal(["b"], await map.ReadAllAsync().Select(e => e.Key).ToListAsync());
        var overwritten = await one.GetMap<string, string>("services").RegisterAsync("c", "10.0.0.1:82");
        Assert.True(await map.RemoveAsync("c"));
        Assert.NotNull(await map.TryAddAsync("c", "of another client"));
        await overwritten.DisposeAsync();
        await one.DisposeAsync();
        Assert.Equal(["c"], await map.ReadAllAsync().Select(e => e.Key).ToListAsync());
    }

    [Fact]
    public async Task An_entry_with_a_time_to_live_expires_unless_it_is_renewed()
    {
        await using var client = member.Connect();
        var map = client.GetMap<string, int>("lives");
        var hour = TimeSpan.FromHours(1);
        var brief = TimeSpan.FromMilliseconds(50);

        // On a busy machine, the entry can expire before it is renewed.
        await Wait.UntilAsync(async () =>
        {
            await map.SetAsync("long", 1, brief);
            return await map.ExpireAfterAsync("long", hour);
        });
        Assert.NotNull(await map.TryAddAsync("short", 1, brief));
        await map.SetAsync("kept", 1, hour);
        await map.SetAsync("kept", 2);
        await Wait.UntilAsync(async () => await map.GetAsync("short") is null);
        Assert.Equal((1, 2), (await map.GetValueOrDefaultAsync("long"), await map.GetValueOrDefaultAsync("kept")));
        Assert.False(await map.ExpireAfterAsync("short", hour));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => map.SetAsync("never", 1, TimeSpan.Zero));
    }

    [Fact]
    public async Task A_variable_is_one_value()
    {
        await using var client = member.Connect();
        var variable = client.GetVariable<string>("motto");
        Assert.Null(await variable.GetAsync());
        long version = await variable.SetAsync("one");
        Assert.Equal(new Versioned<string>("one", version), (await variable.GetAsync()) is { } v ? new(v.Value, v.Version) : null);
        Assert.Null(await variable.TryUpdateAsync("two", version - 1));
        Assert.NotNull(await variable.TryUpdateAsync("two", version));
        Assert.Equal("two and three", (await variable.UpdateAsync(old => old!.Value + " and three")).Value);
        await variable.DeleteAsync();
        Assert.Null(await variable.GetAsync());
    }
}
