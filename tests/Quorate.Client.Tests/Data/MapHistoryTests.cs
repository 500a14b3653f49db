using static Quorate.RecordedChangeKind;

namespace Quorate.Client.Tests.Data;

/// <summary>Tests the promises of docs/build/primitives/history.md that need only one member.</summary>
public sealed class MapHistoryTests : IAsyncLifetime
{
    private const int MiB = 1024 * 1024;
    private QuorateClient _client = null!;
    private EmbeddedCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await EmbeddedCluster.StartAsync(1, static options => options.Storage = "memory");
        _client = _cluster.Connect(static options => options.ClientName = "host-1");
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_history_shows_who_changed_a_key_when_and_from_what()
    {
        var map = _client.GetMap<string, string>("settings");
        await map.SetAsync("rate", "0.19");
        Assert.Null(await map.History.GetStatusAsync());
        await map.History.EnableAsync();
        long version = await map.SetAsync("rate", "0,2x");
        await map.SetAsync("color", "blue");
        await map.RemoveAsync("rate");

        var all = await map.History.ReadAllAsync().ToListAsync();
        Assert.Equal(
            [("rate", Removed, "0,2x", null), ("color", Added, null, "blue"), ("rate", Updated, "0.19", "0,2x")],
            all.Select(static change => (change.Key, change.Kind, change.Before?.Value, change.After?.Value))
        );
        Assert.Equal([all[0], all[2]], await map.History.ReadAsync("rate").ToListAsync());
        Assert.Equal(
            (version, "host-1", AppDomain.CurrentDomain.FriendlyName, Environment.ProcessId),
            (all[2].Version, all[2].ClientName, all[2].Application, all[2].ProcessId)
        );
        Assert.Equal(DateTimeOffset.UtcNow, all[2].Time, TimeSpan.FromMinutes(10));
        Assert.Equal(
            new MapHistoryStatus(new() { ChangesPerKey = 10, MaxAge = TimeSpan.FromDays(30) }, null),
            await map.History.GetStatusAsync()
        );
    }

    [Fact]
    public async Task Another_time_to_live_is_a_change_that_can_be_undone_and_a_renewal_is_none()
    {
        var map = await EnabledAsync<int, string>();
        long version = await map.SetAsync(1, "a");
        await map.ExpireAfterAsync(1, TimeSpan.FromHours(1));
        await map.ExpireAfterAsync(1, TimeSpan.FromHours(1));

        Assert.Equal(
            [(Ttl, "a", version), (Added, "a", version)],
            await map.History.ReadAsync(1).Select(static change => (change.Kind, change.After!.Value, change.After.Version)).ToListAsync()
        );
        Assert.Equal(Ttl, (await map.History.UndoAsync(1))!.Kind);
        Assert.Equal("a", await map.GetValueOrDefaultAsync(1));
        await map.ExpireAfterAsync(1, TimeSpan.FromHours(1)); // this is a change again only if the undo has removed the time to live
        Assert.Equal([Ttl, Updated, Ttl, Added], await map.History.ReadAsync(1).Select(static change => change.Kind).ToListAsync());
    }

