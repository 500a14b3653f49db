using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Wire;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench console</c>.</summary>
internal static class ConsoleCommand
{
    public static Command Create()
    {
        var entries = Flag.WithDefault("--entries", "N", 1_000_000, "Number of entries in each of two maps, one of them partitioned");
        var partitions = Flag.WithDefault("--partitions", "N", GroupRow.MaxPartitions, "Partitions that the second map is spread over");
        var children = Flag.WithDefault("--children", "N", 100_000, "Number of children of one znode");
        var locks = Flag.WithDefault("--locks", "N", 10_000, "Number of held locks");
        var items = Flag.WithDefault("--items", "N", 10_000, "Number of items in a work queue");
        var rounds = Flag.WithDefault("--rounds", "N", 300, "Number of rounds of writes, each with one turn without and one with consoles");
        var seconds = Flag.Seconds("--seconds", 1, "Duration of each CPU measurement; a turn of writes takes a fifth of it");
        var json = Flag.Switch("--json", "Print one line of JSON instead of a table");
        var command = new Command("console", "Measure the web console's load times, and its cost to the members. Uses a temporary cluster.")
        {
            entries,
            partitions,
            children,
            locks,
            items,
            rounds,
            seconds,
            json,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                var data = new ConsoleData(
                    parsed.GetPositive(entries),
                    parsed.GetInRange(partitions, 1, GroupRow.MaxPartitions),
                    parsed.GetPositive(children),
                    parsed.GetPositive(locks),
                    parsed.GetPositive(items)
                );
                var count = parsed.GetInRange(rounds, 2, 10_000);
                var turn = TimeSpan.FromSeconds(parsed.GetInRange(seconds, 0.01, 3_600));
                Dictionary<string, double> figures = [];
                await using var members = new LocalBenchCluster("raft");
                using var bench = new ConsoleBench(
                    members,
                    data,
                    turn,
                    (key, figure) =>
                    {
                        figures.Add(key, Math.Round(figure.Value, 3));
                        if (!parsed.GetValue(json))
                            Show(figure);
                    },
                    cancelled
                );
                try
                {
                    await bench.RunAsync(count);
                }
                catch (Exception error) when (error is SocketException or IOException or HttpRequestException or QuorateException)
                {
                    cancelled.ThrowIfCancellationRequested(); // Ctrl-C also stops the members
                    throw new CommandException($"the load failed: {error.Message}", 1);
                }
                if (parsed.GetValue(json))
                    Console.WriteLine(JsonSerializer.Serialize(figures));
                return 0;
            })
        );
        return command;
    }

    private static void Show(BenchMeasurement figure) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{figure.What, -64} {figure.Value, 12:#,0.0} {figure.Unit}"));
}
