using System.Reflection;
using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

public class CommandTests : MachineTest
{
    [Fact]
    public async Task Commands_of_all_copies_are_applied_once_and_those_of_one_copy_in_order()
    {
        var (a, b) = (await OpenAsync<Bank>(), await OpenAsync<Bank>());
        long[] results = await Task.WhenAll(Enumerable.Range(0, 4000).Select(i => (i < 2000 ? a : b).ExecuteAsync(new Deposit("ada", 1))));
        Assert.Equal(Enumerable.Range(1, 4000).Select(i => (long)i), results.Order());
        Assert.Equal(results[..2000].Order(), results[..2000]);
        for (int i = 4001; i < 4100; i++)
        {
            await a.ExecuteAsync(new Deposit("ada", 1));
            Assert.Equal(i, a.QueryLocal(bank => bank.Balances["ada"]));
            Assert.Equal(i, await b.QueryAsync(bank => bank.Balances["ada"]));
        }
    }

    [Fact]
    public async Task A_command_that_throws_is_undone_in_every_copy_and_no_query_sees_a_part_of_it()
    {
        var (a, b) = (await OpenAsync<Bank>(), await OpenAsync<Bank>());
        await b.ExecuteAsync(new Deposit("ada", 100));
        var failing = Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(_ => Assert.ThrowsAsync<KeyNotFoundException>(() => a.ExecuteAsync(new Transfer("ada", "unknown", 1))))
        );
        for (; !failing.IsCompleted; await Task.Yield())
            Assert.Equal(100, b.QueryLocal(bank => bank.Balances["ada"]));
        await failing;
        Assert.Equal(101, await (await OpenAsync<Bank>()).ExecuteAsync(new Deposit("ada", 1)));
    }

    [Fact]
    public async Task A_lack_of_memory_is_not_an_outcome_and_reloads_the_copy()
    {
        var bank = await OpenAsync<Starving>();
        Assert.Equal(5, await bank.ExecuteAsync(new Deposit("ada", 5)));
        await Wait.UntilAsync(() => Logged.Contains("lacked a resource"));
    }

    [Fact]
    public void A_missing_assembly_or_method_is_not_an_outcome()
    {
        Assert.True(MachineState.IsShortage(Assert.Throws<FileNotFoundException>(() => Assembly.Load("Absent"))));
        Assert.True(MachineState.IsShortage(new MissingMethodException()));
        Assert.False(MachineState.IsShortage(new FileNotFoundException("The machine has no such file.", "a.txt")));
    }

    [Fact]
    public async Task Every_copy_gets_the_same_time_and_random_values_and_every_command_its_own()
    {
        var bank = await OpenAsync<Bank>();
        var draws = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => bank.ExecuteAsync(new Draw())));
        Assert.Equal(draws, (await OpenAsync<Bank>()).QueryLocal(b => b.Draws));
        Assert.Distinct(draws.Select(draw => draw.Id));
        Assert.Distinct(draws.Select(draw => draw.Number));
        Assert.InRange(draws[0].Time, DateTimeOffset.UtcNow.AddHours(-1), draws[^1].Time);
    }

    [Fact]
    public async Task A_result_neither_changes_later_nor_lets_its_caller_change_the_state()
    {
        var bank = await OpenAsync<Bank>();
        await bank.ExecuteAsync(new Deposit("ada", 1));
        var lazy = bank.QueryLocal(b => b.Balances.Select(pair => new { pair.Key, pair.Value }));
        bank.QueryLocal(b => b).Balances.Clear();
        Assert.Equal(2, await bank.ExecuteAsync(new Deposit("ada", 1)));
        Assert.Equal(new { Key = "ada", Value = 1L }, Assert.Single(lazy));
    }

    [Fact]
    public async Task A_command_has_at_most_one_mebibyte()
    {
        var bank = await OpenAsync<Bank>();
        string note = new('x', (1 << 20) - new MachineClass(typeof(Bank)).Encode(new Deposit("ada", 1, "")).Bytes.Length);
        await Assert.ThrowsAsync<ArgumentException>(() => bank.ExecuteAsync(new Deposit("ada", 1, note + "x")));
        Assert.Equal(1, await bank.ExecuteAsync(new Deposit("ada", 1, note)));
    }

    [Fact]
    public async Task A_wait_ends_when_its_condition_holds_or_its_copy_is_closed()
    {
        var (a, b) = (await OpenAsync<Bank>(), await OpenAsync<Bank>());
        var (one, two) = (a.WaitUntilAsync(bank => bank.Balances.Count == 1), a.WaitUntilAsync(bank => bank.Balances.Count == 2));
        await b.ExecuteAsync(new Deposit("ada", 1));
        await one;
        await a.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => two);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => a.ExecuteAsync(new Draw()));
    }

    [Fact]
    public async Task A_log_returns_single_records_and_its_last_position()
    {
        var log = Client.GetLog<string>("plain");
        Assert.Equal(0, await log.GetLastPositionAsync());
        await Task.WhenAll(log.AppendAsync("a"), log.AppendAsync("b"));
        await log.TrimAsync(2);
        Assert.Equal(
            [null, null, "b", null],
            (await Task.WhenAll(new long[] { -1, 1, 2, 3 }.Select(at => log.GetAsync(at)))).Select(r => r?.Value)
        );
        var watched = (await log.WatchEventsAsync().FirstAsync()).Position;
        Assert.Equal(2, await log.GetLastPositionAsync(watched));
        await Client.PurgePrimitiveAsync(QuoratePrimitiveKind.Log, "plain");
        await Assert.ThrowsAsync<QuorateClusterReplacedException>(() => log.GetLastPositionAsync(watched));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_command_that_does_not_return_fails_local_queries_instead_of_blocking_them()
    {
        var bank = await OpenAsync<Hanging>();
        var sent = bank.ExecuteAsync(new Deposit("ada", 1));
        await Hanging.Entered.WaitAsync();
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => Task.Run(() => bank.QueryLocal(b => b.Balances.Count)));
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => sent);
        Hanging.Released.Set();
    }

    /// <summary>Stores the last snapshot first, as a host does, so that the commands cannot complete during that step.</summary>
    [Fact]
    public async Task Closing_a_copy_completes_the_commands_that_it_has_accepted()
    {
        var bank = (OpenMachine<Bank>)await OpenAsync<Bank>();
        await bank.TryStoreSnapshotAsync(CancellationToken.None);
        var fillsOneRecord = new Deposit("ada", 1, new string('x', 70_000));
        var sent = Task.WhenAll(bank.ExecuteAsync(fillsOneRecord), bank.ExecuteAsync(fillsOneRecord));
        await bank.DisposeAsync();
        Assert.Equal(2, (await sent)[^1]);
    }

    [Fact]
    public async Task Commands_that_throw_in_a_row_do_not_each_repeat_all_earlier_commands()
    {
        await OpenAsync<Bank>();
        var bank = await OpenAsync<Counted>();
        await bank.ExecuteAsync(new Deposit(new string('x', 40_000), 1)); // a smaller state is encoded after every command
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => bank.ExecuteAsync(new Deposit("ada", 1))));
        await Assert.ThrowsAsync<KeyNotFoundException>(() =>
            Task.WhenAll(Enumerable.Range(0, 100).Select(_ => bank.ExecuteAsync(new Transfer("ada", "unknown", 1))))
        );
        Assert.InRange(Counted.Calls, 1000, 10_000);
        Assert.Equal(1001, await bank.ExecuteAsync(new Deposit("ada", 1)));
        await bank.CheckpointAsync();
        await UntilComparedAsync();
        Assert.Empty(Client.Context.Problems);
    }

    private sealed class Counted : Bank
    {
        public static int Calls { get; private set; }

        public override long Apply(Deposit deposit, StateMachineContext context)
        {
            Calls++;
            return base.Apply(deposit, context);
        }
    }

    private sealed class Hanging : Bank
    {
        public static SemaphoreSlim Entered { get; } = new(0);

        public static ManualResetEventSlim Released { get; } = new();

        public override long Apply(Deposit deposit, StateMachineContext context)
        {
            Entered.Release();
            Released.Wait(TimeSpan.FromMinutes(1));
            return 0;
        }
    }

    private sealed class Starving : Bank
    {
        private static int s_calls;

        public override long Apply(Deposit deposit, StateMachineContext context)
        {
            long balance = base.Apply(deposit, context);
            return s_calls++ > 0 ? balance : throw new InvalidOperationException("wrapped", new InsufficientMemoryException());
        }
    }
}
