using System.CommandLine;
using Quorate.Cli.Data;
using Quorate.Cli.ZooCfg;
using Quorate.Commands;

namespace Quorate.Cli.Import;

/// <summary>Implements <c>quorate import --dry-run</c> (zookeeper-files.md §6).</summary>
internal static class ImportCommand
{
    public static Command Create()
    {
        var dryRun = Flag.Switch("--dry-run", "Only check and measure; required, because `quorate serve --import` does the import");
        var scratch = Flag.Optional<string?>("--scratch", "DIR", "Where to write temporary files; default: the system's directory");
        var json = Flag.Switch("--json", "Print the result as JSON");
        var command = new Command(
            "import",
            "Check whether a ZooKeeper server can be imported. ZooKeeper can keep running. "
                + "Reports nodes, sessions, problems and the expected time. The exit code is 1 if there is a problem."
        )
        {
            dryRun,
            scratch,
            json,
        };
        var settings = new ZooCfgOptions(command);
        command.SetAction(parsed =>
            Interrupt.Run(cancellation =>
            {
                if (!parsed.GetValue(dryRun))
                {
                    throw new CommandException(
                        "import: add --dry-run to check the import. To import, stop all ZooKeeper servers, "
                            + "and run `quorate serve --zoo-cfg FILE --import` on each"
                    );
                }
                string temporary = parsed.GetValue(scratch) ?? Path.GetTempPath();
                if (!Directory.Exists(temporary))
                    throw new CommandException($"--scratch: the directory {temporary} does not exist");
                var options = settings.Read(parsed, out var problems);
                if (options.Compatibility.DataDir.Length == 0)
                    throw new CommandException(problems is [var first, ..] ? first : "import: add --zoo-cfg FILE");
                var report = new DryRun(options, temporary).Run(problems, cancellation);
                if (parsed.GetValue(json))
                    DataOutput.WriteLine(report.WriteJson);
                else
                    Console.WriteLine(string.Join(Environment.NewLine, report.Lines().Select(line => DataOutput.Sanitize(line))));
                return Task.FromResult(report.Problems.Count == 0 ? 0 : 1);
            })
        );
        return command;
    }
}
