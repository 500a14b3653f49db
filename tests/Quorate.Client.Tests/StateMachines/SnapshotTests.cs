using System.Text.Json;
using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

[Trait("Tier", "Slow")]
public class SnapshotTests : MachineTest
{
    [Fact]
    public async Task The_log_is_trimmed_automatically_up_to_the_previous_snapshot()
    {
        var bank = await OpenAsync<Bank>();
        long sent = 0;
        while ((await InfoAsync()).Snapshots is not [{ Position: > 1 }, _])
            Assert.InRange(sent = await bank.ExecuteAsync(new Deposit("ada", 1, new string('x', 100_000))), 1, 1000);
        await bank.DisposeAsync();
        Assert.Equal((await InfoAsync()).Snapshots[^2].Position, (await Log.ReadAsync(1).FirstAsync()).Position);
        Assert.Equal(2, await Pieces.CountAsync());
        Assert.Equal(sent, (await OpenAsync<Bank>()).QueryLocal(b => b.Balances["ada"]));
    }

    [Fact]
    public async Task A_damaged_snapshot_is_replaced_by_the_previous_one_and_its_log()
    {
        await StoreThreeAsync();
        await Pieces.SetAsync((await Pieces.ReadAllAsync().LastAsync()).Key, [1, 2, 3]);
        Assert.Equal(3, (await OpenAsync<Bank>()).QueryLocal(b => b.Balances["ada"]));
        await Wait.UntilAsync(() => Logged.Contains("cannot use its snapshot"));
    }

    [Theory, InlineData(-1), InlineData(int.MaxValue), InlineData(long.MaxValue)]
    public async Task A_snapshot_whose_size_exceeds_its_pieces_counts_as_damaged(long bytes)
    {
        await StoreThreeAsync();
        await new MachineStore(Client, "bank").UpdateCatalogAsync(
            catalog => catalog with { Snapshots = [.. catalog.Snapshots[..^1], catalog.Snapshots[^1] with { Bytes = bytes }] },
            default
        );
        Assert.Equal(3, (await OpenAsync<Bank>()).QueryLocal(b => b.Balances["ada"]));
        await Wait.UntilAsync(() => Logged.Contains("cannot use its snapshot"));
    }

    [Theory]
    [InlineData("records"), InlineData("log"), InlineData("pieces"), InlineData("catalog")]
    public async Task A_machine_that_lacks_a_part_does_not_open_as_an_empty_one(string part)
    {
        await StoreThreeAsync();
        await (
            part switch
            {
                "records" => Log.DeleteAsync(),
                "log" => ((ConnectedClient)Client)
                    .DefaultGroup.RowsOf(Wire.PrimitiveKind.Log, Log.Name)
                    .RemoveAsync([], [], "purge", default),
                "pieces" => Pieces.DeleteAsync(),
                _ => Client.GetVariable<byte[]>(Log.Name + ":use-reserve").DeleteAsync(),
            }
        );
        Assert.Contains("Restore a backup", (await Assert.ThrowsAsync<QuorateException>(OpenAsync<Bank>)).Message);
        await Wait.UntilAsync(async () => (await InfoAsync()).Copies is []);
        Assert.True(await Client.DeleteStateMachineAsync("bank"));
        Assert.Empty(await Client.ListPrimitivesAsync().ToListAsync());
        Assert.Empty((await OpenAsync<Bank>()).QueryLocal(b => b.Balances));
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => Client.DeleteStateMachineAsync("bank"));
    }

    [Fact]
    public async Task Copies_that_differ_are_reported_stop_the_trimming_and_can_be_repaired()
    {
        var (right, wrong) = (await OpenAsync<Bank>(), await OpenAsync<Bank>());
        wrong.QueryLocal(bank => bank.Balances["ada"] = 100);
        await right.ExecuteAsync(new Deposit("ada", 1, new string('x', 600_000)));
        await wrong.CheckpointAsync();
        await Wait.UntilAsync(() => Client.Context.Problems.Count == 2 && Logged.Contains("quorate state-machine repair bank --keep"));
        Assert.Contains(wrong.CopyName, (await InfoAsync()).Mismatch);
        for (int i = 0; i < 3; i++)
        {
            await right.ExecuteAsync(new Deposit("ada", 1, new string('x', 600_000)));
            await Assert.ThrowsAsync<QuorateException>(() => right.CheckpointAsync());
        }
        Assert.NotNull(await Log.GetAsync(1));

        await Assert.ThrowsAsync<InvalidOperationException>(() => Client.RepairStateMachineAsync("bank", "unknown"));
        await Client.RepairStateMachineAsync("bank", right.CopyName);
        Assert.Equal(4, wrong.QueryLocal(bank => bank.Balances["ada"]));
        Assert.Empty(Client.Context.Problems);
        await Wait.UntilAsync(async () => await Log.GetAsync(1) is null);
    }

    [Fact]
    public async Task A_single_copy_notices_a_command_that_is_not_deterministic()
    {
        var bank = await OpenAsync<Gambling>();
        await bank.ExecuteAsync(new Deposit("ada", 1));
        Assert.Contains("repeated its commands", (await Assert.ThrowsAsync<QuorateException>(() => bank.CheckpointAsync())).Message);
    }

    [Fact]
    public async Task A_dictionary_has_the_same_order_in_a_copy_that_loaded_a_snapshot()
    {
        var early = await OpenAsync<Closing>();
        await Task.WhenAll(
            early.ExecuteAsync(new Deposit("a", 1)),
            early.ExecuteAsync(new Deposit("b", 1)),
            early.ExecuteAsync(new Close("a"))
        );
        await early.CheckpointAsync();
        var late = await OpenAsync<Closing>();
        await late.ExecuteAsync(new Deposit("c", 1));
        Assert.Equal(await early.QueryAsync(b => b.Balances.First()), await late.QueryAsync(b => b.Balances.First()));
    }

    [Fact]
    public async Task Copies_that_sort_the_same_items_differently_are_reported()
    {
        var (a, b) = (await OpenAsync<Sorting<Ascending>>(), await OpenAsync<Sorting<Descending>>());
        await b.ExecuteAsync(new Draw());
        await a.DisposeAsync();
        await Wait.UntilAsync(async () => (await InfoAsync()).Mismatch is not null);
    }

    private async Task StoreThreeAsync()
    {
        await using var bank = await OpenAsync<Bank>();
        for (int i = 0; i < 3; i++)
        {
            await bank.ExecuteAsync(new Deposit("ada", 1));
            await bank.CheckpointAsync();
        }
    }

    private sealed record Ascending : IComparable
    {
        public int Rank { get; init; }

        public int CompareTo(object? other) => Rank - ((Ascending)other!).Rank;
    }

    private sealed record Descending : IComparable
    {
        public int Rank { get; init; }

        public int CompareTo(object? other) => ((Descending)other!).Rank - Rank;
    }

    private sealed class Sorting<T> : Bank
    {
        public SortedSet<T> Items { get; } = JsonSerializer.Deserialize<SortedSet<T>>("""[{"Rank":1},{"Rank":2}]""")!;
    }

    private sealed class Gambling : Bank
    {
        private static int s_calls;

        public override long Apply(Deposit deposit, StateMachineContext context) => Balances[deposit.Account] = s_calls++;
    }
}

internal sealed record Close(string Account) : IStateMachineCommand<bool>;

internal sealed class Closing : Bank
{
    public bool Apply(Close close) => Balances.Remove(close.Account);
}
