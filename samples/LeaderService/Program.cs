// A background service that runs on only one instance at a time.
//
//   ./quorate dev                                  start a local cluster
//   dotnet run --project samples/LeaderService     run in two terminals; one becomes the leader
//
// If you stop the leader with Ctrl-C, the other instance takes over immediately. If you kill it, the takeover takes ten seconds.
using Quorate;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddQuorateClient(o => o.Strict = QuorateStrictLevel.V0_5); // ConnectionStrings:quorate in appsettings.json
builder.Services.AddLeaderService<Billing>("billing"); // instead of AddHostedService<Billing>()
builder.Build().Run();

internal sealed class Billing(Leadership leadership, ILogger<Billing> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        log.LogInformation("This instance is the leader in term {Term}", leadership.Term);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stoppingToken))
            log.LogInformation("Sending invoices");
    }
}
