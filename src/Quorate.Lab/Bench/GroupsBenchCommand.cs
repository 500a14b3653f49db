using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench groups</c>.</summary>
internal static class GroupsBenchCommand
{
    public static Command Create()
    {
        var seconds = new Option<double>("--seconds")
        {
            Description = "Duration of each measurement", DefaultValueFactory = _ => 2, HelpName = "S",
            CustomParser = DurationOption.Seconds,
        };
        var only = new Option<string>("--only")
        {
            Description = "Run only one part: " + string.Join(", ", GroupsBench.Parts), HelpName = "PART",
        };
        var command = new Command(
            "groups", "Benchmark groups of 1, 8 and 32 partitions. Uses a temporary cluster, and also measures failover.")
        {
            seconds, only,
        };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            if (!(parsed.GetValue(seconds) > 0)) throw new CommandException("--seconds: must be more than 0");
            var bench = new GroupsBench(parsed.GetValue(seconds), Show);
            string? asked = parsed.GetValue(only)?.Trim().ToLowerInvariant();
            if (asked is not null && !GroupsBench.Parts.Contains(asked))
                throw new CommandException($"--only: '{asked}' is not one of {string.Join(", ", GroupsBench.Parts)}");
            foreach (string part in asked is null ? GroupsBench.Parts : [asked])
                await bench.RunAsync(part, cancelled).ConfigureAwait(false);
            return 0;
        }));
        return command;
    }

    private static void Show(BenchMeasurement f) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{f.What,-62} {f.Value,12:#,0.##} {f.Unit}"));
}