    [Fact]
    public async Task An_undo_restores_a_value_a_removed_key_or_the_absence_of_a_key()
    {
        var map = await EnabledAsync<int, string>();
        Assert.Null(await map.History.UndoAsync(1));
        long added = await map.SetAsync(1, "a");
        long second = await map.SetAsync(1, "b");
        await map.SetAsync(1, "c");

        Assert.Equal("b", await UndoAsync(map.History.UndoAsync(1)));
        Assert.Equal("c", await UndoAsync(map.History.UndoAsync(1)));
        Assert.Equal("a", await UndoAsync(map.History.UndoAsync(1, second)));
        await map.DeleteAsync();
        Assert.Equal("a", await UndoAsync(map.History.UndoAsync(1)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _client.GetMap<string, string>("m").SetAsync("other type", ""));
        Assert.Null(await UndoAsync(map.History.UndoAsync(1, added)));
        Assert.Null(await map.History.UndoAsync(2, added));

        async Task<string?> UndoAsync(Task<RecordedChange<int, string>?> undoing)
        {
            Assert.NotNull(await undoing);
            return await map.GetValueOrDefaultAsync(1);
        }
    }

    [Fact]
    public async Task An_expiry_is_not_recorded_so_only_a_named_change_can_be_undone_after_it()
    {
        var map = await EnabledAsync<int, int>();
        await map.SetAsync(1, 1, TimeSpan.FromHours(1));
        long version = await map.SetAsync(1, 2, TimeSpan.FromMilliseconds(1));
        await Wait.UntilAsync(async () => !await map.ContainsKeyAsync(1));

        Assert.Equal([Updated, Added], await map.History.ReadAsync(1).Select(static change => change.Kind).ToListAsync());
        Assert.Contains(
            "has expired or changed",
            (await Assert.ThrowsAnyAsync<InvalidOperationException>(() => map.History.UndoAsync(1))).Message
        );
        await map.History.UndoAsync(1, version);
        var rows = ((ConnectedMap<int, int>)map).Rows;
        Assert.Equal(3_600_000, Assert.Single((await ExportCalls.ReadAsync(rows, [], 1, default)).Entries).TtlMillis);
    }

    [Fact]
    public async Task Of_two_concurrent_undos_of_one_change_at_most_one_is_written()
    {
        var map = await EnabledAsync<int, int>();
        await map.SetAsync(1, 1);
        await map.SetAsync(1, 2);

        var undoing = Enumerable.Range(0, 8).Select(_ => map.History.UndoAsync(1)).ToArray();
        await ((Task)Task.WhenAll(undoing)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );

        var undone = await Task.WhenAll(undoing.Where(static call => call.IsCompletedSuccessfully));
        Assert.NotEmpty(undone);
        Assert.Distinct(undone.Select(static change => change!.Version));
    }

    [Fact, Trait("Tier", "Slow")]
    public async Task New_limits_apply_to_recorded_changes_and_a_purge_keeps_the_entries()
    {
        var map = await EnabledAsync<int, int>(changes: 1_000);
        for (int value = 0; value <= 1_000; value++)
            await map.SetManyAsync([new(1, value), new(2, value)]);
        Assert.Equal(Enumerable.Range(1, 1_000).Reverse(), await map.History.ReadAsync(1).Select(static c => c.After!.Value).ToListAsync());

        await map.History.EnableAsync(new() { ChangesPerKey = 2 });
        Assert.Equal(4, (await _client.ListPrimitivesAsync(kind: QuoratePrimitiveKind.MapHistory).SingleAsync()).Count);
        Assert.Equal(2, await map.History.PurgeAsync(1));
        await map.SetAsync(1, 0);
        Assert.Equal(3, await map.History.PurgeAllAsync());
        Assert.True(await _client.DeletePrimitiveAsync(QuoratePrimitiveKind.MapHistory, "m"));
        await map.SetAsync(2, 0);

        Assert.Empty(await map.History.ReadAllAsync().ToListAsync());
        Assert.Equal(
            new PrimitiveInfo(QuoratePrimitiveKind.Map, "m", 2, 0),
            await _client.ListPrimitivesAsync().SingleAsync() with
            {
                Bytes = 0,
            }
        );
    }

    [Theory]
    [InlineData(1, 1_000, true)]
    [InlineData(1_000, 3_650 * 86_400_000L, true)]
    [InlineData(0, 1_000, false)]
    [InlineData(1_001, 1_000, false)]
    [InlineData(1, 999, false)]
    [InlineData(1, 3_650 * 86_400_000L + 1, false)]
    public async Task The_limits_have_a_range(int changes, long ageMillis, bool isValid)
    {
        var limits = new MapHistoryLimits { ChangesPerKey = changes, MaxAge = TimeSpan.FromMilliseconds(ageMillis) };
        var history = _client.GetMap<int, int>("m").History;
        await (isValid ? history.EnableAsync(limits) : Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => history.EnableAsync(limits)));
        Assert.Equal(isValid ? limits : null, (await history.GetStatusAsync())?.Limits);
    }

