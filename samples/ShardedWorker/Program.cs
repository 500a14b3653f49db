// Sharded work: one instance at a time processes each shard. The instances redistribute the shards when one joins or leaves.
//
//   ./quorate dev                                  start a local cluster
//   dotnet run --project samples/ShardedWorker     run in two or more terminals
using Quorate;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddQuorateClient(o => o.Strict = QuorateStrictLevel.V0_5); // ConnectionStrings:quorate in appsettings.json
builder.Services.AddHostedService<Importer>();
builder.Build().Run();

internal sealed class Importer(QuorateClient quorate, ILogger<Importer> log) : BackgroundService
{
    private const int Shards = 8;
    private readonly string _me = Guid.NewGuid().ToString("n");
    private readonly Dictionary<int, (CancellationTokenSource Stop, Task Work)> _mine = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The list of live instances determines which instance owns each shard.
        var instances = quorate.GetMap<string, string>("importers");
        await using var here = await instances.RegisterAsync(_me, Environment.MachineName, stoppingToken);
        try
        {
            await foreach (var alive in instances.FollowAsync(stoppingToken))
                await ShareOutAsync([.. alive.Keys.Order()], stoppingToken);
        }
        finally
        {
            await ShareOutAsync([], CancellationToken.None);
        }
    }

    private async Task ShareOutAsync(string[] alive, CancellationToken stoppingToken)
    {
        for (int i = 0; i < Shards; i++)
        {
            int shard = i;
            bool isMine = alive.Length > 0 && alive[shard % alive.Length] == _me;
            if (isMine && !_mine.ContainsKey(shard))
            {
                // An election per shard makes this instance wait until the previous owner has stopped.
                var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
                var work = quorate.GetElection($"importers/{shard}").RunAsync((term, token) => ImportAsync(shard, term, token), stop.Token);
                _mine.Add(shard, (stop, work));
            }
            else if (!isMine && _mine.Remove(shard, out var former))
            {
                await former.Stop.CancelAsync();
                await former.Work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                former.Stop.Dispose();
            }
        }
        log.LogInformation("{Instances} instances; this one owns shards {Shards}", alive.Length, string.Join(' ', _mine.Keys.Order()));
    }

    private async Task ImportAsync(int shard, Leadership term, CancellationToken cancellationToken)
    {
        // The fence prevents a former owner that was paused from moving the position back.
        var positions = quorate.GetMap<int, long>("importers:positions").FencedBy(term.Fence);
        long position = await positions.GetValueOrDefaultAsync(shard, cancellationToken);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await timer.WaitForNextTickAsync(cancellationToken))
            await positions.SetAsync(shard, ++position, cancellationToken);
    }
}
