using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench groups</c>.</summary>
internal static class GroupsBenchCommand
{
    public static Command Create()
    {
        var seconds = Flag.Seconds("--seconds", 2, "Duration of each measurement");
        var only = Flag.Optional<string>("--only", "PART", "Run only one part: " + string.Join(", ", GroupsBench.Parts));
        var command = new Command(
            "groups",
            "Benchmark groups of 1, 8 and 32 partitions. Uses a temporary cluster, and also measures failover."
        )
        {
            seconds,
            only,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                var bench = new GroupsBench(parsed.GetPositive(seconds), Show);
                string? asked = parsed.GetValue(only)?.Trim().ToLowerInvariant();
                if (asked is not null)
                    CommandException.ThrowIfNotAllowed(GroupsBench.Parts, "--only", asked);
                foreach (string part in asked is null ? GroupsBench.Parts : [asked])
                    await bench.RunAsync(part, cancelled);
                return 0;
            })
        );
        return command;
    }

    private static void Show(BenchMeasurement f) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{f.What, -62} {f.Value, 12:#,0.##} {f.Unit}"));
}
