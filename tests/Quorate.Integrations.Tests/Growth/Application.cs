using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Integrations.Tests.Silos;

namespace Quorate.Integrations.Tests.Growth;

/// <summary>An application that uses one integration. Each instance has the number of items that <see cref="Fleet.Size"/> gives.</summary>
/// <param name="configure">Adds the integration to an instance.</param>
/// <param name="prepare">Stores the data that exists before the first instance starts.</param>
internal sealed class Application(Action<Fleet, WebApplicationBuilder> configure, Func<Fleet, Task>? prepare = null)
{
    public static Dictionary<string, Application> All { get; } =
        new()
        {
            ["jobs"] = new(AddJobs),
            ["scoped jobs"] = new(AddScopedJobs),
            ["one-off jobs without handlers"] = new(
                static (_, builder) => builder.Services.AddQuorateJobs().AddQuorateJob<Idle>("@never"),
                static fleet => StoreNamesAsync(fleet, "jobs:one-off")
            ),
            ["services"] = new(AddServices),
            ["hubs"] = new(AddHubs),
            ["silos"] = new(AddSilo, StoreRemindersAsync),
            ["state machines"] = new(static (fleet, builder) => RunEach(fleet, builder, KeepCopyAsync)) { PollsEachSecond = true },
            ["elections"] = new(static (fleet, builder) => RunEach(fleet, builder, CampaignAndFollowAsync)),
            ["settings"] = new(
                static (_, builder) => builder.Configuration.AddQuorate(),
                static fleet => fleet.Client.GetMap<string, string>("settings").SetManyAsync(fleet.Names.ToDictionary(static name => name))
            ),
        };

    /// <summary>Gets whether the reads depend on real time so much that they cannot be counted.</summary>
    public bool PollsEachSecond { get; init; }

    public Action<Fleet, WebApplicationBuilder> Configure => configure;

    public Task PrepareAsync(Fleet fleet) => prepare?.Invoke(fleet) ?? Task.CompletedTask;

    public IHost Build(Fleet fleet)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Configuration.AddCommandLine(["urls=http://127.0.0.1:0", "ConnectionStrings:quorate=" + fleet.Address]);
        builder.WebHost.UseKestrelCore();
        builder.Services.AddQuorateClient();
        configure(fleet, builder);
        return builder.Build();
    }

    private static void AddJobs(Fleet fleet, WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<TimeProvider>(fleet.Clock);
        foreach (string name in fleet.Names)
            builder.Services.AddQuorateJob<Idle>($"0 {fleet.Clock.Start.AddHours(12).Hour} * * *", o => o.Name = name);
    }

    private static void AddScopedJobs(Fleet fleet, WebApplicationBuilder builder)
    {
        builder.Services.AddQuorateJobScope("shop");
        AddJobs(fleet, builder);
    }

    private static Task StoreNamesAsync(Fleet fleet, string map) =>
        fleet
            .Client.GetMap<string, byte[]>(map)
            .SetManyAsync(fleet.Names.ToDictionary(static name => name, static _ => Array.Empty<byte>()));

    private static void AddServices(Fleet fleet, WebApplicationBuilder builder)
    {
        foreach (string name in fleet.Names)
            builder.Services.AddQuorateServiceRegistration(name, static o =>
                (o.HealthCheckPeriod, o.DrainDelay) = (TimeSpan.FromHours(1), TimeSpan.Zero)
            );
        builder.Services.AddServiceDiscovery().AddQuorateServiceEndpointProvider(static o => o.ProbeContinuously = false);
    }

    private static void AddHubs(Fleet fleet, WebApplicationBuilder builder)
    {
        builder.Services.AddSignalR().AddQuorate();
        builder.Services.AddHostedService(services =>
        {
            var hubs = Enumerable
                .Range(1, fleet.Size)
                .Select(static rank => typeof(HubOf<>).MakeGenericType(typeof(int).MakeArrayType(rank)));
            foreach (var hub in hubs)
                services.GetRequiredService(typeof(HubLifetimeManager<>).MakeGenericType(hub));
            return new Background(static _ => Task.CompletedTask);
        });
    }

    private static void AddSilo(Fleet fleet, WebApplicationBuilder builder) =>
        builder.UseOrleans(static silo =>
            silo.Configure<global::Orleans.Configuration.ClusterOptions>(static o => o.ClusterId = o.ServiceId = "shop")
                .ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), gatewayPort: 0)
                .UseQuorateClustering()
                .UseQuorateReminderService()
        );

    private static async Task StoreRemindersAsync(Fleet fleet)
    {
        using var providers = new Providers(fleet.Client);
        foreach (string name in fleet.Names)
            await providers.Reminders.UpsertRow(
                new ReminderEntry
                {
                    GrainId = GrainId.Create("tally", name),
                    ReminderName = name,
                    StartAt = DateTime.UtcNow.AddDays(1),
                    Period = TimeSpan.FromDays(1),
                }
            );
    }

    private static void RunEach(Fleet fleet, WebApplicationBuilder builder, Func<QuorateClient, string, CancellationToken, Task> run) =>
        builder.Services.AddHostedService(services => new Background(stopping =>
            Task.WhenAll(fleet.Names.Select(name => run(services.GetRequiredService<QuorateClient>(), name, stopping)))
        ));

    private static async Task KeepCopyAsync(QuorateClient client, string name, CancellationToken stopping)
    {
        await using var copy = await client.OpenStateMachineAsync<Starts>(name, cancellationToken: stopping);
        await copy.ExecuteAsync(new Started(), stopping);
        await Task.Delay(Timeout.Infinite, stopping);
    }

    private static Task CampaignAndFollowAsync(QuorateClient client, string name, CancellationToken stopping) =>
        Task.WhenAll(
            client.GetElection(name).RunAsync(static (_, leading) => Task.Delay(Timeout.Infinite, leading), stopping),
            client.GetElection(name).FollowLeaderAsync(stopping).CountAsync(stopping).AsTask()
        );

    public sealed record Started : IStateMachineCommand;

    public sealed class Starts
    {
        public int Count { get; private set; }

        public void Apply(Started _) => Count++;
    }

    /// <summary>Provides any number of hub types.</summary>
    public sealed class HubOf<T> : Hub;

    private sealed class Idle : IQuorateJob
    {
        public Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Background(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
