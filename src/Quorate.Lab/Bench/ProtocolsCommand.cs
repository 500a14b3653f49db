using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Runtime;
using Spectre.Console;

namespace Quorate.Lab.Bench;

/// <summary>`quorate bench protocols`: what each protocol costs and how long it is without service, on this machine, in one run. docs/protocols/compare.md shows one.</summary>
internal static class ProtocolsCommand
{
    public static Command Make()
    {
        var only = new Option<string>("--protocols") { Description = "which, separated by commas", DefaultValueFactory = _ => string.Join(',', GroupProtocol.Names), HelpName = "NAME,..." };
        var rounds = new Option<int>("--rounds") { Description = "how often each is loaded, in turn with the others; medians count", DefaultValueFactory = _ => 3, HelpName = "N" };
        var seconds = new Option<double>("--seconds")
        {
            Description = "how long each load is measured", DefaultValueFactory = _ => 4, HelpName = "S",
            CustomParser = DurationOption.Seconds,
        };
        var kills = new Option<int>("--kills") { Description = "how often each leader is killed", DefaultValueFactory = _ => 8, HelpName = "N" };
        var command = new Command("protocols", "Puts every protocol under the same loads and the same strikes, three members each (pbft: four), and prints one table.") { only, rounds, seconds, kills };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            string[] names = parsed.GetValue(only)!.Split(',');
            foreach (string name in names)
                if (!GroupProtocol.Names.Contains(name)) throw new CommandException($"--protocols: '{name}' is not allowed; it must be of {string.Join(", ", GroupProtocol.Names)}");
            if (parsed.GetValue(rounds) < 1 || parsed.GetValue(kills) < 1 || parsed.GetValue(seconds) <= 0) throw new CommandException("--rounds, --kills, --seconds: must be more than 0");
            var rows = await ProtocolsBench.RunAsync(names, parsed.GetValue(rounds), parsed.GetValue(seconds), parsed.GetValue(kills), cancelled).ConfigureAwait(false);
            Show(rows);
            return 0;
        }));
        return command;
    }

    private static void Show(IReadOnlyList<ProtocolRow> rows)
    {
        var table = new Table().Border(TableBorder.Markdown).AddColumn("three members; pbft: four").AddColumns([.. rows.Select(r => new TableColumn(r.Name).RightAligned())]);
        void Add(string what, Func<ProtocolRow, double> value, string format) =>
            table.AddRow([what, .. rows.Select(r => double.IsNaN(value(r)) ? "-" : value(r).ToString(format, CultureInfo.InvariantCulture))]);
        Add("frames between members a write, one at a time", r => r.FramesAWrite, "0.0");
        Add("messages after one another that a write waits for: its client at the nearest member", r => r.DelaysNear, "0.0");
        Add("the same, at the farthest", r => r.DelaysFar, "0.0");
        Add("syncs a write, one at a time, all members", r => r.SyncsAWrite, "0.0");
        Add("one write at a time, us (median)", r => r.WriteMicros, "0");
        Add("writes of 100 bytes a second, 30 x 16", r => r.Writes, "#,0");
        Add("reads of 100 bytes a second, 30 x 16", r => r.Reads, "#,0");
        Add("the same writes with one follower stopped (SIGSTOP)", r => r.WritesWithOneStopped, "#,0");
        Add($"the same writes when one follower's syncs take {SlowSyncs.Millis} ms longer", r => r.WritesWithASlowDisk, "#,0");
        Add("the same writes when everybody's do", r => r.WritesWithSlowDisks, "#,0");
        Add("a follower killed: longest time without a reply, ms", r => r.FollowerKilledMillis, "0");
        Add("the leader killed: to the next write's reply, ms (median)", r => r.LeaderKilledMillis, "0.0");
        Add("the same, the worst", r => r.LeaderKilledWorst, "0.0");
        Add("the leader hears and is not heard: longest time without a reply, ms", r => r.OneWayMillis, "0");
        Add("idle: frames a second and member", r => r.IdleFrames, "0");
        Add("idle: CPU of a member, %", r => r.IdleCpu, "0.00");
        AnsiConsole.Profile.Width = 240;
        AnsiConsole.Write(table);
    }
}