    [Fact]
    public async Task A_value_of_one_MiB_is_kept_and_a_larger_one_can_still_be_replaced_and_removed()
    {
        var map = await EnabledAsync<string, byte[]>();
        string key = new('k', 4_096);
        foreach (int size in (int[])[MiB, MiB, MiB + 1, 4_100_000, 4_100_000])
            await map.SetAsync(key, new byte[size]);
        Assert.True(await map.RemoveAsync(key));

        var sizes = await map.History.ReadAsync(key).Select(static c => (c.Before?.Value.Length, c.After?.Value.Length)).ToListAsync();
        Assert.Equal([(null, null), (null, null), (null, null), (MiB, null), (MiB, MiB), (null, MiB)], sizes);
        Assert.Contains("too large", (await Assert.ThrowsAnyAsync<InvalidOperationException>(() => map.History.UndoAsync(key))).Message);
    }

    [Fact]
    public async Task Deleting_a_large_map_keeps_every_value()
    {
        var map = _client.GetMap<int, byte[]>("m");
        foreach (int[] keys in Enumerable.Range(0, 6_000).Chunk(1_000))
            await map.SetManyAsync(keys.Select(static key => KeyValuePair.Create(key, new byte[key % 1_000 == 0 ? MiB : 1_000])));
        await map.History.EnableAsync();

        await map.DeleteAsync();

        Assert.Equal(6_000, await map.History.ReadAllAsync().CountAsync(static change => change is { Kind: Removed, Before: not null }));
        Assert.Null((await map.History.GetStatusAsync())!.LastUnrecorded);
    }

    [Fact]
    public async Task Transactions_across_partitions_are_recorded_with_their_author_before_they_return()
    {
        await _client.Groups.CreateAsync("keyed", new QuorateGroupOptions { Partitions = 4, PartitionBy = QuoratePartitionBy.Key });
        var map = _client.GetGroup("keyed").GetMap<int, int>("m");
        await map.History.EnableAsync();
        for (int round = 1; round <= 10; round++)
        {
            await map.SetManyAsync(Enumerable.Range(0, 70).Select(key => KeyValuePair.Create(key, round)));
            Assert.Equal(70 * round, await map.History.ReadAllAsync().CountAsync(static change => change.ClientName == "host-1"));
        }

        var times = await map.History.ReadAllAsync().Select(static change => change.Time).ToListAsync();
        Assert.Equal(times.OrderDescending(), times);
        await map.History.UndoAsync(69);
        Assert.Equal(9, await map.GetValueOrDefaultAsync(69));
        Assert.Equal(10, await map.History.PurgeAsync(68));
    }

    [Fact]
    public async Task A_view_of_a_key_range_reaches_only_its_own_keys()
    {
        var map = await EnabledAsync<int, int>();
        await map.SetManyAsync([new(1, 1), new(5, 5)]);
        var view = map.From(5).History;

        Assert.Equal(5, (await view.ReadAllAsync().SingleAsync()).Key);
        Assert.Null(await view.UndoAsync(1));
        Assert.Equal(0, await view.PurgeAsync(1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => view.PurgeAllAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => view.DisableAsync());
        Assert.Equal(2, await map.History.ReadAllAsync().CountAsync());
    }

    [Fact]
    public async Task An_earlier_holder_cannot_undo_through_its_fenced_view()
    {
        var map = await EnabledAsync<int, int>();
        Fence stale;
        await using (var first = await _client.GetLock("l").AcquireAsync())
            stale = first.Fence;
        await using var second = await _client.GetLock("l").AcquireAsync();
        await map.FencedBy(second).SetAsync(1, 1);

        await Assert.ThrowsAsync<QuorateLostException>(() => map.FencedBy(stale).History.UndoAsync(1));
        Assert.Equal(1, await map.GetValueOrDefaultAsync(1));
    }

    private async Task<QuorateMap<TKey, TValue>> EnabledAsync<TKey, TValue>(int changes = 10)
        where TKey : notnull
    {
        var map = _client.GetMap<TKey, TValue>("m");
        await map.History.EnableAsync(new() { ChangesPerKey = changes });
        return map;
    }
}
