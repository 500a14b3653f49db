using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Tests the cost and the order of updates and transactions on one key. Each log command takes one version.</summary>
public sealed class HotKeyTests(StoppedClockMemberFixture member) : IClassFixture<StoppedClockMemberFixture>, IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<QuorateClient> _clients = [];
    private readonly string _name = Guid.NewGuid().ToString();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_clients.Select(static client => client.DisposeAsync().AsTask()));

    [Theory, InlineData("default", false), InlineData("keyed", false), InlineData("default", true)]
    public async Task The_updates_of_one_client_cost_one_command_each(string group, bool someThrow)
    {
        var map = Connect().GetGroup(group).GetMap<string, int>(_name);
        long first = await map.SetAsync("k", 0);

        var failures = await Task.WhenAll(Enumerable.Range(0, 256).Select(i => Record.ExceptionAsync(() => UpdateAsync(i))));

        var last = (await map.GetAsync("k"))!;
        Assert.Equal(someThrow ? (192, 64) : (256, 0), (last.Value, failures.Count(static failure => failure is FormatException)));
        Assert.InRange(last.Version - first, last.Value, 2 * last.Value);

        Task UpdateAsync(int i) => map.UpdateAsync("k", old => someThrow && i % 4 == 0 ? throw new FormatException() : old!.Value + 1);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task After_queuing_a_client_reserves_first_and_needs_four_commands(bool transacts)
    {
        var client = Connect();
        await QueueAsync(() => IncrementAsync(client, transacts));
        Pause();
        int runs = 0;

        long commands = await QueueAsync(() => IncrementAsync(client, transacts, () => runs++));

        // Two reservations, the holder's commit and release, and the own commit. The own release comes after it.
        Assert.Equal((1, 5), (runs, commands));
    }

    [Fact]
    public async Task Updates_and_transactions_commit_in_the_order_of_their_arrival()
    {
        QuorateClient[] clients = [Connect(), Connect(), Connect(), Connect()];
        for (int round = 0; round < 2; round++) // in the second round, they reserve first
        {
            Pause();
            var runs = new ConcurrentQueue<int>();
            await QueueAsync([.. clients.Select((one, i) => (Func<Task>)(() => IncrementAsync(one, i % 2 == 0, () => runs.Enqueue(i))))]);
            Assert.Equal(round == 0 ? "01230123" : "0123", string.Concat(runs));
        }
    }

    [Theory, InlineData(false, 0), InlineData(true, 0), InlineData(true, 600)]
    public async Task A_client_without_pauses_commits_four_times_per_turn(bool transacts, int waitMillis)
    {
        var (client, rival) = (Connect(), Connect());
        await QueueAsync(() => IncrementAsync(client, transacts));
        var runs = new ConcurrentQueue<char>();

        await QueueAsync(RepeatAsync, () => IncrementAsync(rival, transacts, () => runs.Enqueue('r')), WaitInQueueAsync);

        Assert.Equal("rccccrc", string.Concat(runs)); // the rival's first run is refused
        Assert.Equal(7, await MapOf(client).GetValueOrDefaultAsync("k"));

        Task WaitInQueueAsync()
        {
            _time.Advance(TimeSpan.FromMilliseconds(waitMillis));
            return Task.CompletedTask;
        }

        async Task RepeatAsync()
        {
            for (int i = 0; i < 5; i++)
                await IncrementAsync(client, transacts, () => runs.Enqueue('c'));
        }
    }

    /// <summary>A pause of 2 ms does not end the first turn. One of 6 ms does, and the second turn makes up for it.</summary>
    [Theory, InlineData(2, "rccccr", "rccccr"), InlineData(6, "rccr", "rccccccr")]
    public async Task A_stall_does_not_reduce_the_share_of_a_client(int millis, string first, string second)
    {
        var client = Connect();
        await QueueAsync(() => IncrementAsync(client, transacts: true));

        Assert.Equal(first, await TakeTurnAsync(first, millis));
        Assert.Equal(second, await TakeTurnAsync(second, 0));

        async Task<string> TakeTurnAsync(string expected, int stallMillis)
        {
            var runs = new ConcurrentQueue<char>();
            await QueueAsync(RepeatAsync, () => IncrementAsync(Connect(), transacts: true, () => runs.Enqueue('r')));
            return string.Concat(runs);

            async Task RepeatAsync()
            {
                for (int i = 0; i < expected.Count(static run => run == 'c'); i++)
                {
                    await IncrementAsync(client, transacts: true, () => runs.Enqueue('c'));
                    _time.Advance(TimeSpan.FromMilliseconds(i == 1 ? stallMillis : 0));
                }
            }
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_slow_callback_on_a_hot_row_lets_writers_pass(bool writes)
    {
        var client = Connect();
        var map = MapOf(client);
        await QueueAsync(() => IncrementAsync(client, transacts: false));
        int runs = 0;
        int updates = 0;

        await client.TransactAsync(
            async (transaction, token) =>
            {
                int value = await transaction.GetValueOrDefaultAsync(map, "k", token);
                if (writes)
                    transaction.Set(map, "k", value + 1);
                _time.Advance(Contention.MaxTrial);
                if (++runs == 1)
                    await IncrementAsync(client, transacts: false, () => updates++).WaitAsync(Wait.Timeout, token);
            }
        );

        Assert.Equal((1, writes ? 4 : 3), (updates, await map.GetValueOrDefaultAsync("k")));
    }

    [Fact]
    public async Task A_slow_reader_does_not_hold_up_the_queue_of_updates()
    {
        var client = Connect();
        var map = MapOf(client);
        Task? reading = null;

        await InTurnAsync(map, () => reading = client.TransactAsync(ReadAsync));
        await reading!;

        Assert.Equal(3, await map.GetValueOrDefaultAsync("k"));

        async Task ReadAsync(QuorateTransaction transaction, CancellationToken token)
        {
            if (await transaction.GetValueOrDefaultAsync(map, "k", token) != 2)
                return;
            _time.Advance(Contention.MaxTrial);
            await IncrementAsync(client, transacts: false).WaitAsync(Wait.Timeout, token);
        }
    }

    [Fact]
    public async Task A_kept_reservation_is_released_if_no_transaction_follows()
    {
        var client = Connect();
        for (int i = 0; i < 2; i++)
            await QueueAsync(() => IncrementAsync(client, transacts: true));
        using var calls = new TracedCalls();

        Pause();

        await Wait.UntilAsync(() => calls.Succeeded.Contains("transaction.release"));
    }

    [Fact]
    public async Task A_client_stops_reserving_when_the_queue_is_gone()
    {
        var client = Connect();
        await QueueAsync(() => IncrementAsync(client, transacts: false));
        using var calls = new TracedCalls();

        for (int i = 0; i < 3; i++)
            await IncrementAsync(client, transacts: false);

        Assert.Single(calls.Succeeded, "transaction.reserve");
    }

    [Fact]
    public async Task An_update_that_keeps_losing_to_plain_writes_retries_without_reserving_or_reading()
    {
        var map = MapOf(Connect());
        using var calls = new TracedCalls();
        int runs = 0;

        var updated = await map.UpdateAsync("k", old =>
        {
            if (++runs <= 20)
                Block(map.SetAsync("k", runs));
            return (old?.Value ?? 0) + 100;
        });

        Assert.Equal(120, updated.Value);
        Assert.Equal(3, calls.Succeeded.Count(static name => name == "transaction.reserve"));
        Assert.Equal(6, calls.Succeeded.Count(static name => name == "map.get"));
    }

    [Fact]
    public async Task An_exception_for_a_stale_carried_value_does_not_reach_the_caller()
    {
        var map = MapOf(Connect());
        var seen = new List<int>();
        Task? queued = null;

        await InTurnAsync(map, () => queued = map.UpdateAsync("k", Change));
        await queued!;

        Assert.Equal([2, 9], seen);

        int Change(Entry<string, int>? old)
        {
            seen.Add(old!.Value);
            if (seen.Count > 1)
                return 10;
            Block(map.SetAsync("k", 9));
            throw new FormatException();
        }
    }

    [Theory, InlineData("overdue"), InlineData("timeout"), InlineData("canceled")]
    public async Task A_callback_that_waits_for_another_update_of_its_key_continues(string reason)
    {
        var map = MapOf(Connect());
        using var cancel = new CancellationTokenSource();
        Task? inner = null;

        await InTurnAsync(map, () =>
        {
            inner = (reason == "timeout" ? map.WithTimeout(TimeSpan.FromMilliseconds(50)) : map).UpdateAsync("k", _ => 5, cancel.Token);
            if (reason == "overdue")
                _time.Advance(TimeSpan.FromSeconds(1));
            else if (reason == "canceled")
                cancel.Cancel();
            Block(Task.WhenAny(inner));
        });

        Assert.Equal(reason == "canceled", inner!.IsCanceled);
    }

    /// <summary>Lets so much time pass that the next transaction cannot share a ticket with the previous one.</summary>
    private void Pause() => _time.Advance(TimeSpan.FromMilliseconds(10));

    private static void Block(Task task) => Assert.True(task.Wait(Wait.Timeout));

    /// <summary>Writes the value 2, and runs an action during the local turn that a conflict has given to that update.</summary>
    private static async Task InTurnAsync(QuorateMap<string, int> map, Action action)
    {
        int runs = 0;
        await map.UpdateAsync("k", _ =>
        {
            if (++runs == 1)
                Block(map.SetAsync("k", 1));
            else if (runs == 2)
                action();
            return 2;
        });
    }

    /// <summary>
    /// Starts calls one after the other while a transaction has reserved the key, and lets it commit when all of them wait.
    /// Returns the number of commands from the first call to the last commit.
    /// </summary>
    private async Task<long> QueueAsync(params Func<Task>[] calls)
    {
        var holder = Connect();
        var map = MapOf(holder);
        var queued = new List<Task>();
        int runs = 0;
        long first = 0;
        await holder.TransactAsync(
            async (transaction, token) =>
            {
                transaction.Set(map, "k", await transaction.GetValueOrDefaultAsync(map, "k", token) + 1);
                first = await map.SetAsync(++runs < 3 ? "k" : "other", 0, token); // two conflicts make it reserve
                foreach (var call in runs == 3 ? calls : [])
                    queued.Add(await StartAsync(call));
            }
        );
        await Task.WhenAll(queued);
        var last = (await map.GetAsync("k"))!;
        Assert.Equal(3, runs);
        return last.Version - first;
    }

    /// <summary>Returns a call when it has its ticket, or has ended.</summary>
    private static async Task<Task> StartAsync(Func<Task> call)
    {
        System.Diagnostics.Activity.Current = null;
        using var traced = new TracedCalls();
        var started = call();
        await Wait.UntilAsync(() => started.IsCompleted || traced.Succeeded.Contains("transaction.reserve"));
        return started;
    }

    private Task IncrementAsync(QuorateClient client, bool transacts, Action? onRun = null)
    {
        var map = MapOf(client);
        return transacts
            ? client.TransactAsync(async (tx, token) => tx.Set(map, "k", Next(await tx.GetAsync(map, "k", token))))
            : map.UpdateAsync("k", Next);

        int Next(Entry<string, int>? old)
        {
            onRun?.Invoke();
            return old!.Value + 1;
        }
    }

    private QuorateMap<string, int> MapOf(QuorateClient client) => client.GetMap<string, int>(_name);

    /// <summary>Creates a client whose turns and hot rows do not expire, however busy the machine is.</summary>
    private QuorateClient Connect()
    {
        _clients.Add(new ConnectedClient(new QuorateClientOptions { ConnectionString = member.Address }) { Turns = new(_time) });
        return _clients[^1];
    }
}
