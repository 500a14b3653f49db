using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Wire;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench scale</c>.</summary>
internal static class ScaleCommand
{
    public static Command Create()
    {
        var only = Flag.Optional<string>(
            "--only",
            "PARTS",
            "Run only these parts, separated by commas: " + string.Join(", ", ScaleBench.Parts)
        );
        var seconds = Flag.Seconds("--seconds", 2, "Duration of each turn of a comparison; warm-ups and idle times are multiples of it");
        var rounds = Flag.WithDefault("--rounds", "N", 5, "Number of rounds of each comparison");
        var partitions = Flag.WithDefault("--partitions", "N", 36, "Number of partitions in the parts balance and cpu");
        var entries = Flag.WithDefault("--entries", "N", 1_000_000, "Number of entries in the part list; balance uses a tenth as many");
        var clients = Flag.WithDefault("--clients", "N", 1_000, "Number of clients in the part idle");
        var port = Flag.Optional<int?>("--first-port", "PORT", $"First of {ScaleBench.Ports} loopback ports to use instead of free ones");
        var json = Flag.Switch("--json", "Print one line of JSON instead of a table");
        var command = new Command(
            "scale",
            "Measure how one map scales over partitions and members. Uses temporary clusters of three and nine members."
        )
        {
            only,
            seconds,
            rounds,
            partitions,
            entries,
            clients,
            port,
            json,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                var parts = parsed.GetValue(only)?.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries) ?? ScaleBench.Parts;
                foreach (string part in parts)
                    CommandException.ThrowIfNotAllowed(ScaleBench.Parts, "--only", part);
                if (parsed.GetValue(port) is < 1 or > ushort.MaxValue + 1 - ScaleBench.Ports)
                    throw new CommandException($"--first-port: must be a number from 1 to {ushort.MaxValue + 1 - ScaleBench.Ports}");
                var options = new ScaleOptions(
                    parsed.GetPositive(seconds),
                    parsed.GetPositive(rounds),
                    parsed.GetInRange(partitions, 1, GroupRow.MaxPartitions),
                    parsed.GetPositive(entries),
                    parsed.GetPositive(clients),
                    parsed.GetValue(port)
                );
                Dictionary<string, double> figures = [];
                bool asJson = parsed.GetValue(json);
                await RunAsync(
                    parts,
                    new ScaleBench(
                        options,
                        (key, figure) =>
                        {
                            if (!double.IsFinite(figure.Value))
                                throw new CommandException($"--seconds: too short to measure {key}", 1);
                            figures.Add(key, Math.Round(figure.Value, 3));
                            if (!asJson)
                                Show(figure);
                        },
                        cancelled
                    )
                );
                if (asJson)
                    Console.WriteLine(JsonSerializer.Serialize(figures));
                return 0;
            })
        );
        return command;
    }

    private static async Task RunAsync(IReadOnlyList<string> parts, ScaleBench bench)
    {
        try
        {
            await bench.RunAsync(parts);
        }
        catch (Exception error) when (error is SocketException or IOException or HttpRequestException or QuorateException)
        {
            throw new CommandException($"the load failed: {error.Message}", 1);
        }
    }

    private static void Show(BenchMeasurement f) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{f.What, -76} {f.Value, 12:#,0.##} {f.Unit}"));
}
