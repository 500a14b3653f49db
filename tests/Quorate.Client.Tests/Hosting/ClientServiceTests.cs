using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Quorate.Client.Tests.Hosting;

public class ClientServiceTests
{
    [Fact]
    public async Task A_host_provides_a_default_client_and_keyed_clients()
    {
        await using var one = QuorateInMemory.Start(out string here);
        await using var other = QuorateInMemory.Start(out string there);
        var builder = Hosts.With(here, "--ConnectionStrings:orders=" + there);
        builder.Services.AddKeyedQuorateClient("orders", options => options.ClientName = "shop");
        using var host = builder.Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<QuorateClient>();
        Assert.Same(client, host.Services.GetRequiredService<QuorateClient>());
        await using var grant = await client.GetLock("a").AcquireAsync();
        Assert.Null(await one.GetLock("a").TryAcquireAsync(TimeSpan.Zero));
        var orders = host.Services.GetRequiredKeyedService<QuorateClient>("orders");
        await using var ordered = await orders.GetLock("a").AcquireAsync();
        Assert.Equal("shop", (await other.GetLock("a").GetHolderAsync())?.Name);
    }

    [Theory]
    [InlineData(null, "has no \"ConnectionStrings:quorate\". Set it to member addresses")]
    [InlineData("127.0.0.1:99999", "\"ConnectionStrings:quorate\" cannot be used: The address \"127.0.0.1:99999\"")]
    [InlineData("127.0.0.1;tineout=3", "option \"tineout\" is unknown")]
    public async Task A_host_refuses_to_start_without_an_address_that_can_be_used(string? given, string message)
    {
        using var host = Hosts.With(given).Build();
        var refused = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_health_check_fails_when_no_member_has_responded_for_a_session_timeout()
    {
        var member = QuorateInMemory.Start(out string connectionString);
        var builder = Hosts.With(connectionString + ";sessionTimeout=00:00:00.6");
        builder.Services.AddHealthChecks().AddQuorateClient();
        using var host = builder.Build();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        var client = host.Services.GetRequiredService<QuorateClient>();
        using var limit = new CancellationTokenSource(Wait.Timeout); // without a token, a call fails after the short session timeout
        await client.ConnectAsync(limit.Token);
        var grant = await client.GetLock("a").AcquireAsync(limit.Token);
        await member.DisposeAsync();
        await Wait.UntilAsync(async () => (await health.CheckHealthAsync()).Status != HealthStatus.Healthy);
        Assert.False(grant.IsHeld); // the grant is lost by the time the check fails
        var entry = (await health.CheckHealthAsync()).Entries["quorate"];
        Assert.Equal(HealthStatus.Unhealthy, entry.Status);
        Assert.Contains("No member answered for ", entry.Description, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task The_health_check_passes_while_members_respond()
    {
        await using var member = QuorateInMemory.Start(out string connectionString);
        var builder = Hosts.With(connectionString + ";sessionTimeout=00:00:01.5");
        builder.Services.AddHealthChecks().AddQuorateClient("coordination");
        using var host = builder.Build();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await using var grant = await host.Services.GetRequiredService<QuorateClient>().GetLock("a").AcquireAsync();
        for (int i = 0; i < 20; i++) // longer than the session timeout
        {
            Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Entries["coordination"].Status);
            await Task.Delay(100);
        }
    }
}
