using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Quorate.Browser.Tests.Coordination.CoordinationCluster;

namespace Quorate.Browser.Tests.Coordination;

[Collection(nameof(CoordinationCluster))]
public sealed class ServicePageTests(CoordinationCluster cluster)
{
    [Fact]
    public async Task An_instance_is_listed_until_it_stops_and_a_malformed_entry_is_marked()
    {
        await using var client = cluster.Connect("orders");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(client);
        builder.Services.AddQuorateServiceRegistration("orders", static o =>
            (o.Address, o.DrainDelay) = ("http://127.0.0.1:8080;admin=http://127.0.0.1:8081", TimeSpan.Zero)
        );
        using var host = builder.Build();
        await host.StartAsync();
        var malformed = await client.GetMap<string, string>("service-registry:staging").RegisterAsync(Hostile, "text");

        await using var tab = await cluster.OpenAsync("services");
        await Expect(tab.Main).ToContainTextAsync("http://127.0.0.1:8081 (admin)");
        await Expect(tab.Main).ToContainTextAsync("Ready");
        await Expect(tab.Main).ToContainTextAsync("Unreadable");
        await tab.CheckAppearanceAsync("services");

        await malformed.DisposeAsync();
        await host.StopAsync();
        await Expect(tab.Main).ToContainTextAsync("No services to show");
    }
}
