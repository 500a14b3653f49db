// A gateway that finds the instances of the service "orders" by name. Start `./quorate dev`, and then:
//
//     dotnet build samples/Gateway
//     dotnet run --no-build --project samples/Gateway -- --role orders --urls http://127.0.0.1:0     # several times
//     dotnet run --no-build --project samples/Gateway
//     curl localhost:5000/orders localhost:5000/summary     # repeat this while you start, stop and kill instances
//     ./quorate services
using Quorate;
using Yarp.ReverseProxy.Configuration;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Hosting", LogLevel.Information);
if (builder.Configuration["Quorate:join"] is not null)
    builder.AddQuorate(); // an embedded member instead of a separate cluster
else
    builder.Services.AddQuorateClient(builder.Configuration.GetConnectionString("quorate") ?? "127.0.0.1:2181");
builder.Services.AddQuorateClient(o => o.Strict = QuorateStrictLevel.V0_5);
builder.Services.AddHealthChecks().AddQuorateClient();

(builder.Configuration["role"] == "orders" ? BuildOrders(builder) : BuildGateway(builder)).Run();

static WebApplication BuildOrders(WebApplicationBuilder builder)
{
    builder.Services.AddQuorateServiceRegistration("orders");

    var app = builder.Build();
    app.MapGet("/orders", () => $"orders from process {Environment.ProcessId}\n");
    return app;
}

static WebApplication BuildGateway(WebApplicationBuilder builder)
{
    builder.Services.AddServiceDiscovery().AddQuorateServiceEndpointProvider();
    builder
        .Services.AddHttpClient("orders", http => http.BaseAddress = new("http://orders"))
        .AddStandardResilienceHandler(o =>
        {
            o.CircuitBreaker.FailureRatio = 0.6; // one sick instance must not open the circuit for the whole service
            o.CircuitBreaker.MinimumThroughput = 1000;
        });

    var route = new RouteConfig
    {
        RouteId = "orders",
        ClusterId = "orders",
        Match = new() { Path = "/orders" },
    };
    var destinations = new Dictionary<string, DestinationConfig> { ["all"] = new() { Address = "http://orders" } };
    builder
        .Services.AddReverseProxy()
        .LoadFromMemory([route], [new() { ClusterId = "orders", Destinations = destinations }])
        .AddServiceDiscoveryDestinationResolver();
    builder.Services.AddServiceDiscoveryForwarderFactory(); // reports failed requests, so that YARP avoids a sick instance

    var app = builder.Build();
    app.MapReverseProxy();
    app.MapGet("/summary", (IHttpClientFactory clients) => clients.CreateClient("orders").GetStringAsync("/orders"));
    return app;
}
