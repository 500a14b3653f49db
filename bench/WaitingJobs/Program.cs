// Usage: dotnet run -c Release --project bench/WaitingJobs
// The members are in memory, so that no disk hides a cost. Both clusters take turns, because a machine's speed drifts.
using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate;

const int Waiting = 100_000;
await using var empty = new Side();
await using var full = new Side();
long heap = GC.GetTotalMemory(forceFullCollection: true);
for (int i = 0; i < Waiting; i += 500)
    await full.EnqueueAsync(500, TimeSpan.FromDays(1));
Console.WriteLine(
    $"A waiting job adds {(GC.GetTotalMemory(forceFullCollection: true) - heap) / Waiting} bytes to the heap, with its log and snapshot.\n"
);

Console.WriteLine("| median, in ms | no waiting jobs | 100,000 |\n|---|---:|---:|");
await CompareAsync("Start an instance, run a job and stop", 21, static async side =>
{
    await side.StartAsync();
    await side.RunAsync(1, default);
    await side.StopAsync();
});
await Task.WhenAll(empty.StartAsync(), full.StartAsync());
await CompareAsync("Write to a map", 2_001, static side => side.Client.GetMap<int, int>("other").SetAsync(1, 1));
await CompareAsync("Enqueue and cancel a job", 1_001, static async side =>
    await side.Jobs.CancelAsync(await side.Jobs.EnqueueAsync(new Ping(), TimeSpan.FromHours(1)))
);
await CompareAsync("Enqueue a job until it starts", 501, static side => side.RunAsync(1, default));
await CompareAsync("The same with a delay of 50 ms", 21, static side => side.RunAsync(1, TimeSpan.FromMilliseconds(50)));
await CompareAsync("Enqueue and run 500 jobs", 7, static side => side.RunAsync(500, default));
await CompareAsync("List the jobs, as the console does", 101, static side => side.Jobs.ListAllAsync());
await Task.WhenAll(empty.StopAsync(), full.StopAsync());

async Task CompareAsync(string work, int rounds, Func<Side, Task> run)
{
    List<double>[] times =
    [
        [],
        [],
    ];
    for (int turn = 0; turn < 2 * rounds; turn++)
    {
        long began = Stopwatch.GetTimestamp();
        await run(turn % 2 == 0 ? empty : full);
        times[turn % 2].Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
    }
    Array.ForEach(times, static list => list.Sort());
    Console.WriteLine(FormattableString.Invariant($"| {work} | {times[0][rounds / 2]:0.00} | {times[1][rounds / 2]:0.00} |"));
}

internal sealed record Ping : IQuorateJobArguments;

/// <summary>A cluster and an instance that runs its jobs.</summary>
internal sealed class Side : IQuorateJob<Ping>, IAsyncDisposable
{
    private readonly Channel<Ping> _started = Channel.CreateUnbounded<Ping>();
    private IHost? _host;

    public QuorateClient Client { get; } = QuorateInMemory.Start();

    public QuorateJobs Jobs => field ??= new QuorateJobs(Client).InScope("bench");

    public Task StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Client).AddSingleton(this).AddQuorateJobScope("bench").AddQuorateJob<Side, Ping>();
        return (_host = builder.Build()).StartAsync();
    }

    public async Task StopAsync()
    {
        await _host!.StopAsync();
        _host.Dispose();
    }

    public Task EnqueueAsync(int count, TimeSpan delay) =>
        Client.TransactAsync(
            async (transaction, token) =>
            {
                for (int i = 0; i < count; i++)
                    await Jobs.EnqueueAsync(transaction, new Ping(), delay, token);
            }
        );

    public async Task RunAsync(int count, TimeSpan delay)
    {
        await EnqueueAsync(count, delay);
        for (int i = 0; i < count; i++)
            await _started.Reader.ReadAsync();
    }

    public Task RunAsync(Ping arguments, QuorateJobContext context, CancellationToken cancellationToken) =>
        _started.Writer.WriteAsync(arguments, cancellationToken).AsTask();

    public ValueTask DisposeAsync() => Client.DisposeAsync();
}
