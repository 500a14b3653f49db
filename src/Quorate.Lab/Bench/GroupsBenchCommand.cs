using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>`quorate bench groups`: what partitions cost, and what a killed member costs them.</summary>
internal static class GroupsBenchCommand
{
    public static Command Make()
    {
        var seconds = new Option<double>("--seconds")
        {
            Description = "how long each is measured", DefaultValueFactory = _ => 2, HelpName = "S",
            CustomParser = DurationOption.Seconds,
        };
        var only = new Option<string>("--only")
        {
            Description = "one part alone: " + string.Join(", ", GroupsBench.Parts), HelpName = "PART",
        };
        var command = new Command(
            "groups", "Measures groups of 1, 8 and 32 partitions on members of its own, in a temporary directory, and kills members.")
        {
            seconds, only,
        };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            if (!(parsed.GetValue(seconds) > 0)) throw new CommandException("--seconds: must be more than 0");
            var bench = new GroupsBench(parsed.GetValue(seconds), Show);
            string? asked = parsed.GetValue(only)?.Trim().ToLowerInvariant();
            if (asked is not null && !GroupsBench.Parts.Contains(asked))
                throw new CommandException($"--only: '{asked}' is none of {string.Join(", ", GroupsBench.Parts)}");
            foreach (string part in asked is null ? GroupsBench.Parts : [asked])
                await bench.RunAsync(part, cancelled).ConfigureAwait(false);
            return 0;
        }));
        return command;
    }

    private static void Show(ClientFigure f) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{f.What,-62} {f.Value,12:#,0.##} {f.Unit}"));
}
