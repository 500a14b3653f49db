using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.ServiceDiscovery;
using Quorate.ServiceDiscovery;
using Yarp.ReverseProxy.Configuration;

namespace Quorate.Integrations.Tests.Services;

/// <summary>Runs instances and callers in the test's process. Each answers with its port and the Host header.</summary>
internal sealed class ServiceHosts(string connectionString) : IAsyncDisposable
{
    public const string Registry = "service-registry:default:use-reserve";

    private readonly List<WebApplication> _apps = [];

    public FakeLogCollector Log { get; } = new();

    public async Task<WebApplication> StartAsync(Action<IServiceCollection> configure, params string[] settings)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Configuration.AddCommandLine(["urls=http://127.0.0.1:0", "ConnectionStrings:quorate=" + connectionString, .. settings]);
        builder.WebHost.UseKestrel(o => o.Configure(builder.Configuration.GetSection("Kestrel")));
        builder.Logging.AddProvider(new FakeLoggerProvider(Log)).SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddQuorateClient();
        builder.Services.ConfigureAll<QuorateServiceRegistrationOptions>(static o =>
            (o.HealthCheckPeriod, o.DrainDelay) = (TimeSpan.FromMilliseconds(100), TimeSpan.Zero)
        );
        builder.Services.Configure<QuorateServiceEndpointProviderOptions>(static o =>
        {
            o.GracePeriod = TimeSpan.FromDays(1);
            o.ProbeContinuously = false; // many tests register addresses without a server
        });
        configure(builder.Services);
        var app = builder.Build();
        _apps.Add(app);
        if (app.Services.GetService<IProxyConfigProvider>() is not null)
            app.MapReverseProxy();
        else
            app.Run(app.Services.GetService<RequestDelegate>() ?? AnswerAsync);
        await app.StartAsync();
        return app;
    }

    public Task<WebApplication> StartOrdersAsync(params string[] settings) =>
        StartAsync(static s => s.AddQuorateServiceRegistration("Orders"), settings);

    public Task<WebApplication> StartCallerAsync(params string[] settings) =>
        StartAsync(static s => s.AddServiceDiscovery().AddQuorateServiceEndpointProvider(), settings);

    /// <summary>Starts YARP with one route to the service "orders".</summary>
    public Task<WebApplication> StartProxyAsync(
        Action<IServiceCollection> configure,
        bool resolvesDestinations = true,
        bool hasAffinity = false
    ) =>
        StartAsync(s =>
        {
            var route = new RouteConfig
            {
                RouteId = "orders",
                ClusterId = "orders",
                Match = new() { Path = "/{**path}" },
            };
            var destinations = new Dictionary<string, DestinationConfig> { ["all"] = new() { Address = "http://orders" } };
            var affinity = new SessionAffinityConfig { Enabled = hasAffinity, AffinityKeyName = "instance" };
            var proxy = s.AddQuorateServiceEndpointProvider()
                .AddReverseProxy()
                .LoadFromMemory(
                    [route],
                    [
                        new()
                        {
                            ClusterId = "orders",
                            Destinations = destinations,
                            SessionAffinity = affinity,
                        },
                    ]
                );
            if (resolvesDestinations)
                proxy.AddServiceDiscoveryDestinationResolver();
            configure(s);
        });

    public static Task AnswerAsync(HttpContext context) =>
        context.Response.WriteAsync($"{context.Connection.LocalPort} {context.Request.Host}");

    public async ValueTask DisposeAsync()
    {
        foreach (var app in _apps)
            await app.DisposeAsync();
    }
}

internal static class Callers
{
    /// <summary>Writes an entry in the format of release 0.4.0, which later releases must still read.</summary>
    public static Task<long> PutAsync(
        this QuorateMap<string, byte[]> registry,
        string instance,
        string url,
        string state = "ready",
        string? machine = null,
        string service = "orders"
    ) =>
        registry.SetAsync(
            instance,
            Encoding.UTF8.GetBytes(
                $$"""
                {"service":"{{service}}","instance":"{{instance}}","machine":"{{machine ?? Environment.MachineName}}","state":"{{state}}",
                 "endpoints":[{"name":"http","url":"{{url}}"}]}
                """
            )
        );

    public static HttpClient Http(this WebApplication caller, string name = "") =>
        caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);

    public static Task<ServiceEndpointSource> ResolveAsync(this WebApplication caller, string url) =>
        caller.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync(url, default).AsTask();

    /// <summary>Returns the sorted URLs of a service, without the endpoint that passes the name on to DNS.</summary>
    public static async Task<string[]> ListAsync(this WebApplication caller, string url = "http://orders") =>
        [
            .. (await caller.ResolveAsync(url))
                .Endpoints.Select(static one => one.EndPoint)
                .OfType<UriEndPoint>()
                .Select(static one => one.Uri.GetLeftPart(UriPartial.Authority))
                .Order(),
        ];

    public static Task ExpectAsync(this WebApplication caller, IEnumerable<string> addresses, string url = "http://orders") =>
        Wait.UntilAsync(
            async () => (await caller.ListAsync(url)).SequenceEqual(addresses.Order()),
            $"{url} is [{string.Join(' ', addresses)}]"
        );
}
