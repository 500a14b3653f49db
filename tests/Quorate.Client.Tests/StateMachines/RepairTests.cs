using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

[Trait("Tier", "Slow")]
public class RepairTests : MachineTest
{
    private static readonly Reserve s_impossible = new(int.MaxValue);

    [Fact]
    public async Task Failing_a_command_keeps_the_others_of_its_record_and_their_random_values()
    {
        var (a, b) = (await OpenAsync<Warehouse>(), await OpenAsync<Warehouse>());
        var id = Guid.NewGuid();
        long at = await AppendAsync(id, new Deposit("ada", 1), s_impossible, new Draw(), new Deposit("ada", 2));
        await UntilStoppedAtAsync($"{at}.1");
        Assert.Contains($"--fail {at}.1", (await Assert.ThrowsAsync<QuorateUnavailableException>(OpenAsync<Warehouse>)).Message);
        await AssertRefusedAsync(at, 0, "has applied it");
        await AssertRefusedAsync(at, 4, "no such command");
        await AssertRefusedAsync(at, -1, "no such command");
        await AssertRefusedAsync(at + 1, 0, "no such command");

        await Client.FailStateMachineCommandAsync("bank", at, 1);

        await Wait.UntilAsync(async () => (await InfoAsync()).Snapshots[^1].Position > at && Client.Context.Problems is []);
        await UntilComparedAsync();
        Assert.Equal(3, await a.QueryAsync(bank => bank.Balances["ada"]));
        Assert.Equal(new StateMachineContext(default, 1, id) { Index = 2 }.Random.Next(), await b.QueryAsync(bank => bank.Draws[0].Number));
        Assert.Equal(4, await (await OpenAsync<Warehouse>()).ExecuteAsync(new Deposit("ada", 1)));
        Assert.Null((await InfoAsync()).Problem);
    }

    [Fact]
    public async Task Two_commands_are_found_and_failed_in_turn_while_no_copy_can_open()
    {
        await (await OpenAsync<Warehouse>()).DisposeAsync();
        long at = await AppendAsync(Guid.NewGuid(), s_impossible, new Deposit("ada", 1), s_impossible);
        foreach (int index in (int[])[0, 2])
        {
            await Assert.ThrowsAsync<QuorateUnavailableException>(OpenAsync<Warehouse>);
            await Wait.UntilAsync(async () =>
                (await InfoAsync()).Problem?.Contains($"ended while it applied command {at}.{index}") is true
            );
            await Client.FailStateMachineCommandAsync("bank", at, index);
        }
        Assert.Equal(2, await (await OpenAsync<Warehouse>()).ExecuteAsync(new Deposit("ada", 1)));
    }

