using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Cli.Dev;

/// <summary>The demo's scheduled job.</summary>
internal sealed class DemoJob : IQuorateJob
{
    public static void Start(DemoClients clients)
    {
        var client = clients.Connect("back-office");
        clients.Repeat("back-office (expire-carts)", 1, async cancelled =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddSingleton(client).AddSingleton<IHostLifetime, WithoutSignals>();
            builder.Services.Configure<HostOptions>(static o => o.ShutdownTimeout = TimeSpan.FromSeconds(1));
            builder.Services.AddQuorateJob<DemoJob>("*/15 * * * * *", static o => o.Name = "expire-carts");
            await builder.Build().RunAsync(cancelled);
        });
    }

    public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) => DemoClients.PauseAsync(0.5, cancellationToken);

    /// <summary>Leaves Ctrl-C to the command.</summary>
    private sealed class WithoutSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
