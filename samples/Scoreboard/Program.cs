// A scoreboard whose state is in a grain, whose browsers are updated by SignalR, and whose rounds are ended by a scheduled job.
// Build it once, and start three instances. They need nothing else, and you can kill any one of them:
//
//     dotnet build samples/Scoreboard
//     dotnet run --no-build --project samples/Scoreboard -- --instance 1     # and 2 and 3; then open http://127.0.0.1:5001
using System.Net;
using Orleans.Configuration;
using Quorate;
using Scoreboard;

var builder = WebApplication.CreateBuilder(args);
int instance = builder.Configuration.GetValue("instance", 1);
int count = builder.Configuration.GetValue("instances", 3);

// On one machine, each instance needs ports of its own. On separate machines or in containers, all would have the same settings,
// and the same secret in the variable QUORATE_SECRET.
int firstPort = builder.Configuration.GetValue("firstPort", 5000);
int Port(int kind, int of) => firstPort + 10 * kind + of;
string All(int kind) => string.Join(',', Enumerable.Range(1, count).Select(of => $"127.0.0.1:{Port(kind, of)}"));
builder.WebHost.UseUrls($"http://127.0.0.1:{Port(0, instance)}");
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Hosting", LogLevel.Information);

builder.AddQuorate(o =>
{
    o.Join = All(1);
    o.ClusterName = "scoreboard";
    o.Peer = $"127.0.0.1:{Port(1, instance)}";
    o.ZooKeeper = $"127.0.0.1:{Port(2, instance)}";
    o.Data = builder.Configuration["data"] ?? Path.Combine(Path.GetTempPath(), $"scoreboard-{instance}");
});
builder.Services.AddQuorateClient(o => o.Strict = QuorateStrictLevel.V0_5);
builder.UseOrleans(silo =>
    silo.UseQuorateClustering(o => o.SeparateByServiceId = true)
        .UseQuorateReminderService()
        .AddQuorateGrainStorageAsDefault()
        .UseQuorateGrainDirectoryAsDefault()
        .ConfigureEndpoints(IPAddress.Loopback, siloPort: Port(3, instance), gatewayPort: Port(4, instance))
        .Configure<ClusterMembershipOptions>(o => o.ProbeTimeout = TimeSpan.FromSeconds(2)) // notices a killed silo sooner
);
builder.Services.AddSignalR().AddQuorate();
builder.Services.AddQuorateJobScope("scoreboard").AddQuorateJob<EndRound>(builder.Configuration["rounds"] ?? "*/30 * * * * *");

var app = builder.Build();
app.MapQuorate(); // the console is at /quorate
app.MapHealthChecks("/health");
app.MapHub<BoardHub>("/board");
app.MapGet("/", () => Results.Stream(typeof(BoardHub).Assembly.GetManifestResourceStream("index.html")!, "text/html"));
app.MapGet("/ports", () => Enumerable.Range(1, count).Select(of => Port(0, of)));
app.Run();
