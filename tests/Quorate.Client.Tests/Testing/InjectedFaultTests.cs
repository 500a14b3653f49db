using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using static Quorate.QuorateFaults;

namespace Quorate.Client.Tests.Testing;

/// <summary>Tests the single faults, and that they keep the guarantees of a real cluster. The sample FiveBugs.Tests has more.</summary>
[Trait("Tier", "Slow")]
[Trait("Platform", "NotWine")] // its many clusters saturate Wine's server process
public class InjectedFaultTests
{
    private sealed class Account : CustomPrimitive<int, int[]>
    {
        private readonly Dictionary<int, int> _plain = new() { [0] = 0 };
        private readonly ConcurrentDictionary<int, int> _concurrent = new() { [0] = 0 };
        private int _balance;

        public override int[] Answer(int request, CustomRows rows)
        {
            rows.Set("balance", rows.Get<int>("balance") + request);
            return [rows.Get<int>("balance"), _balance += request, _plain[0] += request, _concurrent[0] += request];
        }
    }

    [Fact]
    public async Task A_caller_can_pause_between_two_reads()
    {
        var seen = await ObserveAsync(Pause, async cluster =>
        {
            var client = cluster.Connect();
            return await client.GetCounter("a").GetAsync() + await client.GetCounter("b").GetAsync();
        });
        Assert.Equal(3, seen.Count);
    }

    [Fact]
    public Task A_blocked_caller_does_not_keep_the_next_one_from_starting() => ObserveAsync(Pause, async cluster =>
        {
            var counter = cluster.Connect().GetCounter("c");
            using var started = new ManualResetEventSlim();
            var first = cluster.RetryAsync(() => Task.FromResult(started.Wait(TimeSpan.FromSeconds(20))));
            await cluster.RetryAsync(() => counter.IncrementAsync());
            started.Set();
            Assert.True(await first);
            return 0;
        });

    [Fact]
    public async Task A_new_leader_has_the_rows_of_a_custom_primitive_but_not_its_fields()
    {
        int[] balances = [];
        await QuorateInMemory.RunWithFaultsAsync(
            async cluster =>
            {
                await cluster.ConnectWithoutFaults().GetCustom("account", "a").AskAsync<int, int[]>(100);
                balances = await cluster.Connect().GetCustom("account", "a").AskAsync<int, int[]>(0);
            },
            o =>
            {
                o.Faults = LeaderChange;
                o.Cluster.AddPrimitive("account", new Account());
            }
        );
        Assert.Equal([100, 0, 0, 0], balances);
    }

