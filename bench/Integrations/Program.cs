// Usage, from the root of the repository: dotnet run -c Release --project bench/Integrations [-- SECONDS]
using System.Globalization;
using Integrations;

const int Rounds = 5;
var turn = TimeSpan.FromSeconds(args.Length > 0 ? double.Parse(args[0], CultureInfo.InvariantCulture) : 3);
using var servers = await Servers.StartAsync();

Console.WriteLine("| work, per second | Redis | Quorate | ratio |\n|---|---:|---:|---:|");
await using (var grains = await GrainLoad.StartAsync(servers))
    await CompareAsync($"grain writes, {GrainLoad.Grains} grains", grains.RunAsync<IRedisGrain>, grains.RunAsync<IQuorateGrain>);

foreach (int clients in (int[])[1, 25])
{
    await using var redis = await BroadcastLoad.StartAsync(clients, hub => hub.AddStackExchangeRedis(servers.Redis));
    await using var quorate = await BroadcastLoad.StartAsync(clients, hub =>
        hub.AddQuorate().Services.AddQuorateClient(o => o.ConnectionString = servers.Quorate)
    );
    await CompareAsync($"broadcasts delivered to {2 * clients} connections on two servers", redis.RunAsync, quorate.RunAsync);
}

// Both sides warm up first. They then take turns, because a machine's speed drifts.
async Task CompareAsync(string work, Func<TimeSpan, Task<double>> redis, Func<TimeSpan, Task<double>> quorate)
{
    await redis(3 * turn);
    await quorate(3 * turn);
    var rates = new List<(double Redis, double Quorate)>();
    for (int round = 0; round < Rounds; round++)
        rates.Add((await redis(turn), await quorate(turn)));
    double Median(Func<(double Redis, double Quorate), double> of) => rates.Select(of).Order().ElementAt(Rounds / 2);
    var (theirs, ours) = (Median(static rate => rate.Redis), Median(static rate => rate.Quorate));
    Console.WriteLine(FormattableString.Invariant($"| {work} | {theirs:N0} | {ours:N0} | {ours / theirs:0.00} |"));
}
