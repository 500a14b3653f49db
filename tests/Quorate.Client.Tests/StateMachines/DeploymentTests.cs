using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

[Trait("Tier", "Slow")]
public class DeploymentTests : MachineTest
{
    [Fact]
    public async Task A_new_rule_applies_once_the_last_old_copy_has_closed()
    {
        var (old, next) = (await OpenAsync<Bank>(), await OpenAsync<WithFee>());
        Assert.Equal(10, await next.ExecuteAsync(new Deposit("ada", 10)));
        await old.CheckpointAsync();
        await UntilComparedAsync();
        Assert.Empty(Client.Context.Problems);

        await old.DisposeAsync();
        await Wait.UntilAsync(async () => await next.ExecuteAsync(new Deposit("bob", 0)) == -1);
        Assert.Equal(19, await next.ExecuteAsync(new Deposit("ada", 10)));
        Assert.Contains("Deploy the newer release", (await Assert.ThrowsAsync<QuorateException>(OpenAsync<Bank>)).Message);
    }

    [Fact]
    public async Task A_new_rule_that_ignores_the_version_is_reported()
    {
        var (old, next) = (await OpenAsync<Bank>(), await OpenAsync<Careless>());
        await next.ExecuteAsync(new Deposit("ada", 10));
        await old.DisposeAsync();
        await Wait.UntilAsync(async () => (await InfoAsync()).Mismatch is not null);
    }

    [Fact]
    public async Task A_new_rule_does_not_change_the_commands_of_copies_that_have_closed()
    {
        await using (var old = await OpenAsync<Bank>())
            await old.ExecuteAsync(new Deposit("ada", 10));
        Assert.Equal(19, await (await OpenAsync<Careless>()).ExecuteAsync(new Deposit("ada", 10)));
    }

    [Fact]
    public async Task A_new_command_is_refused_while_an_old_copy_is_open_and_that_copy_never_skips_one()
    {
        var (old, next) = (await OpenAsync<Bank>(), await OpenAsync<Closing>());
        await next.ExecuteAsync(new Deposit("ada", 10));
        var refusal = await Assert.ThrowsAsync<QuorateUnavailableException>(() => next.ExecuteAsync(new Close("ada")));
        Assert.Contains(old.CopyName, refusal.Message);

        var sent = new MachineRecord(Guid.NewGuid(), 1, null)
        {
            Commands = { new MachineClass(typeof(Closing)).Encode(new Close("ada")).Bytes },
        };
        await using (await Client.GetLock(Log.Name).AcquireAsync())
        {
            await Log.AppendAsync(sent.ToBytes());
            Assert.Contains(
                "Close is unknown",
                (await Assert.ThrowsAsync<QuorateException>(() => old.QueryAsync(b => b.Balances.Count))).Message
            );
            Assert.Throws<QuorateException>(() => old.QueryLocal(b => b.Balances.Count));
            await Assert.ThrowsAsync<QuorateException>(() => old.ExecuteAsync(new Deposit("bob", 1)));
        }

        await next.CheckpointAsync();
        await Wait.UntilAsync(() => Client.Context.Problems is []);
        Assert.Empty(await old.QueryAsync(b => b.Balances));
    }

    [Fact]
    public async Task A_new_field_needs_a_new_version_while_an_old_copy_is_open()
    {
        var old = await OpenAsync<Bank>();
        Assert.Contains(
            "[StateMachineVersion(2)]",
            (await Assert.ThrowsAsync<QuorateConfigurationException>(OpenAsync<WithField>)).Message
        );
        await old.DisposeAsync();
        await Wait.UntilAsync(async () => (await InfoAsync()).Copies is []);
        Assert.Empty((await OpenAsync<WithField>()).QueryLocal(b => b.Fees));
    }