    [Fact]
    public async Task Only_a_callback_that_can_conflict_is_repeated()
    {
        var seen = await ObserveAsync(RepeatedCallback, async cluster =>
        {
            var client = cluster.Connect();
            var map = client.GetMap<int, int>("m");
            int[] calls = new int[3];
            await map.UpdateAsync(0, _ => ++calls[0]);
            await client.TransactAsync(async (t, token) => t.Set(map, 1, ++calls[1] + (await t.GetAsync(map, 0, token))!.Value));
            await client.TransactAsync(
                (t, _) =>
                {
                    t.Set(map, 2, ++calls[2]);
                    return Task.CompletedTask;
                }
            );
            return string.Concat(calls);
        });
        Assert.Equal(["111", "211", "121"], seen);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_unknown_outcome_ends_the_session_of_a_call_without_a_timeout(bool hasTimeout)
    {
        var seen = await ObserveAsync(UnknownApplied, async cluster =>
        {
            var client = cluster.Connect(configure: o => o.OperationTimeout = hasTimeout ? TimeSpan.FromMinutes(1) : null);
            await using var grant = await client.GetLock("l").AcquireAsync();
            return (await Record.ExceptionAsync(() => client.GetCounter("c").IncrementAsync()) is null, grant.IsHeld);
        });
        Assert.Equal([(true, true), (false, hasTimeout)], seen);
    }

    [Fact]
    public async Task An_enqueued_item_can_have_either_unknown_outcome()
    {
        var seen = await ObserveAsync(UnknownApplied | UnknownNotApplied, async cluster =>
        {
            var queue = cluster.Connect().GetQueue<int>("q", 10);
            return (await Record.ExceptionAsync(() => queue.EnqueueAsync(1)) is QuorateOutcomeUnknownException, await queue.CountAsync());
        });
        Assert.Equal([(false, 1), (true, 1), (true, 0)], seen);
    }

    [Fact]
    public async Task A_former_holder_writes_to_another_system_after_its_successor()
    {
        var seen = await ObserveAsync(LostLock, async cluster =>
        {
            var tokens = new ConcurrentQueue<long>();
            var guard = cluster.Connect().GetLock("l");
            await Task.WhenAll(cluster.RetryAsync(() => guard.RunAsync(WriteAsync)), cluster.RetryAsync(() => guard.RunAsync(WriteAsync)));
            return tokens.SequenceEqual(tokens.Order());

            async Task WriteAsync(ExclusiveGrant grant, CancellationToken cancellationToken)
            {
                cancellationToken.ThrowIfCancellationRequested();
                await cluster.FaultPointAsync("database");
                tokens.Enqueue(grant.Fence.Token);
            }
        });
        Assert.True(seen[0]);
        Assert.Contains(false, seen);
    }

    [Fact]
    public async Task A_pause_does_not_reorder_the_calls_of_one_caller()
    {
        var seen = await ObserveAsync(Pause | LeaderChange, async cluster =>
        {
            var counter = cluster.Connect().GetCounter("c");
            return string.Concat(await Task.WhenAll(counter.AddAsync(1), counter.AddAsync(2)));
        });
        Assert.Equal(Enumerable.Repeat("13", 5), seen);
    }

    [Fact]
    public async Task A_watch_with_positions_reports_its_gap_also_after_a_stored_position()
    {
        var seen = await ObserveAsync(WatchGap, async cluster =>
        {
            var map = cluster.Connect().GetMap<int, int>("m");
            await map.SetAsync(0, 0);
            await using var events = map.WatchEventsAsync().Where(e => e.Kind != WatchEventKind.Progress).GetAsyncEnumerator();
            while (await events.MoveNextAsync() && events.Current.Kind != WatchEventKind.Synchronized) { }
            var stored = events.Current.Position;
            await map.SetAsync(1, 1);
            await events.MoveNextAsync();
            return $"{events.Current.Kind} {(await map.WatchEventsAsync(stored).FirstAsync()).Kind}";
        });
        Assert.Equal(["Change Change", "Gap Change", "Change Gap"], seen);
    }

    [Fact]
    public async Task A_worker_with_a_transaction_across_groups_survives_every_fault_under_a_fake_clock()
    {
        var seen = await ObserveAsync(All, TestAsync, groups: "a=1");
        Assert.All(seen, total => Assert.Equal(7, total));
        Assert.InRange(seen.Count, 20, 100);

        static async Task<long> TestAsync(QuorateInMemoryCluster cluster)
        {
            var time = new FakeTimeProvider();
            cluster.UseTimeProvider(time);
            var (data, client) = (cluster.ConnectWithoutFaults(), cluster.Connect());
            await data.GetWorkQueue<int>("q").AddAsync(7, TimeSpan.FromDays(1));
            _ = client.GetWorkQueue<int>("q").RunAsync(2, (item, token) => client.TransactAsync((t, _) => AddAsync(t, item), token));
            time.Advance(TimeSpan.FromDays(1));
            await Wait.UntilAsync(async () => await data.GetWorkQueue<int>("q").CountAsync() == 0);
            return await data.GetGroup("a").GetCounter("total").GetAsync();

            async Task AddAsync(QuorateTransaction transaction, WorkItem<int> item)
            {
                if (await transaction.ContainsAsync(client.GetSet<long>("done"), item.Id))
                    return;
                transaction.Add(client.GetSet<long>("done"), item.Id);
                transaction.Add(client.GetGroup("a").GetCounter("total"), item.Value);
            }
        }
    }

    [Theory]
    [InlineData(UnknownNotApplied)]
    [InlineData(LostLock)]
    public Task A_work_item_that_fails_through_another_client_does_not_wait_for_the_fake_clock(QuorateFaults fault) =>
        ObserveAsync(fault, async cluster =>
        {
            cluster.UseTimeProvider(new FakeTimeProvider());
            var (queue, service) = (cluster.ConnectWithoutFaults().GetWorkQueue<int>("q"), cluster.Connect());
            await queue.AddAsync(1);
            _ = cluster.Connect().GetWorkQueue<int>("q").RunAsync(1, (_, token) => service.GetLock("l").RunAsync(WriteAsync, token));
            await Wait.UntilAsync(async () => await queue.CountAsync() == 0);
            return 0;

            Task WriteAsync(ExclusiveGrant grant, CancellationToken token) => service.GetCounter("c").FencedBy(grant).SetAsync(1, token);
        });

    [Fact]
    public async Task A_member_without_sockets_can_be_restarted()
    {
        var seen = await ObserveAsync(Pause, async cluster =>
        {
            var counter = cluster.Connect().GetCounter("c");
            await counter.IncrementAsync();
            await cluster.RestartAsync(1);
            await cluster.StopAsync(2);
            return await counter.GetAsync();
        });
        Assert.Equal([1, 1, 1], seen);
    }

    /// <summary>Returns the results of the run without faults and of each run with one fault.</summary>
    private static async Task<List<T>> ObserveAsync<T>(QuorateFaults faults, Func<QuorateInMemoryCluster, Task<T>> test, string groups = "")
    {
        List<T> results = [];
        await QuorateInMemory.RunWithFaultsAsync(
            async cluster => results.Add(await test(cluster)),
            o => (o.Faults, o.Combinations, o.Cluster.Groups) = (faults, 0, groups)
        );
        return results;
    }
}
