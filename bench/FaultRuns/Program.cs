// Measures RunWithFaultsAsync for a test with ten calls, beside the same test on ordinary in-memory clusters:
//
//   dotnet run -c Release --project bench/FaultRuns
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Quorate;

await MeasureAsync("with faults, in a new process", () => RunWithFaultsAsync(cluster => TestAsync(cluster, cluster.Connect())));
await MeasureAsync("with faults, warmed up", () => RunWithFaultsAsync(cluster => TestAsync(cluster, cluster.Connect())));
await MeasureAsync("with faults, an application with a group", () => RunWithFaultsAsync(TestApplicationAsync));
await MeasureAsync("without faults, one cluster after another", RunPlainAsync);

static async Task MeasureAsync(string name, Func<Task<int>> run)
{
    var cpu = Environment.CpuUsage.TotalTime;
    var clock = Stopwatch.StartNew();
    int runs = await run();
    double millis = (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds / runs;
    Console.WriteLine(FormattableString.Invariant($"{name}: {runs} runs in {clock.Elapsed.TotalSeconds:0.0} s, {millis:0} ms of CPU each"));
}

static async Task<int> RunWithFaultsAsync(Func<QuorateInMemoryCluster, Task> test) =>
    (await QuorateInMemory.RunWithFaultsAsync(test, o => o.Combinations = 19)).Runs;

static async Task<int> RunPlainAsync()
{
    const int Runs = 50;
    for (int run = 0; run < Runs; run++)
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await TestAsync(cluster, cluster.ConnectWithoutFaults());
    }
    return Runs;
}

static async Task TestApplicationAsync(QuorateInMemoryCluster cluster)
{
    await using var services = new ServiceCollection()
        .AddQuorate(o => o.Groups = "orders=2")
        .UseQuorateInMemory(cluster)
        .BuildServiceProvider();
    await TestAsync(cluster, services.GetRequiredService<QuorateClient>().GetGroup("orders"));
}

static async Task TestAsync(QuorateInMemoryCluster cluster, QuorateGroup group)
{
    var map = group.GetMap<int, int>("stock");
    for (int key = 1; key <= 5; key++)
    {
        await cluster.RetryAsync(() => map.SetAsync(key, key));
        if (await map.GetValueOrDefaultAsync(key) != key)
            throw new InvalidOperationException("A write was lost.");
    }
}
