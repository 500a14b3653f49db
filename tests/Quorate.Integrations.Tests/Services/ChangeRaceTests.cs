using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.Integrations.Tests.Services;

/// <summary>Changes the registry while several threads resolve a service. The framework's resolver could deadlock then.</summary>
public sealed class ChangeRaceTests
{
    private const int Senders = 4;

    [Theory, InlineData(false), InlineData(true)]
    public async Task No_request_hangs_while_the_registry_changes(bool addsDiscovery)
    {
        await using var client = QuorateInMemory.Start(out _);
        using var port = new ProbedPort();
        var registry = client.GetMap<string, byte[]>("service-registry:default:use-reserve");
        await registry.PutAsync("stable", port.Url);
        var services = CreateServices(client, addsDiscovery);
        using var http = services.GetRequiredService<IHttpClientFactory>().CreateClient("orders");
        using var done = new CancellationTokenSource();
        var sending = Task.WhenAll(Enumerable.Range(0, Senders).Select(_ => Task.Run(() => SendAsync(http, done.Token))));

        for (int change = 0; change < (int)Amounts.Seeds(3_000, 30_000); change++)
            await registry.PutAsync("other", "http://127.0.0.1:1", service: $"other{change}");

        await done.CancelAsync();
        await sending.WaitAsync(Wait.Timeout);
        await services.DisposeAsync(); // after a deadlock, this would hang too
    }

    [Fact]
    public async Task A_callback_that_blocks_does_not_stop_the_requests()
    {
        await using var client = QuorateInMemory.Start(out _);
        using var port = new ProbedPort();
        var registry = client.GetMap<string, byte[]>("service-registry:default:use-reserve");
        await registry.PutAsync("stable", port.Url);
        await using var services = CreateServices(client, addsDiscovery: false);
        using var http = services.GetRequiredService<IHttpClientFactory>().CreateClient("orders");
        var endpoints = await services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://orders", default);
        var (blocked, released) = (
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            new TaskCompletionSource()
        );
        endpoints.ChangeToken.RegisterChangeCallback(_ => Block(), null);

        await registry.PutAsync("other", "http://127.0.0.1:1", service: "other");
        await blocked.Task.WaitAsync(Wait.Timeout);

        using var response = await Task.Run(() => http.GetAsync(new Uri("http://orders/"))).WaitAsync(Wait.Timeout);
        released.SetResult();
        Assert.True(response.IsSuccessStatusCode);

        void Block()
        {
            blocked.SetResult();
            released.Task.Wait(2 * Wait.Timeout);
        }
    }

    private static ServiceProvider CreateServices(QuorateClient client, bool addsDiscovery)
    {
        var services = new ServiceCollection().AddSingleton(client).AddSingleton<IConfiguration>(new ConfigurationBuilder().Build());
        var http = services.AddQuorateServiceEndpointProvider().AddHttpClient("orders").ConfigurePrimaryHttpMessageHandler(() => new Ok());
        if (addsDiscovery)
            http.AddServiceDiscovery();
        return services.BuildServiceProvider();
    }

    private static async Task SendAsync(HttpClient http, CancellationToken done)
    {
        while (!done.IsCancellationRequested)
        {
            using var response = await http.GetAsync(new Uri("http://orders/"), CancellationToken.None);
            response.EnsureSuccessStatusCode();
            await Task.Yield();
        }
    }

    private sealed class Ok : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage());
    }
}
