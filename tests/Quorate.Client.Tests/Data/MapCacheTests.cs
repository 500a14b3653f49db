namespace Quorate.Client.Tests.Data;

/// <summary>Tests the promises that docs/build/primitives/maps.md makes about caches.</summary>
public sealed class MapCacheTests : IAsyncLifetime
{
    /// <summary>With these options, only a mark can make a cache read again during a test.</summary>
    private static readonly MapCacheOptions s_lasting = new() { MaxStaleness = TimeSpan.FromDays(1) };

    private QuorateClient _client = null!;
    private EmbeddedCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await EmbeddedCluster.StartAsync(1, static o => (o.Storage, o.Groups) = ("memory", "keyed=2:partition-by=key"));
        _client = _cluster.Connect();
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory, InlineData("default"), InlineData("keyed"), Trait("Tier", "Slow")]
    public async Task A_read_reflects_every_kind_of_write_of_its_own_client(string name)
    {
        var group = _client.GetGroup(name);
        var map = group.GetMap<int, int>("m");
        await map.History.EnableAsync();
        await using var cache = map.CreateCache(s_lasting);
        (Func<Task> Write, int? Value)[] steps =
        [
            (() => map.SetAsync(1, 1), 1),
            (() => group.GetMap<int, int>("m").UpdateAsync(1, static old => old!.Value + 1), 2),
            (() => map.RemoveAsync(1), null),
            (() => map.History.UndoAsync(1), 2),
            (() => map.SetManyAsync(Enumerable.Range(0, 8).Select(static key => KeyValuePair.Create(key, 3))), 3),
            (() => map.DeleteAsync(), null),
            (() => map.TryAddAsync(1, 4), 4),
            (() => group.DeletePrimitiveAsync(QuoratePrimitiveKind.Map, "m"), null),
        ];
        for (int round = 0; round < 25; round++)
        {
            foreach (var (write, value) in steps)
            {
                await write();
                Assert.Equal(value, (await cache.GetAsync(1))?.Value);
            }
            await using (await map.RegisterAsync(1, 5))
                Assert.Equal(5, (await cache.GetAsync(1))?.Value);
            Assert.Null(await cache.GetAsync(1));
        }
    }

    [Theory, InlineData("default"), InlineData("keyed")]
    public async Task The_watch_reports_the_changes_of_another_client(string group)
    {
        await using var other = _cluster.Connect();
        var written = other.GetGroup(group).GetMap<int, int>("m");
        await using var cache = _client.GetGroup(group).GetMap<int, int>("m").CreateCache(s_lasting);
        for (int key = 0; key < 8; key++)
        {
            Assert.Null(await cache.GetAsync(key));
            await written.SetAsync(key, 1);
            await Wait.UntilAsync(async () => await cache.GetAsync(key) is { Value: 1 });
            await written.RemoveAsync(key);
            await Wait.UntilAsync(async () => await cache.GetAsync(key) is null);
        }
    }

    [Fact]
    public async Task A_repeated_read_needs_no_request_and_allocates_nothing()
    {
        var map = _client.GetMap<string, int>("m");
        await map.SetAsync("k", 1);
        await using var cache = map.CreateCache(s_lasting);

        // The start of the watch discards what was read before.
        await Wait.UntilAsync(async () =>
        {
            var first = await cache.GetAsync("k");
            long before = GC.GetAllocatedBytesForCurrentThread();
            var again = cache.GetAsync("k");
            return GC.GetAllocatedBytesForCurrentThread() == before && again.IsCompleted && ReferenceEquals(first, await again);
        });
    }

    [Fact]
    public async Task During_an_outage_an_entry_is_not_used_beyond_its_staleness()
    {
        var map = _client.GetMap<string, int>("m");
        await map.SetAsync("k", 1);
        await using var cache = map.WithTimeout(TimeSpan.FromSeconds(2)).CreateCache(new() { MaxStaleness = TimeSpan.FromSeconds(0.2) });
        Assert.Equal(1, (await cache.GetAsync("k"))?.Value);

        await _cluster[1].StopAsync();
        await Task.Delay(TimeSpan.FromSeconds(0.25));

        await Assert.ThrowsAsync<QuorateUnavailableException>(() => cache.GetAsync("k"));
    }

    [Fact]
    public async Task A_cache_stays_within_its_size_also_with_absent_keys_and_a_larger_value()
    {
        var map = _client.GetMap<int, byte[]>("m");
        await map.SetManyAsync(Enumerable.Range(0, 20).Select(static key => KeyValuePair.Create(key, new byte[key * 600])));
        await using var cache = (ConnectedMapCache<int, byte[]>)map.CreateCache(s_lasting with { MaxBytes = 10_000 });
        for (int key = 0; key < 100; key++)
        {
            int? length = key < 20 ? key * 600 : null;
            Assert.Equal(length, (await cache.GetAsync(key))?.Value.Length);
            Assert.InRange(cache.Reads.Bytes, length < 9_000 ? length.Value : 0, 10_000);
        }
    }

    [Fact]
    public async Task A_failure_is_not_cached_and_a_view_keeps_its_range()
    {
        await _client.GetMap<int, string>("m").SetManyAsync([new(1, "text"), new(9, "text")]);
        await using var cache = _client.GetMap<int, int>("m").Until(5).CreateCache(s_lasting);

        var first = await Assert.ThrowsAsync<QuorateUnreadableException>(() => cache.GetAsync(1));

        Assert.NotSame(first, await Assert.ThrowsAsync<QuorateUnreadableException>(() => cache.GetAsync(1)));
        Assert.Null(await cache.GetAsync(9));
    }

    [Fact]
    public async Task Invalid_bounds_a_fence_and_a_disposed_cache_or_client_are_refused()
    {
        var map = _client.GetMap<int, int>("m");
        Assert.Throws<ArgumentOutOfRangeException>(() => map.CreateCache(new() { MaxStaleness = TimeSpan.FromMilliseconds(0.9) }));
        Assert.Throws<ArgumentOutOfRangeException>(() => map.CreateCache(new() { MaxStaleness = TimeSpan.FromDays(1.001) }));
        Assert.Throws<ArgumentOutOfRangeException>(() => map.CreateCache(new() { MaxBytes = 0 }));
        await using (var grant = await _client.GetLock("l").AcquireAsync())
            Assert.Throws<InvalidOperationException>(() => map.FencedBy(grant).CreateCache());
        var smallest = map.CreateCache(new() { MaxStaleness = TimeSpan.FromMilliseconds(1), MaxBytes = 1 });
        Assert.Null(await smallest.GetAsync(1));
        await smallest.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => smallest.GetAsync(1));

        await using var orphan = map.CreateCache(s_lasting);
        await orphan.GetAsync(1);
        await _client.DisposeAsync();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => orphan.GetAsync(1)) is ObjectDisposedException);
    }
}
