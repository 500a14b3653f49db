using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client.StateMachines;

namespace Quorate.Client.Tests.StateMachines;

[Trait("Tier", "Slow")]
public class RollbackTests : MachineTest
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task A_release_that_fails_to_start_can_be_rolled_back(bool sendsCommand)
    {
        await DepositAndCloseAsync();
        using (var host = Build(async next => throw new IOException($"{(sendsCommand ? await DepositAsync(next) : 0)}")))
        {
            var failure = await Assert.ThrowsAsync<IOException>(() => host.StartAsync());
            Assert.Equal(sendsCommand ? "20" : "0", failure.Message);
            await host.StopAsync();
        }
        Assert.Equal(sendsCommand ? 30 : 20, await DepositAsync(await OpenAsync<Bank>()));
        if (sendsCommand)
            await Wait.UntilAsync(() => Logged.Contains("under version 1 instead of 2, because the host has not started"));
    }

    [Fact]
    public async Task A_migration_of_the_start_gets_the_new_version_after_a_checkpoint()
    {
        await DepositAndCloseAsync();
        using var host = Build(static async next =>
        {
            await next.CheckpointAsync();
            Assert.Equal(19, await DepositAsync(next));
        });
        await host.StartAsync();
    }

    [Fact]
    public async Task A_newer_copy_compares_its_last_commands_before_it_closes()
    {
        await OpenAsync<Bank>();
        await using (var careless = await OpenAsync<Unchecked>())
            await DepositAsync(careless);
        Assert.Contains("differs from copy", (await InfoAsync()).Mismatch);
    }

    [Fact]
    public async Task A_command_sees_an_older_copy_that_has_just_opened_or_closed()
    {
        var next = await OpenAsync<NextHolder<Extended>>();
        var command = new Put<Extended>(new(1, IsExpress: false));
        await using (await OpenAsync<Holder<Basic>>())
            await Assert.ThrowsAsync<QuorateUnavailableException>(() => next.ExecuteAsync(command));
        await next.ExecuteAsync(command);
        Assert.Equal(2, MachineRecord.Parse((await Log.GetAsync(await Log.GetLastPositionAsync()))!.Value).Version);
    }

    [Fact]
    public async Task A_retyped_command_is_reported_and_refused_at_the_strict_level()
    {
        await OpenAsync<Holder<int>>();
        await OpenAsync<NextHolder<int?>>();
        await Wait.UntilAsync(() => Logged.Contains("Put.value has another type"));

        await using var strict = QuorateInMemory.Start(static o => o.Strict = QuorateStrictLevel.V0_5);
        await strict.OpenStateMachineAsync<Holder<int>>("bank");
        await Assert.ThrowsAsync<QuorateConfigurationException>(() => strict.OpenStateMachineAsync<NextHolder<int?>>("bank"));
    }

    [Fact]
    public async Task The_version_rises_with_the_first_command_of_a_started_host()
    {
        await DepositAndCloseAsync();
        using var host = Build(static _ => Task.CompletedTask);
        await host.StartAsync();
        await (await OpenAsync<Bank>()).DisposeAsync();
        await host.StopAsync();
        await Wait.UntilAsync(async () => (await InfoAsync()).Copies is [_]);
        using var restarted = Build(static _ => Task.CompletedTask);
        await restarted.StartAsync();

        Assert.Equal(19, await DepositAsync(restarted.Services.GetRequiredService<QuorateStateMachine<Next>>()));
        await Assert.ThrowsAsync<QuorateException>(OpenAsync<Bank>);
    }

    [Fact]
    public async Task The_version_rises_with_a_requested_snapshot()
    {
        await DepositAndCloseAsync();
        await (await OpenAsync<Next>()).CheckpointAsync();
        Assert.Equal(2, (await InfoAsync()).Snapshots[^1].Version);
    }

    [Fact]
    public async Task A_new_machine_opens_with_any_version_until_its_first_command_which_has_the_senders_rules()
    {
        await (await Client.OpenStateMachineAsync<Next>("other")).DisposeAsync();
        await Client.OpenStateMachineAsync<Bank>("other");

        using var host = Build(async next => Assert.Equal(9, await DepositAsync(next)));
        await host.StartAsync();
    }

    [Fact]
    public async Task A_copy_that_only_loads_the_commands_of_a_killed_one_stores_no_snapshot_with_its_own_fields()
    {
        await DepositAndCloseAsync();
        var deposit = new MachineClass(typeof(Bank)).Encode(new Deposit("ada", 10)).Bytes;
        await Log.AppendAsync(new MachineRecord(Guid.NewGuid(), 1, null) { Commands = { deposit } }.ToBytes());
        await (await OpenAsync<Unversioned>()).DisposeAsync();
        Assert.Equal(30, await DepositAsync(await OpenAsync<Bank>()));
    }

    private static Task<long> DepositAsync<T>(QuorateStateMachine<T> bank)
        where T : Bank => bank.ExecuteAsync(new Deposit("ada", 10));

    private async Task DepositAndCloseAsync()
    {
        await using var old = await OpenAsync<Bank>();
        await DepositAsync(old);
    }

    private IHost Build(Func<QuorateStateMachine<Next>, Task> start)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Client).AddQuorateStateMachine<Next>("bank");
        builder.Services.AddHostedService(services => new Starter(() => start(services.GetRequiredService<QuorateStateMachine<Next>>())));
        return builder.Build();
    }

    private sealed class Starter(Func<Task> start) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed record Put<T>(T Value) : IStateMachineCommand;

    private sealed record Basic(int Id);

    private sealed record Extended(int Id, bool IsExpress = true);

    private class Holder<T>
    {
        public T? Value { get; private set; }

        public void Apply(Put<T> put) => Value = put.Value;
    }

    [StateMachineVersion(2)]
    private sealed class NextHolder<T> : Holder<T>;

    /// <summary>Changes a rule without checking the version.</summary>
    [StateMachineVersion(2)]
    private sealed class Unchecked : Bank
    {
        public override long Apply(Deposit deposit, StateMachineContext context) => base.Apply(deposit with { Amount = 1 }, context);
    }

    private class Unversioned : Bank
    {
        public int Fee { get; } = 1;
    }

    [StateMachineVersion(2)]
    private sealed class Next : Unversioned
    {
        public override long Apply(Deposit deposit, StateMachineContext context) =>
            base.Apply(context.Version < 2 ? deposit : deposit with { Amount = deposit.Amount - Fee }, context);
    }
}
