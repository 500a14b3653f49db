// A job that runs once per period, regardless of the number of instances, and stores its result in a SQL database.
//
//   ./quorate dev                                 start a local cluster
//   dotnet run --project samples/ScheduledJob     run in two terminals; one of them runs each job
using Quorate;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddQuorateClient(o => o.Strict = QuorateStrictLevel.V0_5); // ConnectionStrings:quorate in appsettings.json
builder.Services.AddSingleton<Bank>();
builder.Services.AddHostedService<Interest>();
builder.Build().Run();

internal sealed class Interest(QuorateClient quorate, Bank bank, ILogger<Interest> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await quorate.GetLock("interest").RunAsync(PayAsync, stoppingToken);
            }
            catch (QuorateException failed)
            {
                log.LogWarning("Skipped this run: {Reason}", failed.Message);
            }
        }
    }

    private async Task PayAsync(ExclusiveGrant grant, CancellationToken cancellationToken)
    {
        long today = DateTimeOffset.UtcNow.ToUnixTimeSeconds(); // a day lasts one second in this sample
        var (balance, paid) = await bank.ReadAsync(grant, cancellationToken);
        if (paid >= today)
            return; // another instance has already paid
        balance += balance / 100;
        await bank.WriteAsync(grant, balance, today, cancellationToken);
        log.LogInformation("Paid interest; the balance is {Balance}", balance);
    }
}
