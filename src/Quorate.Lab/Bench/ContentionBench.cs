using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench contention</c>, in which transactions read and increment one key.</summary>
internal sealed class ContentionBench(string servers, double seconds)
{
    public static Command Create()
    {
        var callers = Flag.WithDefault("--callers", "N", 16, "Number of contending callers");
        var seconds = Flag.Seconds("--seconds", 5, "Duration of each measurement");
        var command = new Command("contention", "Benchmark transactions that read and change the same key. Uses a temporary cluster.")
        {
            callers,
            seconds,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                var (count, length) = (parsed.GetPositive(callers), parsed.GetPositive(seconds));
                await using var members = new LocalBenchCluster("raft");
                await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
                await new ContentionBench(string.Join(',', members.Servers), length).RunAsync(count, cancelled);
                return 0;
            })
        );
        return command;
    }

    private static void Show(string what, double value) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what, -66} {value, 12:#,0.##}"));

    private async Task RunAsync(int callers, CancellationToken cancelled)
    {
        await using var clients = new BenchClients(callers, _ => servers);
        await CommitsAsync([clients[0]], cancelled); // warms up the members and this process
        long before = (await CommitsAsync([clients[0]], cancelled)).Sum();
        long shared = (await CommitsAsync([.. Enumerable.Repeat(clients[0], callers)], cancelled)).Sum();
        long alone = Math.Max(before, (await CommitsAsync([clients[0]], cancelled)).Sum());
        Show("one caller, the better of a run before and one after, commits/s", alone / seconds);
        Show($"{callers} callers of one client, commits/s", shared / seconds);
        Show("  compared with one caller", (double)shared / alone);
        long[] separate = await CommitsAsync([.. clients], cancelled);
        Show($"{callers} clients, commits/s", separate.Sum() / seconds);
        Show("  the slowest one's share of an even split", separate.Min() / separate.Average());
    }

    /// <summary>Runs one caller for each element, and returns their numbers of commits.</summary>
    /// <exception cref="CommandException">The stored sum differs from the number of commits.</exception>
    private async Task<long[]> CommitsAsync(QuorateClient[] callers, CancellationToken cancelled)
    {
        var map = callers[0].GetMap<string, long>("bench");
        await map.SetAsync("hot", 0, cancelled);
        long began = Stopwatch.GetTimestamp();
        long[] commits = await Task.WhenAll(callers.Select(client => Task.Run(() => RepeatAsync(client, began, cancelled), cancelled)));
        long stored = await map.GetValueOrDefaultAsync("hot", cancelled);
        return stored == commits.Sum() ? commits : throw new CommandException($"{commits.Sum()} commits left the value {stored}", 1);
    }

    private async Task<long> RepeatAsync(QuorateClient client, long began, CancellationToken cancelled)
    {
        var map = client.GetMap<string, long>("bench");
        long commits = 0;
        for (; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; commits++)
        {
            await client.TransactAsync(
                async (transaction, token) => transaction.Set(map, "hot", (await transaction.GetAsync(map, "hot", token))!.Value + 1),
                cancelled
            );
        }
        return commits;
    }
}
