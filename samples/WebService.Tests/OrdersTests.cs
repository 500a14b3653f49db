using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Quorate;

namespace WebService.Tests;

public class OrdersTests
{
    private sealed record Order(string Id, decimal Total);

    [Fact]
    public async Task Each_factory_has_its_own_orders()
    {
        await using var factory = new WebApplicationFactory<Program>();
        using var http = factory.WithWebHostBuilder(host => host.ConfigureTestServices(s => s.UseQuorateInMemory())).CreateClient();
        using var second = factory.WithWebHostBuilder(host => host.ConfigureTestServices(s => s.UseQuorateInMemory())).CreateClient();

        Assert.Equal(new Order("a", 10), await OrderAsync(http, 10));
        Assert.Equal(new Order("a", 10), await OrderAsync(http, 20));
        Assert.Equal(new Order("a", 20), await OrderAsync(second, 20));
    }

    [Fact]
    public Task An_order_is_stored_with_the_shared_tax_rate_despite_faults() =>
        QuorateInMemory.RunWithFaultsAsync(
            async cluster =>
            {
                var data = cluster.ConnectWithoutFaults();
                await data.GetMap<string, decimal>("settings").SetAsync("Billing:TaxRate", 0.2m);
                await using var factory = new WebApplicationFactory<Program>();
                using var http = factory
                    .WithWebHostBuilder(host => host.ConfigureTestServices(s => s.UseQuorateInMemory(cluster)))
                    .CreateClient();

                var order = await cluster.RetryAsync(() => OrderAsync(http, 10));

                Assert.Equal(new Order("a", 12), order);
                Assert.Equal(order, await data.GetMap<string, Order>("orders").GetValueOrDefaultAsync("a"));
            },
            o => o.Combinations = 5
        );

    private static async Task<Order?> OrderAsync(HttpClient http, int price)
    {
        using var response = await http.PutAsync(new Uri($"/orders/a?price={price}", UriKind.Relative), null);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Order>();
    }
}