    [Fact]
    public async Task A_command_cannot_be_failed_if_a_copy_or_a_snapshot_is_past_it()
    {
        var bank = await OpenAsync<Bank>();
        await bank.ExecuteAsync(new Deposit("ada", 1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Client.FailStateMachineCommandAsync("bank", 2, 0));
        await bank.DisposeAsync();
        await AssertRefusedAsync(2, 0, "already includes it");
    }

    [Fact]
    public async Task A_copy_that_was_overlooked_answers_no_later_call_with_the_failed_command()
    {
        var (bank, store) = (await OpenAsync<Bank>(), new MachineStore(Client, "bank"));
        await bank.ExecuteAsync(new Deposit("ada", 1));
        await bank.CheckpointAsync();
        await UntilComparedAsync();
        await bank.ExecuteAsync(new Deposit("ada", 10));
        long at = await Log.GetLastPositionAsync();
        await store.Copies.RemoveAsync(bank.CopyName); // as the end of its session does

        await Client.FailStateMachineCommandAsync("bank", at, 0);

        Assert.Equal(1, await bank.QueryAsync(state => state.Balances["ada"]));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_copy_abandons_a_failed_command_that_does_not_return()
    {
        var bank = await OpenAsync<Warehouse>();
        long at = await AppendAsync(Guid.NewGuid(), new Deposit("ada", 1), new Hang());
        await UntilStoppedAtAsync($"{at}.1");

        await Client.FailStateMachineCommandAsync("bank", at, 1);

        await Wait.UntilAsync(async () => (await InfoAsync()).Snapshots[^1].Position > at && Client.Context.Problems is []);
        Warehouse.Released.Set();
        Assert.Equal(2, await bank.ExecuteAsync(new Deposit("ada", 1)));
        Assert.True(Logged.Contains("has abandoned a command"));
    }

    [Fact]
    public async Task A_time_that_is_ahead_is_reported_until_a_repair_resets_it()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => Client.ResetStateMachineTimeAsync("bank"));
        var (a, b) = (await OpenAsync<Bank>(), await OpenAsync<Bank>());
        var ahead = DateTimeOffset.UtcNow.AddDays(30);
        await Log.AppendAsync(new MachineRecord(Guid.NewGuid(), 1, ahead).ToBytes());
        Assert.Equal(ahead, (await a.ExecuteAsync(new Draw())).Time);
        await a.CheckpointAsync();
        await Wait.UntilAsync(async () => (await InfoAsync()).Copies.All(copy => copy.Problem?.Contains("bank --reset-time") is true));

        await Client.ResetStateMachineTimeAsync("bank");

        Assert.True((await b.ExecuteAsync(new Draw())).Time < ahead.AddDays(-29));
        Assert.Equal(await a.QueryAsync(bank => bank.Draws), (await OpenAsync<Bank>()).QueryLocal(bank => bank.Draws));
        Assert.Empty(Client.Context.Problems);
    }

    [Fact]
    public async Task A_refusal_causes_no_undo_and_is_repeated_by_a_later_one()
    {
        var bank = await OpenAsync<Warehouse>();
        await bank.ExecuteAsync(new Deposit("ada", 1));
        await bank.ExecuteAsync(new Deposit(new string('x', 70_000), 1)); // large enough for a warning about an undo
        await bank.CheckpointAsync();
        await Assert.ThrowsAsync<StateMachineRefusalException>(() => bank.ExecuteAsync(new Reserve(-1)));
        await Assert.ThrowsAsync<KeyNotFoundException>(() => bank.ExecuteAsync(new Transfer("ada", "unknown", 1)));

        await Wait.UntilAsync(() => Logged.Contains("to undo a Transfer")); // only the first undo is logged
        await bank.CheckpointAsync();
        Assert.Equal((1, 1), bank.QueryLocal(b => (b.Balances["ada"], b.Attempts)));
    }

    private Task<long> AppendAsync(Guid id, params IStateMachineCommand[] commands)
    {
        var (record, type) = (new MachineRecord(id, 1, null), new MachineClass(typeof(Warehouse)));
        record.Commands.AddRange(commands.Select(command => type.Encode(command).Bytes));
        return Log.AppendAsync(record.ToBytes());
    }

    private Task UntilStoppedAtAsync(string command) =>
        Wait.UntilAsync(async () =>
            await InfoAsync() is var info
            && info.Problem?.Contains($"--fail {command}") is true
            && info.Copies.All(copy => copy.Problem is not null)
        );

    private async Task AssertRefusedAsync(long position, int index, string reason) =>
        Assert.Contains(
            reason,
            (
                await Assert.ThrowsAsync<InvalidOperationException>(() => Client.FailStateMachineCommandAsync("bank", position, index))
            ).Message
        );

    private sealed record Reserve(int Size) : IStateMachineCommand<int>;

    private sealed record Hang : IStateMachineCommand;

    private sealed class Warehouse : Bank
    {
        public static ManualResetEventSlim Released { get; } = new();

        public int Attempts { get; private set; }

        public int Apply(Reserve reserve)
        {
            Attempts++;
            return reserve.Size < 0
                ? throw new StateMachineRefusalException("The size is negative.")
                : new List<long>(reserve.Size).Capacity;
        }

        public void Apply(Hang _) => Balances["ada"] = Released.Wait(TimeSpan.FromMinutes(3)) ? 100 : 200;
    }
}
