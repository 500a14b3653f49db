using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client.Tests.Examples;

/// <summary>Runs the examples of the pages about the client and about locks.</summary>
public class LockPageTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TaskCompletionSource s_billing = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed class Billing : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            s_billing.TrySetResult();
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_client_takes_a_lock()
    {
        // printed
        await using var quorate = QuorateClient.Create(member.Address, o => o.Strict = QuorateStrictLevel.V0_5);

        await using (var grant = await quorate.GetLock("orders").AcquireAsync())
        {
            // one caller at a time, in all processes
        }
        // /printed
        Assert.Null(await quorate.GetLock("orders").GetHolderAsync());
    }

    [Fact]
    public async Task Work_runs_while_the_lock_is_held()
    {
        await using var quorate = member.Connect();
        int sent = 0;
        Task SendReportAsync(CancellationToken cancellationToken) => Task.FromResult(cancellationToken.CanBeCanceled ? ++sent : 0);
        // printed
        await quorate
            .GetLock("nightly-report")
            .RunAsync(
                async (grant, cancellationToken) =>
                {
                    await SendReportAsync(cancellationToken);
                }
            );
        // /printed
        Assert.Equal(1, sent);
    }

    [Fact]
    public async Task A_write_is_fenced_by_a_lock_that_is_acquired_with_a_timeout()
    {
        await using var quorate = member.Connect();
        var orders = quorate.GetMap<string, int>("orders");
        async Task Store(int order)
        {
            // printed
            await using var grant = await quorate.GetLock("store").TryAcquireAsync(TimeSpan.FromSeconds(5));
            if (grant is null)
                return; // another client still holds the lock
            await orders.FencedBy(grant).SetAsync("last", order); // refused once a later holder has used its fence
            // /printed
        }

        await Store(7);
        Assert.Equal(7, await orders.GetValueOrDefaultAsync("last"));
    }

    [Fact]
    public async Task One_process_leads()
    {
        await using var quorate = member.Connect();
        var stopping = CancellationToken.None;
        int billed = 0;
        Task BillAsync(CancellationToken cancellationToken) => Task.FromResult(cancellationToken.CanBeCanceled ? ++billed : 0);
        // printed
        await quorate
            .GetElection("billing")
            .RunAsync(
                async (leadership, cancellationToken) =>
                {
                    await BillAsync(cancellationToken);
                },
                stopping
            );
        // /printed
        Assert.Equal(1, billed);
    }

    [Fact]
    public async Task A_service_runs_where_its_host_leads()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:quorate", member.Address)]);
        // printed
        builder.Services.AddQuorateClient(o => o.Strict = QuorateStrictLevel.V0_5);
        builder.Services.AddLeaderService<Billing>("billing-service");
        // /printed
        using var host = builder.Build();
        await host.StartAsync();
        await s_billing.Task.WaitAsync(s_timeout);
        await host.StopAsync();
    }
}
