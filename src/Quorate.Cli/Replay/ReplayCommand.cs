using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Doors;
using Quorate.Shell;

namespace Quorate.Cli.Replay;

/// <summary>`quorate replay DIR`: a recorded member's life once more, offline, with every promise checked.</summary>
internal static class ReplayCommand
{
    public static Command Make()
    {
        var command = new Command("replay", "Runs what `serve --record DIR` kept once more, offline, from the oldest whole segment: the same bytes in, the same bytes out, every promise checked after every step. Stops at the first breach or difference.");
        var directory = new Argument<string>("DIR") { Description = "the record" };
        var key = new Option<string>("--key") { Description = "the record's key; default: where the record says that it stood", HelpName = "FILE", DefaultValueFactory = _ => "" };
        var trace = new Option<bool>("--trace") { Description = "one line an event: turn, milliseconds of the monotone clock, what came in" };
        command.Arguments.Add(directory);
        command.Options.Add(key);
        command.Options.Add(trace);
        command.SetAction(parsed => Run(parsed.GetValue(directory)!, parsed.GetValue(key)!, parsed.GetValue(trace)));
        return command;
    }

    private static int Run(string directory, string key, bool trace)
    {
        try
        {
            var outcome = trace ? MemberReplay.Run(directory, key, Console.WriteLine, static (level, text) => Console.WriteLine($"                      note {level}: {text}")) : MemberReplay.Run(directory, key);
            return Say(outcome);
        }
        catch (RecordException bad)
        {
            throw new CommandException(bad.Message);
        }
    }

    private static int Say(ReplayOutcome outcome)
    {
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"replayed {outcome.Turns:N0} turns, {(outcome.LastMillis - outcome.FirstMillis) / 1000.0:F1} s of {outcome.Segments} segments, {outcome.Bytes:N0} bytes sent{(outcome.Ended is { } why ? $"; the member ended: {why}" : "; the record ends while the member runs")}{(outcome.Torn > 0 ? $"; a torn tail of {outcome.Torn} bytes" : "")}"));
        if (outcome.IsClean)
        {
            Console.WriteLine("clean: every byte that was sent and every write is the same, and no promise was broken");
            return 0;
        }
        if (outcome.Breach is { } breach) Console.WriteLine("BREACH at " + breach);
        if (outcome.Difference is { } other) Console.WriteLine("DIFFERENCE at " + other);
        if (outcome.Damage is { } damage) Console.WriteLine("DAMAGED RECORD: " + damage);
        return 1;
    }
}
