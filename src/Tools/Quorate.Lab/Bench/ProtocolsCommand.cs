using System.CommandLine;
using System.Globalization;
using Quorate.Commands;
using Quorate.Runtime;
using Spectre.Console;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench protocols</c>. docs/reference/protocols.md shows sample output.</summary>
internal static class ProtocolsCommand
{
    public static Command Create()
    {
        var only = Flag.WithDefault(
            "--protocols",
            "NAME,...",
            string.Join(',', GroupProtocol.Names),
            "Comma-separated protocols to compare"
        );
        var rounds = Flag.WithDefault("--rounds", "N", 3, "Number of rounds per protocol; medians are reported");
        var seconds = Flag.Seconds("--seconds", 4, "Duration of each measurement");
        var kills = Flag.WithDefault("--kills", "N", 8, "Number of times to kill each leader");
        var command = new Command(
            "protocols",
            "Compare the protocols under the same loads and faults. Uses three members per protocol " + "(four for pbft)."
        )
        {
            only,
            rounds,
            seconds,
            kills,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                string[] names = parsed.GetValue(only)!.Split(',');
                foreach (string name in names)
                    CommandException.ThrowIfNotAllowed(GroupProtocol.Names, "--protocols", name);
                Show(
                    await ProtocolsBench.RunAsync(
                        names,
                        parsed.GetPositive(rounds),
                        parsed.GetPositive(seconds),
                        parsed.GetPositive(kills),
                        cancelled
                    )
                );
                return 0;
            })
        );
        return command;
    }

    private static void Show(IReadOnlyList<ProtocolRow> rows)
    {
        var table = new Table()
            .Border(TableBorder.Markdown)
            .AddColumn("three members; pbft: four")
            .AddColumns([.. rows.Select(r => new TableColumn(r.Name).RightAligned())]);
        void Add(string what, Func<ProtocolRow, double> value, string format) =>
            table.AddRow([
                what,
                .. rows.Select(r => double.IsNaN(value(r)) ? "-" : value(r).ToString(format, CultureInfo.InvariantCulture)),
            ]);
        Add("peer frames per sequential write", r => r.FramesPerWrite, "0.0");
        Add("message delays per write, client at the nearest member", r => r.DelaysNear, "0.0");
        Add("message delays per write, client at the farthest member", r => r.DelaysFar, "0.0");
        Add("syncs per sequential write, all members", r => r.SyncsPerWrite, "0.0");
        Add("one write at a time, us (median)", r => r.WriteMicros, "0");
        Add("writes of 100 bytes per second, 30 x 16", r => r.Writes, "#,0");
        Add("reads of 100 bytes per second, 30 x 16", r => r.Reads, "#,0");
        Add("the same writes with one follower stopped (SIGSTOP)", r => r.WritesWithOneStopped, "#,0");
        Add($"the same writes when one follower's syncs take {SlowSyncs.Millis} ms longer", r => r.WritesWithASlowDisk, "#,0");
        Add("the same writes when all members' syncs are slow", r => r.WritesWithSlowDisks, "#,0");
        Add("a follower killed: longest time without a reply, ms", r => r.FollowerKilledMillis, "0");
        Add("the leader killed: time until a write succeeds, ms (median)", r => r.LeaderKilledMillis, "0.0");
        Add("the leader killed: time until a write succeeds, ms (max)", r => r.LeaderKilledWorst, "0.0");
        Add("the leader's outgoing messages dropped: longest time without a reply, ms", r => r.OneWayMillis, "0");
        Add("idle: frames per second per member", r => r.IdleFrames, "0");
        Add("idle: CPU of a member, %", r => r.IdleCpu, "0.00");
        AnsiConsole.Profile.Width = 240;
        AnsiConsole.Write(table);
    }
}
