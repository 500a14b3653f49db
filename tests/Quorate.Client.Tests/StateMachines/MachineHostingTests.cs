using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Quorate.Client.Tests.StateMachines;

[Trait("Tier", "Slow")]
public class MachineHostingTests
{
    [Fact]
    public async Task A_host_opens_its_copy_with_the_fake_clock_and_shows_its_problem_in_the_health()
    {
        var clock = new FakeTimeProvider();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuorateClient().AddQuorateStateMachine<Bank>("bank").AddHealthChecks().AddQuorateClient();
        builder.Services.UseQuorateInMemory(o => o.TimeProvider = clock);
        using var host = builder.Build();
        await host.StartAsync();
        var bank = host.Services.GetRequiredService<QuorateStateMachine<Bank>>();
        Assert.Empty(bank.QueryLocal(b => b.Draws));
        clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal(clock.GetUtcNow(), (await bank.ExecuteAsync(new Draw())).Time);

        bank.QueryLocal(b => b.Balances["ada"] = 1);
        await Assert.ThrowsAsync<QuorateException>(() => bank.CheckpointAsync());
        Assert.Equal(HealthStatus.Degraded, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        await host.StopAsync();
    }

    [Theory, InlineData("3"), InlineData("3:partition-by=key")]
    public async Task A_machine_works_and_is_listed_in_a_group(string settings)
    {
        await using var client = QuorateInMemory.Start(o => o.Groups = "banks=" + settings);
        var group = client.GetGroup("banks");
        for (int i = 1; i <= 4; i++)
        {
            await using var bank = await group.OpenStateMachineAsync<Bank>("north:bank");
            Assert.Equal(i, await bank.ExecuteAsync(new Deposit("ada", 1)));
        }
        var info = await group.ListStateMachinesAsync().SingleAsync();
        Assert.Equal(("north:bank", info.LastPosition), (info.Name, info.Snapshots[^1].Position));
        Assert.Empty(await client.ListStateMachinesAsync().ToListAsync());
    }

    [Fact]
    [Trait("Platform", "NotWine")] // its many clusters saturate Wine's server process for minutes, which stalls the other tests
    public async Task The_fault_search_finds_a_command_that_is_retried_after_an_unknown_outcome()
    {
        var failure = await Assert.ThrowsAsync<QuorateFaultException>(() => QuorateInMemory.RunWithFaultsAsync(c => DepositAsync(c, 1)));
        Assert.Equal(QuorateFaults.UnknownApplied, failure.Faults);
        await QuorateInMemory.RunWithFaultsAsync(cluster => DepositAsync(cluster, 0));

        static async Task DepositAsync(QuorateInMemoryCluster cluster, long amount)
        {
            await using var bank = await cluster.Connect().OpenStateMachineAsync<Bank>("bank");
            Assert.Equal(amount, await cluster.RetryAsync(() => bank.ExecuteAsync(new Deposit("ada", amount))));
        }
    }

    [Fact]
    public async Task In_an_outage_a_call_with_a_token_waits_one_without_fails_and_local_queries_work()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        var bank = await cluster.Connect(4, o => o.SessionTimeout = TimeSpan.FromSeconds(2)).OpenStateMachineAsync<Bank>("bank");
        using var patient = new CancellationTokenSource();
        cluster.Isolate(4);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => bank.QueryAsync(b => b.Balances.Count));
        var waiting = bank.ExecuteAsync(new Deposit("ada", 1), patient.Token);
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => bank.ExecuteAsync(new Deposit("ada", 10)));
        Assert.Empty(bank.QueryLocal(b => b.Balances));
        cluster.Heal();
        Assert.Equal(1, await waiting);
    }
}