    [Fact]
    public async Task A_new_enum_value_or_a_field_that_only_another_command_had_is_refused_while_an_old_copy_is_open()
    {
        var (old, next) = (await OpenAsync<OldCards>(), await OpenAsync<NewCards>());
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => next.ExecuteAsync(new NewCards.Issue([NewCards.Tier.Gold], 0)));
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => next.ExecuteAsync(new NewCards.Issue([], 1)));
        await next.ExecuteAsync(new NewCards.Issue([NewCards.Tier.Basic], 0));
        Assert.Equal(1, await old.QueryAsync(b => b.Balances["cards"]));
    }

    [Fact]
    public async Task Commands_that_another_build_left_without_a_snapshot_cause_a_warning()
    {
        var type = new MachineClass(typeof(Bank));
        await Log.AppendAsync(
            new MachineRecord(Guid.NewGuid(), 1, null, ~type.Build) { Commands = { type.Encode(new Draw()).Bytes } }.ToBytes()
        );
        await OpenAsync<Bank>();
        await Wait.UntilAsync(() => Logged.Contains("has repeated records 1 to 1"));
    }

    [Fact]
    public async Task An_outage_does_not_raise_the_version_before_the_old_copies_have_reconnected()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        var old = await cluster.Connect(4, o => o.SessionTimeout = TimeSpan.FromSeconds(4)).OpenStateMachineAsync<Bank>("bank");
        var next = await cluster.Connect(5, o => o.SessionTimeout = TimeSpan.FromSeconds(4)).OpenStateMachineAsync<WithFee>("bank");
        var observer = cluster.Connect(1);
        cluster.Isolate(4, 5);
        await Wait.UntilAsync(async () => await observer.GetStateMachineInfoAsync("bank") is { Copies: [] });
        cluster.Isolate(4);
        await Wait.UntilAsync(async () => await observer.GetStateMachineInfoAsync("bank") is { Copies: [_] });
        await next.CheckpointAsync();
        cluster.Heal();
        await Wait.UntilAsync(async () => await observer.GetStateMachineInfoAsync("bank") is { Copies: [_, _] });
        Assert.Equal(10, await old.ExecuteAsync(new Deposit("ada", 10)));
    }

    [Fact]
    public async Task A_new_field_whose_initial_value_is_a_shared_record_causes_no_mismatch()
    {
        var old = await OpenAsync<Ledger<Entry>>();
        await OpenAsync<LedgerWithFees>();
        for (int i = 0; i < 2; i++)
        {
            await old.ExecuteAsync(new Close("ada"));
            await old.CheckpointAsync();
        }
        var late = await OpenAsync<LedgerWithFees>();
        await old.DisposeAsync();
        await late.ExecuteAsync(new Close("ada"));
        await late.CheckpointAsync();
        await UntilComparedAsync();
        Assert.Null((await InfoAsync()).Mismatch);
    }

    [Fact]
    public async Task A_shared_record_stays_one_object_when_a_new_version_adds_a_list_to_it()
    {
        var old = await OpenAsync<Shop<Order>>();
        await OpenAsync<ShopWithNotes>();
        await old.ExecuteAsync(new Close("ada"));
        await old.CheckpointAsync();
        await UntilComparedAsync();
        Assert.Null((await InfoAsync()).Mismatch);
        Assert.True((await OpenAsync<ShopWithNotes>()).QueryLocal(shop => shop.Orders[0].Notes == shop.Latest!.Notes));
    }

    [Fact]
    public async Task A_repair_cannot_keep_a_copy_whose_fields_an_older_open_copy_lacks()
    {
        var (old, next) = (await OpenAsync<Bank>(), await OpenAsync<WithFee>());
        await Assert.ThrowsAsync<InvalidOperationException>(() => Client.RepairStateMachineAsync("bank", next.CopyName));
        await Client.RepairStateMachineAsync("bank", old.CopyName);
    }

    [Fact]
    public async Task A_class_is_refused_if_a_field_of_a_command_has_another_type_in_an_open_copy()
    {
        await OpenAsync<Counting<int>>();
        Assert.Contains("Count.number", (await Assert.ThrowsAsync<QuorateConfigurationException>(OpenAsync<Counting<string>>)).Message);
    }

    private sealed class Counting<T> : Bank
    {
        public void Apply(Count count) => Balances[$"{count.Number}"] = 1;

        public sealed record Count(T Number) : IStateMachineCommand;
    }

    private sealed record Money(long Cents)
    {
        public static Money Zero { get; } = new(0);
    }

    private sealed record Order;

    private sealed record OrderWithNotes
    {
        public List<string> Notes { get; } = [];
    }

    private class Shop<T>
        where T : new()
    {
        public List<T> Orders { get; } = [];

        public T? Latest { get; private set; }

        public bool Apply(Close _)
        {
            Orders.Add(Latest = new());
            return true;
        }
    }

    [StateMachineVersion(2)]
    private sealed class ShopWithNotes : Shop<OrderWithNotes>;

    private sealed class Entry;

    private sealed class EntryWithFee
    {
        public Money Fee { get; set; } = Money.Zero;
    }

    private class Ledger<T>
        where T : new()
    {
        private readonly List<(string, T)> _entries = [];

        public bool Apply(Close close)
        {
            _entries.Add((close.Account, new()));
            return true;
        }
    }

    [StateMachineVersion(2)]
    private sealed class LedgerWithFees : Ledger<EntryWithFee>;

    private sealed class OldCards : Bank
    {
        public enum Tier
        {
            Basic,
        }

        public void Apply(Issue issue) => Balances["cards"] = issue.Tiers.Length;

        public sealed record Issue(Tier[] Tiers) : IStateMachineCommand;
    }

    private sealed class NewCards : Bank
    {
        public enum Tier
        {
            Basic,
            Gold,
        }

        public void Apply(Issue issue) => Balances["cards"] = issue.Tiers.Length + issue.Amount;

        public sealed record Issue(Tier[] Tiers, long Amount) : IStateMachineCommand;
    }

    private class WithField : Bank
    {
        public List<long> Fees { get; } = [];
    }

    [StateMachineVersion(2)]
    private sealed class WithFee : WithField
    {
        public override long Apply(Deposit deposit, StateMachineContext context) =>
            base.Apply(context.Version < 2 ? deposit : deposit with { Amount = deposit.Amount - 1 }, context);
    }

    [StateMachineVersion(2)]
    private sealed class Careless : Bank
    {
        public override long Apply(Deposit deposit, StateMachineContext context) =>
            base.Apply(deposit with { Amount = deposit.Amount - 1 }, context);
    }
}
