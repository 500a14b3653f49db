namespace Quorate.Client.Tests.Data;

/// <summary>Tests the invariants of primitives.md §20 that concern times to live.</summary>
public sealed class TimeToLiveTests(KeyedMemberFixture member) : IClassFixture<KeyedMemberFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);
    private static readonly EntryExpiry s_permanent = new(null, null);
    private readonly string _name = Guid.NewGuid().ToString("n");

    private LoggedClient Own { get; } = new(member.Address);

    private QuorateClient Other { get; } = QuorateClient.Create(member.Address);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Own.DisposeAsync();
        await Other.DisposeAsync();
    }

    private QuorateMap<int, int> MapOf(QuorateClient client, string group = "default") => client.GetGroup(group).GetMap<int, int>(_name);

    [Theory, InlineData("default"), InlineData("keyed")]
    public async Task Every_plain_write_keeps_the_time_to_live_and_warns_once_unless_the_view_expects_it(string group)
    {
        Func<QuorateMap<int, int>, Task>[] writes =
        [
            map => map.SetAsync(5, 2),
            map => map.UpdateAsync(5, static _ => 2),
            async map => await map.TryUpdateAsync(5, 2, (await map.GetAsync(5))!.Version),
            map => map.SetManyAsync(Enumerable.Range(0, 8).Select(static key => KeyValuePair.Create(key, 2))),
            map => Own.Client.TransactAsync(async (tx, token) => tx.Set(map, 5, await tx.GetValueOrDefaultAsync(map, 5, token))),
            map =>
                Own.Client.TransactAsync(
                    async (tx, token) =>
                    {
                        await tx.GetIdAsync(token);
                        tx.Set(MapOf(Own.Client), 1, 1);
                        tx.Set(map, 5, 2);
                    }
                ),
        ];
        for (int i = 0; i < writes.Length; i++)
        {
            var map = Own.Client.GetGroup(group).GetMap<int, int>(_name + i);
            await map.SetAsync(5, 1);
            await writes[i](map);
            await Other.GetGroup(group).GetMap<int, int>(map.Name).SetAsync(5, 1, s_hour);
            await writes[i](map.KeepingTimeToLive().From(0));
            Assert.Equal(i, (await Own.WarningsAsync()).Length);

            await writes[i](map);
            await writes[i](map);
            Assert.Contains(map.Name, Assert.Single((await Own.WarningsAsync())[i..]), StringComparison.Ordinal);
            Assert.Equal(s_hour, (await map.GetTimeToLiveAsync(5))!.TimeToLive);
        }
    }

    [Theory, InlineData("default"), InlineData("keyed")]
    public async Task Every_permanent_write_removes_the_time_to_live_and_can_be_undone(string group)
    {
        var map = MapOf(Own.Client, group);
        await map.History.EnableAsync();
        await using var cache = map.CreateCache();
        (Func<long, Task> Write, int Value)[] steps =
        [
            (_ => map.SetPermanentAsync(1, 2), 2),
            (version => map.TryUpdatePermanentAsync(1, 2, version), 2),
            (_ => map.UpdatePermanentAsync(1, static old => old!.Value + 1), 2),
            (
                _ =>
                    Own.Client.TransactAsync(
                        async (tx, token) => tx.SetPermanent(map, 1, await tx.GetValueOrDefaultAsync(map, 9, 2, token))
                    ),
                2
            ),
            (_ => map.RemoveTimeToLiveAsync(1), 1),
            (_ => Own.Client.TransactAsync((tx, token) => tx.RemoveTimeToLiveAsync(map, 1, token)), 1),
        ];
        foreach (var (write, value) in steps)
        {
            long held = await map.SetAsync(1, 1, s_hour);
            await cache.GetAsync(1);
            await write(held);
            Assert.Equal(s_permanent, await map.GetTimeToLiveAsync(1));
            var entry = (await cache.GetAsync(1))!;
            Assert.Equal((value, value == 1), (entry.Value, entry.Version == held));

            await map.History.UndoAsync(1);
            Assert.InRange((await map.GetTimeToLiveAsync(1))!.Remaining!.Value, s_hour / 2, s_hour);
        }
        Assert.Empty(await Own.WarningsAsync());
    }

    [Fact]
    public async Task An_expired_hold_cannot_be_confirmed_and_a_watch_sees_only_values()
    {
        var map = MapOf(Own.Client);
        long hold = (await map.TryAddAsync(1, 1, TimeSpan.FromMilliseconds(1)))!.Value;
        await Wait.UntilAsync(async () => await map.GetTimeToLiveAsync(1) is null);
        Assert.Null(await map.TryUpdatePermanentAsync(1, 2, hold));
        Assert.False(await map.RemoveTimeToLiveAsync(1));
        Assert.False(await Own.Client.TransactAsync((tx, token) => tx.RemoveTimeToLiveAsync(map, 1, token)));

        await MapOf(Other).TryAddAsync(1, 3, s_hour);
        Assert.Null(await map.TryUpdatePermanentAsync(1, 2, hold));
        Assert.Null(await map.GetTimeToLiveAsync(0));
        Assert.Null(await map.From(2).GetTimeToLiveAsync(1));
        await using var watch = map.WatchAsync().GetAsyncEnumerator();
        await watch.MoveNextAsync();
        Assert.Equal(3, watch.Current.Entry!.Value);
        await map.RemoveTimeToLiveAsync(1);
        await map.SetPermanentAsync(1, 4);
        await watch.MoveNextAsync();
        Assert.Equal(4, watch.Current.Entry!.Value);
    }

    [Theory, InlineData("default", false), InlineData("default", true), InlineData("keyed", false), InlineData("keyed", true)]
    public async Task A_transaction_runs_again_if_only_the_time_to_live_that_it_read_has_changed(string group, bool writesFirst)
    {
        var map = MapOf(Own.Client, group);
        await map.SetAsync(1, 1, s_hour);
        await Own.Client.TransactAsync(
            async (tx, token) =>
            {
                tx.Add(Own.Client.GetCounter(_name), 1);
                if (writesFirst)
                    tx.Set(map, 1, 1);
                if (await tx.GetTimeToLiveAsync(map, 1, token) is { TimeToLive: not null })
                    tx.Remove(map, 1);
                await MapOf(Other, group).RemoveTimeToLiveAsync(1, token);
            }
        );
        Assert.Equal(s_permanent, await map.GetTimeToLiveAsync(1));
        Assert.Empty(await Own.WarningsAsync());
    }

    [Fact]
    public async Task A_transaction_sees_its_own_times_to_live()
    {
        var map = MapOf(Own.Client);
        await Own.Client.TransactAsync(
            async (tx, token) =>
            {
                Assert.Null(await tx.GetTimeToLiveAsync(map, 1, token));
                tx.Set(map, 1, 1, s_hour);
                Assert.Equal(new(s_hour, s_hour), await tx.GetTimeToLiveAsync(map, 1, token));
                Assert.True(await tx.RemoveTimeToLiveAsync(map, 1, token));
                tx.Set(map, 1, 2);
                Assert.Equal(s_permanent, await tx.GetTimeToLiveAsync(map, 1, token));
            }
        );
        Assert.Equal((2, s_permanent), (await map.GetValueOrDefaultAsync(1, 7), await map.GetTimeToLiveAsync(1)));
    }

    [Fact]
    public async Task Generated_names_cause_a_bounded_number_of_warnings()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, MistakeLog.MaxWarnings + 1)
                .Select(async i =>
                {
                    var map = Own.Client.GetMap<int, int>(_name + i);
                    await map.SetAsync(1, 1, s_hour);
                    await map.SetAsync(1, 2);
                })
        );
        Assert.Equal(MistakeLog.MaxWarnings, (await Own.WarningsAsync()).Length);
    }
}
