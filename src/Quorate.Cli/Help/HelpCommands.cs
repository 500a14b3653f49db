using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Help;

/// <summary>Implements <c>quorate help</c> and <c>quorate version</c>.</summary>
internal static class HelpCommands
{
    public static Command Help()
    {
        var names = new Argument<string[]>("COMMAND") { Description = "Command and its subcommands", Arity = ArgumentArity.ZeroOrMore };
        var command = new Command("help", "Show the help of a command, or list the commands.") { names };
        command.SetAction(parsed =>
        {
            string[] path = parsed.GetValue(names) ?? [];
            var root = parsed.RootCommandResult.Command;
            var found = root;
            foreach (string name in path)
                found = CommandHelp.Find(found, name) ?? throw new CommandException(ParseErrors.DescribeUnknown(found, name));
            return Program.Run(root, [.. path, "--help"]);
        });
        return command;
    }

    public static Command Version()
    {
        var command = new Command("version", "Show the version of this program.");
        command.SetAction(static _ => ShowVersion());
        return command;
    }

    public static int ShowVersion()
    {
        Console.WriteLine("quorate " + QuorateVersion.Text + (NativeBuild.IsRunning ? " (native)" : ""));
        return 0;
    }
}
