using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Storage;
using ClusterOptions = Orleans.Configuration.ClusterOptions;

namespace Quorate.Integrations.Tests.Silos;

/// <summary>The providers of a silo that is not started.</summary>
internal sealed class Providers : IDisposable
{
    private readonly IHost _host;

    public Providers(QuorateClient client, string id = "shop", Action<QuorateProviderOptions>? configure = null, int port = 22222)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(client);
        builder.UseOrleans(silo =>
            silo.Configure<ClusterOptions>(o => o.ClusterId = o.ServiceId = id)
                .ConfigureEndpoints(IPAddress.Loopback, port, gatewayPort: 0)
                .UseQuorateClustering(configure)
                .UseQuorateReminderService(configure)
                .AddQuorateGrainStorageAsDefault(configure)
                .UseQuorateGrainDirectoryAsDefault(configure)
        );
        _host = builder.Build();
    }

    public IMembershipTable Membership => _host.Services.GetRequiredService<IMembershipTable>();
    public IReminderTable Reminders => _host.Services.GetRequiredService<IReminderTable>();
    public IGrainStorage Storage => _host.Services.GetRequiredService<IGrainStorage>();
    public IGrainDirectory Directory => _host.Services.GetRequiredKeyedService<IGrainDirectory>("default");

    public void Dispose() => _host.Dispose();
}
