namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests the warnings about a transaction's callback (transactions.md §8), and the correct forms of those programs.</summary>
public sealed class CallbackMistakeTests(KeyedMemberFixture member) : IClassFixture<KeyedMemberFixture>, IAsyncLifetime
{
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

    [Theory, InlineData("default", false), InlineData("default", true), InlineData("keyed", false), InlineData("keyed", true)]
    public async Task A_direct_call_on_the_data_of_the_transaction_warns_in_either_order(string group, bool isFirst)
    {
        Func<QuorateMap<int, int>, Task>[] calls =
        [
            static map => map.GetValueOrDefaultAsync(1),
            static map => map.ContainsKeyAsync(1),
            static map => map.GetManyAsync([1, 2]),
            static map => map.GetTimeToLiveAsync(1),
            static map => map.CountAsync(),
            static async map => await map.ReadAllAsync().CountAsync(),
            static map => map.SetAsync(2, 2),
            static map => map.RemoveManyAsync([1]),
            static map => map.DeleteAsync(),
        ];
        for (int i = 0; i < calls.Length; i++)
        {
            var map = Own.Client.GetGroup(group).GetMap<int, int>(_name + i);
            await Own.Client.TransactAsync(
                async (tx, _) =>
                {
                    if (isFirst)
                        await calls[i](map);
                    tx.Set(map.From(0), 1, 1);
                    if (!isFirst)
                        await calls[i](map);
                }
            );
            Assert.Contains($"{map.Name}\" directly", Assert.Single((await Own.WarningsAsync())[i..]), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Cached_reads_and_other_primitives_warn_too()
    {
        var map = MapOf(Own.Client);
        var (counter, queue) = (Own.Client.GetCounter(_name + "c"), Own.Client.GetWorkQueue<int>(_name + "q"));
        var (variable, set) = (Own.Client.GetVariable<int>(_name + "v"), Own.Client.GetSet<int>(_name + "s"));
        await using var cache = map.CreateCache();
        await cache.GetAsync(1);
        Func<CancellationToken, Task> bypass = token =>
            Task.WhenAll(
                cache.GetAsync(1, token),
                counter.GetAsync(token),
                queue.AddAsync(1, token),
                variable.GetAsync(token),
                set.CountAsync(token)
            );
        await Own.Client.TransactAsync(
            (tx, token) =>
            {
                tx.Set(map, 1, 1);
                tx.Add(counter, 1);
                tx.Add(queue, 1);
                tx.Set(variable, 1);
                tx.Add(set, 1);
                return bypass(token);
            }
        );
        Assert.Equal(5, (await Own.WarningsAsync()).Length);
    }

    [Theory, InlineData(49, 0), InlineData(50, 1)]
    public async Task A_transaction_that_conflicts_with_itself_warns_of_the_write_and_of_its_attempts(int conflicts, int warnings)
    {
        var map = MapOf(Own.Client);
        Func<int, Task> bypass = value => map.SetAsync(1, value);
        await Own.Client.TransactAsync(
            async (tx, token) =>
            {
                int runs = await tx.GetValueOrDefaultAsync(map, 1, token);
                if (runs < conflicts)
                    await bypass(runs + 1);
                tx.Set(map, 2, 10);
            }
        );
        await Own.AssertWarnedOnceAsync("never rolled back");
        Assert.Equal(warnings, (await Own.WarningsAsync(LogEvent.ClientContention)).Length);
    }

    [Fact]
    public async Task A_nested_transaction_warns_although_the_outer_callback_throws()
    {
        await Assert.ThrowsAsync<TimeoutException>(() =>
            Own.Client.TransactAsync(
                async (_, _) =>
                {
                    await IncrementAsync(Own.Client);
                    throw new TimeoutException();
                }
            )
        );
        await Own.AssertWarnedOnceAsync("inside the callback of another transaction");
    }

    [Theory, InlineData("default"), InlineData("keyed")]
    public async Task Other_data_watches_and_work_that_outlives_the_callback_do_not_warn(string group)
    {
        await using var grant = await Own.Client.GetLock(_name).AcquireAsync();
        var map = MapOf(Own.Client, group);
        await map.SetAsync(1, 1);
        var ended = new TaskCompletionSource();
        var later = Task.CompletedTask;
        await Own.Client.TransactAsync(
            async (tx, token) =>
            {
                await foreach (var listed in map.ReadAllAsync(token))
                    tx.Set(map, listed.Key, await tx.GetValueOrDefaultAsync(map.FencedBy(grant), listed.Key, token) + 1);
                await map.GetAsync(2, token);
                await map.From(2).CountAsync(token);
                await map.FencedBy(grant).WatchAsync(token).FirstAsync(token);
                await Own.Client.GetMap<int, int>(_name + "other").SetManyAsync([new(1, 1)], token);
                await Own.Client.GetIdGenerator(_name).NextAsync(token);
                await MapOf(Other, group).GetAsync(1, token);
                later = ContinueAsync();
            }
        );
        ended.SetResult();
        await later;
        Assert.Empty(await Own.WarningsAsync());

        async Task ContinueAsync()
        {
            await ended.Task;
            await map.SetAsync(1, 5);
            await IncrementAsync(Own.Client);
        }
    }

    [Fact]
    public async Task Fifty_increments_give_fifty_without_a_warning()
    {
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => IncrementAsync(i % 2 == 0 ? Own.Client : Other)));
        Assert.Equal(50, await MapOf(Other).GetValueOrDefaultAsync(1));
        Assert.Empty(await Own.WarningsAsync());
        Assert.Empty(await Own.WarningsAsync(LogEvent.ClientContention));
    }

    [Theory, InlineData("default"), InlineData("keyed")]
    public async Task A_work_item_of_a_transaction_waits_for_its_delay(string group)
    {
        var queue = Own.Client.GetGroup(group).GetWorkQueue<int>(_name);
        await Own.Client.TransactAsync(
            (tx, _) =>
            {
                Assert.Throws<ArgumentOutOfRangeException>(() => tx.Add(queue, 0, TimeSpan.FromSeconds(-1)));
                tx.Set(MapOf(Own.Client), 1, 1);
                tx.Add(queue, 1, TimeSpan.FromHours(1));
                tx.Add(queue, 2, TimeSpan.FromMilliseconds(1));
                return Task.CompletedTask;
            }
        );
        await using var item = await queue.TakeAsync();
        Assert.Equal(2, item.Value);
        Assert.Equal(WorkItemState.Delayed, (await queue.ReadAllAsync().FirstAsync()).State);
    }

    private Task IncrementAsync(QuorateClient client) =>
        client.TransactAsync(async (tx, token) => tx.Set(MapOf(client), 1, await tx.GetValueOrDefaultAsync(MapOf(client), 1, token) + 1));
}
